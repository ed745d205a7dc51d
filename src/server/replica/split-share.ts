/**
 * Estimates how the bytes of a keyspace lie over the tokens of a shard (docs/decisions/0017).
 *
 * The engine's sizes say that of small values. Large ones it counts only while they are in memory,
 * so a few new values would outweigh all others. Those are taken to lie evenly between their first
 * and their last token, as hashing puts them.
 */
import type { Segment } from '../../base/ids.ts'
import type { TokenRange } from '../../shard/descriptor.ts'
import { decodeHeadKey, keyspaceBounds } from '../../shard/rows/keys.ts'
import type { KeyspaceUse } from '../../shard/state/usage.ts'
import { BLOB_MIN_BYTES, type Engine } from '../../storage/engine.ts'

export type SizeReader = Pick<Engine, 'approximateSize' | 'iterate'>

interface Place {
  readonly segment: Segment
  readonly range: TokenRange
}

/** Whether the keyspace's mean value lies in a blob file, which the engine's sizes leave out. */
export function hasLargeValues({ keys, bytes }: KeyspaceUse): boolean {
  return keys > 0 && bytes >= keys * BLOB_MIN_BYTES
}

/** The least range that has all heads of the keyspace; the shard's range if there are none. */
export async function spanOf(
  engine: SizeReader,
  { segment, range }: Place,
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

/** Which part of a range lies at or above the token, from 0 to 1. */
export function partAbove({ start, end }: TokenRange, token: number): number {
  return Math.max(0, Math.min(1, (end - token) / (end - start)))
}

/** Which part of the keyspace a split at the token gives to the upper half, from 0 to 1. */
export async function shareAbove(
  engine: SizeReader,
  place: Place,
  use: KeyspaceUse,
  token: number,
): Promise<number> {
  if (hasLargeValues(use)) return partAbove(await spanOf(engine, place, use), token)
  const { segment, range } = place
  const sizeOf = (start: number, end: number): Promise<number> => {
    const { gte, lt } = keyspaceBounds('heads', segment, use.keyspace, { start, end })
    return engine.approximateSize(gte, lt)
  }
  const [below, above] = await Promise.all([sizeOf(range.start, token), sizeOf(token, range.end)])
  return below + above === 0 ? partAbove(range, token) : above / (below + above)
}
