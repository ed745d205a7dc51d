/**
 * Finds out whether this node is too slow to lead. Once a second it publishes the latencies of its
 * disk and links in its heartbeats, and compares them with those of the nodes that share a replica
 * set with it. See docs/internals/raft.md "Slow nodes".
 */
import type { NodeId, ShardId } from '../../base/ids.ts'
import type { ReplicaAlarm } from '../../net/peer/check-codec.ts'
import type { Latencies, SlowCause } from '../../net/peer/transport.ts'
import { replicaSetKey } from '../../placement/state/replica-sets.ts'
import { isVoting } from '../../shard/descriptor.ts'
import type { NodeContext } from '../common/context/node-context.ts'
import type { LinkCheck } from '../common/peers/link-check.ts'
import type { PeerHeartbeats } from '../common/peers/peer-heartbeats.ts'
import type { Peers } from '../common/peers/peers.ts'
import { slowDiskAlarm, slowLinksAlarm } from './slow-alarms.ts'
import { isSlowLatency, SLOW_MS, Slowness } from './slowness.ts'

/** A published latency is the mean of this many seconds, so one lucky write is no reference. */
const PUBLISHED_SECONDS = 4
/** The least time between two searches for the replica sets, which visit every local replica. */
const SETS_SECONDS = 5
/** Slow links are due to distance unless they have been this many times faster before. */
const DEGRADED_FACTOR = 2

/** The local replicas of key-value shards. */
export interface LocalShards {
  readonly count: number
  replicas(): Iterable<{ readonly shard: ShardId; readonly serving: boolean }>
}

export class LatencyMonitor {
  /** Why this node is too slow to lead; undefined if it is not. */
  cause: SlowCause | undefined
  private readonly context: NodeContext
  private readonly heartbeats: PeerHeartbeats
  private readonly linkCheck: LinkCheck
  private readonly shards: () => LocalShards
  private readonly disk = new Slowness()
  private readonly links = new Slowness()
  private readonly recentMs: Record<keyof Latencies, number[]> = { diskMicros: [], linkMicros: [] }
  private leastLinkMs = Infinity
  private linkCause: 'link' | 'distance' = 'distance'
  private sets = { foundFor: '', ageSeconds: Infinity }

  constructor(context: NodeContext, { heartbeats, linkCheck }: Peers, shards: () => LocalShards) {
    this.context = context
    this.heartbeats = heartbeats
    this.linkCheck = linkCheck
    this.shards = shards
    heartbeats.outbox.latencies = { diskMicros: 0, linkMicros: 0 }
  }

  /** The round trip to a quorum in milliseconds while the links are slow; otherwise 0. */
  get slowLinkMs(): number {
    return this.links.verdict?.ownMs ?? 0
  }

  /** @param mayProbe false on a full disk, where any write might fail */
  everySecond(mayProbe: boolean): void {
    const { hasNeighbors } = this.heartbeats.latencies
    // A node that has lost all its replicas must still be able to recover.
    const isNeeded = hasNeighbors || this.cause !== undefined
    const checked = this.linkCheck.everySecond()
    if (checked === 'backlog') this.links.dismiss()
    if (isNeeded) this.measure(checked === 'slow')
    this.findReplicaSets()
    if (isNeeded && mayProbe) this.context.signals.disk.probeIfDue(this.disk.isSuspect)
  }

  alarms(): ReplicaAlarm[] {
    return [this.diskAlarm(), this.linksAlarm()].filter((alarm) => alarm !== undefined)
  }

