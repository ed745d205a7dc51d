/**
 * Removes the bytes of what was collected (docs/design/05-transactions.md "Garbage";
 * docs/decisions/0012). That a version is collected follows from the GC point alone; that its row
 * goes is each replica's own affair, and nothing but disk space depends on when.
 *
 * A sweep reads the lists that the GC point has reached (garbage-lists.ts), and looks at the heads
 * that they name. The shard's next engine batch deletes the rows. So they go after every earlier
 * write, and in one batch with a `meta` row that has the GC point by which they went. Without that
 * point, a replay from there would evaluate without a base that the other replicas had.
 *
 * A head is deleted only if it still is the named version when that batch is made. The cache tells,
 * as it has every head that changed since the sweep looked; else what the sweep read tells. If the
 * cache may have had the head and lost it, the head is named again, for the next sweep.
 */
import { RareMap, RareSet } from '../../base/rare-map.ts'
import { assert } from '../../base/assert.ts'
import {
  timestamp,
  type KeyspaceId,
  type Segment,
  type ShardId,
  type Timestamp,
} from '../../base/ids.ts'
import type { Row } from '../../storage/engine.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import { valueBytes } from '../../versions/value-codec.ts'
import type { Value } from '../../versions/value.ts'
import type { Version } from '../../versions/version.ts'
import { rangeContains, type Descriptor } from '../descriptor.ts'
import type { HeadCache } from './head-cache.ts'
import type { HeadEntry } from './head-entry.ts'
import {
  decodeGarbageList,
  dueOfHead,
  ListWriter,
  type HistoryKind,
  type ListedRow,
} from './garbage-lists.ts'
import {
  decodeGarbageKey,
  garbageBounds,
  garbageKey,
  headKey,
  historyKey,
  largeKeyFor,
  type KeyBounds,
} from '../rows/keys.ts'
import { pointerBy, type LargeRule } from '../rows/large-rows.ts'
import { decodeHead } from '../rows/rows.ts'

/** Nothing is known yet: a sweep has to look. */
const UNKNOWN = timestamp(0)
const NONE = timestamp(Number.MAX_SAFE_INTEGER)

/** What garbage has to know of its shard. */
interface Shard {
  readonly segment: Segment
  readonly shard: ShardId
  readonly incarnation: string
  readonly descriptor: Descriptor
  readonly heads: HeadCache
  readonly large: LargeRule | undefined
  readonly gcPoints: ReadonlyMap<KeyspaceId, Timestamp>
  /** Lists of garbage that this replica has made. */
  garbageLists: number
  gcPoint(keyspace: KeyspaceId): Timestamp
  isCollected(keyspace: KeyspaceId, head: Version): boolean
}

interface NamedHead {
  readonly row: ListedRow
  /** The engine key of its row. */
  readonly key: Buffer
  readonly due: Timestamp
  /** The cache did not have it when the sweep looked, so the engine had its newest state. */
  asked: boolean
  /** As its row said; undefined if there was none. */
  found: HeadOutline | undefined
}

/** A head without the bytes of its value: a sweep may name thousands of large ones. */
interface HeadOutline {
  readonly version: Version | undefined
  readonly timestamp: Timestamp | undefined
  readonly valueBytes: number
}

const SOME_VALUE: Value = { type: 'string', value: '' }

/** A list that a read of the engine may not have seen. */
interface RecentList {
  readonly sequence: number
  readonly keyspace: KeyspaceId
  readonly due: Timestamp
}

/** Lists of one keyspace that are worked off. */
export class Sweep {
  readonly keyspace: KeyspaceId
  /** Lists are read from here. */
  readonly bounds: KeyBounds
  /** Rows of superseded versions and of lists, to be deleted. */
  readonly deletes: Buffer[] = []
  readonly heads: NamedHead[] = []
  /** Heads that were asked for, and whose rows have not come yet. */
  awaited: NamedHead[] = []
  /** The cache's change counter when it asked for heads. */
  askedAt = 0
  /** The greatest due of its lists. */
  due = UNKNOWN
  private keyBytes = 0

  constructor(keyspace: KeyspaceId, bounds: KeyBounds) {
    this.keyspace = keyspace
    this.bounds = bounds
  }

  /** Bytes of the keys of rows that may go. */
  get bytes(): number {
    return this.keyBytes
  }

  /** Rows that may go. */
  get rows(): number {
    return this.deletes.length + this.heads.length
  }

  delete(key: Buffer): void {
    this.deletes.push(key)
    this.keyBytes += key.length
  }

  look(row: ListedRow, key: Buffer, due: Timestamp): void {
    this.heads.push({ row, key, due, asked: false, found: undefined })
    this.keyBytes += key.length
  }
}

