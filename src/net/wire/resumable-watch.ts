/**
 * Gives each change of a watch a token that resumes after it. A node's token only resumes after a
 * whole response, so a consumer that stops earlier in every run would never advance.
 *
 * A batch is delivered in timestamp order. Each range of the ring is then resolved up to its next
 * undelivered change, but never beyond the node's token: above that, changes may still be missing.
 * Within one timestamp, a key position says how far the range has come.
 *
 * A shard sends a backlog in key order, and resolves none of it before the end. A resumed watch
 * therefore reads its backlog ahead. If that is too large, it keeps the oldest part, and afterwards
 * streams the rest.
 *
 * A shard that searches its history again repeats the changes above its resolved timestamp. They
 * are dropped, so that a key does not seem to return to an older version.
 */
import type { Scheduler } from '../../base/clock.ts'
import { hasCode } from '../../base/errors.ts'
import { keyOfBytes, keyspaceId, type Key } from '../../base/ids.ts'
import { inTime } from '../../base/sleep.ts'
import { compareBytes } from '../../base/small-buffers.ts'
import { tokenOf, type PartitionRule } from '../../model/token.ts'
import type { HoldMemory } from './pending-expiries.ts'
import type { Polled } from './synced-watch.ts'
import { laterOf, rangeAt, upTo } from './watch-positions.ts'
import {
  encodeResumeToken,
  readToken,
  splitToken,
  TOKEN_RANGES_MAX,
  tokenUpTo,
  withKeyPositions,
  type KeyPosition,
} from './watch-token.ts'
import { withoutMark, type ResolvedRange } from './watch-token-mark.ts'

/** Estimated bytes of changes that are read ahead: at most, and while memory is short. */
const AHEAD_BYTES_MAX = 16 << 20
const AHEAD_BYTES_MIN = 1 << 18
/** The repeats of this many keys are recognized. */
const UNRESOLVED_KEYS_MAX = 10_000
/** Reading ahead ends after this many milliseconds without more of the backlog. */
const AHEAD_IDLE_MS = 2_000

export interface SizedChange {
  readonly keyBytes: Uint8Array
  readonly timestamp: number
  /** An estimate of its memory. */
  readonly bytes: number
}

export interface WatchRuntime {
  readonly scheduler: Pick<Scheduler, 'after'>
  /** Monotonic time. */
  nowMs(): number
  /** Cluster time, in microseconds. */
  now(): number
  /** Undefined unless the watched keyspace is known, and has this id. */
  ruleOf(keyspace: number): PartitionRule | undefined
}

interface Start {
  /** Empty = none. */
  readonly token: Uint8Array
  /** Without a token, the first response is moved back to this timestamp. */
  readonly startsBy?: number | undefined
  /** Later changes of the backlog wait briefly until this timestamp is resolved. */
  readonly awaited?: number | undefined
}

/** A decoded token of a node. */
interface Position {
  readonly ranges: readonly ResolvedRange[]
  ringPositionOf(change: SizedChange): number
  encode(ranges: readonly ResolvedRange[]): Uint8Array
}

export class ResumableWatch<Batch extends Polled<SizedChange>> {
  private readonly runtime: WatchRuntime
  private readonly hold: HoldMemory
  private readonly start: Start
  private readonly poll: (token: Uint8Array) => Promise<Batch>
  /** The nodes' tokens before and after the current batch. */
  private before: Uint8Array
  private after: Uint8Array
  private keys: readonly KeyPosition[]
  /** Changes up to this timestamp are read ahead; 0 = none. */
  private backlogEnd: number
  /** A poll that reading ahead has stopped waiting for. */
  private pending: Promise<Batch> | undefined
  private steps: Iterator<[SizedChange, Uint8Array], void> | undefined
  /** The newest delivered version of each key, if it was not resolved. */
  private readonly unresolved = new Map<Key, number>()
  private resolved = 0

  constructor(
    runtime: WatchRuntime,
    hold: HoldMemory,
    start: Start,
    poll: (token: Uint8Array) => Promise<Batch>,
  ) {
    const { token, positions } = splitToken(start.token)
    this.runtime = runtime
    this.hold = hold
    this.start = start
    this.poll = poll
    this.before = this.after = token
    this.keys = positions
    this.backlogEnd = token.length > 0 ? runtime.now() : 0
  }

