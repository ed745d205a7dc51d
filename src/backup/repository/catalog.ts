/** What a repository holds, according to a listing of its files and the manifests among them. */
import { z } from 'zod'
import { inParallel } from '../../base/parallel.ts'
import { ROW_FORMAT } from '../../versions/row-block.ts'
import { BackupError, damagedFile, isBackupError } from '../errors.ts'
import { intervalsOf, type Interval } from './intervals.ts'
import {
  ABANDONED,
  filesOf,
  isSameSpan,
  MANIFEST_SCHEMA,
  withSharedMetadata,
  type Manifest,
} from './manifest.ts'
import { directoryOf, isSnapshot, MANIFEST, parsePath, type Span } from './paths.ts'
import { validated, type Repository } from './repository.ts'

const READERS = 16
const LISTINGS_MAX = 6
const ARCHIVED = 'archived: retrieve it from its storage class, and check the lifecycle rules'

export interface Damage {
  readonly path: string
  readonly message: string
}

/** The directory of one snapshot or segment. */
export interface Entry extends Span {
  /**
   * `intact`: every file that the manifest lists is present with its size, and is not archived.
   * `unfinished`: there is no manifest yet.
   */
  readonly state: 'intact' | 'damaged' | 'unfinished' | 'abandoned'
  /** The size of each file that is present, by name. */
  readonly files: ReadonlyMap<string, number>
  readonly manifest: Manifest | undefined
  readonly damage: readonly Damage[]
  /** The damage was found by reading the files, and a listing may not show it. */
  readonly failedReadBack?: boolean
}

type Listing = Map<
  string,
  Span & { readonly files: Map<string, number>; readonly archived: string[] }
>
type ManifestRead = Manifest | 'abandoned' | BackupError

export class Catalog {
  /** Sorted by start, and then longest first. */
  readonly entries: readonly Entry[]

  constructor(entries: readonly Entry[]) {
    this.entries = entries.toSorted((a, b) => a.from - b.from || b.to - a.to)
  }

  /**
   * A listing is not atomic: one that overlaps a merge can miss both the merged segment and its
   * sources. So it is repeated until it finds no manifest that the previous one lacked.
   * @param known its segments' manifests are read again only if their size differs. Those of
   *   snapshots always are, because expiry relies on them. Failed read-backs are carried over.
   */
  static async load(repository: Repository, known?: Catalog): Promise<Catalog> {
    const before = new Map(known?.entries.map((entry) => [directoryOf(entry), entry]))
    const segments = known?.intact.filter((manifest) => !isSnapshot(manifest)) ?? []
    const manifests = new Map<string, ManifestRead>(segments.map((it) => [directoryOf(it), it]))
    const shared = new Map<string, unknown>()
    let listing = await list(repository)
    for (const [at, { files, archived }] of listing) {
      const isResized = files.get(MANIFEST) !== before.get(at)?.files.get(MANIFEST)
      if (isResized || archived.includes(MANIFEST)) manifests.delete(at)
    }
    for (let listings = 1; ; listings++) {
      const unread = [...listing].filter(
        ([at, { files }]) => files.has(MANIFEST) && !manifests.has(at),
      )
      if (listings > 1 && unread.length === 0) break
      await inParallel(unread, READERS, async ([directory, span]) => {
        const read = span.archived.includes(MANIFEST)
          ? new BackupError('damaged', `${directory}${MANIFEST} is ${ARCHIVED}`)
          : await readManifest(repository, span, shared)
        manifests.set(directory, read)
      })
      if (listings === LISTINGS_MAX) break
      listing = await list(repository)
    }
    return new Catalog(
      [...listing].map(([directory, { files, archived, ...span }]) => {
        const read = files.has(MANIFEST) ? manifests.get(directory) : undefined
        const [entry, old] = [entryOf(span, files, read, archived), before.get(directory)]
        return entry.state === 'intact' && old?.failedReadBack === true ? { ...old, files } : entry
      }),
    )
  }

  /** The manifests of the intact snapshots and segments. */
  get intact(): Manifest[] {
    return this.entries.flatMap(({ state, manifest }) => (state === 'intact' ? [manifest!] : []))
  }

