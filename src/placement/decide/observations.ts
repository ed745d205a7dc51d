/**
 * What the placement leader has heard beside the replicated state. A new leader knows nothing of it
 * at first and learns it from heartbeats, so whatever is missing here must be harmless.
 */
import type { NodeId, ReplicaId, ShardId, Timestamp, Token } from '../../base/ids.ts'
import { replicaOn } from '../../shard/descriptor.ts'
import type { ClusterView } from '../view.ts'

/** What a shard's leader reports. */
export interface ShardReport {
  /** 0 = nobody leads, as far as is known. */
  readonly leader: NodeId | 0
  /** Size of one replica. */
  readonly bytes: number
  /** Requests per second. */
  readonly load: number
  /** Half of the bytes lie below this token; undefined = not known, or all on one token. */
  readonly byteMiddle: Token | undefined
  /** The same for requests; `loadMiddle` in load-middle.ts finds it. */
  readonly loadMiddle: Token | undefined
}

export interface NodeReport {
  /** A full disk takes no more replicas; a dead one has lost those that it had. */
  readonly disk: 'good' | 'full' | 'dead'
  /** It should not lead: its disk is full, it is about to stop, or a person wants it to rest. */
  readonly reluctant: boolean
  /** Of its machine, which other nodes may use as well; 0 = not known. */
  readonly processors: number
}

/** Nodes that people work on for a while: what is lost there is expected back. */
export interface Maintenance {
  /** It concerns nodes that have all of these labels. */
  readonly labels: Readonly<Record<string, string>>
  readonly until: Timestamp
}

export interface Observations {
  readonly shards: ReadonlyMap<ShardId, ShardReport>
  readonly nodes: ReadonlyMap<NodeId, NodeReport>
  /** Replicas that have a log and no state, or that failed a check. */
  readonly broken: ReadonlyMap<ShardId, readonly ReplicaId[]>
  readonly maintenance: readonly Maintenance[]
}

/** A node says of a shard that the replica on `node` is broken; 0 = nobody knows which one is. */
interface Alarm {
  readonly shard: ShardId
  readonly node: NodeId | 0
}

/** @param alarms those that each node has told last */
export function brokenReplicas(
  view: ClusterView,
  alarms: Iterable<readonly [NodeId, readonly Alarm[]]>,
): Observations['broken'] {
  const broken = new Map<ShardId, ReplicaId[]>()
  for (const [teller, told] of alarms) {
    // What a node that is down said last may be mended since.
    if (view.node(teller)?.liveness !== 'up') continue
    for (const { shard, node } of told) {
      const descriptor = view.shards.byShard(shard)
      const place = descriptor && node !== 0 ? replicaOn(descriptor, node) : undefined
      if (place !== undefined) broken.set(shard, [...(broken.get(shard) ?? []), place.replica])
    }
  }
  return broken
}

/** What a new placement leader knows. */
export const NOTHING_OBSERVED: Observations = Object.freeze({
  shards: new Map(),
  nodes: new Map(),
  broken: new Map(),
  maintenance: [],
})
