/**
 * The `backup` section of a topology file. Its values become arguments in a systemd unit, so only
 * characters that need no escaping there are accepted.
 */
import { z } from 'zod'
import { FILE_NAME_WANTED, looksLikeSecret } from '../../base/secret-text.ts'
import {
  BACKUP_PERIOD_MS_MIN,
  BACKUP_RATE_MIN,
  BACKUP_WORKERS_MAX,
  PROTECTION_AGE_MS_MAX,
  SEGMENT_EVERY_MS_MIN,
} from '../../base/backup-limits.ts'
import { durationOf, sizeOf } from '../../base/quantities.ts'
import { numeric, path } from '../../config/value-schemas.ts'

/** NaN without a unit: `keep: 14` is not 14 s. */
export const millisecondsOf = (text: string): number => durationOf(text, NaN) ?? NaN

function period(leastMs: number, mostMs = Number.MAX_SAFE_INTEGER) {
  const most = mostMs === PROTECTION_AGE_MS_MAX ? ` and at most ${mostMs / 86_400_000}d` : ''
  const wanted = `expected a duration with a unit, such as 10s, 6h or 14d, of at least ${leastMs / 1000}s${most}`
  return z
    .string(wanted)
    .refine((text) => millisecondsOf(text) >= leastMs && millisecondsOf(text) <= mostMs, wanted)
}

const REPOSITORY_WANTED =
  'expected s3://bucket/prefix or an absolute path, of letters, digits, ".", "-" and "_", without a "/" at its end'
const repository = z
  .string(REPOSITORY_WANTED)
  .regex(/^(s3:\/\/[A-Za-z\d][\w.-]{1,254}|\/[\w.-]+)(\/[\w.-]+)*$/, REPOSITORY_WANTED)
  .refine((text) => !/\/\.\.?(\/|$)/.test(text), 'must not contain "." or ".." as a part')

const RATE_WANTED = 'expected a size of at least 1KiB, such as 50MiB'
const rate = z.string(RATE_WANTED).refine((text) => {
  const bytes = sizeOf(text.replace(/\/s$/, '')) ?? NaN
  return bytes >= BACKUP_RATE_MIN && Number.isSafeInteger(bytes)
}, RATE_WANTED)

const WORKERS_WANTED = `expected a whole number from 1 to ${BACKUP_WORKERS_MAX}`
const workers = numeric(WORKERS_WANTED).pipe(
  z.int(WORKERS_WANTED).min(1, WORKERS_WANTED).max(BACKUP_WORKERS_MAX, WORKERS_WANTED),
)

const KEYSPACE_WANTED = 'expected the name of a keyspace'
const keyspaces = z
  .array(
    z.string(KEYSPACE_WANTED).regex(/^[A-Za-z][\w.-]{0,63}$/, KEYSPACE_WANTED),
    'expected a list of keyspaces, such as [orders, users]',
  )
  .min(1, 'is empty; remove it to back up all keyspaces')

/** A secret that is given in place of its file name would appear in messages. */
const secretFile = z
  .string(FILE_NAME_WANTED)
  .refine((name) => name !== '' && !looksLikeSecret(name), FILE_NAME_WANTED)
  .pipe(path)

export const backupSchema = z.strictObject(
  {
    host: z
      .string('expected the address of one of the hosts')
      .describe(
        'The address of the host that runs the [backup service](../operations/backup.md#run-it-as-a-service).',
      ),
    repository: repository.describe('`s3://bucket/prefix`, or a directory on that host.'),
    credentialsFile: secretFile
      .optional()
      .describe(
        'A file with `AWS_*` variables, relative to the topology file. Required for an S3 repository.',
      ),
    keyFile: secretFile
      .optional()
      .describe(
        'A file with the encryption key, relative to the topology file. If not set, the repository is not encrypted.',
      ),
    snapshotEvery: period(BACKUP_PERIOD_MS_MIN)
      .default('1d')
      .describe('The interval between snapshots.'),
    keep: period(BACKUP_PERIOD_MS_MIN)
      .optional()
      .describe('How far back moments stay restorable. If not set, forever.'),
    segmentEvery: period(SEGMENT_EVERY_MS_MIN)
      .default('10s')
      .describe('The interval between change segments, at most half of `maxAge`.'),
    maxAge: period(BACKUP_PERIOD_MS_MIN, PROTECTION_AGE_MS_MAX)
      .default('3d')
      .describe('How long the cluster keeps history for an interrupted backup, at most 30 days.'),
    rate: rate
      .optional()
      .describe('The most uncompressed bytes per second, such as `50MiB`. If not set, no limit.'),
    workers: workers
      .default(2)
      .describe(`The number of concurrent requests, 1 to ${BACKUP_WORKERS_MAX}.`),
    keyspaces: keyspaces.optional().describe('The keyspaces to back up. If not set, all.'),
  },
  'expected a mapping with host and repository',
)

export type BackupSection = z.output<typeof backupSchema>

export function isOnS3({ repository }: Pick<BackupSection, 'repository'>): boolean {
  return repository.startsWith('s3://')
}
