/**
 * Triggers manual compactions to reclaim the disk space of rows that MVCC garbage collection has
 * deleted.
 *
 * An LSM tree keeps a deleted row until a compaction merges it with its tombstone, and only writes
 * cause compactions. On a shard that is no longer written, collected rows would stay on disk
 * forever. This class periodically finds shards where collection has deleted a large share of the
 * data and has finished, and compacts them. A shard for which the disk has too little free space
 * is tried again in the next round.
 *
 * Each call first flushes the memtable. Under writes, that file overlaps all keys, so the call also
 * rewrites the whole level below it. Neighboring segments therefore share their calls, and
 * so do their tables if the node stores little else.
 *
 * The count of collected bytes is not persisted. Rows that a restart leaves to be swept are counted
 * as they are deleted; the rest is below the threshold, and the next compaction reclaims it.
 */
import { hasCode } from '../../../base/errors.ts'
import type { KeyspaceId, Segment, Timestamp } from '../../../base/ids.ts'
import { segmentBounds, type KeyBounds } from '../../../shard/rows/keys.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import type { NodeContext } from '../../common/context/node-context.ts'

const CHECK_INTERVAL_MS = 20_000
/**
 * A shard is compacted once its collected bytes reach this fraction of its remaining bytes. While
 * the disk is too full for writes, half of the node's average will do. Those shards have at least
 * half of the garbage, and they need not wait for the rewrite of shards that have next to none.
 */
const COLLECTED_RATIO_MIN = 1 / 4
/** Minimum number of bytes that a round of compactions must reclaim, over all shards. */
const RECLAIM_BYTES_MIN = 8 << 20
/** Segments share calls up to this size, because a call cannot be canceled when the node stops. */
const SPAN_BYTES_MAX = 1 << 30
const SHORT_OF_SPACE =
  'the space of deleted data cannot be reclaimed yet: the disk has too little free space for a compaction'

/**
 * Bytes collected in a shard since its state machine was created: as of the last check, and as of
 * the last compaction.
 */
interface Collected {
  readonly atLastCheck: number
  readonly atLastCompaction: number
  /** The GC points of the keyspaces with garbage, at the check that first saw `atLastCheck`. */
  readonly unswept?: ReadonlyMap<KeyspaceId, Timestamp>
}

const NOTHING: Collected = { atLastCheck: 0, atLastCompaction: 0 }

interface Machine extends Pick<ShardMachine, 'segment' | 'collectedBytes' | 'usage' | 'gcPoint'> {
  readonly garbage: Pick<ShardMachine['garbage'], 'dues'>
}

/** The bytes of a shard that a compaction would reclaim, and those that it would keep. */
interface Garbage {
  readonly machine: Machine
  readonly deleted: number
  readonly remaining: number
}

/** Consecutive segments. Shards share a segment after a split. */
interface Span {
  readonly first: Segment
  readonly last: Segment
  /** Their bytes after a compaction, and before it. */
  readonly live: number
  readonly all: number
  /** The shards in them that need a compaction. */
  readonly due: readonly Machine[]
}

interface CompactionsOptions extends Pick<NodeContext, 'engine' | 'clock' | 'log' | 'fatal'> {
  readonly replicas: () => Iterable<{ readonly machine: Machine }>
  readonly isDiskFull: () => boolean
}

export class Compactions {
  private readonly options: CompactionsOptions
  private readonly collected = new WeakMap<Machine, Collected>()
  private nextCheckMs = 0
  private running = false
  private closed = false
  private wasShortOfSpace = false

  constructor(options: CompactionsOptions) {
    this.options = options
  }

  /** Call once a second. */
  tick(): void {
    const nowMs = this.options.clock.monotonicMs()
    if (this.running || nowMs < this.nextCheckMs) return
    this.nextCheckMs = nowMs + CHECK_INTERVAL_MS
    const shards: Garbage[] = []
    for (const { machine } of this.options.replicas()) {
      const deleted = this.reclaimableBytes(machine)
      if (deleted > 0) shards.push({ machine, deleted, remaining: remainingBytes(machine) })
    }
    const isDiskFull = this.options.isDiskFull()
    const average = sumOf(shards, 'deleted') / Math.max(1, sumOf(shards, 'remaining'))
    const ratioMin = Math.min(COLLECTED_RATIO_MIN, isDiskFull ? average / 2 : Infinity)
    const due = shards.filter(({ deleted, remaining }) => deleted >= remaining * ratioMin)
    if (sumOf(due, 'deleted') >= RECLAIM_BYTES_MIN)
      void this.compact(due.map(({ machine }) => machine))
  }

  close(): void {
    this.closed = true
  }