  /** The changes of a batch are in timestamp order. */
  async next(): Promise<Batch> {
    this.hold(0)
    this.before = this.after
    let batch = await (this.pending ?? this.fetch(this.before))
    this.pending = undefined
    const { startsBy } = this.start
    if (startsBy !== undefined && this.before.length === 0 && this.decode(batch.token)) {
      const token = tokenUpTo(batch.token, startsBy)
      batch = { ...batch, token, resolved: Math.min(batch.resolved, startsBy) }
    }
    if (this.lacksBacklog(batch)) batch = await this.readAhead(batch)
    this.after = batch.token
    const position =
      batch.changes.length > 0 || this.keys.length > 0 ? this.decode(batch.token) : undefined
    const changes = this.withoutRepeats(sorted(batch.changes, position), position, batch.resolved)
    this.steps = position && tokensOf(changes, position, this.keys)
    if (position !== undefined) this.keys = stillNeeded(this.keys, position.ranges)
    return { ...batch, changes, token: withKeyPositions(batch.token, this.keys) }
  }

  /** For changes of the current batch, in their order. After the last, use the batch's token. */
  tokenAfter(change: SizedChange): Uint8Array {
    for (let step = this.steps?.next(); step?.done === false; step = this.steps!.next())
      if (step.value[0] === change) return step.value[1]
    return this.before.slice()
  }

  /** Polls, and drops the changes that the key positions cover. */
  private async fetch(token: Uint8Array): Promise<Batch> {
    const batch = await this.poll(token)
    const position = this.keys.length > 0 ? this.decode(batch.token) : undefined
    if (position === undefined) return batch
    const covers = (
      { start, end, timestamp: at, key }: KeyPosition,
      change: SizedChange,
    ): boolean => {
      if (change.timestamp !== at || compareBytes(change.keyBytes, key) > 0) return false
      const ring = position.ringPositionOf(change)
      return ring >= start && ring < end
    }
    const changes = batch.changes.filter((change) => !this.keys.some((key) => covers(key, change)))
    return { ...batch, changes }
  }

  private withoutRepeats(
    changes: readonly SizedChange[],
    position: Position | undefined,
    resolved: number,
  ): SizedChange[] {
    const { unresolved } = this
    const inBatch = new Map<Key, number>()
    const fresh = changes.filter((change) => {
      const { timestamp } = change
      const key = keyOfBytes(change.keyBytes)
      if (timestamp <= (inBatch.get(key) ?? unresolved.get(key) ?? -1)) return false
      inBatch.set(key, timestamp)
      const mayRepeat = position !== undefined && timestamp > rangeOf(position, change).resolved
      if (unresolved.has(key) || (mayRepeat && unresolved.size < UNRESOLVED_KEYS_MAX))
        unresolved.set(key, timestamp)
      return true
    })
    if (resolved > this.resolved)
      for (const [key, timestamp] of unresolved) if (timestamp <= resolved) unresolved.delete(key)
    this.resolved = resolved
    return fresh
  }

  /** Whether the batch has a part of the backlog, and an earlier part may follow. */
  private lacksBacklog({ changes, token, resolved }: Batch): boolean {
    const backlog = changes.filter((change) => change.timestamp <= this.backlogEnd)
    const position = backlog.length > 0 ? this.decode(token) : undefined
    const { awaited = 0 } = this.start
    const isEarly = (change: SizedChange): boolean =>
      change.timestamp > rangeOf(position!, change).resolved ||
      (resolved < awaited && change.timestamp >= awaited)
    return position !== undefined && backlog.some(isEarly)
  }