export class Garbage {
  private readonly state: Shard
  /** No list of the keyspace is due before this. */
  private readonly oldest = new RareMap<KeyspaceId, Timestamp>()
  private writer = new ListWriter()
  private recent: RecentList[] = []
  /** Greatest batch that the engine has. */
  private writtenUpTo = 0
  /** Set from its beginning until the engine has deleted its rows, or until it is abandoned. */
  private sweep: Sweep | undefined
  /**
   * The batch that deletes what was swept: 0 = it is still being read, Infinity = it goes with the
   * next one.
   */
  private sweptBy = 0
  /** Shards that were split off and still copy lists: until they have, none may go. */
  private readonly heirs = new RareSet<ShardId>()

  constructor(state: Shard) {
    this.state = state
    for (const keyspace of state.gcPoints.keys()) this.oldest.set(keyspace, UNKNOWN)
  }

  get isEmpty(): boolean {
    return this.oldest.size === 0
  }

  /** Whether there are rows, or may be, that the GC points have reached. */
  get isDue(): boolean {
    for (const [keyspace, from] of this.oldest) {
      if (from <= this.state.gcPoint(keyspace)) return true
    }
    return false
  }

  /**
   * `heir` was split off: it gets copies of the lists that name its rows. A sweep under way is
   * abandoned.
   */
  keepListsFor(heir: ShardId): void {
    this.heirs.add(heir)
    if (this.sweptBy === 0 || this.sweptBy === Infinity) this.abandon()
  }

  /** The heir has copied what it needs, or never will. */
  listsCopied(heir: ShardId): void {
    this.heirs.delete(heir)
  }

  /** Whether an heir still copies lists. */
  get isKept(): boolean {
    return this.heirs.size > 0
  }

  /** Lists have come that this replica did not make. */
  lookAgain(): void {
    for (const keyspace of this.state.gcPoints.keys()) this.oldest.set(keyspace, UNKNOWN)
  }

  /**
   * Keyspaces that have garbage, or may have, each with the earliest time at which some of it may
   * be due; 0 = unknown, a sweep has to look.
   */
  dues(): Iterable<readonly [KeyspaceId, Timestamp]> {
    return this.oldest
  }

  // ---- making

  /**
   * A row of history was written, from version `at` on, whose last version was superseded at
   * `supersededAt`.
   */
  superseded(kind: HistoryKind, entry: HeadEntry, at: Timestamp, supersededAt: Timestamp): void {
    this.writer.history(kind, entry, at, supersededAt)
  }

  headWritten(entry: HeadEntry): void {
    this.writer.head(entry)
  }

  // ---- sweeping

  /**
   * A sweep of what the GC points have reached, or a first look at what there is; undefined =
   * nothing to do.
   */
  begin(): Sweep | undefined {
    if (this.sweep !== undefined || this.heirs.size > 0) return undefined
    const { segment, shard } = this.state
    for (const [keyspace, from] of this.oldest) {
      if (from > this.state.gcPoint(keyspace)) continue
      this.sweep = new Sweep(keyspace, garbageBounds(segment, shard, keyspace, from))
      this.sweptBy = 0
      return this.sweep
    }
    return undefined
  }

  /**
   * Takes the next list that was read from `sweep.bounds`, in order. Returns whether to go on with
   * the one behind it.
   * @throws MalformedBytes when the row is damaged
   */
  take(sweep: Sweep, list: Row): boolean {
    if (this.sweep !== sweep) return false
    const { segment, descriptor } = this.state
    const { keyspace } = sweep
    const due = decodeGarbageKey(list.key)
    this.noneBefore(keyspace, due)
    if (due > this.state.gcPoint(keyspace)) return false
    for (const row of decodeGarbageList(list.value)) {
      if (!rangeContains(descriptor.range, row.token)) continue
      if (row.kind === 'head') {
        sweep.look(row, headKey(segment, keyspace, row.token, row.key), due)
        continue
      }
      const key = historyKey(segment, keyspace, row.token, row.key, row.timestamp)
      sweep.delete(key)
      if (row.kind === 'pointer') sweep.delete(largeKeyFor(key, row.timestamp))
    }
    sweep.delete(list.key)
    sweep.due = due
    return true
  }

  /** There are no lists behind those that were taken. */
  takenAll(sweep: Sweep): void {
    if (this.sweep === sweep) this.noneBefore(sweep.keyspace, NONE)
  }

  /** Rows of heads to read, for `fill`. */
  ask(sweep: Sweep): Buffer[] {
    const { heads } = this.state
    sweep.askedAt = heads.changeCounter
    for (const head of sweep.heads) head.asked = !heads.has(sweep.keyspace, head.row.key)
    sweep.awaited = sweep.heads.filter(({ asked }) => asked)
    return sweep.awaited.map(({ key }) => key)
  }

