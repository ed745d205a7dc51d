/**
 * The fault tolerance that a plan reports: how many nodes may fail before a shard loses its quorum.
 */
import type { NodeId } from '../../base/ids.ts'
import { isVoting, type Descriptor } from '../../shard/descriptor.ts'
import type { TaskMove } from '../state/task.ts'

export interface FaultTolerance {
  readonly before: number
  /** During joint consensus, both the old and the new voters need a quorum. */
  readonly during: number
  readonly after: number
}

/**
 * The minimum tolerance over all shards that the moves affect, before, during and after the moves.
 * @param moves at most one per shard; each destination is assumed to be live
 */
export function faultTolerance(
  moves: readonly (Pick<TaskMove, 'from'> & { readonly descriptor: Descriptor })[],
  isLive: (node: NodeId) => boolean,
): FaultTolerance {
  let before = Infinity
  let after = Infinity
  for (const { from, descriptor } of moves) {
    const voters = descriptor.replicas.filter(({ role }) => isVoting(role)).map(({ node }) => node)
    const live = voters.filter(isLive).length
    const gained = from === 0 || !isLive(from) ? 1 : 0
    before = Math.min(before, spare(live, voters.length))
    after = Math.min(after, spare(live + gained, voters.length + (from === 0 ? 1 : 0)))
  }
  if (moves.length === 0) return { before: 0, during: 0, after: 0 }
  return { before, during: Math.min(before, after), after }
}

/**
 * The minimum tolerance over all shards while they are brought to `replicas` voters, one at a time.
 * New replicas are assumed to be live, and unavailable ones to be removed first.
 */
export function resizeTolerance(
  descriptors: readonly Descriptor[],
  replicas: number,
  isLive: (node: NodeId) => boolean,
): FaultTolerance {
  if (descriptors.length === 0) return { before: 0, during: 0, after: 0 }
  const least = { before: Infinity, during: Infinity, after: Infinity }
  for (const descriptor of descriptors) {
    const voters = descriptor.replicas.filter(({ role }) => isVoting(role))
    const unavailable = voters.filter(({ node }) => !isLive(node)).length
    const at = (size: number): number =>
      spare(size - Math.max(0, unavailable - Math.max(0, voters.length - size)), size)
    least.before = Math.min(least.before, at(voters.length))
    least.after = Math.min(least.after, at(replicas))
    const largest = Math.max(voters.length, replicas)
    for (let size = Math.min(voters.length, replicas); size <= largest; size++) {
      least.during = Math.min(least.during, at(size))
    }
  }
  return least
}

function spare(live: number, voters: number): number {
  return Math.max(0, live - (Math.floor(voters / 2) + 1))
}