  private async readAhead(first: Batch): Promise<Batch> {
    const { runtime } = this
    const { ranges: start } = withoutMark(readToken(this.before).ranges)
    const position = this.decode(first.token)!
    let batch = first
    let keptUpTo = Infinity
    for (let endMs = runtime.nowMs() + AHEAD_IDLE_MS; this.lacksBacklog(batch);) {
      this.pending = this.fetch(batch.token)
      const more = await inTime(
        runtime.scheduler,
        Math.max(endMs - runtime.nowMs(), 0),
        this.pending,
      )
      if (more === undefined) break
      this.pending = undefined
      if (more.changes.some((change) => change.timestamp <= this.backlogEnd))
        endMs = runtime.nowMs() + AHEAD_IDLE_MS
      const all = [...batch.changes, ...more.changes]
      const bytes = all.reduce((sum, change) => sum + change.bytes, 0)
      const room = this.hold(bytes) ? AHEAD_BYTES_MAX : Math.max(AHEAD_BYTES_MIN, bytes / 2)
      if (bytes > room) keptUpTo = Math.min(keptUpTo, lastThatFits(all, room))
      batch = { ...more, changes: all.filter((change) => change.timestamp <= keptUpTo) }
    }
    if (keptUpTo === Infinity) return batch
    // A watch has one open poll, and the next one starts before the changes that were dropped.
    await this.pending
    this.pending = undefined
    this.backlogEnd = 0
    const kept = withoutMark(readToken(batch.token).ranges).ranges.map((range) =>
      upTo(range, keptUpTo),
    )
    // The watch of a key or partition may have resumed from a token for the whole ring.
    const isSameKeys = start[0]!.start === kept[0]!.start && start.at(-1)!.end === kept.at(-1)!.end
    const token = position.encode(isSameKeys ? laterOf(start, kept) : kept)
    return { ...batch, token, resolved: Math.min(batch.resolved, keptUpTo) }
  }

  /** Undefined if the token's format, or the partitions of its keyspace, are not known. */
  private decode(token: Uint8Array): Position | undefined {
    try {
      const { keyspace, ranges: marked } = readToken(token)
      const rule = keyspace === undefined ? undefined : this.runtime.ruleOf(keyspace)
      if (rule === undefined) return undefined
      const id = keyspaceId(keyspace!)
      const { ranges, cluster } = withoutMark(marked)
      const mark = cluster === undefined ? undefined : { cluster, nonce: 0 }
      return {
        ranges,
        ringPositionOf: ({ keyBytes }) => tokenOf(id, keyOfBytes(keyBytes), rule),
        encode: (parts) => new Uint8Array(encodeResumeToken(id, parts, mark)),
      }
    } catch (error) {
      if (hasCode(error, 'INVALID_ARGUMENT')) return undefined
      throw error
    }
  }
}

/** Yields each of the sorted changes with its token. */
function* tokensOf(
  changes: readonly SizedChange[],
  after: Position,
  earlier: readonly KeyPosition[],
): Generator<[SizedChange, Uint8Array], void> {
  // The timestamps that each range has yet to deliver, with the next one last.
  const left = new Map(after.ranges.map((range) => [range, [Infinity]]))
  for (const change of changes.toReversed())
    left.get(rangeOf(after, change))!.push(change.timestamp)
  let keys = earlier
  for (const change of changes) {
    const { timestamp: at, keyBytes: key } = change
    const range = rangeOf(after, change)
    const { start, end, resolved } = range
    left.get(range)!.pop()
    const ranges = after.ranges.map((each) => upTo(each, left.get(each)!.at(-1)! - 1))
    if (at <= resolved) {
      const others = keys.filter(
        (old) => old.timestamp !== at || old.start !== start || old.end !== end,
      )
      keys = [...others, { start, end, timestamp: at, key: new Uint8Array(key) }]
    }
    keys = stillNeeded(keys, ranges)
    yield [change, withKeyPositions(after.encode(ranges), keys)]
  }
}

function stillNeeded(
  keys: readonly KeyPosition[],
  ranges: readonly ResolvedRange[],
): KeyPosition[] {
  const isNeeded = (key: KeyPosition): boolean =>
    ranges.some(
      ({ start, end, resolved }) => start < key.end && end > key.start && resolved < key.timestamp,
    )
  return keys.filter(isNeeded).slice(-TOKEN_RANGES_MAX)
}

/** The timestamp at which the oldest changes fill the limit; `Infinity` = all of them fit. */
function lastThatFits(changes: readonly SizedChange[], limit: number): number {
  let bytes = 0
  const byAge = changes.toSorted((a, b) => a.timestamp - b.timestamp)
  return byAge.find((change) => (bytes += change.bytes) > limit)?.timestamp ?? Infinity
}

/** One range after the other within a timestamp, so that a token needs one key position. */
function sorted(changes: readonly SizedChange[], position: Position | undefined): SizedChange[] {
  const startOf = (change: SizedChange): number => (position ? rangeOf(position, change).start : 0)
  return changes.toSorted(
    (a, b) =>
      a.timestamp - b.timestamp || startOf(a) - startOf(b) || compareBytes(a.keyBytes, b.keyBytes),
  )
}

function rangeOf(position: Position, change: SizedChange): ResolvedRange {
  return rangeAt(position.ranges, position.ringPositionOf(change))
}
