/** Inspects and drops the reservations of a rig cluster's leaders, behind their holders' backs. */
import type { ShardReservations } from '../../../src/server/store/replica/txn/shard-reservations.ts'
import type { RigCluster } from './rig-cluster.ts'
import type { RigNode } from './rig-node.ts'

interface Internals {
  readonly leader?: {
    readonly reservations?: Pick<ShardReservations, 'release'> & {
      readonly table: {
        readonly owners: ReadonlyMap<string, unknown>
        isHolder(owner: string): boolean
      }
    }
  }
}

export interface ReservationOwner {
  readonly name: string
  readonly isHolder: boolean
  drop(): void
}

/** Every transaction that holds or awaits a key, once per shard. */
export function reservationOwners(cluster: RigCluster): ReservationOwner[] {
  return cluster.running.flatMap(ownersOn)
}

function ownersOn({ node, time }: RigNode): ReservationOwner[] {
  return [...node.cluster.view.shards.descriptors()].flatMap(({ shard }) => {
    const reservations = (node.store.replica(shard) as Internals | undefined)?.leader?.reservations
    return [...(reservations?.table.owners.keys() ?? [])].map((owner) => ({
      name: owner,
      isHolder: reservations!.table.isHolder(owner),
      drop: () => time.arrive(() => reservations!.release(owner)),
    }))
  })
}
