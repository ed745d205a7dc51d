/** Deletes what a repository no longer needs. */
import { inParallel } from '../../base/parallel.ts'
import { Catalog, type Entry } from '../repository/catalog.ts'
import { leftoverPaths, planCleanup, planExpiry, type Deletion } from '../repository/garbage.ts'
import type { Interval } from '../repository/intervals.ts'
import { directoryOf, isSnapshot, MANIFEST } from '../repository/paths.ts'
import type { Repository } from '../repository/repository.ts'
import { readBack } from '../repository/verify.ts'
import { checkInterrupted, type Runtime } from '../runtime.ts'
import { abandonSnapshot } from './snapshot.ts'

const DELETERS = 8

export interface ExpireOptions {
  readonly before: number
  /** Only reports what would be deleted. */
  readonly isPlan: boolean
  /** For a caller that may be taking a snapshot itself. */
  readonly keepsUnfinished?: boolean
  /** As in `Catalog.load`. */
  readonly known?: Catalog
  /** The directories that the caller has just read back. Their damage must be in `known`. */
  readonly checked?: readonly string[]
}

export interface Expiry {
  readonly snapshots: number
  readonly segments: number
  readonly bytes: number
  /** What is restorable afterwards. */
  readonly intervals: readonly Interval[]
  /** The files that failed their read-back. The data that they would replace was kept. */
  readonly damaged: readonly string[]
}

/** Deletes the data that only moments before `before` need, and older unfinished snapshots. */
export async function expire(
  repository: Repository,
  runtime: Runtime,
  { before, isPlan, keepsUnfinished = false, known, checked }: ExpireOptions,
): Promise<Expiry> {
  const plan = (it: Catalog) => planExpiry(it, before, repository.descriptor.keyspaces)
  const listed = await Catalog.load(repository, known)
  const catalog = await checkReplacements(repository, runtime, listed, plan, checked)
  const expired = plan(catalog).garbage
  const isExpired = new Set(expired)
  const kept = new Catalog(catalog.entries.filter((entry) => !isExpired.has(entry)))
  const unfinished = unfinishedSnapshots(kept).filter(({ to }) => to < before && !keepsUnfinished)
  if (!isPlan) {
    await deleteEntries(repository, runtime, expired)
    for (const entry of unfinished) await abandonSnapshot(repository, entry)
    await deleteGarbage(repository, runtime, await Catalog.load(repository, kept))
  }
  const removed = [...expired, ...unfinished]
  const counted = removed.filter(({ state }) => state !== 'abandoned')
  return {
    snapshots: counted.filter(isSnapshot).length,
    segments: counted.filter((entry) => !isSnapshot(entry)).length,
    bytes: removed.flatMap(({ files }) => [...files.values()]).reduce((a, b) => a + b, 0),
    intervals: kept.intervals,
    damaged: kept.entries
      .filter((it) => it.failedReadBack)
      .flatMap(({ damage }) => damage.map(({ path }) => path)),
  }
}

/** Returns a catalog for which `plan` relies only on entries that were read back undamaged. */
async function checkReplacements(
  repository: Repository,
  runtime: Runtime,
  listed: Catalog,
  plan: (catalog: Catalog) => Deletion,
  checked: readonly string[] = [],
): Promise<Catalog> {
  const read = new Set(checked)
  for (let catalog = listed; ;) {
    const unread = plan(catalog).replacements.filter((entry) => !read.has(directoryOf(entry)))
    if (unread.length === 0) return catalog
    catalog = catalog.withDamage(await readBack(repository, runtime, unread))
    for (const entry of unread) read.add(directoryOf(entry))
  }
}

export function unfinishedSnapshots({ entries }: Catalog): Entry[] {
  return entries.filter((entry) => isSnapshot(entry) && entry.state === 'unfinished')
}

/** Deletes superseded segments and leftover files. Returns the catalog without them. */
export async function deleteGarbage(
  repository: Repository,
  runtime: Runtime,
  listed: Catalog,
): Promise<Catalog> {
  const catalog = await checkReplacements(repository, runtime, listed, planCleanup)
  const superseded = planCleanup(catalog).garbage
  const leftovers = leftoverPaths(catalog)
  await deleteEntries(repository, runtime, superseded)
  await deletePaths(repository, runtime, leftovers)
  return catalog.without([...superseded.flatMap(pathsOf), ...leftovers])
}

async function deleteEntries(
  repository: Repository,
  runtime: Runtime,
  entries: readonly Entry[],
): Promise<void> {
  for (const entry of entries) {
    // The manifest goes first, so that an interruption leaves unlisted files and not damage.
    const manifest = directoryOf(entry) + MANIFEST
    await deletePaths(repository, runtime, [manifest])
    await deletePaths(
      repository,
      runtime,
      pathsOf(entry).filter((path) => path !== manifest),
    )
  }
}

function deletePaths(
  { store }: Repository,
  runtime: Runtime,
  paths: readonly string[],
): Promise<void> {
  return inParallel(paths, DELETERS, (path) => {
    checkInterrupted(runtime)
    return store.delete(path)
  })
}

function pathsOf(entry: Entry): string[] {
  return [...entry.files.keys()].map((name) => directoryOf(entry) + name)
}
