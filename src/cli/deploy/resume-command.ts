/** `ringkv-deploy resume`: continues an interrupted rolling restart or upgrade. */
import type { CliCommand } from '../common/command.ts'
import { hostsWith } from '../../deploy/plan/replacement.ts'
import { ProgressFile, type Progress } from '../../deploy/rolling/progress.ts'
import { nodesOf } from '../../deploy/topology/topology.ts'
import { parseDuration } from '../../syntax/units.ts'
import { withClusterChange } from './aftermath.ts'
import { followWithBackup } from './backup-changes.ts'
import { packageName } from './package-file.ts'
import { runRollingRestart, printRestarted } from './rolling.ts'
import { RESTART_WAIT_OPTION } from './rolling-restart-command.ts'
import { withChanges, type DeploySession, type Environment } from './session.ts'
import { stopAndStart } from './stop-and-start.ts'
import { membersAmong, planUpgrade, type Upgrade } from './upgrade-plan.ts'

export function addResumeCommand(program: CliCommand, environment: Environment): void {
  const command = withChanges(program.command('resume'))
    .description('continue an interrupted rolling restart or upgrade')
    .option(...RESTART_WAIT_OPTION)
  command.action(() =>
    withClusterChange(command, environment, async (session) => {
      const progress = new ProgressFile(session.file).read()
      if (progress === undefined) {
        session.notify('nothing to resume')
        printRestarted(session, { left: [] })
        return
      }
      session.notify(`resuming "${progress.command}", started at ${progress.since}`)
      const waitMs = parseDuration(command.opts<{ wait: string }>().wait)
      if (progress.stopsAll === true) {
        const [version, file] = [progress.version!, progress.package!]
        return stopAndStart(session, { version, file, isConfirmed: true, waitMs })
      }
      const { now, upgrade } = await replanned(session, progress)
      await runRollingRestart(session, now, waitMs, upgrade)
      if (progress.version !== undefined) await followWithBackup(session)
      printRestarted(session, now)
    }),
  )
}

/** Hosts may have left, joined or been replaced since the interruption. */
async function replanned(
  session: DeploySession,
  progress: Progress,
): Promise<{ readonly now: Progress; readonly upgrade?: Upgrade }> {
  const { version, step } = progress
  const remaining = hostsWith(session.topology.hosts, (it) => progress.left.includes(it))
  const members = nodesOf(await membersAmong(session, remaining)).map(({ address }) => address)
  const listed = progress.left.filter((address) => members.includes(address))
  if (version === undefined) return { now: { ...progress, left: listed } }
  const hosts = hostsWith(
    session.topology.hosts,
    (address) => progress.allHosts === true || listed.includes(address),
  )
  const file = progress.package ?? packageName(version)
  const upgrade = await planUpgrade(session, hosts, version, file)
  // A node that already runs the version may still have to recover, and to regain its leaders.
  const begun = listed.filter((address) => step?.nodes.some(({ node }) => node === address))
  const isRestarted = step?.isRestarted === true && !begun.some((it) => upgrade.left.includes(it))
  const left = [...new Set([...begun, ...upgrade.left])]
  return { now: { ...progress, left, step: step && { ...step, isRestarted } }, upgrade }
}
