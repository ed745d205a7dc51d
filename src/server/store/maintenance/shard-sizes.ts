/**
 * Estimates the size on disk of each shard that this node leads, and the token (position on the
 * hash ring) that would split it in half. Shard listings, balancing and size-based splits use the
 * results. An estimate costs engine time, so only shards with recent activity are measured, a few
 * per status report, and small changes are not reported.
 *
 * RocksDB's estimate excludes the values in blob files, so the size is at least the bytes that the
 * state machine has counted for all versions. Every superseded version has a row in the history
 * table, however large it is, so that table shows at which tokens the history lies. It may all
 * belong to one key, and then there is no split token.
 */
import type { ShardId } from '../../../base/ids.ts'
import { keyspaceBounds, type KeyBounds } from '../../../shard/rows/keys.ts'
import { versionRanges } from '../../../shard/state/meta-row.ts'
import { storedBytes, usesNothing } from '../../../shard/state/usage.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import { hasLargeValues, fractionAbove, spanOf, type SizeReader } from '../replica/split-share.ts'

/** Maximum number of shards measured per round; the others wait for later rounds. */
const SHARDS_PER_ROUND = 16
/** Size in bytes from which a split token is computed. Smaller shards are never split by size. */
const SPLIT_BYTES_MIN = 64 * 2 ** 20
/** Steps of the binary search for the split token. Each costs a size estimate from the engine. */
const SEARCH_STEPS = 12
/** Minimum fraction of the bytes below a split token. With less, nearly all data has one token. */
const SPLIT_FRACTION_MIN = 0.1
/**
 * A size change is reported once it reaches both this many bytes and `CHANGE_RATIO_MIN` of the last
 * estimate.
 */
const CHANGE_BYTES_MIN = 1 << 16
const CHANGE_RATIO_MIN = 1 / 16

/** Estimates how many of some bytes are below a token. */
type BytesBelow = (token: number) => number | Promise<number>

export class ShardSizes {
  private readonly engine: SizeReader
  private readonly replicaOf: (shard: ShardId) => KvReplica | undefined
  /** Shards to measure, in FIFO order. */
  private readonly due = new Set<ShardId>()
  private readonly bytes = new Map<ShardId, number>()
  private readonly splitTokens = new Map<ShardId, number>()
  private changed: KvReplica[] = []
  private isMeasuring = false

  constructor(engine: SizeReader, replicaOf: (shard: ShardId) => KvReplica | undefined) {
    this.engine = engine
    this.replicaOf = replicaOf
  }

  /** The last estimate in bytes; 0 = not measured yet. */
  bytesOf(shard: ShardId): number {
    return this.bytes.get(shard) ?? 0
  }

  /** The token below which half of the bytes are; 0 = unknown, or nearly all data has one token. */
  splitTokenOf(shard: ShardId): number {
    return this.splitTokens.get(shard) ?? 0
  }

  /** Queues the shard for measurement in a later round. */
  enqueue({ shard }: KvReplica): void {
    this.due.add(shard)
  }

  /** Replicas whose size has changed since the last call. */
  takeChanged(): readonly KvReplica[] {
    const { changed } = this
    this.changed = []
    return changed
  }

  /** Runs one round of measurements. Does nothing while another round is in progress. */
  async measureNext(): Promise<void> {
    if (this.isMeasuring) return
    this.isMeasuring = true
    try {
      let measured = 0
      for (const shard of this.due) {
        this.due.delete(shard)
        const replica = this.replicaOf(shard)
        if (replica === undefined) {
          this.bytes.delete(shard)
          this.splitTokens.delete(shard)
        }
        if (replica?.serving !== true) continue
        // A starting node may have thousands of empty shards, so the engine is not queried for
        // them.
        if (!this.bytes.has(shard) && usesNothing(replica.machine.liveUsage(0).usage)) {
          this.bytes.set(shard, 0)
          continue
        }
        await this.measure(replica)
        if (++measured >= SHARDS_PER_ROUND) break
      }
    } catch {
      // The node is stopping, or the engine has failed, which other components report.
    } finally {
      this.isMeasuring = false
    }
  }

  private async measure(replica: KvReplica): Promise<void> {
    const { shard, machine } = replica
    const meta = machine.internals.meta()
    const engineBytes = await this.sizeOf(versionRanges(meta))
    const counted = [...machine.usage()].reduce((sum, use) => sum + storedBytes(use), 0)
    const bytes = Math.max(engineBytes, counted)
    const known = this.bytes.get(shard)
    const threshold = Math.max(CHANGE_BYTES_MIN, (known ?? 0) * CHANGE_RATIO_MIN)
    const wasSplit = this.splitTokenOf(shard) >= meta.descriptor.range.end
    if (known !== undefined && !wasSplit && Math.abs(bytes - known) < threshold) return
    const middle = bytes < SPLIT_BYTES_MIN ? 0 : await this.findSplitToken(replica)
    this.splitTokens.set(shard, middle)
    this.bytes.set(shard, bytes)
    this.changed.push(replica)
  }

  private async findSplitToken(replica: KvReplica): Promise<number> {
    const { start, end } = replica.machine.internals.meta().descriptor.range
    const bytesBelow = await this.sizeEstimatorOf(replica)
    const bytes = await bytesBelow(end)
    let [low, high, below] = [start, end, 0]
    for (let step = 0; step < SEARCH_STEPS && high - low > 1; step++) {
      const middle = Math.floor((low + high) / 2)
      const size = await bytesBelow(middle)
      if (size > bytes / 2) high = middle
      else [low, below] = [middle, size]
    }
    return below === 0 || below < bytes * SPLIT_FRACTION_MIN ? 0 : low
  }

  private async sizeEstimatorOf({ machine }: KvReplica): Promise<BytesBelow> {
    const { segment, descriptor } = machine.internals.meta()
    const { range } = descriptor
    const parts: BytesBelow[] = []
    for (const use of [...machine.usage()]) {
      const evenly = async (bytes: number): Promise<BytesBelow> => {
        const span = await spanOf(this.engine, { segment, range }, use)
        return (end) => bytes * (1 - fractionAbove(span, end))
      }
      const likeRowsOf = async (table: 'heads' | 'history', bytes: number): Promise<BytesBelow> => {
        const rowBytes = (end: number): Promise<number> =>
          this.sizeOf([keyspaceBounds(table, segment, use.keyspace, { ...range, end })])
        const all = await rowBytes(range.end)
        // The engine cannot measure a few rows.
        if (all === 0) return evenly(bytes)
        return async (end) => (await rowBytes(end)) * Math.max(1, bytes / all)
      }
      parts.push(await (hasLargeValues(use) ? evenly(use.bytes) : likeRowsOf('heads', use.bytes)))
      if (use.historyBytes > 0) parts.push(await likeRowsOf('history', use.historyBytes))
    }
    return async (end) => {
      const sizes = await Promise.all(parts.map(async (bytesBelow) => bytesBelow(end)))
      return sizes.reduce((sum, size) => sum + size, 0)
    }
  }

  private async sizeOf(ranges: readonly KeyBounds[]): Promise<number> {
    const sizes = await Promise.all(
      ranges.map(({ gte, lt }) => this.engine.approximateSize(gte, lt)),
    )
    return sizes.reduce((sum, size) => sum + size, 0)
  }
}
