/** Predicts which replica moves cannot finish while some nodes do not respond. */
import type { NodeId } from '../../base/ids.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import { nextVoters } from './domain-report.ts'
import type { ReplicaHosts } from './replica-hosts.ts'

/**
 * The unresponsive voters that hold up a move; empty if it can finish. A leader promotes a new
 * voter only if those that stay form a quorum without it.
 * @param from the node that loses its replica; 0 = the shard only gains one
 */
export function awaitedVoters(
  descriptor: Descriptor,
  from: NodeId | 0,
  hosts: ReplicaHosts,
): NodeId[] {
  const staying = nextVoters(descriptor).filter((node) => node !== from)
  const silent = staying.filter((node) => !hosts.isLive(node))
  const quorum = Math.floor((staying.length + 1) / 2) + 1
  return staying.length - silent.length < quorum ? silent : []
}

/** The unresponsive hosts that could take a new replica, if fewer than `count` live ones can. */
export function awaitedTargets(
  descriptor: Descriptor,
  from: NodeId | 0,
  count: number,
  hosts: ReplicaHosts,
): NodeId[] {
  const voters = nextVoters(descriptor)
  const staying = voters.filter((node) => node !== from)
  const silent: NodeId[] = []
  let live = 0
  for (const { id } of hosts.list) {
    if (voters.includes(id) || hosts.rule?.conflict(staying, id) !== undefined) continue
    if (!hosts.isLive(id)) silent.push(id)
    else if (++live === count) return []
  }
  return silent
}
