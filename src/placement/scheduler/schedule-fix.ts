/**
 * Turns the replica checker's fixes into operators, for the queues that protect data: `repair`,
 * `vacate` and `domains`. Invariant: no operator proposed here leaves a shard with fewer live
 * voters than it has, unless it has more than it needs.
 */
import type { ShardId } from '../../base/ids.ts'
import type { Descriptor, ReplicaPlace } from '../../shard/descriptor.ts'
import { votersWanted } from '../state/live-voters.ts'
import type { NodeRecord } from '../state/nodes.ts'
import type { ReplicaHosts } from './replica-hosts.ts'
import { blockingLabel, type ReplicaFix } from './replica-checker.ts'
import type { Observations } from './observations.ts'
import type { Round } from './round.ts'
import type { Target } from './target-selector.ts'

export interface FixContext {
  readonly round: Round
  readonly hosts: ReplicaHosts
  readonly nodes: readonly NodeRecord[]
  /** Replication factor. */
  readonly replicas: number
  readonly observations: Observations
}

/** Proposes an operator for the fix, or records why it is blocked. */
export function scheduleFix(fix: ReplicaFix, descriptor: Descriptor, context: FixContext): void {
  const { round, hosts, observations } = context
  const { shard, reason, leaving, live, majority } = fix
  const isBroken = reason === 'repair' && leaving !== undefined && hosts.isLive(leaving.node)
  const isDroppable =
    (isBroken && mayRebuildInPlace(shard, leaving, context)) ||
    (leaving !== undefined && hosts.isRemoved(leaving.node))
  const label = isDroppable ? undefined : blockingLabel(fix, descriptor, hosts)
  // A cluster may lack a host for long. Its intact shards stay unclaimed, so that they still split.
  if (label !== undefined && (leaving === undefined || reason === 'domains')) {
    round.wait(reason, shard, 'SHARED_DOMAIN', label)
    return
  }
  if (!round.claim(reason, shard)) return
  if (live < majority) {
    round.wait(reason, shard, 'NO_QUORUM')
    return
  }
  if (fix.missing !== undefined) {
    round.wait(reason, shard, 'NODE_DOWN', `${fix.missing}`)
    return
  }
  // Maintenance does not suspend the repair of a shard that one more failure would leave without a
  // quorum.
  const canWait = live > majority && leaving !== undefined && reason === 'repair'
  if (canWait && hosts.isInMaintenance(leaving.node, round.context.now)) {
    round.wait(reason, shard, 'PAUSED', 'maintenance')
    return
  }
  // The leader is broken, and a new replica would receive its snapshot from it.
  const leader = observations.shards.get(shard)?.leader
  const leading = descriptor.replicas.find(({ node }) => node === leader)
  if (leading !== undefined && observations.broken.get(shard)?.includes(leading.replica) === true) {
    round.wait(reason, shard, 'PAUSED', 'leadership must first move off the broken replica')
    return
  }
  if (!fix.adds) {
    removeOnly(fix, context)
    return
  }
  if (label !== undefined) {
    round.wait(reason, shard, 'SHARED_DOMAIN', label)
    return
  }
  const { limiter, targets, bytesOf } = round.context
  if (!limiter.maySend(shard)) {
    round.wait(reason, shard, 'THROTTLED')
    return
  }
  const targetBeside = (places: readonly ReplicaPlace[]): Target => {
    const present = places.map(({ node }) => node)
    const staying = present.filter((node) => node !== leaving?.node)
    const policy = { strict: reason === 'domains', preferWaiting: reason !== 'repair' }
    return targets.choose(staying, present, { ...policy, bytes: bytesOf(shard) })
  }
  const target = targetBeside(descriptor.replicas)
  const running = round.context.running.get(shard)
  if (target.kind === 'node') {
    const remove = leaving?.replica ?? 0
    round.propose(reason, shard, { kind: 'replace', add: target.node, remove })
  } else if (target.kind === 'busy') round.wait(reason, shard, 'THROTTLED')
  else if (
    running !== undefined &&
    isAvailable(targetBeside(descriptor.replicas.filter(({ role }) => role !== 'learner')))
  ) {
    // The running operator's learner occupies the only available node, and may be waiting for the
    // very node that is lost.
    round.cancel(running, 'a more urgent change needs its target node')
  } else if (isDroppable) {
    // Once the broken replica is removed, its node can accept a new one.
    removeOnly(fix, context)
  } else if (target.kind === 'no-space') round.wait(reason, shard, 'NO_SPACE', `${target.node}`)
  else round.wait(reason, shard, 'NO_TARGET', target.domain)
}

/**
 * Whether a broken replica may be removed so that its own node receives a new one. A voter that
 * only lacks room catches up once space is freed, so it stays unless its removal frees enough.
 */
function mayRebuildInPlace(
  shard: ShardId,
  { replica, node }: ReplicaPlace,
  { round, hosts, observations }: FixContext,
): boolean {
  if (observations.withoutRoom?.get(shard)?.includes(replica) !== true) return true
  const freedBytes = observations.shards.get(shard)?.bytes ?? 0
  const roomBytes = hosts.freeBytes(node) + freedBytes
  return hosts.acceptsReplicas(node) && round.context.bytesOf(shard) <= roomBytes
}

function isAvailable({ kind }: Target): boolean {
  return kind === 'node' || kind === 'busy'
}

/**
 * Removes a replica without replacing it: it is surplus, its node has been removed, or it is broken
 * and no other node can accept a new one.
 */
function removeOnly(fix: ReplicaFix, { round, hosts, nodes, replicas }: FixContext): void {
  const { shard, reason, leaving, left } = fix
  if (
    leaving === undefined ||
    left < votersWanted(nodes, replicas, reason === 'repair' ? leaving.node : 0, hosts.rule)
  ) {
    round.wait(reason, shard, 'NO_TARGET')
  } else round.propose(reason, shard, { kind: 'replace', add: 0, remove: leaving.replica })
}
