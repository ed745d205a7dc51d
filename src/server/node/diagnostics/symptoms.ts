/** Collects what a node has observed that may indicate a problem, and when each condition began. */
import type { Sliced } from '../../../base/sliced.ts'
import type { MetricsHistory } from '../../../metrics/history.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { diskReserveOf } from '../../common/context/environment.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import type { StalledWatch } from '../../gateway/watch/stalled-watches.ts'
import type { Peers } from '../../common/peers/peers.ts'
import type { GcLag } from '../../store/maintenance/gc-worker.ts'
import type { Store } from '../../store/lifecycle/store.ts'
import { diskFilling, logLatency } from './disk-trends.ts'
import type { LoadWindows } from './load-windows.ts'
import { observedKey } from './observed-key.ts'
import { FLAPPING_PERIOD_MS, Outages } from './outages.ts'
import { RecentRefusals } from './recent-refusals.ts'

type Symptom = wire.Symptom.$Properties

/**
 * The lag of garbage collection that is a symptom, and for how long. After a downtime or with a
 * shorter retention the lag starts high, and usually ends within seconds.
 */
const GC_LAG = { minMs: 120_000, forMs: 30_000 }

export interface SymptomSources {
  readonly peers: Peers
  readonly store: Store
  readonly history: MetricsHistory
  readonly load: LoadWindows
  readonly gcLag: () => GcLag
  readonly stalledWatches: () => readonly StalledWatch[]
}

export class Symptoms {
  private readonly context: NodeContext
  private readonly sources: SymptomSources
  private readonly outages = new Outages()
  private readonly refusals: RecentRefusals
  /** The monotonic time at which each current condition of this node was first seen. */
  private onsets = new Map<string, number>()
  /** The monotonic time since which the lag of garbage collection has been high. */
  private gcLagsSinceMs = Infinity

  constructor(context: NodeContext, sources: SymptomSources) {
    this.context = context
    this.sources = sources
    this.refusals = new RecentRefusals(context.meters.limits)
  }

  everySecond(): void {
    const { peers } = this.sources
    const { view } = this.context.cluster
    const states = [...peers.nodes].map((node) => {
      return { node, isLive: peers.isLive(node), bootCounter: view.node(node)?.boot.counter ?? 0 }
    })
    this.outages.poll(states, this.nowMs)
    this.refusals.everySecond()
    const gcLags = this.sources.gcLag().ms >= GC_LAG.minMs
    this.gcLagsSinceMs = gcLags ? Math.min(this.gcLagsSinceMs, this.nowMs) : Infinity
    this.updateOnsets()
  }

  /** The symptoms of this node. */
  *own(): Sliced<Symptom[]> {
    const ofLoad = yield* this.ofLoad()
    this.updateOnsets()
    const conditions = [...this.onsets].map(([kind, ms]) => ({ kind, since: this.timeOf(ms) }))
    const all = [
      ...conditions,
      ...this.ofDisk(),
      ...ofLoad,
      ...this.ofOutcomes(),
      ...this.ofWatches(),
      ...this.ofLimits(),
      ...this.ofGarbage(),
    ]
    return all.map((symptom) => ({ ...symptom, node: this.context.self }))
  }

  /** The symptoms of the other nodes, as this one sees them. */
  ofPeers(): Symptom[] {
    const silent = this.outages.silent().map(({ node, sinceMs }) => {
      return { kind: 'unresponsive', node, since: this.timeOf(sinceMs) }
    })
    const flapping = this.outages.flapping().map(({ node, sinceMs, outages }) => {
      const [since, reference] = [this.timeOf(sinceMs), FLAPPING_PERIOD_MS / 1000]
      return { kind: 'flapping', node, since, value: outages, reference }
    })
    return [...silent, ...flapping]
  }

  private updateOnsets(): void {
    const { config } = this.context
    const { time, heartbeats } = this.sources.peers
    const { diskFull, diskStalled, slow, stopping } = heartbeats.localHealth
    const flags = {
      clock: time.isSkewed,
      'disk-full': diskFull,
      'disk-stalled': diskStalled,
      'disk-slow': slow === 'disk',
      'link-slow': slow === 'link',
      memory: this.context.resources().memoryBytes > config.memory,
      stopping,
    }
    const kinds = [
      ...Object.entries(flags).flatMap(([kind, isSet]) => (isSet ? kind : [])),
      ...(this.context.alarms?.() ?? []).map(({ kind }) => kind),
    ]
    this.onsets = new Map(kinds.map((kind) => [kind, this.onsets.get(kind) ?? this.nowMs]))
  }

  private ofDisk(): Symptom[] {
    const samples = this.sources.history.samples()
    const latency = logLatency(samples)
    const filling = diskFilling(samples, diskReserveOf(this.context))
    const symptoms: Symptom[] = []
    if (latency) symptoms.push({ kind: 'log-write', since: latency.since, value: latency.ms })
    if (filling) {
      const { since, secondsLeft, bytesPerSecond } = filling
      symptoms.push({ kind: 'disk-filling', since, value: secondsLeft, reference: bytesPerSecond })
    }
    return symptoms
  }

  private *ofLoad(): Sliced<Symptom[]> {
    const hot = yield* this.sources.load.dominantKey()
    if (hot === undefined) return []
    const { shard, requests, nodeRequests, sinceMs } = hot
    const [key, since] = [observedKey(this.context.cluster, hot), this.timeOf(sinceMs)]
    return [{ kind: 'hot-key', shard, key, since, value: requests, reference: nodeRequests }]
  }

  /** A table whose records have all expired is emptied by the next write. */
  private ofOutcomes(): Symptom[] {
    const now = this.sources.peers.time.wallMicros()
    const [largest, ...others] = [...this.sources.store.replicas()]
      .filter(({ serving, machine }) => serving && machine.outcomesUntil > now)
      .filter(({ environment, machine }) => !environment.conditions.outcomes.hasRoom(machine))
      .sort((one, other) => other.machine.outcomeBytes - one.machine.outcomeBytes)
    if (largest === undefined) return []
    const { shard, machine } = largest
    return [{ kind: 'outcomes-full', shard, value: machine.outcomeBytes, reference: others.length }]
  }

  private ofLimits(): Symptom[] {
    const most = this.refusals.most()
    if (most === undefined) return []
    const { limit, refusals, periodSeconds } = most
    return [{ kind: 'limit-refusing', limit, value: refusals, reference: periodSeconds }]
  }

  private ofWatches(): Symptom[] {
    const stalled = this.sources.stalledWatches()
    if (stalled.length === 0) return []
    const { keyspace, start, from, sinceMs } = stalled[0]!
    const key = observedKey(this.context.cluster, { keyspace, key: start })
    const since = this.timeOf(sinceMs)
    return [{ kind: 'watch-stalled', key, since, value: stalled.length, detail: from.peer }]
  }

  private ofGarbage(): Symptom[] {
    const { ms, shard } = this.sources.gcLag()
    if (shard === undefined || this.nowMs - this.gcLagsSinceMs < GC_LAG.forMs) return []
    return [{ kind: 'gc-lag', shard, since: this.timeOf(this.gcLagsSinceMs), value: ms / 1000 }]
  }

  private get nowMs(): number {
    return this.context.clock.monotonicMs()
  }

  /** Converts an earlier monotonic time to cluster time. */
  private timeOf(monotonicMs: number): number {
    return Math.round(this.sources.peers.time.wallMicros() - (this.nowMs - monotonicMs) * 1000)
  }
}
