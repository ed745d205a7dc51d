/** `ringkv-deploy resume`: continues an interrupted rolling restart or upgrade. */
import type { CliCommand } from '../common/command.ts'
import { ProgressFile } from '../../deploy/rolling/progress.ts'
import { nodesOf } from '../../deploy/topology/topology.ts'
import { parseDuration } from '../../syntax/units.ts'
import { followWithBackup } from './backup-changes.ts'
import { runRollingRestart, printRestarted } from './rolling.ts'
import { RESTART_WAIT_OPTION } from './rolling-restart-command.ts'
import { withChanges, withSession, type Environment } from './session.ts'

export function addResumeCommand(program: CliCommand, environment: Environment): void {
  const command = withChanges(program.command('resume'))
    .description('continue an interrupted rolling restart or upgrade')
    .option(...RESTART_WAIT_OPTION)
  command.action(() =>
    withSession(command, environment, async (session) => {
      const progress = new ProgressFile(session.file).read()
      if (progress === undefined) {
        session.notify('nothing to resume')
        printRestarted(session, { left: [] })
        return
      }
      session.notify(`resuming "${progress.command}", started at ${progress.since}`)
      // The topology may have changed since the interruption.
      const known = new Set(nodesOf(session.topology).map(({ address }) => address))
      const left = progress.left.filter((address) => known.has(address))
      const { wait } = command.opts<{ wait: string }>()
      await runRollingRestart(session, { ...progress, left }, parseDuration(wait))
      if (progress.version !== undefined) await followWithBackup(session)
      printRestarted(session, { left })
    }),
  )
}
