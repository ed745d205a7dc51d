/** Finds damage in a repository, and the moments that it makes unrestorable. */
import { isDeepStrictEqual } from 'node:util'
import { MalformedBytes } from '../../base/bytes.ts'
import { inParallel } from '../../base/parallel.ts'
import { describeTime } from '../../versions/describe.ts'
import { RowTally } from '../../versions/row-block.ts'
import { damagedFile, isBackupError } from '../errors.ts'
import { checkInterrupted, type Progress, type Runtime } from '../runtime.ts'
import { Catalog, type Damage, type Entry } from './catalog.ts'
import { intervalsOf, subtract, type Interval } from './intervals.ts'
import { absentNames, filesOf, totalsOf, type DataFile } from './manifest.ts'
import { directoryOf, isSnapshot, MANIFEST } from './paths.ts'
import type { Repository } from './repository.ts'
import { readRows } from './row-files.ts'

/** Files read at once: one is checked while the next arrives. */
const READERS = 2
/** Rounds of following a writer that merges the segments being verified. */
const ROUNDS_MAX = 4

export interface Problem extends Damage {
  /** The moments that cannot be restored because of it; empty if other files cover them. */
  readonly lost: readonly Interval[]
}

export interface Verification {
  /** The data files that were read, and their stored size. */
  readonly files: number
  readonly bytes: number
  readonly problems: readonly Problem[]
  /** What remains restorable. */
  readonly intervals: readonly Interval[]
}

/** Reads every data file, and checks its checksums and rows against its manifest. */
export async function verify(
  repository: Repository,
  runtime: Runtime,
  progress: Progress,
): Promise<Verification> {
  const checked = new Map<string, Damage[]>()
  const read = { files: 0, bytes: 0 }
  let catalog = await Catalog.load(repository)
  for (let round = 1; ; round++) {
    const entries = catalog.entries.filter((it) => it.manifest && !checked.has(directoryOf(it)))
    const files = entries.flatMap((entry) =>
      filesOf(entry.manifest!).map((file) => ({ entry, file })),
    )
    for (const entry of entries) checked.set(directoryOf(entry), checkTotals(entry))
    progress.expectedRows = progress.rows + totalsOf(files.map(({ file }) => file)).rows
    await inParallel(files, READERS, async ({ entry, file }) => {
      checkInterrupted(runtime)
      checked.get(directoryOf(entry))!.push(...(await checkFile(repository, entry, file)))
      progress.rows += file.totals.rows
      read.files += 1
      read.bytes += file.bytes
    })
    // A file that is missing may have been merged or expired in the meantime.
    const isClean = entries.every((entry) => checked.get(directoryOf(entry))!.length === 0)
    if (isClean || round === ROUNDS_MAX) break
    catalog = await Catalog.load(repository)
  }
  const verified = catalog.withDamage(checked)
  return { ...read, problems: problemsOf(verified), intervals: verified.intervals }
}

/** Reads the data files of intact entries. Returns the damage of each, by directory. */
export async function readBack(
  repository: Repository,
  runtime: Runtime,
  entries: readonly Entry[],
): Promise<Map<string, Damage[]>> {
  const found = new Map<string, Damage[]>()
  for (const entry of entries) {
    const damage = checkTotals(entry)
    await inParallel(filesOf(entry.manifest!), READERS, async (file) => {
      checkInterrupted(runtime)
      if (damage.length === 0) damage.push(...(await checkFile(repository, entry, file)))
    })
    for (const { message } of damage) runtime.notify(`warning: ${message}`)
    found.set(directoryOf(entry), damage)
  }
  return found
}

/** The damage that the catalog knows of, and the segments that follow a vanished one. */
export function problemsOf(catalog: Catalog): Problem[] {
  const finished = catalog.entries.filter(({ state }) => state === 'intact' || state === 'damaged')
  const undamaged = intervalsOf(finished)
  const restorable = catalog.intervals
  const damaged = finished.flatMap((entry) => {
    if (entry.damage.length === 0) return []
    // What repairing it would gain, or else what it alone would cost.
    const gain = subtract(intervalsOf([...catalog.intact, entry]), restorable)
    const cost = subtract(undamaged, intervalsOf(finished.filter((other) => other !== entry)))
    return entry.damage.map((damage) => ({ ...damage, lost: gain.length > 0 ? gain : cost }))
  })
  return [...damaged, ...vanishedBefore(catalog, finished, undamaged)]
}

/** Segments that no snapshot leads to show that the manifest before them has vanished. */
function vanishedBefore(
  catalog: Catalog,
  finished: readonly Entry[],
  reached: readonly Interval[],
): Problem[] {
  const segments = finished.filter((entry) => !isSnapshot(entry))
  const covered = intervalsOf(segments.flatMap((it) => [it, { from: it.from, to: it.from }]))
  return subtract(covered, reached).flatMap((lost) => {
    // The oldest segment may begin before the oldest snapshot that `expire` has left.
    const isStraddling = segments.some(({ from, to }) => from === lost.from && to > lost.to)
    if (isStraddling && reached[0]?.from === lost.to + 1) return []
    if (isStraddling && followsLastCopy(catalog, lost.to + 1)) return []
    const remains = catalog.entries.findLast(
      (it) => it.state === 'unfinished' && it.to === lost.from,
    )
    if (remains === undefined) {
      const message = `the snapshot or segment that ends at ${describeTime(lost.from)} is missing`
      return [{ path: '', message, lost: [lost] }]
    }
    const path = directoryOf(remains) + MANIFEST
    return [
      {
        path,
        message: `${path} is missing`,
        lost: subtract([{ from: remains.from, to: lost.to }], reached),
      },
    ]
  })
}

/**
 * Whether the data before the snapshot at `at` has a keyspace for which expiry may have kept it.
 */
function followsLastCopy({ intact }: Catalog, at: number): boolean {
  const snapshot = intact.find((it) => isSnapshot(it) && it.to === at)
  const states = intact.findLast(({ to }) => to < at)?.keyspaces ?? []
  const names = states.flatMap(({ list }) => list.map(({ name }) => name))
  return snapshot !== undefined && absentNames(snapshot, names).length > 0
}

function checkTotals(entry: Entry): Damage[] {
  const { copies, changes } = entry.manifest!
  const path = directoryOf(entry) + MANIFEST
  return [...copies, ...changes]
    .filter(({ totals, files }) => !isDeepStrictEqual(totals, totalsOf(files)))
    .map(({ keyspace }) => {
      const { message } = damagedFile(path, `the files of keyspace ${keyspace} do not add up`)
      return { path, message }
    })
}

async function checkFile(repository: Repository, entry: Entry, file: DataFile): Promise<Damage[]> {
  const path = directoryOf(entry) + file.name
  const listed = entry.damage.find((damage) => damage.path === path)
  if (listed !== undefined) return [listed]
  try {
    const tally = new RowTally()
    for (const block of await readRows(repository, entry, file)) tally.addBlock(block)
    if (isDeepStrictEqual(tally.totals, file.totals)) return []
    throw damagedFile(path, 'its rows do not have the count and checksum in its manifest')
  } catch (error) {
    const cause = error instanceof MalformedBytes ? damagedFile(path, error.message) : error
    if (isBackupError(cause, 'missing', 'damaged')) return [{ path, message: cause.message }]
    throw error
  }
}
