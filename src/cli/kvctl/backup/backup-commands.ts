/** `kvctl backup`: its subcommands and options. Each implementation is loaded when it runs. */
import type { KvctlCommand } from '../common/command.ts'
import { usageError } from '../../../base/exit.ts'
import type { Environment } from '../common/session.ts'
import {
  collectKeyspaces,
  withKeyFile,
  withTransferOptions,
  type RepositoryFlags,
} from './flags.ts'
import type { Job } from './job.ts'
import type { VerifyFlags } from './read-actions.ts'
import type { CreateFlags, ExpireFlags, RunFlags } from './write-actions.ts'

const WORKERS = 2

const writing = () => import('./write-actions.ts')
const reading = () => import('./read-actions.ts')

export function addBackupCommands(program: KvctlCommand, environment: Environment): void {
  const keyspaces = collectKeyspaces(program)
  const selecting = (command: KvctlCommand, work: (job: Job) => Promise<void>): Promise<void> =>
    command.inSession(async (session) =>
      (await import('./job.ts')).Job.run(session, environment, work),
    )
  const whole: typeof selecting = (command, work) => {
    if (keyspaces() === undefined) return selecting(command, work)
    throw usageError(`"backup ${command.name()}" does not take --keyspace`)
  }
  const backup = program
    .command('backup')
    .description('back up the cluster to a directory or to S3').epilog(`
A repository is a directory or s3://bucket/prefix. S3 credentials, region and endpoint come from
the AWS_* variables or the profile files in ~/.aws.

Examples:
  kvctl backup create /backups/prod
  kvctl backup run s3://backups/prod --snapshot-every 1d --keep 14d --key-file backup.key
  kvctl backup list /backups/prod
  kvctl restore /backups/prod --at -5m --keyspace orders --into orders-before`)

  withWriterOptions(backup.command('create <repository>'))
    .description('take a consistent snapshot, or resume an interrupted one')
    .epilog('\nExample:\n  kvctl backup create /backups/prod')
    .option('--incremental', 'save only the changes since the end of the repository')
    .option(
      '--no-protection',
      'release the protected timestamp afterwards: no increment will follow',
    )
    .action((location: string, flags: CreateFlags, self: KvctlCommand) =>
      selecting(self, async (job) => (await writing()).create(job, location, flags, keyspaces())),
    )

  withWriterOptions(backup.command('run <repository>'))
    .description('back up continuously: save changes, take snapshots and expire old data')
    .epilog('\nExample:\n  kvctl backup run s3://backups/prod --keep 14d')
    .option('--segment-every <duration>', 'interval between change segments', '10s')
    .option('--snapshot-every <duration>', 'interval between snapshots', '1d')
    .option('--keep <duration>', 'how far back moments stay restorable (default: forever)')
    .action((location: string, flags: RunFlags, self: KvctlCommand) =>
      selecting(self, async (job) =>
        (await writing()).runContinuously(job, location, flags, keyspaces()),
      ),
    )

  withKeyFile(backup.command('list <repository>'))
    .description('list the snapshots and the restorable intervals')
    .epilog('\nExample:\n  kvctl backup list /backups/prod')
    .action((location: string, flags: RepositoryFlags, self: KvctlCommand) =>
      whole(self, async (job) => (await reading()).list(job, location, flags)),
    )

  withKeyFile(backup.command('verify <repository>'))
    .description('read every file, check all checksums, and report what any damage costs')
    .epilog('\nExample:\n  kvctl backup verify /backups/prod --against-cluster')
    .option('--against-cluster', "also compare key counts and digests with the shard leaders'")
    .option('--at <time>', 'the moment to compare (default: the newest restorable one)')
    .action((location: string, flags: VerifyFlags, self: KvctlCommand) =>
      whole(self, async (job) => (await reading()).verifyRepository(job, location, flags)),
    )

  withKeyFile(backup.command('expire <repository>'))
    .description('delete the data that only earlier moments need')
    .epilog('\nExample:\n  kvctl backup expire /backups/prod --before -14d')
    .requiredOption('--before <time>', 'oldest moment to keep: -14d, or 2027-01-31T12:00:00Z')
    .option('--plan', 'show what would be deleted')
    .action((location: string, flags: ExpireFlags, self: KvctlCommand) =>
      whole(self, async (job) => (await writing()).expireRepository(job, location, flags)),
    )

  backup
    .command('status')
    .description("list the cluster's backups and their protected timestamps")
    .epilog('\nExample:\n  kvctl backup status')
    .action((_flags: object, self: KvctlCommand) =>
      whole(self, async (job) => (await reading()).status(job)),
    )

  backup
    .command('release <name>')
    .description('release the protected timestamp of a repository that is no longer written')
    .epilog('\nExample:\n  kvctl backup release backup-5f3a9c0e7d21b846')
    .action((name: string, _flags: object, self: KvctlCommand) =>
      whole(self, async (job) => (await writing()).release(job, name)),
    )
}

function withWriterOptions(command: KvctlCommand): KvctlCommand {
  return withTransferOptions(command, WORKERS)
    .option('--verify', 'read every file back after writing it (default: manifests and a sample)')
    .option('--max-age <duration>', 'how long the cluster keeps history for the next backup', '3d')
    .epilog(`
A new repository holds all keyspaces, or those given with --keyspace NAME[,NAME…], and is encrypted
if a key file is given. Neither can be changed later.`)
}