  /**
   * The bytes that a compaction would reclaim. Returns 0 while their number grows, or their rows
   * have not been deleted. Garbage that became due later does not delay the compaction.
   */
  private reclaimableBytes(machine: Machine): number {
    const { atLastCheck, atLastCompaction, unswept } = this.collected.get(machine) ?? NOTHING
    const { collectedBytes } = machine
    if (collectedBytes === atLastCompaction) return 0
    const dues = [...machine.garbage.dues()]
    if (collectedBytes === atLastCheck) {
      const isSwept = dues.every(([keyspace, due]) => due > (unswept?.get(keyspace) ?? -1))
      return isSwept ? atLastCheck - atLastCompaction : 0
    }
    const points = new Map(dues.map(([keyspace]) => [keyspace, machine.gcPoint(keyspace)]))
    this.collected.set(machine, { atLastCheck: collectedBytes, atLastCompaction, unswept: points })
    return 0
  }

  private async compact(machines: readonly Machine[]): Promise<void> {
    this.running = true
    try {
      let postponed = 0
      for (const segments of neighbors(this.segments(new Set(machines)))) {
        const span = segments.reduce(joined)
        const tables = tablesOf(span)
        const whole = span.all <= SPAN_BYTES_MAX && (await this.joinedTables(tables))
        if (whole && (await this.compactSpan(span, [whole]))) continue
        if (segments.length > 1 && (await this.compactSpan(span, tables))) continue
        // A segment alone needs less free space.
        for (const one of segments)
          if (one.due.length > 0 && !(await this.compactSpan(one, tablesOf(one))))
            postponed += one.due.length
      }
      if (postponed > 0 && !this.wasShortOfSpace && !this.closed) {
        this.options.log('warn', SHORT_OF_SPACE, { shards: postponed })
      }
      this.wasShortOfSpace = postponed > 0
    } catch (error) {
      // The engine rejects calls during shutdown.
      if (!hasCode(error, 'SHUTTING_DOWN')) this.options.fatal(error)
    } finally {
      this.running = false
    }
  }

  /** One range over all of these, unless much lies between them, as other segments would. */
  private async joinedTables(tables: readonly KeyBounds[]): Promise<KeyBounds | undefined> {
    let bytes = 0
    for (const [at, { gte }] of tables.slice(1).entries())
      bytes += await this.options.engine.approximateSize(tables[at]!.lt, gte)
    return bytes < RECLAIM_BYTES_MIN ? { gte: tables[0]!.gte, lt: tables.at(-1)!.lt } : undefined
  }

  /** Resolves to false if a part of the span is left for a later round. */
  private async compactSpan(
    { live, all, due }: Span,
    ranges: readonly KeyBounds[],
  ): Promise<boolean> {
    let isComplete = true
    for (const { gte, lt } of ranges) {
      if (this.closed) return false
      if (!(await this.options.engine.compact(gte, lt, live / Math.max(1, all)))) isComplete = false
    }
    if (!isComplete) return false
    for (const machine of due) {
      const { atLastCheck } = this.collected.get(machine)!
      this.collected.set(machine, { atLastCheck, atLastCompaction: atLastCheck })
    }
    return true
  }

  /** One span for each segment of the node, in the order of their keys. */
  private segments(due: ReadonlySet<Machine>): Span[] {
    const spans = new Map<Segment, Span>()
    for (const { machine } of this.options.replicas()) {
      const { atLastCheck, atLastCompaction } = this.collected.get(machine) ?? NOTHING
      const { segment } = machine
      const live = remainingBytes(machine)
      const all = live + atLastCheck - atLastCompaction
      const own = {
        first: segment,
        last: segment,
        live,
        all,
        due: due.has(machine) ? [machine] : [],
      }
      const others = spans.get(segment)
      spans.set(segment, others === undefined ? own : joined(others, own))
    }
    return [...spans.values()].sort((a, b) => a.first - b.first)
  }
}

function sumOf(shards: readonly Garbage[], field: 'deleted' | 'remaining'): number {
  return shards.reduce((sum, shard) => sum + shard[field], 0)
}

function joined(a: Span, b: Span): Span {
  const due = [...a.due, ...b.due]
  return { first: a.first, last: b.last, live: a.live + b.live, all: a.all + b.all, due }
}

/** The keys of the span in each table of versions. */
function tablesOf({ first, last }: Span): KeyBounds[] {
  const ends = segmentBounds(last)
  return segmentBounds(first).map(({ gte }, table) => ({ gte, lt: ends[table]!.lt }))
}

/** Groups consecutive segments up to `SPAN_BYTES_MAX`. A group begins and ends with a due one. */
function neighbors(segments: readonly Span[]): Span[][] {
  const groups: { start: number; end: number }[] = []
  let bytes = Infinity
  for (const [index, { all, due }] of segments.entries()) {
    bytes += all
    if (due.length === 0) continue
    if (bytes <= SPAN_BYTES_MAX) groups.at(-1)!.end = index + 1
    else {
      groups.push({ start: index, end: index + 1 })
      bytes = all
    }
  }
  return groups.map(({ start, end }) => segments.slice(start, end))
}

function remainingBytes(machine: Machine): number {
  let remaining = 0
  for (const { bytes, historyBytes } of machine.usage()) remaining += bytes + historyBytes
  return remaining
}
