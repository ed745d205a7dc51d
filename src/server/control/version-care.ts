/**
 * Raises the cluster version automatically once every node supports a newer one, unless an
 * administrator has pinned it (`held`).
 */
import type { Release } from '../../base/release.ts'
import { versionCommand, versionOutlook, type VersionReport } from '../../placement/cluster-version.ts'
import type { PlacementReplica } from './placement-replica.ts'

/**
 * How long the creation of the initial shards waits for initial members that have not reported
 * their versions.
 */
const FOUNDING_MICROS = 10_000_000

export class VersionCare {
  private readonly release: Release
  private isAsking = false

  constructor(release: Release) {
    this.release = release
  }

  /** Call once a second on the placement leader, with each node's latest report. */
  tick(replica: PlacementReplica, reports: readonly VersionReport[]): void {
    const { view } = replica.machine
    const { number, held } = view.clusterVersion
    // A pin is ignored until there are shards: an empty cluster has nothing to roll back.
    if (this.isAsking || (held && view.shards.size > 0)) return
    // An entry that is not applied yet may pin the version.
    if (!replica.isCurrent) return
    const { reachable: to } = versionOutlook(view, reports, this.release)
    if (to === number) return
    this.isAsking = true
    void replica
      .propose(versionCommand(view, this.release, { to, held: false }, reports))
      .then(() => {
        this.isAsking = false
      })
  }

  /**
   * Whether the initial shards may be created. A new cluster must first reach the newest version.
   */
  mayFound(replica: PlacementReplica, reports: readonly VersionReport[], now: number): boolean {
    const { cluster, view } = replica.machine
    const { blockers, reachable } = versionOutlook(view, reports, this.release)
    // `tick` postpones the raise while entries are unapplied. It must precede the shards.
    if (reachable > view.clusterVersion.number && !this.isAsking) return false
    const isOld = now - (cluster?.createdAt ?? 0) > FOUNDING_MICROS
    return isOld || blockers.every(({ speaks }) => speaks !== undefined)
  }
}
