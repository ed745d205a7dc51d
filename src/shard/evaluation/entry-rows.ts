/**
 * The rows of the entry that is being applied. Usually all of them were fetched before it began. If
 * there was no room for that, or the entry has paused, each operation loads what it lacks, and
 * earlier values are dropped to make room.
 *
 * The value of an outline is in its large row, or else in the engine's head row until the entry
 * ends, even if the entry has superseded it: only a clean head becomes an outline, and the shard is
 * not staged meanwhile.
 */
import { type Key } from '../../base/ids.ts'
import type { LockRange } from '../../txn/locks.ts'
import { isOutline, storedBytes, type AnyVersion, type Outline } from '../../versions/outline.ts'
import { SHORT_LIST_BYTES } from '../../versions/types/list-chunks.ts'
import type { Version } from '../../versions/version.ts'
import type { TransactOperation } from '../messages/command.ts'
import { dirtyInRange } from '../reads/cached-rows.ts'
import { EXCERPTS_MAX, RowFetch } from '../reads/row-fetch.ts'
import { excerptOf, isOmissible, omittedAbove } from '../rows/outlines.ts'
import type { HeadEntry } from '../state/head-entry.ts'
import type { ShardState } from '../state/shard-state.ts'
import type { Steps } from './apply-limits.ts'

/** The merge base and the pruned clock entries that an operation lacks beyond `fetched`. */
type MissingHistory = (
  operation: TransactOperation,
  fetched: RowFetch | undefined,
) => RowFetch | undefined

/**
 * Which values a conditional write needs whole. The others can only appear in an explanation, and
 * with `outlines` there will be none.
 */
export type NeededValues = 'outlines' | 'none' | 'base' | 'all'

export class EntryRows {
  /** The rows that were fetched before the entry began. */
  readonly fetched: RowFetch | undefined
  /** The fetch with the merge base and the pruned clock entries of the current operation. */
  history: RowFetch | undefined
  /** While this is false, every row is in memory, with its value. */
  mayLack: boolean
  /** A head whose value has at most this many bytes becomes neither an outline nor a delta. */
  readonly smallBytes: number
  /** Bytes of the values that are loaded for outlines. */
  loadedBytes = 0
  private readonly state: ShardState
  private readonly missingHistory: MissingHistory
  private readonly keptBytes: number
  private supersededBytes = 0
  private loaded: Map<HeadEntry, Version> | undefined = undefined
  /** The last fetch of each key whose merge base is only an excerpt. */
  private excerpts: Map<HeadEntry, RowFetch> | undefined = undefined
  /** The heads whose values were loaded only for an explanation, with their excerpts. */
  private headExcerpts: Map<HeadEntry, AnyVersion> | undefined = undefined
  private shared: Set<HeadEntry> | undefined = undefined

  /** Puts the outlines of `fetched` into the cache. */
  constructor(
    state: ShardState,
    missingHistory: MissingHistory,
    fetched: RowFetch | undefined,
    keptBytes: number,
  ) {
    this.state = state
    this.missingHistory = missingHistory
    this.fetched = this.history = fetched
    this.keptBytes = keptBytes
    this.smallBytes = Math.min(SHORT_LIST_BYTES, omittedAbove(state.large))
    this.mayLack = fetched?.isPartial === true
    if (this.mayLack)
      for (const head of fetched!.heldHeads()) state.heads.ensure(head, head.version!)
  }

  expectMissing(): void {
    this.mayLack = true
  }

  /** `version`, with as much of its value as is loaded if it is the key's outline. */
  withValue(entry: HeadEntry, version: AnyVersion): AnyVersion {
    const loaded = this.loaded?.get(entry) ?? this.headExcerpts?.get(entry)
    return loaded?.timestamp === version.timestamp && isOutline(version) ? loaded : version
  }

