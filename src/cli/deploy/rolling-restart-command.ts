/**
 * `ringkv-deploy rolling-restart`: restarts one host at a time while the cluster stays available.
 */
import type { CliCommand } from '../common/command.ts'
import { parseDuration } from '../../syntax/units.ts'
import { withClusterChange } from './aftermath.ts'
import { runRollingRestart, printRestarted } from './rolling.ts'
import { withChanges, type Environment } from './session.ts'

export const RESTART_WAIT_OPTION = [
  '--wait <duration>',
  'maximum time to wait for the nodes of a host to become healthy after their restart',
  '5m',
] as const

export function addRollingRestartCommand(program: CliCommand, environment: Environment): void {
  const command = withChanges(program.command('rolling-restart [node...]'))
    .description(
      'restart nodes host by host while the cluster stays available (default: all nodes)',
    )
    .option(...RESTART_WAIT_OPTION).epilog(`
The nodes of a host are stopped together, and only when all other nodes are healthy and have taken
over their leaders. A host whose absence would cost a quorum takes several steps. The command stops
at the first node that does not recover. Run "ringkv-deploy resume" to continue after a failure or
an interruption.`)
  command.action((names: readonly string[]) =>
    withClusterChange(command, environment, async (session) => {
      const progress = {
        command: 'rolling-restart',
        since: new Date().toISOString(),
        left: session.nodesNamed(names).map(({ address }) => address),
      }
      await runRollingRestart(
        session,
        progress,
        parseDuration(command.opts<{ wait: string }>().wait),
      )
      printRestarted(session, progress)
    }),
  )
}
