/** The rankings of `kvctl hot`. Each node ranks its own keys and shards, and the called node all. */
import type { wire } from '../../net/wire/protobuf.ts'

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