  /**
   * Takes the next of the rows that were asked for.
   * @throws MalformedBytes when a row is damaged
   */
  fill(sweep: Sweep, values: readonly (Buffer | undefined)[]): void {
    sweep.awaited.splice(0, values.length).forEach((head, i) => {
      const value = values[i]
      head.found = value && outlineOf(decodeHead(value, this.state.incarnation))
    })
  }

  /** What was found goes with the next batch. Returns whether anything was. */
  finish(sweep: Sweep): boolean {
    assert(sweep.awaited.length === 0, 'a sweep ends before its heads were read')
    if (this.sweep !== sweep) return false
    this.sweptBy = Infinity
    if (sweep.rows === 0) this.abandon()
    return sweep.rows > 0
  }

  /** Ends the sweep without deleting its rows. */
  abandon(): void {
    this.sweep = undefined
    this.forgetRecent()
  }

  /** The keyspace was dropped: all its rows go, and so do its lists. A sweep of it is abandoned. */
  forgetKeyspace(keyspace: KeyspaceId): void {
    this.oldest.delete(keyspace)
    this.recent = this.recent.filter((list) => list.keyspace !== keyspace)
    if (this.sweep?.keyspace === keyspace) this.abandon()
  }

  // ---- the engine

  /**
   * Puts into engine batch `sequence` what was swept, and the lists of what the batch makes
   * garbage.
   */
  seal(sequence: number, batch: WriteBatch): void {
    if (this.sweep !== undefined && this.sweptBy === Infinity) {
      this.sealSweep(this.sweep, batch)
      this.sweptBy = sequence
    }
    if (this.writer.isEmpty) return
    const { state } = this
    for (const { keyspace, due, bytes } of this.writer.lists()) {
      const serial = state.garbageLists++
      batch.put(garbageKey(state.segment, state.shard, keyspace, due, serial), bytes)
      this.recent.push({ sequence, keyspace, due })
      this.oldest.set(keyspace, lesser(this.oldest.get(keyspace) ?? NONE, due))
    }
    this.writer = new ListWriter()
  }

  /** The engine has all batches up to `sequence`. */
  written(sequence: number): void {
    this.writtenUpTo = sequence
    if (this.sweptBy > 0 && this.sweptBy <= sequence) this.sweep = undefined
    this.forgetRecent()
  }

  private sealSweep(sweep: Sweep, batch: WriteBatch): void {
    const { keyspace } = sweep
    assert(sweep.due <= this.state.gcPoint(keyspace), 'swept before the GC point was there')
    for (const head of sweep.heads) this.sealHead(sweep, head, batch)
    for (const key of sweep.deletes) batch.delete(key)
  }

  private sealHead({ keyspace, askedAt }: Sweep, head: NamedHead, batch: WriteBatch): void {
    const { state, writer } = this
    const { row, due, asked } = head
    const entry = state.heads.peek(keyspace, row.key)
    if (entry === undefined && (!asked || state.heads.mayHaveChanged(askedAt))) {
      writer.look(keyspace, row.token, row.key, row.timestamp, due)
      return
    }
    const present = entry ?? head.found
    const version = present?.version
    if (version?.timestamp !== row.timestamp) return
    if (state.isCollected(keyspace, version)) {
      batch.delete(head.key)
      const pointer = pointerBy(state.large, present!)
      if (pointer !== undefined) batch.delete(largeKeyFor(head.key, pointer.at))
      if (entry !== undefined) state.heads.drop(entry)
      return
    }
    const next = dueOfHead(version, due)
    assert(next !== undefined && next > due, () => `a head due at ${due} is due again at ${next}`)
    writer.look(keyspace, row.token, row.key, row.timestamp, next)
  }

  /** The engine has no list that is due before `due`, as far as a read could see. */
  private noneBefore(keyspace: KeyspaceId, due: Timestamp): void {
    // It was dropped while they were read.
    if (!this.state.gcPoints.has(keyspace)) return
    let oldest = due
    for (const list of this.recent) {
      if (list.keyspace === keyspace) oldest = lesser(oldest, list.due)
    }
    if (oldest === NONE) this.oldest.delete(keyspace)
    else this.oldest.set(keyspace, oldest)
  }

  /** Reads that begin from now on see what is written. */
  private forgetRecent(): void {
    if (this.sweep !== undefined || this.recent.length === 0) return
    this.recent = this.recent.filter(({ sequence }) => sequence > this.writtenUpTo)
  }
}

function outlineOf({ value, ...rest }: Version): HeadOutline {
  return {
    version: { ...rest, value: value && SOME_VALUE },
    timestamp: rest.timestamp,
    valueBytes: value === undefined ? 0 : valueBytes(value),
  }
}

function lesser(a: Timestamp, b: Timestamp): Timestamp {
  return a < b ? a : b
}
