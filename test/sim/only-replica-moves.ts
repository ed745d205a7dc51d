/**
 * Recognizes the one state in which two voters may share a host. The move of a shard's only replica
 * promotes the target before it removes the source, and the data was on one host anyway.
 * Observations are remembered, because the nodes that made them may be down at a later check.
 */
import type { Operator } from '../../src/placement/state/operator.ts'
import type { Descriptor, ReplicaPlace } from '../../src/shard/descriptor.ts'

type Membership = Pick<Descriptor, 'shard' | 'epoch' | 'replicas'>

export class OnlyReplicaMoves {
  /** The shard, source replica and target node of every replacement. */
  private readonly replacements = new Set<string>()
  /** The replica ids of the voters, by shard and config epoch. */
  private readonly voters = new Map<number, Map<number, readonly number[]>>()

  observeOperator({ shard, action }: Pick<Operator, 'shard' | 'action'>): void {
    if (action.kind === 'replace') this.replacements.add(`${shard} ${action.remove} ${action.add}`)
  }

  observeMembership(membership: Membership): void {
    const byEpoch = this.voters.get(membership.shard) ?? new Map<number, readonly number[]>()
    const ids = votersOf(membership).map(({ replica }) => replica)
    this.voters.set(membership.shard, byEpoch.set(membership.epoch.config, ids))
  }

  /** Whether the voters are the shard's previously only voter and its replacement. */
  explains(membership: Membership): boolean {
    const { shard, epoch } = membership
    const voters = votersOf(membership)
    if (voters.length !== 2) return false
    const isSame = (ids: readonly number[]): boolean =>
      ids.length === 2 && voters.every(({ replica }) => ids.includes(replica))
    const [, before] =
      [...(this.voters.get(shard) ?? [])]
        .sort(([a], [b]) => a - b)
        .findLast(([config, ids]) => config < epoch.config && !isSame(ids)) ?? []
    if (before?.length !== 1) return false
    const source = voters.find(({ replica }) => replica === before[0])
    const target = voters.find((place) => place !== source)!
    return (
      source !== undefined && this.replacements.has(`${shard} ${source.replica} ${target.node}`)
    )
  }
}

function votersOf({ replicas }: Membership): ReplicaPlace[] {
  return replicas.filter(({ role }) => role !== 'learner')
}
