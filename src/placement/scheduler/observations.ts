/**
 * The scheduler's soft state: what the placement leader knows from status reports, in addition to
 * the replicated state. A new leader starts without it, so scheduling must be safe when any entry
 * is missing.
 */
import type { NodeId, ReplicaId, ShardId, Timestamp, Token } from '../../base/ids.ts'
import { addTo } from '../../base/maps.ts'
import { replicaOn, type Descriptor } from '../../shard/descriptor.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { mayHoldReplicas } from '../state/nodes.ts'
import type { CpuLoad } from './cpu-load.ts'

/** What a shard's leader reports. */
export interface ShardReport {
  /** The leader's node; 0 = no known leader. */
  readonly leader: NodeId | 0
  /** Whether an administrator chose that leader. */
  readonly isPinned?: boolean
  /** Size of one replica, in bytes. */
  readonly bytes: number
  /** Size of its snapshot, which is uncompressed and includes history; undefined if unknown. */
  readonly snapshotBytes?: number
  /** Requests per second. */
  readonly load: number
  /** Median token by data size; undefined if unknown, or if all data has one token. */
  readonly byteMiddle: Token | undefined
  /** Median token by requests (see load-middle.ts). */
  readonly loadMiddle: Token | undefined
  /** The work that a split there would add, as a fraction. */
  readonly crossingCost?: number
}

/** The bytes that a new replica of the shard must receive and have space for; 0 if unknown. */
export function copyBytesOf(report: ShardReport | undefined): number {
  return Math.max(report?.bytes ?? 0, report?.snapshotBytes ?? 0)
}

export interface NodeReport {
  /** A full disk accepts no new replicas; the replicas on a dead disk are lost. */
  readonly disk: 'good' | 'full' | 'dead'
  /**
   * Whether the node should not lead: it is unhealthy (a full disk, for example), shutting down, or
   * under leader eviction.
   */
  readonly shouldNotLead: boolean
  /** Whether its distance from its peers is the only reason for that. */
  readonly isDistant?: boolean
  /** Free disk space above the reserve, in bytes; undefined if unknown. */
  readonly freeBytes?: number | undefined
  /** Undefined if unknown. */
  readonly cpuLoad?: CpuLoad | undefined
}

/** The value of `NodeReport.freeBytes` for a status report. */
export function freeBytesOf(report: {
  readonly diskFreeBytes: number
  readonly diskTotalBytes: number
  readonly diskReserveBytes: number
}): number | undefined {
  const { diskFreeBytes, diskTotalBytes, diskReserveBytes } = report
  // A node that has just started has not measured its disk yet.
  return diskTotalBytes > 0 ? Math.max(0, diskFreeBytes - diskReserveBytes) : undefined
}

/** A maintenance window, which suspends replica repair during planned work. */
export interface Maintenance {
  /** The window covers the nodes that have all of these labels. */
  readonly labels: Readonly<Record<string, string>>
  readonly until: Timestamp
}

export interface Observations {
  readonly shards: ReadonlyMap<ShardId, ShardReport>
  readonly nodes: ReadonlyMap<NodeId, NodeReport>
  /** Replicas that have a log but no state, failed a consistency check, or cannot catch up. */
  readonly broken: ReadonlyMap<ShardId, readonly ReplicaId[]>
  /**
   * Voters that lag and have no room for their snapshot. `broken` omits them while their shard has
   * more urgent work.
   */
  readonly withoutRoom?: Observations['broken']
  readonly maintenance: readonly Maintenance[]
}

/** A report that the shard's replica on `node` is broken; 0 = it is unknown which replica is. */
interface Alarm {
  readonly shard: ShardId
  readonly node: NodeId | 0
  readonly kind?: string
}

/** The alarms in each node's latest status report. */
type ReportedAlarms = readonly (readonly [NodeId, readonly Alarm[]])[]

/** The replicas to repair. */
export function brokenReplicas(view: ClusterView, alarms: ReportedAlarms): Observations['broken'] {
  const broken = replicasNamedBy(view, alarms, (alarm) => !isWithoutRoom(alarm))
  for (const [shard, lagging] of replicasWithoutRoom(view, alarms)) {
    // Replacing a lagging voter may be impossible, and must not hold up a repair or a drain.
    if (broken.has(shard) || hasLeavingVoter(view, view.shards.byShard(shard)!)) continue
    broken.set(shard, [...lagging])
  }
  return broken
}

/** The value of `Observations.withoutRoom`. */
export function replicasWithoutRoom(
  view: ClusterView,
  alarms: ReportedAlarms,
): Observations['broken'] {
  return replicasNamedBy(view, alarms, isWithoutRoom)
}

/** The replicas of a shard that can neither lead nor count toward its quorum. */
export function unfitReplicas({ broken, withoutRoom }: Observations, shard: ShardId): ReplicaId[] {
  return [...(broken.get(shard) ?? []), ...(withoutRoom?.get(shard) ?? [])]
}

/** Whether the alarm is about a lagging voter that has no room for its snapshot. */
function isWithoutRoom({ kind }: Alarm): boolean {
  return kind === 'catching-up'
}

/** @param counts selects the alarms to consider */
function replicasNamedBy(
  view: ClusterView,
  alarms: ReportedAlarms,
  counts: (alarm: Alarm) => boolean,
): Map<ShardId, ReplicaId[]> {
  const named = new Map<ShardId, ReplicaId[]>()
  for (const [reporter, reported] of alarms) {
    // The last report of a node that is not up may be outdated.
    if (view.node(reporter)?.liveness !== 'up') continue
    for (const { shard, node } of reported.filter(counts)) {
      const descriptor = view.shards.byShard(shard)
      const place = descriptor && node !== 0 ? replicaOn(descriptor, node) : undefined
      if (place !== undefined) addTo(named, shard, place.replica)
    }
  }
  return named
}

/** Whether a voter's node is down, draining or removed. */
function hasLeavingVoter(view: ClusterView, { replicas }: Descriptor): boolean {
  return replicas.some(({ node, role }) => {
    const record = view.node(node)
    return role === 'voter' && (record === undefined || !mayHoldReplicas(record))
  })
}

/** The observations of a new placement leader. */
export const NOTHING_OBSERVED: Observations = Object.freeze({
  shards: new Map(),
  nodes: new Map(),
  broken: new Map(),
  maintenance: [],
})
