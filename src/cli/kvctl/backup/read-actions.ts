/** `kvctl backup list`, `verify` and `status`. */
import { messageOf } from '../../../base/message-of.ts'
import { Catalog, type Entry } from '../../../backup/repository/catalog.ts'
import { supersededEntries } from '../../../backup/repository/garbage.ts'
import { absentNames } from '../../../backup/repository/manifest.ts'
import { isSnapshot } from '../../../backup/repository/paths.ts'
import type { Repository } from '../../../backup/repository/repository.ts'
import { problemsOf, verify } from '../../../backup/repository/verify.ts'
import { compareWithCluster, type Comparison } from '../../../backup/restore/compare.ts'
import { protectionName } from '../../../backup/write/writer.ts'
import { systemClock } from '../../../base/clock.ts'
import { printable } from '../../../base/printable.ts'
import type { BackupInfo } from '../../../client/api/admin/backup-client.ts'
import type { RowTotals } from '../../../versions/row-block.ts'
import { CliError, EXIT_FAILED, usageError } from '../../../base/exit.ts'
import { counted } from '../../../syntax/counted.ts'
import type { Layout, Output } from '../output/output.ts'
import { formatTimestamp, parseTime } from '../../../syntax/times.ts'
import { formatBytes, formatSeconds } from '../../../syntax/units.ts'
import type { RepositoryFlags } from './flags.ts'
import type { Job } from './job.ts'
import {
  intervalData,
  manifestData,
  printIntervals,
  printProblems,
  problemData,
  sizesOf,
} from './layouts.ts'

export interface VerifyFlags extends RepositoryFlags {
  readonly againstCluster?: boolean
  readonly at?: string
}

const SNAPSHOT: Layout<Entry> = {
  columns: [
    { title: 'snapshot', text: ({ to }) => formatTimestamp(to) },
    { title: 'state', text: ({ state }) => state },
    {
      title: 'rows',
      right: true,
      text: ({ manifest }) => (manifest ? sizesOf([manifest]).rows.toLocaleString('en-US') : ''),
    },
    { title: 'size', right: true, text: (entry) => formatBytes(bytesOf([entry])) },
    {
      title: 'keyspaces',
      text: ({ manifest }) => manifest?.keyspaces[0]!.list.map(({ name }) => name).join(', ') ?? '',
    },
  ],
  data: (entry) => ({
    ...(entry.manifest && manifestData(entry.manifest)),
    at: formatTimestamp(entry.to),
    state: entry.state,
    bytes: bytesOf([entry]),
  }),
  name: ({ to }) => formatTimestamp(to),
  empty: 'no snapshots',
}

const BACKUP: Layout<BackupInfo> = {
  columns: [
    { title: 'name', text: ({ name }) => name },
    { title: 'backed up to', text: ({ backedUpTo }) => formatTimestamp(backedUpTo) },
    { title: 'protected from', text: ({ at }) => formatTimestamp(at) },
    {
      title: 'lapses in',
      text: (it) =>
        lapsesAt(it) > it.now ? formatSeconds((lapsesAt(it) - it.now) / 1e6) : 'lapsed',
    },
    { title: 'problem', text: ({ problem }) => problem },
  ],
  data: (it) => ({
    name: it.name,
    backedUpTo: formatTimestamp(it.backedUpTo) || null,
    protectedFrom: formatTimestamp(it.at),
    lapsesAt: formatTimestamp(lapsesAt(it)),
    lapsed: lapsesAt(it) <= it.now,
    problem: it.problem || null,
  }),
  name: ({ name }) => name,
  empty: 'no backups',
}

