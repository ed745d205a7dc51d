/** `ringkv-deploy config`: applies the topology's node settings with a rolling restart. */
import type { CliCommand } from '../common/command.ts'
import { changesBeyondConfig } from '../../deploy/plan/beyond-config.ts'
import { configureStep, startModeOf } from '../../deploy/plan/deploy-plan.ts'
import { PlanError } from '../../deploy/plan/plan-error.ts'
import { differences } from '../../deploy/plan/differences.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import { isRunning, type States } from '../../deploy/plan/host-state.ts'
import type { Step } from '../../deploy/plan/step.ts'
import { BACKUP_NAME } from '../../deploy/topology/backup-relations.ts'
import { parseDuration } from '../../syntax/units.ts'
import { withClusterChange } from './aftermath.ts'
import { pendingBackup } from './backup-changes.ts'
import { CHANGED_SETTINGS, type ChangedSetting } from './layouts.ts'
import { compareWithCluster } from './cluster-comparison.ts'
import { runRollingRestart } from './rolling.ts'
import { RESTART_WAIT_OPTION } from './rolling-restart-command.ts'
import { withChanges, type DeploySession, type Environment } from './session.ts'

export function addConfigCommand(program: CliCommand, environment: Environment): void {
  const config = withChanges(program.command('config'))
    .description(
      'show node settings that differ from the topology and apply them one host at a time',
    )
    .option(...RESTART_WAIT_OPTION)
    .option('--refresh-facts', "divide the hosts' current CPUs and memory among derived nodes")
    .epilog(`
Nodes read their settings at startup, so this command restarts them like "rolling-restart" and
writes the settings of a host's nodes just before their restart. With --dry-run it only shows the
differences. It also installs, changes, moves or removes the backup service. To change cluster-wide
settings, use "kvctl config set", and to change the replication factor, "kvctl cluster replicas".`)
  config.action(() =>
    withClusterChange(config, environment, async (session) => {
      const waitMs = parseDuration(config.opts<{ wait: string }>().wait)
      const backup = await pendingBackup(session)
      await run(
        session,
        waitMs,
        backup.differences.map((each) => ({ node: BACKUP_NAME, ...each })),
      )
      await backup.apply()
    }),
  )
}

async function run(
  session: DeploySession,
  backWithinMs: number,
  ofBackup: readonly ChangedSetting[],
): Promise<void> {
  const { hosts, remote, parallel, output } = session
  const recording = session.layout.planRecording(hosts)
  const states = await inspectHosts(remote, hosts, parallel)
  for (const change of changesBeyondConfig(session.topology, hosts, states)) session.warn(change)
  const mismatch = await compareWithCluster(session)
  if (mismatch !== undefined) throw new PlanError(mismatch)
  session.showLayout()
  const { changed, idle, running } = changesOf(session, states)
  output.list({ ...CHANGED_SETTINGS, rows: [...changed, ...ofBackup] })
  if (session.isDryRun) return
  if (changed.length === 0) {
    if (recording.length > 0) await session.audited('config', () => session.execute(recording))
    return
  }
  const since = new Date().toISOString()
  const progress = { command: 'config', settings: true, since, left: [...running] }
  const steps = [...recording, idle].filter((stage) => stage.length > 0)
  await runRollingRestart(session, progress, backWithinMs, { steps })
}

interface Changes {
  readonly changed: readonly ChangedSetting[]
  /** The steps that configure the changed nodes that are not running. */
  readonly idle: readonly Step[]
  /** The addresses of the changed nodes that need a restart. */
  readonly running: readonly string[]
}

function changesOf({ topology, hosts }: DeploySession, states: States): Changes {
  const changed: ChangedSetting[] = []
  const idle: Step[] = []
  const running: string[] = []
  for (const host of hosts) {
    for (const node of host.nodes) {
      const state = states.get(host.address)!.nodes.get(node.port)!
      const found = differences(topology, node, state)
      changed.push(...found.map((difference) => ({ node: node.address, ...difference })))
      if (found.length === 0 && state.needsRestart) {
        const waits = {
          setting: 'restart',
          now: 'previous settings',
          wanted: 'settings in its file',
        }
        changed.push({ node: node.address, ...waits })
      }
      if (found.length === 0 && !state.needsRestart) continue
      if (isRunning(state)) running.push(node.address)
      else
        idle.push(
          configureStep(
            topology,
            host,
            node,
            startModeOf({ topology, isBootstrapped: true }, state),
          ),
        )
    }
  }
  return { changed, idle, running }
}
