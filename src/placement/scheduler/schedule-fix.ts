/**
 * Turns the replica checker's fixes into operators, for the queues that protect data: `repair`,
 * `vacate` and `domains`. Invariant: no operator proposed here leaves a shard with fewer live
 * voters than it has, unless it has more than it needs.
 */
import type { Descriptor, ReplicaPlace } from '../../shard/descriptor.ts'
import { votersWanted } from '../state/live-voters.ts'
import type { NodeRecord } from '../state/nodes.ts'
import type { ReplicaHosts } from './replica-hosts.ts'
import { blockingLabel, type ReplicaFix } from './replica-checker.ts'
import type { Observations } from './observations.ts'
import type { Round } from './round.ts'
import { successorTarget } from './successor-target.ts'
import type { Target } from './target-selector.ts'

export interface FixContext {
  readonly round: Round
  readonly hosts: ReplicaHosts
  readonly nodes: readonly NodeRecord[]
  /** Replication factor. */
  readonly replicas: number
  readonly observations: Observations
}

type AvailableTarget = Extract<Target, { kind: 'node' | 'busy' }>

/** Proposes an operator for the fix, or records why it is blocked. */
export function scheduleFix(fix: ReplicaFix, descriptor: Descriptor, context: FixContext): void {
  const { round, hosts, observations } = context
  const { shard, reason, leaving, live, majority } = fix
  const isBroken = reason === 'repair' && leaving !== undefined && hosts.isLive(leaving.node)
  const lacksRoom =
    isBroken && observations.withoutRoom?.get(shard)?.includes(leaving.replica) === true
  // A voter without room catches up once space is freed, but a new replica may never fit there.
  const isDroppable =
    (isBroken && !lacksRoom) || (leaving !== undefined && hosts.isRemoved(leaving.node))
  const label = isDroppable ? undefined : blockingLabel(fix, descriptor, hosts)
  // A cluster may lack a host for long. Its intact shards stay unclaimed, so that they still split.
  if (label !== undefined && (leaving === undefined || reason === 'domains' || lacksRoom)) {
    round.wait(reason, shard, 'SHARED_DOMAIN', label)
    return
  }
  const running = round.context.running.get(shard)
  const withoutLearners = descriptor.replicas.filter(({ role }) => role !== 'learner')
  // The same goes for a cluster that lacks space. A running repair already has its target.
  if (lacksRoom && fix.adds && running?.reason !== 'repair') {
    const target = targetBeside(withoutLearners, fix, round)
    if (!isAvailable(target)) {
      waitForTarget(target, fix, round)
      return
    }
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
    removeOnly(fix, descriptor, context)
    return
  }
  if (label !== undefined) {
    round.wait(reason, shard, 'SHARED_DOMAIN', label)
    return
  }
  if (!round.context.limiter.maySend(shard)) {
    round.wait(reason, shard, 'THROTTLED')
    return
  }
  if (moveToSuccessor(fix, descriptor, context)) return
  const target = targetBeside(descriptor.replicas, fix, round)
  if (target.kind === 'node') {
    const remove = leaving?.replica ?? 0
    round.propose(reason, shard, { kind: 'replace', add: target.node, remove })
  } else if (target.kind === 'busy') round.wait(reason, shard, 'THROTTLED')
  else if (running !== undefined && isAvailable(targetBeside(withoutLearners, fix, round))) {
    // The running operator's learner occupies the only available node, and may be waiting for the
    // very node that is lost.
    round.cancel(running, 'a more urgent change needs its target node')
  } else if (isDroppable) {
    // Once the broken replica is removed, its node can accept a new one.
    removeOnly(fix, descriptor, context)
  } else waitForTarget(target, fix, round)
}

/** Returns whether the replica is for a successor, and so must not go to another node. */
function moveToSuccessor(fix: ReplicaFix, descriptor: Descriptor, context: FixContext): boolean {
  const { round, hosts } = context
  const { shard, reason, leaving } = fix
  const { targets, limiter, backoff, bytesOf } = round.context
  const target = successorTarget(fix, descriptor, hosts, targets, bytesOf(shard))
  if (target === undefined) return false
  if (typeof target === 'object') round.wait(reason, shard, target.code, target.detail)
  else if (reason === 'repair' && backoff.refusedTargets(shard).includes(target)) return false
  else if (!limiter.mayReceive(target)) round.wait(reason, shard, 'THROTTLED')
  else round.propose(reason, shard, { kind: 'replace', add: target, remove: leaving!.replica })
  return true
}

/** The target of the fix's new replica, if the shard's replicas are at these places. */
function targetBeside(places: readonly ReplicaPlace[], fix: ReplicaFix, round: Round): Target {
  const { shard, reason, leaving } = fix
  const { targets, backoff, bytesOf } = round.context
  const present = places.map(({ node }) => node)
  const staying = present.filter((node) => node !== leaving?.node)
  return targets.choose(staying, present, {
    strict: reason === 'domains',
    preferWaiting: reason !== 'repair',
    bytes: bytesOf(shard),
    refused: backoff.refusedTargets(shard),
  })
}

function isAvailable(target: Target): target is AvailableTarget {
  return target.kind === 'node' || target.kind === 'busy'
}

function waitForTarget(
  target: Exclude<Target, AvailableTarget>,
  { reason, shard }: ReplicaFix,
  round: Round,
): void {
  if (target.kind === 'no-space') round.wait(reason, shard, 'NO_SPACE', `${target.node}`)
  else round.wait(reason, shard, 'NO_TARGET', target.domain)
}

/**
 * Removes a replica without replacing it: it is surplus, its node has been removed, or it is broken
 * and no other node can accept a new one.
 */
function removeOnly(fix: ReplicaFix, descriptor: Descriptor, context: FixContext): void {
  const { round, hosts, nodes, replicas } = context
  const { shard, reason, leaving, left } = fix
  if (
    leaving === undefined ||
    left < votersWanted(nodes, replicas, reason === 'repair' ? leaving.node : 0, hosts.rule) ||
    needsVoterWithoutRoom(fix, descriptor, context)
  ) {
    round.wait(reason, shard, 'NO_TARGET')
  } else round.propose(reason, shard, { kind: 'replace', add: 0, remove: leaving.replica })
}

/** Whether the voters that stay have no quorum without one that cannot acknowledge writes. */
function needsVoterWithoutRoom(
  { shard, leaving }: ReplicaFix,
  { replicas }: Descriptor,
  { hosts, observations }: FixContext,
): boolean {
  const lagging = observations.withoutRoom?.get(shard)
  if (lagging === undefined) return false
  const staying = replicas.filter(({ role, node }) => role === 'voter' && node !== leaving?.node)
  const able = staying.filter(
    ({ replica, node }) => hosts.isLive(node) && !lagging.includes(replica),
  )
  return able.length * 2 <= staying.length
}
