/**
 * Chooses the cutoff for binding operation ids to users (id-binding.ts) in an upgraded cluster, in
 * two phases. The cutoff is provisional until every node has reported a map that contains it.
 * Without that phase a gateway that is partitioned from placement would keep accepting unbound ids
 * that others bind.
 */
import { FEATURES } from '../../base/features.ts'
import type { HybridClock } from '../../base/hybrid-clock.ts'
import { timestamp } from '../../base/ids.ts'
import { EXPIRY_MICROS_MAX } from '../../base/operation-ids.ts'
import type { StatusReport } from '../../net/peer/transport.ts'
import type { ClusterView } from '../../placement/map/cluster-view.ts'
import type { PlacementReplica } from '../store/placement/placement-replica.ts'

/** Added to the longest lifetime of an id, for clock skew and for the propagation of the map. */
const MARGIN_MICROS = 30_000_000

type Report = Pick<StatusReport, 'node' | 'mapVersion'>

export class IdCutoff {
  private readonly clock: HybridClock
  private isProposing = false
  /** A version of the map that contains a provisional cutoff. */
  private announcedIn: number | undefined

  constructor(clock: HybridClock) {
    this.clock = clock
  }

  /** Call once a second on the placement leader, with the last report of each node. */
  tick(replica: PlacementReplica, reports: readonly Report[]): void {
    const { view } = replica.machine
    const { number, idBinding } = view.clusterVersion
    if (this.isProposing || idBinding?.final === true) return
    if (number < FEATURES.boundIds.since) return
    const cutoff = timestamp(this.clock.peek() + EXPIRY_MICROS_MAX + MARGIN_MICROS)
    const final = idBinding !== undefined && this.isKnownToAll(view, reports)
    // While a node is unreachable, the provisional cutoff is extended before it limits any id.
    if (!final && cutoff - (idBinding?.cutoff ?? 0) < MARGIN_MICROS / 2) return
    this.isProposing = true
    void replica
      .propose({ kind: 'bind-operation-ids', cutoff, final })
      .then(() => (this.isProposing = false))
  }

  private isKnownToAll(view: ClusterView, reports: readonly Report[]): boolean {
    const announcedIn = (this.announcedIn ??= view.version)
    const informed = new Set(
      reports.filter(({ mapVersion = 0 }) => mapVersion >= announcedIn).map(({ node }) => node),
    )
    return view.nodes().every(({ id, intent }) => intent === 'removed' || informed.has(id))
  }
}
