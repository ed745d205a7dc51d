/** Estimates which part of a keyspace a split gives to the upper half (docs/decisions/0017). */
import type { Segment } from '../../base/ids.ts'
import type { TokenRange } from '../../shard/descriptor.ts'
import { keyspaceBounds } from '../../shard/rows/keys.ts'
import type { KeyspaceUse } from '../../shard/state/usage.ts'
import type { Engine } from '../../storage/engine.ts'

/** The engine measures in blocks of 8 KiB. The heads of large values fill too few of them. */
const MEASURABLE_BYTES = 128 * 1024

/** From 0 to 1. */
export async function shareAbove(
  engine: Pick<Engine, 'approximateSize' | 'iterate'>,
  { segment, range, token }: { segment: Segment; range: TokenRange; token: number },
  { keyspace, bytes }: Pick<KeyspaceUse, 'keyspace' | 'bytes'>,
): Promise<number> {
  const halves = [
    { ...range, end: token },
    { ...range, start: token },
  ].map((half) => keyspaceBounds('heads', segment, keyspace, half))
  const ofRing = (range.end - token) / (range.end - range.start)
  const [below = 0, above = 0] = await Promise.all(
    halves.map(({ gte, lt }) => engine.approximateSize(gte, lt)),
  )
  if (below + above >= MEASURABLE_BYTES || bytes < MEASURABLE_BYTES) {
    return below + above === 0 ? ofRing : above / (below + above)
  }
  // Keys lie evenly on the ring, unless they are one partition.
  const [hasBelow, hasAbove] = await Promise.all(
    halves.map(async (half) => (await engine.iterate({ ...half, limit: 1 })).length > 0),
  )
  return hasBelow === hasAbove ? ofRing : Number(hasAbove)
}
