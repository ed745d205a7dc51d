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

/**
 * How long the creation of the initial shards waits for initial members that have not reported
 * their versions.
 */
const BOOTSTRAP_WAIT_MICROS = 10_000_000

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
   * Whether the initial shards may be created. A new cluster must first reach the newest version.
   */
  mayCreateShards(
    replica: PlacementReplica,
    reports: readonly VersionReport[],
    now: number,
  ): boolean {
    const { cluster, view } = replica.machine
    const { blockers, reachable } = versionOutlook(view, reports, this.release)
    // `tick` postpones the raise while entries are unapplied. It must precede the shards.
    if (reachable > view.clusterVersion.number && !this.isProposing) return false
    const hasTimedOut = now - (cluster?.createdAt ?? 0) > BOOTSTRAP_WAIT_MICROS
    return hasTimedOut || blockers.every(({ speaks }) => speaks !== undefined)
  }
}
