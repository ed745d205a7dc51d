/**
 * Turns the replica checker's fixes into operators, for the queues that protect data: `repair`,
 * `vacate` and `domains`. Invariant: no operator proposed here leaves a shard with fewer live
 * voters than it has, unless it has more than it needs.
 */
import type { Descriptor, ReplicaPlace } from '../../shard/descriptor.ts'
import { votersWanted } from '../live-voters.ts'
import type { NodeRecord } from '../nodes.ts'
import type { Hosts } from './hosts.ts'
import type { Need } from './needs.ts'
import type { Observations } from './observations.ts'
import type { Round } from './round.ts'
import type { Target } from './targets.ts'

export interface UrgentContext {
  readonly round: Round
  readonly hosts: Hosts
  readonly nodes: readonly NodeRecord[]
  /** Replication factor. */
  readonly replicas: number
  readonly observations: Observations
}

/** Proposes an operator for the fix, or records why it is blocked. */
export function settleNeed(need: Need, descriptor: Descriptor, context: UrgentContext): void {
  const { round, hosts, observations } = context
  const { shard, reason, leaving, live, majority } = need
  if (!round.claim(reason, shard)) return
  if (live < majority) {
    round.wait(reason, shard, 'NO_QUORUM')
    return
  }
  if (need.missing !== undefined) {
    round.wait(reason, shard, 'NODE_DOWN', `${need.missing}`)
    return
  }
  // Maintenance does not suspend the repair of a shard that one more failure would leave without a
  // quorum.
  const isHeld = live > majority && leaving !== undefined && reason === 'repair'
  if (isHeld && hosts.isExpected(leaving.node, round.parts.now)) {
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
  if (!need.adds) {
    removeOnly(need, context)
    return
  }
  const isWrong = reason === 'repair' && leaving !== undefined && hosts.isLive(leaving.node)
  const { pace, targets } = round.parts
  if (!pace.maySend(shard)) {
    round.wait(reason, shard, 'THROTTLED')
    return
  }
  const targetBeside = (places: readonly ReplicaPlace[]): Target => {
    const present = places.map(({ node }) => node)
    const staying = present.filter((node) => node !== leaving?.node)
    const manner = { strict: reason === 'domains', patient: reason !== 'repair' }
    return targets.choose(staying, present, manner)
  }
  const target = targetBeside(descriptor.replicas)
  const running = round.parts.running.get(shard)
  if (target.kind === 'node') {
    const remove = leaving?.replica ?? 0
    round.propose(reason, shard, { kind: 'replace', add: target.node, remove })
  } else if (target.kind === 'busy') round.wait(reason, shard, 'THROTTLED')
  else if (
    running !== undefined &&
    targetBeside(descriptor.replicas.filter(({ role }) => role !== 'learner')).kind !== 'none'
  ) {
    // The running operator's learner occupies the only available node, and may be waiting for the
    // very node that is lost.
    round.cancel(running, 'a more urgent change needs its target node')
  } else if (isWrong || (leaving !== undefined && hosts.isRemoved(leaving.node))) {
    // Once the broken replica is removed, its node can accept a new one.
    removeOnly(need, context)
  } else round.wait(reason, shard, 'NO_TARGET', target.domain)
}

/**
 * Removes a replica without replacing it: it is surplus, its node has been removed, or it is broken
 * and no other node can accept a new one.
 */
function removeOnly(need: Need, { round, nodes, replicas }: UrgentContext): void {
  const { shard, reason, leaving, left } = need
  if (
    leaving === undefined ||
    left < votersWanted(nodes, replicas, reason === 'repair' ? leaving.node : 0)
  ) {
    round.wait(reason, shard, 'NO_TARGET')
  } else round.propose(reason, shard, { kind: 'replace', add: 0, remove: leaving.replica })
}
