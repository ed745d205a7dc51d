/** `kvctl backup list`, `verify` and `status`. */
import { Catalog, type Entry } from '../../../backup/repository/catalog.ts'
import { supersededEntries } from '../../../backup/repository/garbage.ts'
import { isSnapshot } from '../../../backup/repository/paths.ts'
import { problemsOf, verify } from '../../../backup/repository/verify.ts'
import { protectionName } from '../../../backup/write/writer.ts'
import type { BackupInfo } from '../../../client/api/backup-client.ts'
import { CliError, EXIT_FAILED } from '../common/exit.ts'
import { counted } from '../output/counted.ts'
import type { Layout } from '../output/output.ts'
import { formatTimestamp } from '../syntax/times.ts'
import { formatBytes, formatSeconds } from '../syntax/units.ts'
import type { RepositoryFlags } from './flags.ts'
import type { Job } from './job.ts'
import { intervalData, manifestData, printIntervals } from './layouts.ts'
import { printProblems, problemData, sizesOf } from './layouts.ts'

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
    ...{ at: formatTimestamp(entry.to), state: entry.state, bytes: bytesOf([entry]) },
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
  ],
  data: (it) => ({
    name: it.name,
    backedUpTo: formatTimestamp(it.backedUpTo) || null,
    protectedFrom: formatTimestamp(it.at),
    lapsesAt: formatTimestamp(lapsesAt(it)),
    lapsed: lapsesAt(it) <= it.now,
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
  if (output.structured) {
    output.data({
      ...{ name, format, clusterId, keyId, keyspaces, bytes: bytesOf(entries) },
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
  flags: RepositoryFlags,
): Promise<void> {
  const { output } = job.session
  const repository = await job.open(location, flags)
  job.progress.step = 'verifying'
  const { files, bytes, problems, intervals } = await job.showingProgress(() =>
    verify(repository, job.runtime, job.progress),
  )
  if (output.structured) {
    output.data({
      ...{ ok: problems.length === 0 && intervals.length > 0, files, bytes },
      intervals: intervals.map(intervalData),
      problems: problems.map(problemData),
    })
  } else {
    printProblems(output, problems)
    output.line(
      `checked ${counted(files, 'data file')}, ${formatBytes(bytes)}: ${counted(problems.length, 'problem')}`,
    )
    printIntervals(output, intervals)
  }
  if (problems.length > 0) throw new CliError(EXIT_FAILED, 'the repository is damaged')
  if (intervals.length === 0)
    throw new CliError(EXIT_FAILED, 'the repository has no complete snapshot')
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
