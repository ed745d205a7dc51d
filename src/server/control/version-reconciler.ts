/**
 * Raises the cluster version automatically once every node supports a newer one, unless an
 * administrator has pinned it (`held`).
 */
import type { Release } from '../../base/release.ts'
import {
  versionCommand,
  versionOutlook,
  type VersionReport,
} from '../../placement/commands/cluster-version.ts'
import type { PlacementReplica } from '../store/placement/placement-replica.ts'

export class VersionReconciler {
  private readonly release: Release
  private isProposing = false

  constructor(release: Release) {
    this.release = release
  }

  /** Whether a raise has been proposed but not applied yet. */
  get isRaising(): boolean {
    return this.isProposing
  }

  /** Call once a second on the placement leader, with each node's latest report. */
  tick(replica: PlacementReplica, reports: readonly VersionReport[]): void {
    const { view } = replica.machine
    const { number, held } = view.clusterVersion
    // A pin is ignored until there are shards: an empty cluster has nothing to roll back.
    if (this.isProposing || (held && view.shards.size > 0)) return
    // An entry that is not applied yet may pin the version.
    if (!replica.isCurrent) return
    const { reachable: to } = versionOutlook(view, reports, this.release)
    if (to === number) return
    this.isProposing = true
    void replica
      .propose(versionCommand(view, this.release, { to, held: false }, reports))
      .then(() => {
        this.isProposing = false
      })
  }

  /**
   * Whether the initial shards may be created. A new cluster must first reach the newest version
   * that its members support, which takes a report from each. There is no timeout: a cluster with
   * shards at an older version would count as migrated, and stay there until it is finalized.
   */
  mayCreateShards(replica: PlacementReplica, reports: readonly VersionReport[]): boolean {
    const { view } = replica.machine
    if (view.clusterVersion.number >= this.release.supported.newest) return true
    const { blockers, reachable } = versionOutlook(view, reports, this.release)
    // `tick` postpones the raise while entries are unapplied. It must precede the shards.
    if (reachable > view.clusterVersion.number && !this.isProposing) return false
    return blockers.every(({ speaks }) => speaks !== undefined)
  }
}
