/**
 * Scans the whole shard map once, to find the shards that need a fix and to count the replicas per
 * host. The scan runs every second over up to 100,000 shards, so it allocates nothing for a healthy
 * shard.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import type { ShardMap } from '../map.ts'
import type { Hosts } from './hosts.ts'
import { needOf, type Need } from './needs.ts'
import type { Observations } from './observations.ts'

export interface Survey {
  /** Sorted by the number of live voters beyond the quorum, fewest first, then by shard id. */
  readonly needs: readonly Need[]
  /** Replica count per host, in the order of `ReplicaHosts.list`. */
  readonly loads: Int32Array
}

export function survey(
  shards: ShardMap,
  hosts: Hosts,
  replicas: number,
  broken: Observations['broken'],
): Survey {
  const loads = new Int32Array(hosts.list.length)
  const unusual: Descriptor[] = []
  const places: number[] = []
  for (const slot of shards.slots()) {
    const count = shards.replicaCountAt(slot)
    places.length = count
    let isPlain = count === hosts.wanted
    for (let position = 0; position < count; position++) {
      const place = hosts.placeOf(shards.nodeAt(slot, position)) ?? -1
      places[position] = place
      if (place < 0) isPlain = false
      else loads[place]!++
    }
    if (!isPlain || isCrowded(hosts, places) || isNamed(broken, shards.shardAt(slot))) {
      unusual.push(shards.descriptorAt(slot))
    }
  }
  const needs = needsOf(unusual, hosts, replicas, broken, loads)
  const spare = ({ live, majority }: Need): number => live - majority
  needs.sort((a, b) => spare(a) - spare(b) || a.shard - b.shard)
  return { needs, loads }
}

function needsOf(
  descriptors: readonly Descriptor[],
  hosts: Hosts,
  replicas: number,
  broken: Observations['broken'],
  loads: Int32Array,
): Need[] {
  // Excludes replicas already chosen for removal, so that not every shard picks the same host.
  const staying = loads.slice()
  const fullness = (node: NodeId): number => {
    const place = hosts.placeOf(node)
    return place === undefined ? 0 : staying[place]! / hosts.list[place]!.capacity
  }
  const needs: Need[] = []
  for (const descriptor of descriptors) {
    const need = needOf(descriptor, hosts, replicas, broken.get(descriptor.shard), fullness)
    if (need === undefined) continue
    needs.push(need)
    const place = need.leaving && hosts.placeOf(need.leaving.node)
    if (place !== undefined) staying[place]!--
  }
  return needs
}

/** Whether replicas on these hosts violate a failure-domain limit. */
export function isCrowded({ domains }: Hosts, places: readonly number[]): boolean {
  for (let position = 1; position < places.length; position++) {
    if (!domains.allows(places, position, places[position]!)) return true
  }
  return false
}

function isNamed(broken: Observations['broken'], shard: ShardId): boolean {
  return broken.size > 0 && broken.has(shard)
}