  /** @param isLinkSlow whether a check has just found the links slow without a backlog */
  private measure(isLinkSlow: boolean): void {
    const { latencies, outbox } = this.heartbeats
    const { disk, links, linkCheck } = this
    const linkMs = latencies.quorumRoundTripMs()
    const wasSlow = { disk: disk.verdict !== undefined, links: this.slowLinkMs > 0 }
    const mayBlameLinks = isLinkSlow || !linkCheck.mayHaveBacklog
    const measuredMs = linkMs < Infinity ? linkMs : undefined
    // The published round trip includes the backlog, which also lengthens those of the peers.
    outbox.latencies = {
      diskMicros: this.compare('diskMicros', disk, this.context.signals.lastSecond.diskMs),
      linkMicros: this.compare('linkMicros', links, measuredMs, mayBlameLinks),
    }
    if (links.isDue) {
      linkCheck.start((ownMs) => {
        return isSlowLatency({ ownMs, peersMs: latencies.typicalMs('linkMicros') }, this.excusedMs)
      })
    }
    if (linkMs > 0) this.leastLinkMs = Math.min(this.leastLinkMs, linkMs)
    if (!wasSlow.links && this.slowLinkMs > 0) {
      const hasDegraded =
        this.leastLinkMs <= SLOW_MS && linkMs >= DEGRADED_FACTOR * this.leastLinkMs
      this.linkCause = hasDegraded ? 'link' : 'distance'
    }
    this.cause = this.currentCause()
    this.logChange('disk', wasSlow.disk, this.diskAlarm())
    this.logChange('links', wasSlow.links, this.linksAlarm())
  }

  /** Returns the latency to publish, in microseconds; 0 before the first measurement. */
  private compare(
    of: keyof Latencies,
    slowness: Slowness,
    ownMs: number | undefined,
    mayBegin = true,
  ): number {
    if (ownMs !== undefined) {
      const peersMs = this.heartbeats.latencies.typicalMs(of)
      slowness.record({ ownMs, peersMs }, this.excusedMs, mayBegin)
    }
    const recent = this.recentMs[of]
    const latestMs = ownMs ?? recent.at(-1)
    if (latestMs === undefined) return 0
    if (recent.push(latestMs) > PUBLISHED_SECONDS) recent.shift()
    return Math.max(1, Math.round((1000 * recent.reduce((sum, ms) => sum + ms)) / recent.length))
  }

  /** A long turn can delay both the start of a write or a heartbeat, and the notice of its end. */
  private get excusedMs(): number {
    return 2 * this.context.signals.lastSecond.lag.maxMs
  }

  private currentCause(): SlowCause | undefined {
    const { disk, links } = this
    if (disk.verdict !== undefined) return 'disk'
    if (links.verdict !== undefined) return this.linkCause
    // A restart must not return the lead to a slow node. While it leads nothing, doubt suffices.
    if (!disk.hasStartedSlow && !links.hasStartedSlow) return undefined
    if ([...this.shards().replicas()].some(({ serving }) => serving)) return undefined
    return disk.hasStartedSlow ? 'disk' : 'distance'
  }

  private findReplicaSets(): void {
    const { self, cluster } = this.context
    const { view } = cluster
    const foundFor = `${view.version} ${this.shards().count}`
    if (++this.sets.ageSeconds < SETS_SECONDS || foundFor === this.sets.foundFor) return
    const sets = new Map<number, NodeId[]>()
    const add = (voters: readonly NodeId[]): void => {
      const others = voters.filter((node) => node !== self)
      if (others.length > 0) sets.set(replicaSetKey(others), others)
    }
    for (const { shard } of this.shards().replicas()) {
      const replicas = view.shards.byShard(shard)?.replicas ?? []
      add(replicas.filter(({ role }) => isVoting(role)).map(({ node }) => node))
    }
    const hasShards = sets.size > 0
    if (!hasShards && view.placementNodes.includes(self)) add(view.placementNodes)
    this.heartbeats.latencies.setReplicaSets([...sets.values()])
    this.sets = { foundFor, ageSeconds: hasShards ? 0 : Infinity }
  }

  private diskAlarm(): ReplicaAlarm | undefined {
    const { verdict } = this.disk
    return verdict && slowDiskAlarm(this.context.self, verdict)
  }

  private linksAlarm(): ReplicaAlarm | undefined {
    const { verdict } = this.links
    if (verdict === undefined) return undefined
    const peers = this.heartbeats.latencies.fartherThan(SLOW_MS)
    return slowLinksAlarm(this.context.self, this.linkCause, peers, verdict)
  }

  private logChange(of: 'disk' | 'links', wasSlow: boolean, alarm: ReplicaAlarm | undefined): void {
    const { log } = this.context
    if (alarm === undefined) {
      if (wasSlow) log('info', `the latency of this node's ${of} is like its peers' again`, {})
    } else if (!wasSlow) log(alarm.kind === 'distant' ? 'info' : 'warn', alarm.text, {})
  }
}
