/** `ringkv-deploy config`: applies the topology's node settings with a rolling restart. */
import type { Command } from 'commander'
import { startModeOf, configureStep } from '../../deploy/plan/deploy-plan.ts'
import { differences } from '../../deploy/plan/differences.ts'
import { inspectHosts } from '../../deploy/plan/execute.ts'
import { isRunning } from '../../deploy/plan/host-state.ts'
import type { Step } from '../../deploy/plan/step.ts'
import { parseDuration } from '../kvctl/syntax/units.ts'
import { CHANGED_SETTINGS, type ChangedSetting } from './layouts.ts'
import { runRollingRestart } from './rolling.ts'
import { RESTART_WAIT_OPTION } from './rolling-restart-command.ts'
import { withChanges, withSession, type DeploySession, type Environment } from './session.ts'

export function addConfigCommand(program: Command, environment: Environment): void {
  const config = withChanges(program.command('config'))
    .description(
      'show node settings that differ from the topology and apply them one node at a time',
    )
    .option(...RESTART_WAIT_OPTION)
    .addHelpText(
      'after',
      `
Nodes read their settings at startup, so this command restarts them like "rolling-restart" and
writes each node's settings just before its restart. With --dry-run it only shows the
differences. To change cluster-wide settings, use "kvctl config set".`,
    )
  config.action(() =>
    withSession(config, environment, (session) =>
      run(session, parseDuration(config.opts<{ wait: string }>().wait)),
    ),
  )
}

async function run(session: DeploySession, backWithinMs: number): Promise<void> {
  const { topology, hosts, remote, parallel, output } = session
  const states = await inspectHosts(remote, hosts, parallel)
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
  output.list({ ...CHANGED_SETTINGS, rows: changed })
  if (session.isDryRun || changed.length === 0) return
  const since = new Date().toISOString()
  const progress = { command: 'config', settings: true, since, left: running }
  await runRollingRestart(session, progress, backWithinMs, idle.length === 0 ? [] : [idle])
}
