/**
 * Node statistics for the metrics endpoint, the metrics history and `kvctl status`. Gauges are
 * computed on demand, so they add no cost to the request path.
 */
import type { ShardId } from '../../base/ids.ts'
import { resultOfSliced, runSliced, type Sliced } from '../../base/sliced.ts'
import { HISTORY_INTERVAL_MS, MetricsHistory } from '../../metrics/history.ts'
import type { Measurement, NodeMeasures } from '../../metrics/measures.ts'
import type { Meters } from '../../metrics/meters.ts'
import type { Descriptor } from '../../shard/descriptor.ts'
import type { StoreContext } from '../store/store-context.ts'
import {
  leadershipOf,
  liveLeaderOf,
  type Leadership,
  type LeadershipOptions,
} from '../common/routing/leadership.ts'
import { Lag } from '../flow/signals/event-loop.ts'
import { measureNode, type MeasuredNode } from './node-measures.ts'
import { OverloadLog } from './overload-log.ts'
import { sumKeyspaces } from './shard-census.ts'

const INTERVAL_MICROS = HISTORY_INTERVAL_MS * 1000

type NodeStatsSources = Omit<MeasuredNode, 'hasLeader'>

export class NodeStats {
  readonly meters: Meters
  readonly history: MetricsHistory
  private readonly context: StoreContext
  private readonly sources: NodeStatsSources
  private readonly leaders: LeadershipOptions
  private readonly overloadLog: OverloadLog
  /** The start of the current interval of the history, in cluster time; 0 = not known yet. */
  private intervalStart = 0
  /** Since the last sample. */
  private lag = new Lag()

  constructor(context: StoreContext, sources: NodeStatsSources) {
    const { self, meters } = context
    const { peers, store, requests } = sources
    this.context = context
    this.sources = sources
    this.meters = meters
    this.overloadLog = new OverloadLog(context.log)
    this.history = new MetricsHistory(meters, context.clock.monotonicMs(), this.cpuMs)
    this.leaders = {
      self,
      router: requests.router,
      local: store,
      hasReplica: (shard) => store.replica(shard) !== undefined,
      peers,
      cluster: context.cluster,
    }
  }

  /** The node's part of a scrape. With many shards it takes several turns of the event loop. */
  async measure(): Promise<Pick<Measurement, 'meters' | 'node' | 'keyspaces'>> {
    const { store, peers } = this.sources
    const { scheduler } = this.context
    const node = await resultOfSliced(scheduler, this.measureNode())
    const { view } = this.context.cluster
    const sums = sumKeyspaces(view, store.replicas(), peers.time.wallMicros())
    const keyspaces = await resultOfSliced(scheduler, sums)
    return { meters: this.meters, node, keyspaces }
  }

  everySecond(): void {
    this.overloadLog.everySecond(this.meters.requests.overloaded)
    this.lag.add(this.context.signals.lastSecond.lag)
    this.sampleHistory()
  }

  /** Adds a sample to the history when cluster time has entered a new interval. */
  private sampleHistory(): void {
    const { time } = this.sources.peers
    const { clock, log, scheduler } = this.context
    const at = Math.floor(time.wallMicros() / INTERVAL_MICROS) * INTERVAL_MICROS
    const previous = this.intervalStart
    if (!time.known || at === previous) return
    this.intervalStart = at
    if (previous === 0) return
    const record = (node: NodeMeasures): void => {
      const { cpuMs, lag } = this
      this.lag = new Lag()
      this.history.record(at, clock.monotonicMs(), node, {
        cpuMs,
        eventLoopDelayMs: lag.maxMs,
        meanEventLoopDelayMs: lag.meanMs,
      })
    }
    runSliced(scheduler, this.measureNode(), record, (error) => {
      log('error', 'failed to sample the metrics', { error })
    })
  }

  /** The largest lag of a local replica's closed timestamp behind its applied entries. */
  closedLagMs(): number {
    let lag = 0
    for (const replica of this.sources.store.replicas())
      lag = Math.max(lag, replica.closedLagMicros)
    return Math.round(lag / 1000)
  }

  /**
   * The local replica whose timestamps are furthest ahead of cluster time, and by how much.
   * Undefined if none is ahead, or cluster time is unknown.
   */
  replicaFurthestAhead(): { readonly shard: ShardId; readonly aheadMicros: number } | undefined {
    const { store } = this.sources
    const { time } = this.sources.peers
    if (!time.known) return undefined
    const now = time.wallMicros()
    let furthest: { shard: ShardId; aheadMicros: number } | undefined
    for (const { shard, machine } of store.replicas()) {
      const aheadMicros =
        Math.max(machine.lastTimestamp, machine.maxCommitTimestamp, machine.readBound) - now
      if (aheadMicros > (furthest?.aheadMicros ?? 0)) furthest = { shard, aheadMicros }
    }
    return furthest
  }

  /** Which node leads the shard, as far as this node knows. */
  leadership(descriptor: Descriptor): Leadership {
    return leadershipOf(this.leaders, descriptor)
  }

  private get cpuMs(): number {
    return this.context.resources().cpuMs ?? 0
  }

  private measureNode(): Sliced<NodeMeasures> {
    const hasLeader = (shard: ShardId): boolean => liveLeaderOf(this.leaders, shard) !== undefined
    return measureNode(this.context, { ...this.sources, hasLeader })
  }
}