  /** Loads the value of the key's head, if that is an outline. */
  *loadHead(entry: HeadEntry): Steps<void> {
    if (this.state.lacksValue(entry)) yield* this.loadValue(entry, entry.outline!)
  }

  /** Loads every version with which a put or delete may be compared. */
  *loadVersions(entry: HeadEntry, operation: TransactOperation, needed: NeededValues): Steps<void> {
    const outline = needed === 'outlines' ? undefined : entry.outline
    if (outline !== undefined && entry.dirty) yield* this.loadValue(entry, outline)
    else if (outline !== undefined && needed === 'all') yield* this.loadHead(entry)
    else if (outline !== undefined && outline.value.excerpt === undefined)
      yield* this.loadExcerpt(entry)
    this.history = (needed === 'none' ? this.excerpts?.get(entry) : undefined) ?? this.fetched
    for (;;) {
      const fetch = this.missingHistory(operation, this.history)
      if (fetch === undefined) return
      yield* read(fetch)
      this.history = fetch
      if (needed !== 'none' || (this.excerpts ??= new Map()).size >= EXCERPTS_MAX) continue
      fetch.keepExcerpts()
      this.excerpts.set(entry, fetch)
    }
  }

  /**
   * Passes the heads of a range to `visit`, in no particular order, until it returns false. They
   * may be outlines. `visit` must not change the state.
   */
  *visitRange(
    range: LockRange,
    needsValues: boolean,
    visit: (key: Key, head: AnyVersion) => boolean,
  ): Steps<void> {
    const found = this.fetched?.foundRange(range, needsValues)
    const known = new Map<Key, AnyVersion>()
    for (const { key, version } of found ?? []) known.set(key, version)
    for (const { key, version } of dirtyInRange(this.state, range)) known.set(key, version)
    for (const [key, head] of known) if (!visit(key, head)) return
    if (found !== undefined) return
    const fetch = new RowFetch(this.state, { purpose: 'entry' })
    fetch.visitRange(range, (key, head) => known.has(key) || visit(key, head))
    yield* read(fetch)
  }

  /** Keeps the key's loaded value for its delta, because the new version shares most of it. */
  keepShared(entry: HeadEntry): void {
    if (this.loaded?.has(entry) === true) (this.shared ??= new Set()).add(entry)
  }

  /** Call before the head is superseded. Drops its value if the entry has kept enough of those. */
  superseding(entry: HeadEntry): void {
    if (entry.dirty || !isOmissible(this.state.large, entry.keyspace, entry.valueBytes)) return
    if (entry.isOutline) return
    this.supersededBytes += entry.valueBytes
    if (this.supersededBytes <= this.keptBytes) return
    this.state.heads.omitValue(entry)
    this.mayLack = true
  }

  private *loadExcerpt(entry: HeadEntry): Steps<void> {
    const excerpts = (this.headExcerpts ??= new Map<HeadEntry, AnyVersion>())
    if (excerpts.has(entry)) return
    yield* this.loadHead(entry)
    const head = this.loaded?.get(entry)
    if (head !== undefined && excerpts.size < EXCERPTS_MAX) excerpts.set(entry, excerptOf(head))
  }

  private *loadValue(entry: HeadEntry, outline: Outline): Steps<void> {
    if (this.loaded?.has(entry) === true) return
    if (this.loadedBytes > this.keptBytes) {
      for (const other of this.loaded!.keys())
        if (!this.shared?.has(other)) this.loaded!.delete(other)
      this.loadedBytes = 0
    }
    const fetch = new RowFetch(this.state, { purpose: 'entry' })
    fetch.wantValue(entry, outline)
    yield* read(fetch)
    this.loaded ??= new Map()
    this.loaded.set(entry, fetch.foundValue(entry, outline) as Version)
    this.loadedBytes += storedBytes(outline)
  }
}

function* read(fetch: RowFetch): Steps<void> {
  while (!fetch.filled) yield { kind: 'needs', fetch }
}
