/** `kvctl backup create`, `run`, `expire` and `release`. */
import { isBackupError } from '../../../backup/errors.ts'
import { WriterLock } from '../../../backup/repository/lock.ts'
import type { Manifest } from '../../../backup/repository/manifest.ts'
import { isSnapshot } from '../../../backup/repository/paths.ts'
import { ContinuousBackup } from '../../../backup/write/continuous.ts'
import { createIncrement, createSnapshot } from '../../../backup/write/create.ts'
import { expire } from '../../../backup/write/expire.ts'
import { protectionName, Writer, type WriterOptions } from '../../../backup/write/writer.ts'
import {
  BACKUP_PERIOD_MS_MIN,
  PROTECTION_AGE_MS_MAX,
  SEGMENT_EVERY_MS_MIN,
} from '../../../base/backup-limits.ts'
import { systemClock } from '../../../base/clock.ts'
import { printable, quoted } from '../../../base/printable.ts'
import { CliError, EXIT_FAILED, EXIT_NOT_FOUND, usageError } from '../../../base/exit.ts'
import { counted } from '../../../syntax/counted.ts'
import { parseTime } from '../../../syntax/times.ts'
import { formatBytes, requireUnit } from '../../../syntax/units.ts'
import { parsePeriod, parseTransfer, type RepositoryFlags, type TransferFlags } from './flags.ts'
import { contenderOf, type Job } from './job.ts'
import { describeManifest, intervalData, manifestData, printIntervals } from './layouts.ts'
import { notifyReady } from './readiness.ts'

/** A continuous backup counts as stale after this many missed segments, and no sooner than this. */
const STALE = { segments: 3, leastMs: 300_000 }

interface WriterFlags extends TransferFlags {
  readonly verify?: boolean
  readonly maxAge: string
}

export interface CreateFlags extends WriterFlags {
  readonly incremental?: boolean
  readonly protection: boolean
}

export interface RunFlags extends WriterFlags {
  readonly segmentEvery: string
  readonly snapshotEvery: string
  readonly keep?: string
}

export interface ExpireFlags extends RepositoryFlags {
  readonly before: string
  readonly plan?: boolean
}

type Keyspaces = readonly string[] | undefined

export async function create(
  job: Job,
  location: string,
  flags: CreateFlags,
  keyspaces: Keyspaces,
): Promise<void> {
  const { output } = job.session
  const { incremental = false } = flags
  const options = await writerOptions(job, 'create', location, flags, keyspaces)
  const { written, intervals } = await job.showingProgress(() =>
    Writer.with({ ...options, mayCreate: !incremental }, async (writer) => {
      if (!incremental) job.progress.expectedRows = await expectedRows(job, writer)
      const manifests = await (incremental ? createIncrement : createSnapshot)(writer)
      if (!flags.protection)
        await job.client.call('ReleaseBackup', { name: protectionName(writer.context.repository) })
      return { written: manifests, intervals: writer.catalog.intervals }
    }),
  )
  if (output.structured) {
    output.data({
      written: written.map(manifestData),
      intervals: intervals.map(intervalData),
    })
  } else {
    for (const manifest of written) output.line(`saved ${describeManifest(manifest)}`)
    printIntervals(output, intervals.slice(-1))
  }
  if (written.at(-1)?.keyspaces.at(-1)?.list.length === 0) {
    throw new CliError(
      EXIT_NOT_FOUND,
      'no selected keyspace exists any more; rename it back, or use a new repository',
    )
  }
}

