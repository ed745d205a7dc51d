/** Computes the gauges of a node from the state of its subsystems. */
import { lowerMedian } from '../../base/median.ts'
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { Sliced } from '../../base/sliced.ts'
import { VERSION } from '../../base/version.ts'
import type { NodeMeasures, NodeState } from '../../metrics/measures.ts'
import { isShortOfCpu } from '../../placement/scheduler/cpu-load.ts'
import { decodeWork } from '../../placement/scheduler/placement-work.ts'
import type { WaitingCode } from '../../placement/scheduler/waiting.ts'
import type { NodeRecord } from '../../placement/state/nodes.ts'
import { diskReserveOf } from '../common/context/environment.ts'
import type { StoreContext } from '../store/store-context.ts'
import { buildMeasures, indexBuilds } from '../store/maintenance/index-builds.ts'
import type { Maintenance } from '../store/maintenance/maintenance.ts'
import type { ClusterMembership } from '../control/membership/cluster-membership.ts'
import type { Peers } from '../common/peers/peers.ts'
import type { Store } from '../store/lifecycle/store.ts'
import type { RequestPath } from './request-path.ts'
import { countReplicas, countShards } from './shard-census.ts'

/** Reasons for waiting that pass without an administrator. */
const PROGRESSING: ReadonlySet<WaitingCode> = new Set([
  'CATCHING_UP',
  'THROTTLED',
  'SHARD_BUSY',
  'LOCKS_HELD',
])

const LOAD_LEVELS = { idle: 0, serving: 1, strained: 2, overloaded: 3 } as const

export interface MeasuredNode {
  readonly peers: Peers
  readonly store: Store
  readonly requests: RequestPath
  readonly maintenance: Pick<Maintenance, 'index' | 'gc'>
  readonly membership: ClusterMembership
  readonly hasLeader: (shard: ShardId) => boolean
}

export function* measureNode(context: StoreContext, node: MeasuredNode): Sliced<NodeMeasures> {
  const { config, cluster } = context
  const { peers, store, requests, hasLeader } = node
  const { view } = cluster
  const records = view.nodes().filter(({ intent }) => intent !== 'removed')
  const nodes = { up: 0, suspect: 0, down: 0, draining: 0 }
  const upNodes = new Set<NodeId>()
  for (const record of records) {
    const state = stateOf(record, context.self, peers)
    nodes[state]++
    if (state === 'up' || state === 'draining') upNodes.add(record.id)
  }
  const members = records.filter(({ intent }) => intent === 'member').length
  const votersWanted = Math.min(store.placement?.machine.cluster?.replicas ?? 0, members)
  const { diskFreeBytes, diskTotalBytes, memoryBytes, cpuLoad } = context.resources()
  return {
    ...(yield* countReplicas(store.replicas())),
    ...(yield* countShards(view.shards, { upNodes, votersWanted, hasLeader })),
    nodes,
    diskFreeBytes,
    diskTotalBytes,
    diskReserveBytes: diskReserveOf(context),
    cpuBusy: cpuLoad?.busy ?? 0,
    cpuSpare: cpuLoad?.spare ?? 0,
    isShortOfCpu: isShortOfCpu(cpuLoad),
    memoryBytes,
    version: VERSION,
    clusterVersion: view.clusterVersion.number,
    tasks: tasksOf(node),
    sessions: requests.gateway.sessionCount,
    watches: requests.gateway.watchCount,
    watchLagSeconds: requests.gateway.watchLagMs() / 1000,
    gcLagSeconds: node.maintenance.gc.lag.ms / 1000,
    logBytes: context.raftLog.totalBytes,
    cacheBytes: store.cacheBytes,
    scanCacheBytes: { memory: context.scanCache.memoryBytes, disk: context.scanCache.diskBytes },
    keyIndexRatio: node.maintenance.index.progress,
    ...buildMeasures(indexBuilds(view, node.maintenance.index)),
    indexRowsWritten: context.keyIndex.fields.writtenRows,
    memoryLimitBytes: config.memory,
    poolRatios: Object.fromEntries(
      Object.entries(context.pools).map(([name, pool]) => [name, pool.usedBytes / pool.bytesMax]),
    ),
    loadLevel: LOAD_LEVELS[context.load.level],
    ...peerMeasures(context, peers),
    ...protectionMeasures(context, peers.time.wallMicros()),
  }
}

/**
 * Placement takes a few seconds to notice a failure, and cannot record one without its quorum. So a
 * node that is unresponsive from here counts as suspect at once.
 */
function stateOf({ id, liveness, intent }: NodeRecord, self: NodeId, peers: Peers): NodeState {
  if (liveness !== 'up') return liveness
  if (id !== self && peers.isUnresponsive(id)) return 'suspect'
  return intent === 'draining' ? 'draining' : 'up'
}

/** A task is blocked if work of it waits, and none of that can proceed by itself. */
function tasksOf({ store, membership }: MeasuredNode): NodeMeasures['tasks'] {
  const { placement } = store
  const counts = { running: 0, blocked: 0 }
  if (placement?.serving !== true) return counts
  if (!placement.machine.tasks().some(({ state }) => state === 'running')) return counts
  for (const { task, waiting } of decodeWork(membership.placementService.work().reply).tasks) {
    if (task.state !== 'running') continue
    const isBlocked = waiting.length > 0 && !waiting.some(({ code }) => PROGRESSING.has(code))
    counts[isBlocked ? 'blocked' : 'running']++
  }
  return counts
}

function peerMeasures(
  { self, signals }: StoreContext,
  peers: Peers,
): Pick<NodeMeasures, 'clockOffsetSeconds' | 'roundTripSeconds' | 'peersUnreachable'> {
  const { time } = peers
  const others = [...peers.nodes]
  const offsets = sortedSeconds(
    [self, ...others].map((node) => time.aheadOf(node)),
    1e6,
  )
  const roundTrips = sortedSeconds(
    others.map((node) => signals.roundTrips.latestMs(node)),
    1e3,
  )
  return {
    clockOffsetSeconds: (time.aheadOf(self) ?? 0) / 1e6 - (lowerMedian(offsets) ?? 0),
    roundTripSeconds: {
      min: roundTrips[0] ?? 0,
      median: lowerMedian(roundTrips) ?? 0,
      max: roundTrips.at(-1) ?? 0,
    },
    peersUnreachable: others.filter((node) => peers.isUnresponsive(node)).length,
  }
}

function sortedSeconds(times: readonly (number | undefined)[], perSecond: number): number[] {
  return times.flatMap((each) => (each === undefined ? [] : each / perSecond)).sort((a, b) => a - b)
}

function protectionMeasures(
  { cluster }: StoreContext,
  now: number,
): Pick<
  NodeMeasures,
  'backupAgeSeconds' | 'backupsBroken' | 'backupProtectionRatio' | 'protectedAgeSeconds'
> {
  let [backupMicros, protectedMicros, ratio, backupsBroken] = [0, 0, 0, 0]
  for (const { backup, readAt, expiresAt } of cluster.view.protectedTimestamps) {
    if (expiresAt > now) protectedMicros = Math.max(protectedMicros, now - readAt)
    if (backup === undefined) continue
    if (backup.problem !== undefined) backupsBroken++
    if (backup.backedUpTo > 0) backupMicros = Math.max(backupMicros, now - backup.backedUpTo)
    ratio = Math.max(ratio, (now - readAt) / (expiresAt - readAt))
  }
  return {
    backupAgeSeconds: backupMicros / 1e6,
    backupsBroken,
    backupProtectionRatio: ratio,
    protectedAgeSeconds: protectedMicros / 1e6,
  }
}
