/**
 * Raises the cluster's version by itself once every node speaks a newer one, unless it is held
 * (src/placement/cluster-version.ts).
 */
import type { Release } from '../../base/release.ts'
import { versionCommand, versionOutlook, type SpokenBy } from '../../placement/cluster-version.ts'
import type { PlacementReplica } from './placement-replica.ts'

/** So long the first shards wait for founders that placement has not heard. */
const FOUNDING_MICROS = 10_000_000

export class VersionCare {
  private readonly release: Release
  private isAsking = false

  constructor(release: Release) {
    this.release = release
  }

  /** Call once a second where placement is led, with the last report of each node. */
  tick(replica: PlacementReplica, reports: readonly SpokenBy[]): void {
    const { view } = replica.machine
    const { number, held } = view.clusterVersion
    // Nobody can want to go back from a cluster that has no shards yet.
    if (this.isAsking || (held && view.shards.size > 0)) return
    // A person may have asked to hold the version in an entry that is not applied yet.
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

  /** Whether the first shards may be made: a new cluster begins with the newest version. */
  mayFound(replica: PlacementReplica, reports: readonly SpokenBy[], now: number): boolean {
    const { cluster, view } = replica.machine
    const { holders, reachable } = versionOutlook(view, reports, this.release)
    // `tick` postpones the raise while entries are unapplied. It must precede the shards.
    if (reachable > view.clusterVersion.number && !this.isAsking) return false
    const isOld = now - (cluster?.createdAt ?? 0) > FOUNDING_MICROS
    return isOld || holders.every(({ speaks }) => speaks !== undefined)
  }
}
