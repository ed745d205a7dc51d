/** `kvctl restore`: its options. The implementation is loaded when it runs. */
import { Option } from 'commander'
import type { KvctlCommand } from '../common/command.ts'
import { usageError } from '../../../base/exit.ts'
import type { Environment } from '../common/session.ts'
import { collectKeyspaces, withTransferOptions } from './flags.ts'
import type { RestoreFlags } from './restore-actions.ts'

const WORKERS = 4

export function addRestoreCommand(program: KvctlCommand, environment: Environment): void {
  const keyspaces = collectKeyspaces(program)
  const command = program
    .command('restore [repository]')
    .description('restore keyspaces from a backup repository, as they were at a chosen moment')
    .option('--at <time>', 'moment to restore: -5m, or 2027-01-31T12:00:00Z (default: the newest)')
    .option('--into <name>', 'restore the one keyspace of --keyspace under this name')
    .option(
      '--replace',
      'swap with live keyspaces of the same names, which are kept under new names',
    )
    .option('--with-users', 'also restore users, roles and passwords')
    .option('--with-settings', 'also restore the cluster settings')
    .option('--plan', 'show what would be restored, and any obstacles')
    .addOption(
      new Option('--abort', 'discard the hidden keyspaces of all unfinished restores').conflicts([
        ...['at', 'into', 'replace', 'withUsers', 'withSettings'],
      ]),
    )
  withTransferOptions(command, WORKERS)
    .epilog(
      `
All keyspaces are restored, or those given with --keyspace NAME[,NAME…]. They stay hidden until all
are loaded and verified. To resume an interrupted restore, run the same command again.

Examples:
  kvctl restore /backups/prod --with-users --with-settings
  kvctl restore s3://backups/prod --at -5m --keyspace orders --into orders-before
  kvctl restore s3://backups/prod --at 2027-01-31T12:00:00Z --keyspace orders --replace --plan`,
    )
    .run(async (session, location: string | undefined, flags: RestoreFlags) => {
      const { Job } = await import('./job.ts')
      const { abortRestores, restoreRepository } = await import('./restore-actions.ts')
      await Job.run(session, environment, (job) => {
        if (flags.abort === true) {
          if (location === undefined && keyspaces() === undefined) return abortRestores(job, flags)
          throw usageError(
            '--abort discards all unfinished restores, and takes no repository or keyspace',
          )
        }
        if (location === undefined)
          throw usageError('name a repository: a directory or s3://bucket/prefix')
        return restoreRepository(job, location, flags, keyspaces())
      })
    })
}
