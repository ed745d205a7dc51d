/** `ringkv-deploy scale-out`: joins the nodes that were added to the topology file. */
import type { CliCommand } from '../common/command.ts'
import { balancingOf, type Balancing } from '../../deploy/cluster/balancing.ts'
import { membersOf } from '../../deploy/cluster/members.ts'
import { confirmUp } from '../../deploy/cluster/waiting.ts'
import { hostsWith } from '../../deploy/plan/replacement.ts'
import { nodesOf } from '../../deploy/topology/topology.ts'
import { parseDuration } from '../../syntax/units.ts'
import { withClusterChange } from './aftermath.ts'
import { followWithBackup } from './backup-changes.ts'
import { join, joiningPackage, planJoining, updateJoinAddresses, watchingMoves } from './joining.ts'
import { awaitBalance } from './moves.ts'
import { runPreflight, withPreflight, type PreflightFlags } from './preflight.ts'
import { withPackage, type PackageFlags } from './package-file.ts'
import { withChanges, type DeploySession, type Environment } from './session.ts'
import { effectStage, rebalancingStage } from './shard-effects.ts'

interface Flags extends PackageFlags, PreflightFlags {
  readonly wait: string
}

export function addScaleOutCommand(program: CliCommand, environment: Environment): void {
  const scaleOut = withPreflight(withPackage(withChanges(program.command('scale-out [file]'))))
    .description('add the new nodes of the topology file and wait until replicas are balanced')
    .option('--wait <duration>', 'maximum time to wait for the new nodes to join', '2m').epilog(`
First add hosts or nodes to the topology file, or raise a host's number of "nodes". The cluster
stays available. New nodes can split shards, which is permanent, so see --dry-run first, and use
"replace" to exchange a host. While balancing is off or paused, the nodes only join. Examples:
  ringkv-deploy scale-out
  ringkv-deploy scale-out cluster.yaml --dry-run`)
  scaleOut.action((file: string | undefined) => {
    if (file !== undefined) scaleOut.setOptionValue('file', file)
    return withClusterChange(scaleOut, environment, async (session) => {
      await run(session, scaleOut.opts<Flags>())
      await followWithBackup(session)
    })
  })
}

async function run(session: DeploySession, flags: Flags): Promise<void> {
  const waitMs = parseDuration(flags.wait)
  const recording = session.layout.planRecording(session.hosts)
  session.showLayout()
  const admin = session.admin()
  try {
    const members = await membersOf(admin)
    const hosts = hostsWith(session.hosts, (address) =>
      members.every((it) => it.address !== address),
    )
    const added = hosts.flatMap(({ nodes }) => nodes.map(({ address }) => address))
    const program = added.length === 0 ? undefined : await joiningPackage(session, members, flags)
    if (session.isDryRun) {
      const steps = program === undefined ? recording : await planJoining(session, hosts, program)
      const change = { joining: nodesOf({ hosts }), leaving: [] }
      const effect =
        added.length === 0 ? rebalancingStage(admin) : effectStage(session, admin, change)
      session.showPlan([...steps, await effect])
      explainBalancing(session, await balancingOf(admin))
      return
    }
    await runPreflight(session, hosts, flags)
    await session.audited('scale-out', async () => {
      await session.execute(recording)
      if (program !== undefined) await join(session, admin, hosts, program, { waitMs })
      let balancing = await balancingOf(admin)
      if (balancing === 'on') {
        session.notify('waiting for replicas to be balanced')
        balancing = await awaitBalance(admin, session.user, watchingMoves(session, admin, hosts))
      }
      explainBalancing(session, balancing)
      await updateJoinAddresses(session)
      await confirmUp(admin, hosts, session)
    })
    const { output, endpoints } = session
    if (output.structured) output.data({ added, endpoints })
    else if (added.length === 0) output.line('all nodes of the topology are already members')
    else output.line(`OK ${added.join(', ')} joined`)
  } finally {
    admin.close()
  }
}

function explainBalancing({ notify, kvctlHints }: DeploySession, balancing: Balancing): void {
  if (balancing === 'on') return
  const command = kvctlHints.command(
    'rebalance',
    [],
    balancing === 'off' ? { plan: true } : { resume: true },
  )
  notify(
    `balancing is ${balancing}, so new nodes do not get their share yet; continue with:\n  ${command}`,
  )
}
