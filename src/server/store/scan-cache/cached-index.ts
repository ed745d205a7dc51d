/**
 * One page's use of the scan cache. It lists the same index rows as the page's engine snapshot:
 * from blocks as far as they follow each other, and the remainder from the engine. It reads no
 * heads itself. Those that the page has fetched for its rows go into new blocks.
 */
import { partitionPoint } from '../../../base/binary-search.ts'
import type { KeyspaceId } from '../../../base/ids.ts'
import {
  listingOf,
  type IndexCache,
  type IndexListing,
  type IndexRange,
  type IsHeadOf,
  type ListIndex,
} from '../../../shard/reads/index-listing.ts'
import type { EngineReads } from '../../../shard/reads/page-rows.ts'
import { versionOfHead } from '../../../shard/rows/rows.ts'
import { reachedEnd } from '../../../storage/engine.ts'
import type { CacheReads } from '../../flow/scheduling/engine-threads.ts'
import {
  blockRowOf,
  decodeBlock,
  encodeBlock,
  engineKeyOf,
  nameOf,
  type BlockRow,
} from './block-rows.ts'
import {
  blockBelow,
  blockFrom,
  type Block,
  type Blocks,
  type Interval,
  type KeyspaceBlocks,
} from './blocks.ts'
import type { ScratchRing } from './scratch-ring.ts'
import type { SeenRows } from './seen-rows.ts'
import type { WriteMarks } from './write-marks.ts'

const BLOCK_BYTES = 32 << 10
/** In lookups of one row: what a trip to the engine costs, and what writing a block again does. */
const TRIP_COST = 3
const REWRITE_COST = 12

/** Everything that the cache holds. Emptying the cache replaces it. */
export interface CacheContents {
  readonly blocks: Blocks
  readonly ring: ScratchRing
  readonly marks: WriteMarks
  readonly seen: SeenRows
  readonly blockRows: number
  /** Index rows that pages have listed from blocks, and from the engine. */
  readonly listed: { hit: number; miss: number }
  readonly evict: () => void
}

/** All index rows of an interval in the page's snapshot, in ascending order. */
interface Part extends Interval {
  readonly rows: readonly BlockRow[]
  /** Undefined if they are from the engine. */
  readonly block?: Block
}

export class CachedIndex implements IndexCache {
  /** Of the blocks that the page has read last. */
  heldBytes = 0
  private readonly contents: CacheContents
  private readonly id: KeyspaceId
  private readonly keyspace: KeyspaceBlocks
  private readonly time: number
  private readonly schedule: CacheReads
  /** Those of the last listing. */
  private parts: Part[] = []

  /** @param time later than each write in the page's snapshot, and earlier than any other */
  constructor(contents: CacheContents, id: KeyspaceId, time: number, schedule: CacheReads) {
    this.contents = contents
    this.id = id
    this.keyspace = contents.blocks.keyspaces.getOrInsert(id, { sorted: [], lastChange: 0 })
    this.time = time
    this.schedule = schedule
  }

  *page<Page>(
    read: (list: ListIndex) => EngineReads<Page>,
    isHeadOf?: IsHeadOf,
  ): EngineReads<Page> {
    const page = yield* read((range) => {
      this.storeParts(isHeadOf)
      return this.list(range)
    })
    this.storeParts(isHeadOf)
    return page
  }

  private *list(range: IndexRange): EngineReads<IndexListing> {
    const { reverse, limit, maxBytes } = range
    const rows: BlockRow[] = []
    let rest: Interval = { low: nameOf(range.gte), high: nameOf(range.lt) }
    // The blocks that a listing stores lack its last row.
    const enough = Math.max(1, limit - 1)
    const isFull = (): boolean =>
      rows.length >= enough || (rows.length > 0 && this.heldBytes >= maxBytes)
    this.heldBytes = 0
    for (let isCached = true; isCached && rest.low < rest.high && !isFull();) {
      const blocks = this.nextBlocks(rest, range, enough - rows.length)
      const parts = blocks.length === 0 ? [] : yield* this.load(blocks)
      for (const part of parts) {
        const inside = rowsIn(part, rest)
        rows.push(...(reverse ? inside.toReversed() : inside))
        rest = beyond(part, rest, reverse)
      }
      isCached = parts.length > 0
    }
    const hasMore = rows.length > limit || rest.low < rest.high
    rows.length = Math.min(rows.length, limit)
    this.contents.listed.hit += rows.length
    if (!hasMore || isFull()) return { rows, hasMore }
    const bounds = { gte: engineKeyOf(rest.low), lt: engineKeyOf(rest.high) }
    const stored = yield* this.listStored({ ...range, ...bounds, limit: limit - rows.length }, rest)
    return rows.length === 0 ? stored : { ...stored, rows: [...rows, ...stored.rows] }
  }

  /** The consecutive blocks at the start of the range that are likely to have the wanted rows. */
  private nextBlocks(range: Interval, { reverse, maxBytes }: IndexRange, wanted: number): Block[] {
    const blocks: Block[] = []
    let [rest, rows, bytes] = [range, 0, this.heldBytes]
    do {
      const { low, high } = rest
      const block = reverse ? blockBelow(this.keyspace, high) : blockFrom(this.keyspace, low)
      // A later block may have heads whose history the snapshot lacks.
      if (block === undefined || block.time > this.time) break
      blocks.push(block)
      // Any share of the first block may precede the range.
      if (reverse ? block.high === high : block.low === low) rows += block.rows
      bytes += block.extent.length
      rest = beyond(block, rest, reverse)
    } while (rest.low < rest.high && rows < wanted && bytes < maxBytes)
    return blocks
  }

