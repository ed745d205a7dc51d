/**
 * Migrates a cluster whose version is below the oldest that this release serves. Its nodes start,
 * replay their logs and elect leaders, but serve nobody. The placement leader raises the version in
 * one step, and each node begins to serve when its map has the new version.
 */
import type { HybridClock } from '../base/hybrid-clock.ts'
import { timestamp, type NodeId } from '../base/ids.ts'
import type { NodeLog } from '../base/node-log.ts'
import { EXPIRY_MICROS_MAX } from '../base/operation-ids.ts'
import { softwareOf, type Release } from '../base/release.ts'
import type { StatusReport } from '../net/peer/transport.ts'
import type { PlacementCommand } from '../placement/commands/command.ts'
import type { ClusterView } from '../placement/map/cluster-view.ts'

/** Seconds without a report or a connection, after which a node does not delay the migration. */
const SILENT_SECONDS = 10
/** Added to the longest lifetime of an id, for clock skew and for the propagation of the map. */
const MARGIN_MICROS = 30_000_000

/** What clients, probes and `Status` are told. */
export const MIGRATING =
  'the cluster is migrating from an older release: this needs a majority of the placement group, and every node that runs the older release must be stopped'

interface PlacementLeader {
  readonly machine: { readonly view: ClusterView }
  /** Whether it has applied every entry of its log. */
  readonly isCurrent: boolean
  propose(command: PlacementCommand): Promise<unknown>
}

interface MigrationOptions {
  readonly release: Release
  readonly isConnected: (node: NodeId) => boolean
  readonly log: NodeLog
}

type ReleaseReport = Pick<StatusReport, 'node' | 'speaks'>
type MapReport = Pick<StatusReport, 'node' | 'mapVersion'>

/** A cluster without shards is new, and raises its version as it bootstraps. */
export function isMigrating(view: ClusterView, { oldestServed }: Release): boolean {
  return view.clusterVersion.number < oldestServed && view.shards.size > 0
}

/**
 * The raise, during one term of the placement leader. It ignores a hold, but keeps it. It cannot be
 * undone, so it waits until each node has either reported this release or is silent.
 */
export class Migration {
  private readonly options: MigrationOptions
  private readonly upgraded = new Set<NodeId>()
  /** The value of `seconds` at each node's last sign of life. */
  private readonly heardAt = new Map<NodeId, number>()
  /** Counted in ticks, so that a pause of this process is not taken for the silence of others. */
  private seconds = 0
  private isProposing = false

  constructor(options: MigrationOptions) {
    this.options = options
  }

  /** Call with every status report, even a rejected one. */
  reported({ node, speaks }: ReleaseReport): void {
    this.heardAt.set(node, this.seconds)
    if (speaks.newest >= this.options.release.supported.newest) this.upgraded.add(node)
    else this.upgraded.delete(node)
  }

  /** Call once a second while the cluster is migrating. */
  tick(leader: PlacementLeader): void {
    const { release, log } = this.options
    const { view } = leader.machine
    this.seconds++
    const members = view.nodes().filter(({ intent }) => intent !== 'removed')
    const nodes = members.map(({ id }) => id).filter((id) => this.mayRunOlderRelease(id))
    if (nodes.length > 0) {
      if (this.seconds % SILENT_SECONDS === 0)
        log('warn', 'the migration waits for nodes that run an older release: stop them', { nodes })
      return
    }
    // An entry that is not applied yet may change the hold.
    if (this.isProposing || !leader.isCurrent) return
    const { number: from, held } = view.clusterVersion
    const to = release.oldestServed
    const software = softwareOf(release, to)!
    // A node that is down is checked when it registers again.
    const lives = members.map(({ id, boot }) => ({ node: id, boot: boot.counter }))
    log('info', 'migrating the cluster', { from, to })
    this.isProposing = true
    void leader
      .propose({ kind: 'set-cluster-version', to, software, held, lives })
      .then(() => (this.isProposing = false))
  }

  private mayRunOlderRelease(node: NodeId): boolean {
    if (this.upgraded.has(node)) return false
    const silentSeconds = this.seconds - (this.heardAt.get(node) ?? 0)
    return silentSeconds < SILENT_SECONDS || this.options.isConnected(node)
  }
}

/**
 * Chooses the cutoff for binding operation ids to users (placement/commands/id-binding.ts) in a
 * cluster from before version 4. The cutoff is provisional until every node has reported a map that
 * contains it. Without that phase a gateway that is partitioned from placement would keep accepting
 * unbound ids that others bind.
 */
export class IdCutoff {
  private readonly clock: HybridClock
  private isProposing = false
  /** A version of the map that contains a provisional cutoff. */
  private announcedIn: number | undefined

  constructor(clock: HybridClock) {
    this.clock = clock
  }

  /** Call once a second on the placement leader, with the last report of each node. */
  tick(replica: PlacementLeader, reports: readonly MapReport[]): void {
    const { view } = replica.machine
    // The first raise of a new cluster binds all ids.
    if (view.shards.size === 0) return
    const { idBinding } = view.clusterVersion
    if (this.isProposing || idBinding?.final === true) return
    const cutoff = timestamp(this.clock.peek() + EXPIRY_MICROS_MAX + MARGIN_MICROS)
    const final = idBinding !== undefined && this.isKnownToAll(view, reports)
    // While a node is unreachable, the provisional cutoff is extended before it limits any id.
    if (!final && cutoff - (idBinding?.cutoff ?? 0) < MARGIN_MICROS / 2) return
    this.isProposing = true
    void replica
      .propose({ kind: 'bind-operation-ids', cutoff, final })
      .then(() => (this.isProposing = false))
  }

  private isKnownToAll(view: ClusterView, reports: readonly MapReport[]): boolean {
    const announcedIn = (this.announcedIn ??= view.version)
    const informed = new Set(
      reports.filter(({ mapVersion = 0 }) => mapVersion >= announcedIn).map(({ node }) => node),
    )
    return view.nodes().every(({ id, intent }) => intent === 'removed' || informed.has(id))
  }
}
