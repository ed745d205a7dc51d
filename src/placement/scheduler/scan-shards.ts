/**
 * Scans the whole shard map once, to find the shards that may need a fix and to count the replicas
 * per host. The scan runs every second over up to 100,000 shards, so it allocates nothing for a
 * healthy shard.
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import type { ShardMap } from '../map/shard-map.ts'
import type { ReplicaHosts } from './replica-hosts.ts'
import { neededFix, type ReplicaFix } from './replica-checker.ts'
import type { Observations } from './observations.ts'

export interface ShardScan {
  /** The slots of the shards that the replica checker must examine. */
  readonly irregular: readonly number[]
  /** Replica count per host, in the order of `ReplicaHosts.list`. */
  readonly loads: Int32Array
}

export function scanShards(
  shards: ShardMap,
  hosts: ReplicaHosts,
  broken: Observations['broken'],
): ShardScan {
  const loads = new Int32Array(hosts.list.length)
  const irregular: number[] = []
  const hostIndexes: number[] = []
  for (const slot of shards.slots()) {
    const count = shards.replicaCountAt(slot)
    // Setting the length is a slow call, even if it does not change.
    if (hostIndexes.length !== count) hostIndexes.length = count
    let isPlain = count === hosts.wanted
    for (let position = 0; position < count; position++) {
      const hostIndex = hosts.indexOf(shards.nodeAt(slot, position)) ?? -1
      hostIndexes[position] = hostIndex
      if (hostIndex < 0) isPlain = false
      else loads[hostIndex]!++
    }
    if (
      !isPlain ||
      isCrowded(hosts, hostIndexes) ||
      hasBrokenReplica(broken, shards.shardAt(slot))
    ) {
      irregular.push(slot)
    }
  }
  return { irregular, loads }
}

/** The fixes, sorted by the number of live voters beyond the quorum, fewest first, then by id. */
export function neededFixes(
  descriptors: readonly Descriptor[],
  hosts: ReplicaHosts,
  replicas: number,
  broken: Observations['broken'],
  loads: Int32Array,
): ReplicaFix[] {
  // Excludes replicas already chosen for removal, so that not every shard picks the same host.
  const staying = loads.slice()
  const fullness = (node: NodeId): number => {
    const hostIndex = hosts.indexOf(node)
    return hostIndex === undefined ? 0 : staying[hostIndex]! / hosts.list[hostIndex]!.capacity
  }
  const fixes: ReplicaFix[] = []
  for (const descriptor of descriptors) {
    const fix = neededFix(descriptor, hosts, replicas, broken.get(descriptor.shard), fullness)
    if (fix === undefined) continue
    fixes.push(fix)
    const hostIndex = fix.leaving && hosts.indexOf(fix.leaving.node)
    if (hostIndex !== undefined) staying[hostIndex]!--
  }
  const spare = ({ live, majority }: ReplicaFix): number => live - majority
  return fixes.sort((a, b) => spare(a) - spare(b) || a.shard - b.shard)
}

/** Whether replicas on these hosts violate a failure-domain limit. */
export function isCrowded({ domains }: ReplicaHosts, hostIndexes: readonly number[]): boolean {
  for (let position = 1; position < hostIndexes.length; position++) {
    if (!domains.allows(hostIndexes, position, hostIndexes[position]!)) return true
  }
  return false
}

function hasBrokenReplica(broken: Observations['broken'], shard: ShardId): boolean {
  return broken.size > 0 && broken.has(shard)
}