  /** Returns the rows of the blocks, up to the first one that the file has lost. */
  private *load(blocks: readonly Block[]): EngineReads<Part[]> {
    const { ring, marks } = this.contents
    const size = { rows: 0, bytes: 0 }
    for (const { rows, extent } of blocks) {
      size.rows += rows
      size.bytes += extent.length
    }
    this.heldBytes += size.bytes
    let found: (Buffer | undefined)[] = []
    const extents = blocks.map(({ extent }) => extent)
    yield this.schedule(() => ring.read(extents), size).then((pieces) => void (found = pieces))
    const lost = found.indexOf(undefined)
    if (lost >= 0) this.contents.blocks.remove(blocks[lost]!)
    const kept = lost < 0 ? blocks : blocks.slice(0, lost)
    const changes = kept.map(({ changed }) => [...(changed ?? [])])
    const keys = changes.flat().map(engineKeyOf)
    const current = keys.length === 0 ? [] : [...(yield { keys, maxBytes: Infinity })]
    const parts = kept.map((block, at): Part => {
      const isCurrent = (hash: number): boolean => marks.isUnchangedSince(hash, block.time)
      const [names, { low, high }] = [changes[at]!, block]
      let rows = decodeBlock(found[at]!, this.id, isCurrent)
      if (names.length > 0) {
        const stored = current.splice(0, names.length).flat().map(blockRowOf)
        rows = [...rows.filter(({ name }) => !names.includes(name)), ...stored]
        rows.sort((a, b) => (a.name < b.name ? -1 : 1))
        block.debt += TRIP_COST + names.length
      }
      return { low, high, rows, block }
    })
    this.parts.push(...parts)
    return parts
  }

  private *listStored(range: IndexRange, { low, high }: Interval): EngineReads<IndexListing> {
    const stored = (yield [range])[0]!
    const hasMore = !reachedEnd(range, stored)
    this.contents.listed.miss += stored.length
    const keys = stored.length === 0 ? [range.gte] : stored.map(({ key }) => key)
    if (!this.contents.seen.add(keys) || (hasMore && stored.length === 1))
      return listingOf(stored, hasMore)
    const rows = stored.map(blockRowOf)
    // The last row only bounds the new blocks, so that the next listing starts inside them.
    const next = hasMore ? rows.pop()!.name : undefined
    if (range.reverse)
      this.parts.push({ low: next ? `${next}\0` : low, high, rows: rows.toReversed() })
    else this.parts.push({ low, high: next ?? high, rows })
    return { rows, hasMore }
  }

  /** Stores the new parts, and those whose blocks have cost enough engine reads. */
  private storeParts(isHeadOf: IsHeadOf | undefined): void {
    const parts = this.parts.splice(0)
    // No block was there to record the rows that have changed since the snapshot.
    if (this.keyspace.lastChange > this.time) return
    for (const part of parts) {
      const fetched = part.rows.filter((row) => row.fetched !== undefined)
      const { block } = part
      if (block !== undefined && fetched.length > 0) block.debt += TRIP_COST + fetched.length
      if (block !== undefined && block.debt < REWRITE_COST) continue
      if (block !== undefined) block.debt = 0
      for (const row of fetched) {
        if (isHeadOf?.(row, row.fetched!) ?? true)
          row.head = versionOfHead(row.fetched!).toString('latin1')
      }
      this.store(part)
    }
  }

  /** Blocks that reach beyond the part stay as they are. */
  private store(part: Part): void {
    const { blocks, ring, blockRows, evict } = this.contents
    const [first, last] = [blockFrom(this.keyspace, part.low), blockBelow(this.keyspace, part.high)]
    const low = first !== undefined && first.low < part.low ? first.high : part.low
    const high = last !== undefined && last.high > part.high ? last.low : part.high
    if (low >= high) return
    const rows = rowsIn(part, { low, high })
    const limits = {
      rows: Math.ceil(rows.length / Math.max(1, Math.round(rows.length / blockRows))),
      bytes: BLOCK_BYTES,
    }
    const pieces: (Interval & { readonly rows: number; readonly bytes: Buffer })[] = []
    for (let from = 0; from < rows.length || pieces.length === 0;) {
      const { bytes, count } = encodeBlock(rows, from, limits)
      from += count
      const bounds = { low: pieces.at(-1)?.high ?? low, high: rows[from]?.name ?? high }
      pieces.push({ rows: count, bytes, ...bounds })
    }
    const extents = ring.append(pieces.map(({ bytes }) => bytes))
    if (extents === undefined) return
    const { time } = this
    blocks.add(
      this.keyspace,
      pieces.map((piece, at) => ({ ...piece, time, extent: extents[at]! })),
    )
    evict()
  }
}

function rowsIn(part: Part, { low, high }: Interval): readonly BlockRow[] {
  if (part.low >= low && part.high <= high) return part.rows
  const firstFrom = (name: string): number =>
    partitionPoint(part.rows.length, (at) => part.rows[at]!.name < name)
  return part.rows.slice(firstFrom(low), firstFrom(high))
}

/** What is left of `rest` for a scan that has passed the interval at its start. */
function beyond(passed: Interval, rest: Interval, reverse: boolean): Interval {
  return reverse ? { low: rest.low, high: passed.low } : { low: passed.high, high: rest.high }
}
