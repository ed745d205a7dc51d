/**
 * How many bytes each shard that is led here has in the engine, about. Lists, balancing and splits
 * use it (docs/design/06-placement.md). The engine's answer costs a little, so only shards that had
 * something to do are measured, a few with each heartbeat. Small changes are not reported.
 *
 * RocksDB leaves the values in its blob files out of its answer. So a shard has at least the bytes
 * that apply has counted in its heads. The history of such values does not count: it may all be of
 * one key, and no split would help.
 */
import type { ShardId } from '../../base/ids.ts'
import type { TokenRange } from '../../shard/descriptor.ts'
import { versionRanges } from '../../shard/digest.ts'
import { versionRangesOf, type KeyBounds } from '../../shard/rows/keys.ts'
import { usesNothing } from '../../shard/state/usage.ts'
import type { KvReplica } from '../replica/kv-replica.ts'
import { hasLargeValues, partAbove, spanOf, type SizeReader } from '../replica/split-share.ts'

/** The most shards that one round measures; the others follow in the next rounds. */
const LOOKS_PER_ROUND = 16
/** The middle is found of shards that have so many bytes: others are never divided for them. */
const DIVIDED_FROM = 64 * 2 ** 20
/** Halvings of a range: each costs the engine a look at its tables. */
const HALVINGS = 12
/** With less than this share on one side there is no middle: nearly all is on one token. */
const LEAST_SHARE = 0.1
/** A change is reported if it has so many bytes, and is such a share of the last figure. */
const NEWS_BYTES = 1 << 16
const NEWS_SHARE = 1 / 16

export class ShardSizes {
  private readonly engine: SizeReader
  private readonly replicaOf: (shard: ShardId) => KvReplica | undefined
  /** Shards to measure, in this order. */
  private readonly due = new Set<ShardId>()
  private readonly bytes = new Map<ShardId, number>()
  private readonly middles = new Map<ShardId, number>()
  private news: KvReplica[] = []
  private looking = false

  constructor(engine: SizeReader, replicaOf: (shard: ShardId) => KvReplica | undefined) {
    this.engine = engine
    this.replicaOf = replicaOf
  }

  /** The last figure; 0 = not measured yet. */
  bytesOf(shard: ShardId): number {
    return this.bytes.get(shard) ?? 0
  }

  /** Half of the bytes lie below this token; 0 = not known, or nearly all on one token. */
  middleOf(shard: ShardId): number {
    return this.middles.get(shard) ?? 0
  }

  /** The shard had something to do: a later round measures it. */
  note({ shard }: KvReplica): void {
    this.due.add(shard)
  }

  /** Replicas whose size has changed since the last call. */
  takeNews(): readonly KvReplica[] {
    const { news } = this
    this.news = []
    return news
  }

  /** Measures some shards. Resolves when it is done; a call during another one does nothing. */
  async look(): Promise<void> {
    if (this.looking) return
    this.looking = true
    try {
      let looks = 0
      for (const shard of this.due) {
        this.due.delete(shard)
        const replica = this.replicaOf(shard)
        if (replica === undefined) {
          this.bytes.delete(shard)
          this.middles.delete(shard)
        }
        if (replica?.serving !== true) continue
        // A node that starts may have thousands of these: the engine is not asked.
        if (!this.bytes.has(shard) && usesNothing(replica.machine.usage())) {
          this.bytes.set(shard, 0)
          continue
        }
        await this.measure(replica)
        if (++looks >= LOOKS_PER_ROUND) break
      }
    } catch {
      // The node stops, or the engine has failed; other parts report that.
    } finally {
      this.looking = false
    }
  }

  private async measure(replica: KvReplica): Promise<void> {
    const { shard, machine } = replica
    const meta = machine.internals.meta()
    const ofRows = await this.sizeOf(versionRanges(meta))
    const counted = [...machine.usage()].reduce((sum, use) => sum + use.bytes, 0)
    const bytes = Math.max(ofRows, counted)
    const known = this.bytes.get(shard)
    const threshold = Math.max(NEWS_BYTES, (known ?? 0) * NEWS_SHARE)
    const wasSplit = this.middleOf(shard) >= meta.descriptor.range.end
    if (known !== undefined && !wasSplit && Math.abs(bytes - known) < threshold) return
    const middle = bytes < DIVIDED_FROM ? 0 : await this.findMiddle(replica)
    this.middles.set(shard, middle)
    this.bytes.set(shard, bytes)
    this.news.push(replica)
  }

  private async findMiddle(replica: KvReplica): Promise<number> {
    const { start, end } = replica.machine.internals.meta().descriptor.range
    const bytesBelow = await this.estimateOf(replica)
    const bytes = await bytesBelow(end)
    let [low, high, below] = [start, end, 0]
    for (let halving = 0; halving < HALVINGS && high - low > 1; halving++) {
      const middle = Math.floor((low + high) / 2)
      const size = await bytesBelow(middle)
      if (size > bytes / 2) high = middle
      else [low, below] = [middle, size]
    }
    return below === 0 || below < bytes * LEAST_SHARE ? 0 : low
  }

  /** How many bytes of the shard lie below a token. */
  private async estimateOf({ machine }: KvReplica): Promise<(token: number) => Promise<number>> {
    const { segment, descriptor } = machine.internals.meta()
    const { range } = descriptor
    const uses = [...machine.usage()]
    const small = uses.filter((use) => !hasLargeValues(use)).map(({ keyspace }) => keyspace)
    const large: { readonly bytes: number; readonly span: TokenRange }[] = []
    for (const use of uses.filter(hasLargeValues)) {
      large.push({ bytes: use.bytes, span: await spanOf(this.engine, { segment, range }, use) })
    }
    return async (end) => {
      const ofSmall = await this.sizeOf(versionRangesOf(segment, small, { ...range, end }))
      return large.reduce(
        (sum, { bytes, span }) => sum + bytes * (1 - partAbove(span, end)),
        ofSmall,
      )
    }
  }

  private async sizeOf(ranges: readonly KeyBounds[]): Promise<number> {
    const sizes = await Promise.all(
      ranges.map(({ gte, lt }) => this.engine.approximateSize(gte, lt)),
    )
    return sizes.reduce((sum, size) => sum + size, 0)
  }
}
