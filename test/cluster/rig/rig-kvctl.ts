/** Runs kvctl's commands for nodes, tasks and rebalancing against a simulated cluster. */
import { EXIT_UNHEALTHY, exitCodeOf } from '../../../src/base/exit.ts'
import { addRebalanceCommand } from '../../../src/cli/kvctl/cluster/rebalance-command.ts'
import { addReplicasCommand } from '../../../src/cli/kvctl/cluster/replicas-command.ts'
import { addStatusCommand } from '../../../src/cli/kvctl/cluster/status-command.ts'
import { KvctlCommand } from '../../../src/cli/kvctl/common/command.ts'
import { addNodeCommands } from '../../../src/cli/kvctl/nodes/node-commands.ts'
import { Output, type Format } from '../../../src/cli/kvctl/output/output.ts'
import { addTaskCommands } from '../../../src/cli/kvctl/tasks/task-commands.ts'
import { keepPace } from './keep-pace.ts'
import type { MovingCluster } from './moving-cluster.ts'

/** Returns what the command printed. */
export async function rigKvctl(
  cluster: MovingCluster,
  line: string,
  format: Format = 'table',
): Promise<string> {
  let printed = ''
  const output = new Output(format, false, (text) => (printed += String(text)))
  const session = { output, caller: 'ada', admin: () => cluster.admin }
  const program = new KvctlCommand('kvctl', (_, work) => work(session as never)).exitOverride()
  for (const add of [addNodeCommands, addTaskCommands, addRebalanceCommand, addStatusCommand])
    add(program)
  addReplicasCommand(program.command('cluster'))
  const running = program.parseAsync(line.split(' '), { from: 'user' }).catch((error: unknown) => {
    // The fixed memory use of simulated nodes makes their cluster degraded.
    if (exitCodeOf(error) !== EXIT_UNHEALTHY) throw error
  })
  if (/--wait|--nodes/.test(line)) await keepPace(cluster.rig, running)
  else await cluster.rig.waitFor(running, 60_000)
  return printed
}
