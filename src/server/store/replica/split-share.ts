/**
 * Estimates how a keyspace's bytes are distributed over a shard's tokens, so that a split can
 * divide the usage between its halves without reading the data.
 *
 * For small values, the engine's approximate sizes give the distribution. The engine counts large
 * values only while they are in the memtable, so a few recent ones would outweigh all others. Large
 * values are therefore assumed to be spread evenly between their first and last token, as hashing
 * makes likely.
 */
import type { Segment } from '../../../base/ids.ts'
import type { TokenRange } from '../../../shard/descriptor.ts'
import { decodeHeadKey, keyspaceBounds } from '../../../shard/rows/keys.ts'
import type { KeyspaceUse } from '../../../shard/state/usage.ts'
import { BLOB_MIN_BYTES, type Engine } from '../../../storage/engine.ts'

export type SizeReader = Pick<Engine, 'approximateSize' | 'iterate'>

interface ShardExtent {
  readonly segment: Segment
  readonly range: TokenRange
}

/**
 * Whether a value of average size is stored in a blob file, which the engine's size estimates omit.
 */
export function hasLargeValues({ keys, bytes }: KeyspaceUse): boolean {
  return keys > 0 && bytes >= keys * BLOB_MIN_BYTES
}

/**
 * The smallest token range that contains all keys of the keyspace; the shard's range if there are
 * none.
 */
export async function spanOf(
  engine: SizeReader,
  { segment, range }: ShardExtent,
  { keyspace }: KeyspaceUse,
): Promise<TokenRange> {
  const heads = keyspaceBounds('heads', segment, keyspace, range)
  const bounds = { ...heads, limit: 1, needsValue: () => false }
  const [first] = await engine.iterate(bounds)
  const [last] = await engine.iterate({ ...bounds, reverse: true })
  if (first === undefined || last === undefined) return range
  const tokens = [first, last].map(({ key }) => decodeHeadKey(key).token)
  return { start: Math.min(...tokens), end: Math.max(...tokens) + 1 }
}

/** The fraction of a range at or above `token`, from 0 to 1. */
export function fractionAbove({ start, end }: TokenRange, token: number): number {
  return Math.max(0, Math.min(1, (end - token) / (end - start)))
}

/**
 * The fraction of the keyspace's data that a split at `token` moves to the right-hand shard, from 0
 * to 1.
 */
export async function shareAbove(
  engine: SizeReader,
  extent: ShardExtent,
  usage: KeyspaceUse,
  token: number,
): Promise<number> {
  if (hasLargeValues(usage)) return fractionAbove(await spanOf(engine, extent, usage), token)
  const share = await rowShareAbove(engine, extent, 'heads', usage, token)
  return share ?? fractionAbove(extent.range, token)
}

/**
 * Like `shareAbove`, for the rows of one table; undefined if there are too few to measure. The
 * history may lie quite elsewhere than the heads, because a single key may have most of it.
 */
export async function rowShareAbove(
  engine: SizeReader,
  { segment, range }: ShardExtent,
  table: 'heads' | 'history',
  usage: KeyspaceUse,
  token: number,
): Promise<number | undefined> {
  const sizeOf = (start: number, end: number): Promise<number> => {
    const { gte, lt } = keyspaceBounds(table, segment, usage.keyspace, { start, end })
    return engine.approximateSize(gte, lt)
  }
  const [below, above] = await Promise.all([sizeOf(range.start, token), sizeOf(token, range.end)])
  return below + above === 0 ? undefined : above / (below + above)
}