export async function runContinuously(
  job: Job,
  location: string,
  flags: RunFlags,
  keyspaces: Keyspaces,
): Promise<void> {
  const { output } = job.session
  const schedule = {
    segmentEveryMs: parsePeriod(flags.segmentEvery, '--segment-every', SEGMENT_EVERY_MS_MIN),
    snapshotEveryMs: parsePeriod(flags.snapshotEvery, '--snapshot-every', BACKUP_PERIOD_MS_MIN),
    keepMs:
      flags.keep === undefined
        ? undefined
        : parsePeriod(flags.keep, '--keep', BACKUP_PERIOD_MS_MIN),
  }
  const options = await writerOptions(job, 'run', location, flags, keyspaces)
  if (schedule.segmentEveryMs * 2 > options.maxAgeMs) {
    throw usageError('--segment-every must be at most half of --max-age')
  }
  const staleAfterMs = Math.max(STALE.leastMs, schedule.segmentEveryMs * STALE.segments)
  let hasPrinted = false
  const print = (manifest: Manifest): void => {
    if (output.structured) output.dataLine(manifestData(manifest))
    // A line for every segment would fill the log.
    else if (isSnapshot(manifest) || !hasPrinted || output.isTerminal || output.format === 'wide') {
      output.line(`saved ${describeManifest(manifest)}`)
    }
    hasPrinted = true
  }
  try {
    await Writer.with({ ...options, staleAfterMs }, (writer) => {
      const name = protectionName(writer.context.repository)
      notifyReady(name, job.runtime.notify)
      const [segment, snapshot] = [flags.segmentEvery, flags.snapshotEvery]
      job.runtime.notify(
        `started backup ${name}: a segment every ${segment}, a snapshot every ${snapshot}`,
      )
      return new ContinuousBackup(writer, schedule, print).run(job.stop)
    })
  } catch (error) {
    if (!isBackupError(error, 'interrupted')) throw error
    job.runtime.notify('stopped the backup; run the same command to continue')
  }
}

export async function expireRepository(
  job: Job,
  location: string,
  flags: ExpireFlags,
): Promise<void> {
  const { output } = job.session
  const { plan: isPlan = false } = flags
  // A number without a sign is a timestamp.
  if (flags.before.startsWith('-')) requireUnit(flags.before, '--before')
  const before = parseTime(flags.before, systemClock.wallMicros())
  const repository = await job.open(location, flags)
  const lock = isPlan
    ? undefined
    : await WriterLock.acquire(repository, job.runtime, contenderOf('kvctl backup expire')).catch(
        (error: unknown) => {
          // A full store has no room for a lock file, and expiry is safe without the lock.
          if (!isBackupError(error, 'full')) throw error
          return undefined
        },
      )
  const expiry = await expire(repository, job.runtime, { before, isPlan }).finally(() =>
    lock?.release(),
  )
  const { snapshots, segments, bytes, intervals } = expiry
  if (output.structured) {
    output.data({ plan: isPlan, ...expiry, intervals: intervals.map(intervalData) })
  } else {
    output.line(
      `${isPlan ? 'would delete' : 'deleted'} ${counted(snapshots, 'snapshot')} and ${counted(segments, 'segment')}, ${formatBytes(bytes)}`,
    )
    printIntervals(output, intervals)
  }
  if (expiry.damaged.length > 0 && !isPlan) {
    throw new CliError(
      EXIT_FAILED,
      'older data was kept because its replacement is damaged; take a new snapshot, and run "kvctl backup verify"',
    )
  }
}

export async function release({ client, session }: Job, name: string): Promise<void> {
  if ((await client.listBackups()).every((backup) => backup.name !== name)) {
    throw new CliError(
      EXIT_NOT_FOUND,
      `there is no backup ${quoted(name)}; "kvctl backup status" lists them`,
    )
  }
  await client.call('ReleaseBackup', { name })
  if (session.output.structured) session.output.data({ released: name })
  else session.output.line(`released ${printable(name)}`)
}

async function writerOptions(
  job: Job,
  command: string,
  location: string,
  flags: WriterFlags,
  keyspaces: Keyspaces,
): Promise<WriterOptions> {
  const maxAgeMs = parsePeriod(flags.maxAge, '--max-age', BACKUP_PERIOD_MS_MIN)
  if (maxAgeMs > PROTECTION_AGE_MS_MAX) throw usageError('--max-age must be at most 30d')
  return {
    ...parseTransfer(flags),
    store: await job.store(location),
    key: job.key(flags),
    keyspaces,
    mayCreate: true,
    client: job.client,
    runtime: job.runtime,
    progress: job.progress,
    readBackAll: flags.verify === true,
    maxAgeMs,
    staleAfterMs: 0,
    contender: contenderOf(`kvctl backup ${command}`),
  }
}

/** For the progress bar. Undefined if the user may not list keyspaces. */
async function expectedRows(job: Job, { context }: Writer): Promise<number | undefined> {
  if (!(await job.mayObserve())) return undefined
  const selected = context.repository.descriptor.keyspaces
  const keyspaces = await job.session
    .admin()
    .list('keyspaces')
    .catch(() => [])
  return keyspaces
    .filter(({ name }) => selected?.includes(name ?? '') ?? true)
    .reduce((sum, { keys }) => sum + (keys ?? 0), 0)
}
