/**
 * Hosts in the simulator, and the invariant of the failure-domain rule: placement never makes two
 * nodes of one host voters of the same shard. It reads the replicas' own descriptors, and shares no
 * code with the rule.
 */
import assert from 'node:assert/strict'
import type { Descriptor, ReplicaPlace, ReplicaRole } from '../../src/shard/descriptor.ts'
import type { RigCluster } from '../cluster/rig/rig-cluster.ts'
import type { RigNode } from '../cluster/rig/rig-node.ts'
import { OnlyReplicaMoves } from './only-replica-moves.ts'

/** The labels that spread nodes 1, 2, … over `hosts` hosts in turn. */
export function hostLabels(node: number, hosts: number): string {
  return `host=h${(node - 1) % hosts}`
}

/** A node without a label is a host of its own. */
export function hostOf({ config, address }: RigNode): string {
  return config.labels['host'] ?? address
}

const KNOWN_MOVES = new WeakMap<RigCluster, OnlyReplicaMoves>()

function observeMoves(cluster: RigCluster): OnlyReplicaMoves {
  const moves = KNOWN_MOVES.get(cluster) ?? new OnlyReplicaMoves()
  KNOWN_MOVES.set(cluster, moves)
  for (const { node } of cluster.running) {
    const { placement } = node.store
    for (const operator of placement?.machine.operators() ?? []) moves.observeOperator(operator)
    for (const { descriptor } of node.store.replicas()) moves.observeMembership(descriptor)
    if (placement?.descriptor) moves.observeMembership(placement.descriptor)
  }
  return moves
}

/** Checks both halves of a joint membership, on every running node. */
export function assertDistinctHosts(cluster: RigCluster): void {
  const moves = observeMoves(cluster)
  for (const { node } of cluster.running) {
    // A wiped node gets a new id, so only the registry still knows the host of the old one.
    const hostAt = ({ node: id }: ReplicaPlace) => node.cluster.view.node(id)?.labels['host']
    const check = (descriptor: Descriptor, isChosen: (place: ReplicaPlace) => boolean) => {
      const { shard, replicas } = descriptor
      for (const half of ['incoming', 'outgoing'] satisfies ReplicaRole[]) {
        const voters = replicas.filter(({ role }) => role === 'voter' || role === half)
        for (const place of voters.filter(isChosen)) {
          const host = hostAt(place)
          const beside = voters.filter((other) => host !== undefined && hostAt(other) === host)
          const isAllowed = beside.length <= 1 || moves.explains(descriptor)
          assert(isAllowed, `shard ${shard} has ${beside.length} voters on host ${host}`)
        }
      }
    }
    for (const { descriptor } of node.store.replicas()) check(descriptor, () => true)
    // The member list, not placement, chooses the group's initial members, whose replica ids are
    // their node ids. On fewer than three hosts its members may share.
    const group = node.store.placement?.descriptor
    const hasShrunk = node.cluster.view.nodes().some(({ intent }) => intent === 'removed')
    if (group && !hasShrunk) check(group, (place) => Number(place.replica) !== Number(place.node))
  }
}
