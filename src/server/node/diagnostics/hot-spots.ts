/**
 * The rankings of `kvctl hot`. Each node ranks its own keys and shards, and the called node all.
 */
import type { wire } from '../../../net/wire/protobuf.ts'

type HotSpot = wire.HotSpot.$Properties

export const HOT_ORDERS = new Map<string, 'requests' | 'lockWaits' | 'conflicts'>([
  ['requests', 'requests'],
  ['lock-waits', 'lockWaits'],
  ['conflicts', 'conflicts'],
])

/** The `limit` hottest, without those that have nothing of the ranked quantity. */
export function hottest<Spot extends Pick<HotSpot, 'requests' | 'lockWaits' | 'conflicts'>>(
  spots: readonly Spot[],
  order: string,
  limit: number,
): Spot[] {
  const field = HOT_ORDERS.get(order) ?? 'requests'
  const heat = (spot: Spot): number => spot[field] ?? 0
  return spots
    .filter((spot) => heat(spot) > 0)
    .sort((a, b) => heat(b) - heat(a))
    .slice(0, limit)
}

/**
 * Adds up the spots that have the same identity. After a leader change, both leaders report the
 * shard and its keys; the sum names the node that served more requests.
 */
export function combined(spots: readonly HotSpot[]): HotSpot[] {
  const sums = new Map<string, HotSpot>()
  for (const spot of spots) {
    const key = Buffer.from(spot.key?.key ?? []).toString('latin1')
    const identity = JSON.stringify([spot.shard, spot.key?.keyspace, key])
    const other = sums.get(identity) ?? {}
    const sum = { ...((other.requests ?? -1) > (spot.requests ?? 0) ? other : spot) }
    for (const field of HOT_ORDERS.values()) sum[field] = (spot[field] ?? 0) + (other[field] ?? 0)
    sums.set(identity, sum)
  }
  return [...sums.values()]
}