  get intervals(): Interval[] {
    return intervalsOf(this.intact)
  }

  get newestSnapshot(): Manifest | undefined {
    return this.intact.findLast(isSnapshot)
  }

  /** The manifest that ends at the newest restorable moment. */
  get end(): Manifest | undefined {
    const end = this.intervals.at(-1)?.to
    return this.intact.findLast(({ to }) => to === end)
  }

  /** Adds a snapshot or segment that this process has just completed. */
  with(manifest: Manifest): Catalog {
    const previous = this.entries.find((entry) => isSameSpan(entry, manifest))
    const files = new Map(previous?.files).set(MANIFEST, 0)
    for (const { name, bytes } of filesOf(manifest)) files.set(name, bytes)
    const others = this.entries.filter((entry) => entry !== previous)
    return new Catalog([...others, entryOf(manifest, files, manifest)])
  }

  /** Adds the damage that reading has found, by directory. */
  withDamage(found: ReadonlyMap<string, readonly Damage[]>): Catalog {
    return new Catalog(
      this.entries.map((entry) => {
        const damage = found.get(directoryOf(entry)) ?? []
        if (damage.length === 0) return entry
        return { ...entry, state: 'damaged', damage, failedReadBack: true }
      }),
    )
  }

  without(paths: readonly string[]): Catalog {
    const deleted = new Set(paths)
    const entries = this.entries.map((entry) => {
      const directory = directoryOf(entry)
      const files = [...entry.files].filter(([name]) => !deleted.has(directory + name))
      return { ...entry, files: new Map(files) }
    })
    return new Catalog(entries.filter(({ files }) => files.size > 0))
  }
}

async function list({ store }: Repository): Promise<Listing> {
  const listing: Listing = new Map()
  for await (const { path, bytes, archived } of store.list('')) {
    const file = parsePath(path)
    if (file === undefined) continue
    const directory = directoryOf(file.span)
    if (!listing.has(directory))
      listing.set(directory, { ...file.span, files: new Map(), archived: [] })
    listing.get(directory)!.files.set(file.name, bytes)
    if (archived === true) listing.get(directory)!.archived.push(file.name)
  }
  return listing
}

async function readManifest(
  repository: Repository,
  span: Span,
  shared: Map<string, unknown>,
): Promise<ManifestRead> {
  const path = directoryOf(span) + MANIFEST
  try {
    const json = await repository.readDocument(path, z.unknown())
    if (ABANDONED.safeParse(json).success) return 'abandoned'
    const manifest = validated(path, MANIFEST_SCHEMA, json)
    if (manifest.rowFormat > ROW_FORMAT) {
      throw new BackupError(
        'newer-format',
        `${path} has row format ${manifest.rowFormat}, and this release reads formats up to ${ROW_FORMAT}; use a newer release`,
      )
    }
    if (!isSameSpan(manifest, span)) return damagedFile(path, 'it describes another time')
    return withSharedMetadata(manifest, shared)
  } catch (error) {
    if (isBackupError(error, 'missing', 'damaged')) return error
    throw error
  }
}

function entryOf(
  span: Span,
  files: Entry['files'],
  read: ManifestRead | undefined,
  archived: readonly string[] = [],
): Entry {
  const directory = directoryOf(span)
  const entry = { from: span.from, to: span.to, files, manifest: undefined, damage: [] }
  if (read === undefined) return { ...entry, state: 'unfinished' }
  if (read === 'abandoned') return { ...entry, state: 'abandoned' }
  if (read instanceof BackupError) {
    const damage = [{ path: directory + MANIFEST, message: read.message }]
    return { ...entry, state: 'damaged', damage }
  }
  const damage = filesOf(read).flatMap(({ name, bytes }) => {
    const [path, size] = [directory + name, files.get(name)]
    if (archived.includes(name)) return [{ path, message: `${path} is ${ARCHIVED}` }]
    if (size === bytes) return []
    const problem =
      size === undefined ? 'missing' : `damaged: it has ${size} bytes instead of ${bytes}`
    return [{ path, message: `${path} is ${problem}` }]
  })
  return { ...entry, state: damage.length === 0 ? 'intact' : 'damaged', manifest: read, damage }
}
