/**
 * Triggers manual compactions to reclaim the disk space of rows that MVCC garbage collection has
 * deleted.
 *
 * An LSM tree keeps a deleted row until a compaction merges it with its tombstone, and only writes
 * cause compactions. On a shard that is no longer written, collected rows would stay on disk
 * forever. This class periodically finds shards where collection has deleted a large share of the
 * data and has finished, and compacts them one at a time. A shard for which the disk has too
 * little free space is tried again in the next round.
 *
 * The count of collected bytes is not persisted. Rows that a restart leaves to be swept are counted
 * as they are deleted; the rest is below the threshold, and the next compaction reclaims it.
 */
import { hasCode } from '../../../base/errors.ts'
import type { KeyspaceId, Segment, Timestamp } from '../../../base/ids.ts'
import { segmentBounds } from '../../../shard/rows/keys.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import type { NodeContext } from '../../common/context/node-context.ts'

const CHECK_INTERVAL_MS = 20_000
/** A shard is compacted once its collected bytes reach this fraction of its remaining bytes. */
const COLLECTED_RATIO_MIN = 1 / 4
/** Minimum number of bytes that a round of compactions must reclaim, over all shards. */
const RECLAIM_BYTES_MIN = 8 << 20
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

interface CompactionsOptions extends Pick<NodeContext, 'engine' | 'clock' | 'log' | 'fatal'> {
  readonly replicas: () => Iterable<{ readonly machine: Machine }>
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
    const due: Machine[] = []
    let bytes = 0
    for (const { machine } of this.options.replicas()) {
      const deleted = this.reclaimableBytes(machine)
      if (deleted === 0 || deleted < remainingBytes(machine) * COLLECTED_RATIO_MIN) continue
      due.push(machine)
      bytes += deleted
    }
    if (bytes >= RECLAIM_BYTES_MIN) void this.compact(due)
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
      const shares = this.liveShares()
      let postponed = 0
      for (const machine of machines) {
        if (!(await this.compactShard(machine, shares.get(machine.segment)!))) postponed++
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

  /** Resolves to false if a part of the shard is left for a later round. */
  private async compactShard(machine: Machine, liveShare: number): Promise<boolean> {
    const { atLastCheck } = this.collected.get(machine)!
    let isComplete = true
    for (const { gte, lt } of segmentBounds(machine.segment)) {
      if (this.closed) return false
      if (!(await this.options.engine.compact(gte, lt, liveShare))) isComplete = false
    }
    if (isComplete) this.collected.set(machine, { atLastCheck, atLastCompaction: atLastCheck })
    return isComplete
  }

  /** The fraction of each segment that a compaction keeps. Shards share a segment after a split. */
  private liveShares(): Map<Segment, number> {
    const sums = new Map<Segment, { live: number; all: number }>()
    for (const { machine } of this.options.replicas()) {
      const { atLastCheck, atLastCompaction } = this.collected.get(machine) ?? NOTHING
      const { live, all } = sums.get(machine.segment) ?? { live: 0, all: 0 }
      const remaining = remainingBytes(machine)
      const deleted = atLastCheck - atLastCompaction
      sums.set(machine.segment, { live: live + remaining, all: all + remaining + deleted })
    }
    return new Map([...sums].map(([segment, { live, all }]) => [segment, live / Math.max(1, all)]))
  }
}

function remainingBytes(machine: Machine): number {
  let remaining = 0
  for (const { bytes, historyBytes } of machine.usage()) remaining += bytes + historyBytes
  return remaining
}
