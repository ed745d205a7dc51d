/** `ringkv-deploy upgrade`: an upgrade or rollback to another release. */
import { resolve } from 'node:path'
import type { CliCommand } from '../common/command.ts'
import { ProgressFile } from '../../deploy/rolling/progress.ts'
import { isVersion } from '../../deploy/topology/schema.ts'
import { usageError } from '../../base/exit.ts'
import { OLDEST_SERVED } from '../../base/release.ts'
import { parseDuration } from '../../syntax/units.ts'
import { withClusterChange } from './aftermath.ts'
import { followWithBackup } from './backup-changes.ts'
import { packageName, withPackage, type PackageFlags } from './package-file.ts'
import { runRollingRestart, printRestarted } from './rolling.ts'
import { RESTART_WAIT_OPTION } from './rolling-restart-command.ts'
import { withChanges, type Environment } from './session.ts'
import { stopAndStart } from './stop-and-start.ts'
import { planUpgrade } from './upgrade-plan.ts'

interface Flags extends PackageFlags {
  readonly finalize?: boolean
  readonly stopAll?: boolean
  readonly yes?: boolean
  readonly wait: string
}

export function addUpgradeCommand(program: CliCommand, environment: Environment): void {
  const command = withPackage(withChanges(program.command('upgrade <version>')))
    .description('install a release and restart the nodes with it, one host at a time')
    .option(
      '--finalize',
      'finalize the cluster version afterwards; rollback is then no longer possible',
    )
    .option('--stop-all', 'stop all nodes, and start them with the release; there is no rollback')
    .option('--yes', 'confirm --stop-all instead of being prompted')
    .option(...RESTART_WAIT_OPTION).epilog(`
Nodes are restarted as by "rolling-restart". When all hosts run the new release, its version is
written to the topology file. To roll back, upgrade to the previous version, which stays
installed. Rollback is possible until you run "kvctl cluster finalize".

A cluster below version ${OLDEST_SERVED} has no rolling upgrade to this release. With --stop-all, it is stopped,
migrated by the new nodes, and finalized. The hosts that --limit then leaves out must be down.`)
  command.action((version: string) =>
    withClusterChange(command, environment, async (session) => {
      if (!isVersion(version))
        throw usageError(`${version} is not a valid version; expected a version such as 0.2.0`)
      const flags = command.opts<Flags>()
      const file = flags.package ?? packageName(version)
      const waitMs = parseDuration(flags.wait)
      if (flags.stopAll === true) {
        const isConfirmed = flags.yes === true
        return stopAndStart(session, { version, file: resolve(file), isConfirmed, waitMs })
      }
      const upgrade = await planUpgrade(session, session.hosts, version, file)
      const progress = {
        command: `upgrade ${version}`,
        version,
        ...(flags.finalize === true ? { finalize: true } : {}),
        package: resolve(file),
        allHosts: !session.isLimited,
        since: new Date().toISOString(),
        left: [...upgrade.left],
      }
      // Even with no node left to restart, an interrupted upgrade may have final steps to run.
      const isEnded =
        session.topology.cluster.version === version &&
        new ProgressFile(session.file).read() === undefined
      if (upgrade.left.length === 0 && isEnded && flags.finalize !== true && !session.isDryRun) {
        session.notify(`nothing to do: all nodes already run ${version}`)
        if (flags.package !== undefined)
          session.warn(`${file} was not installed; another build needs a version of its own`)
      } else await runRollingRestart(session, progress, waitMs, upgrade)
      await followWithBackup(session)
      printRestarted(session, progress)
    }),
  )
}