export async function list(job: Job, location: string, flags: RepositoryFlags): Promise<void> {
  const { output } = job.session
  const repository = await job.open(location, flags)
  const { format, clusterId, keyId, keyspaces } = repository.descriptor
  const catalog = await Catalog.load(repository)
  const { entries, intervals } = catalog
  const snapshots = entries.filter((entry) => isSnapshot(entry) && entry.state !== 'abandoned')
  const superseded = new Set(supersededEntries(catalog))
  const segments = entries.filter(
    (it) => !isSnapshot(it) && it.state === 'intact' && !superseded.has(it),
  )
  const { rows } = sizesOf(segments.map(({ manifest }) => manifest!))
  const problems = problemsOf(catalog)
  const name = protectionName(repository)
  for (const absent of catalog.end ? absentNames(catalog.end, keyspaces) : []) {
    job.runtime.notify(`warning: the selected keyspace ${absent} was renamed or dropped`)
  }
  if (output.structured) {
    output.data({
      name,
      format,
      clusterId,
      keyId,
      keyspaces,
      bytes: bytesOf(entries),
      intervals: intervals.map(intervalData),
      snapshots: snapshots.map(SNAPSHOT.data),
      segments: { count: segments.length, rows, bytes: bytesOf(segments) },
      problems: problems.map(problemData),
    })
    return
  }
  if (output.format === 'name') {
    output.list({ ...SNAPSHOT, rows: snapshots })
    return
  }
  output.fields([
    ['name', name],
    ['cluster', clusterId],
    ['keyspaces', keyspaces?.join(', ') ?? 'all'],
    ['encryption', keyId === null ? 'none' : `key ${keyId}`],
    ['size', formatBytes(bytesOf(entries))],
    [
      'changes',
      `${counted(rows, 'row')} in ${counted(segments.length, 'segment')}, ${formatBytes(bytesOf(segments))}`,
    ],
  ])
  output.list({ ...SNAPSHOT, rows: snapshots })
  printIntervals(output, intervals)
  printProblems(output, problems)
}

export async function verifyRepository(
  job: Job,
  location: string,
  flags: VerifyFlags,
): Promise<void> {
  const { output } = job.session
  const { againstCluster = false } = flags
  if (flags.at !== undefined && !againstCluster) throw usageError('--at needs --against-cluster')
  const at = flags.at === undefined ? undefined : parseTime(flags.at, systemClock.wallMicros())
  const repository = await job.open(location, flags)
  job.progress.step = 'verifying'
  const { files, bytes, problems, intervals } = await job.showingProgress(() =>
    verify(repository, job.runtime, job.progress),
  )
  const isIntact = problems.length === 0 && intervals.length > 0
  const comparison =
    againstCluster && intervals.length > 0
      ? await compare(job, repository, at, isIntact)
      : undefined
  const matches = comparison?.keyspaces.every((keyspace) => keyspace.matches) ?? true
  if (output.structured) {
    output.data({
      ok: isIntact && matches,
      files,
      bytes,
      ...(comparison && { comparison: { ...comparison, at: formatTimestamp(comparison.at) } }),
      intervals: intervals.map(intervalData),
      problems: problems.map(problemData),
    })
  } else {
    printProblems(output, problems)
    output.line(
      `checked ${counted(files, 'data file')}, ${formatBytes(bytes)}: ${counted(problems.length, 'problem')}`,
    )
    printIntervals(output, intervals)
    if (comparison !== undefined) printComparison(output, comparison)
  }
  if (problems.length > 0) throw new CliError(EXIT_FAILED, 'the repository is damaged')
  if (intervals.length === 0)
    throw new CliError(EXIT_FAILED, 'the repository has no complete snapshot')
  if (!matches)
    throw new CliError(EXIT_FAILED, 'the backup differs from the cluster; take a new snapshot')
}

async function compare(
  job: Job,
  repository: Repository,
  at: number | undefined,
  isIntact: boolean,
): Promise<Comparison | undefined> {
  const { client, runtime, progress } = job
  progress.rows = 0
  progress.expectedRows = undefined
  try {
    return await job.showingProgress(() =>
      compareWithCluster({ repository, client, runtime, progress }, at),
    )
  } catch (error) {
    if (isIntact) throw error
    // The caller goes on to report the damage, and fails.
    runtime.notify(`warning: not compared with the cluster: ${messageOf(error)}`)
    return undefined
  }
}

function printComparison(output: Output, { at, keyspaces }: Comparison): void {
  const describe = (totals: RowTotals | null): string =>
    totals === null
      ? 'no such keyspace'
      : `${counted(totals.rows, 'key')} with digest ${totals.checksum}`
  output.line(`compared with the cluster at ${formatTimestamp(at)}:`)
  for (const { name, repository, cluster, matches } of keyspaces) {
    const result = matches
      ? `matches: ${describe(cluster)}`
      : `differs: the backup has ${describe(repository)}, the cluster ${describe(cluster)}`
    output.line(`  ${printable(name)} ${result}`)
  }
}

export async function status(job: Job): Promise<void> {
  job.session.output.list({ ...BACKUP, rows: await job.client.listBackups() })
}

function bytesOf(entries: readonly Entry[]): number {
  return entries.flatMap(({ files }) => [...files.values()]).reduce((sum, bytes) => sum + bytes, 0)
}

function lapsesAt({ at, maxAgeMs }: BackupInfo): number {
  return at + maxAgeMs * 1000
}
