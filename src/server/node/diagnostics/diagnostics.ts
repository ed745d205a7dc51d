/**
 * The diagnostics subsystem. It responds to `Internal.Inspect` with this node's part of a
 * diagnostics call, mostly from memory. The node that serves the Admin call merges the parts, and
 * hides the keys that its caller may not read.
 */
import { shardId } from '../../../base/ids.ts'
import { resultOfSliced, runSliced, type Sliced } from '../../../base/sliced.ts'
import { printedConfigJson } from '../../../config/print.ts'
import type { MetricsHistory } from '../../../metrics/history.ts'
import type { SlowRequests } from '../../../metrics/slow-requests.ts'
import type { Inspection, InspectionResult } from '../../../net/peer/transport.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import type { StalledWatch } from '../../gateway/watch/stalled-watches.ts'
import type { Peers } from '../../common/peers/peers.ts'
import type { Store } from '../../store/lifecycle/store.ts'
import { conflictedKeys } from './conflicted-keys.ts'
import { hottest } from './hot-spots.ts'
import { LoadWindows } from './load-windows.ts'
import { observedKey } from './observed-key.ts'
import type { GcLag } from '../../store/maintenance/gc-worker.ts'
import { historyPoint } from './series.ts'
import { replicaReport } from './shard-reports.ts'
import { Symptoms } from './symptoms.ts'

export interface DiagnosticsSources {
  readonly peers: Peers
  readonly store: Store
  readonly history: MetricsHistory
  readonly slow: SlowRequests
  readonly indexBuilds: () => readonly { readonly id: number; readonly progress: number }[]
  readonly gcLag: () => GcLag
  readonly stalledWatches: () => readonly StalledWatch[]
}

export class Diagnostics {
  private readonly context: NodeContext
  private readonly sources: DiagnosticsSources
  private readonly load: LoadWindows
  private readonly symptoms: Symptoms

  constructor(context: NodeContext, sources: DiagnosticsSources) {
    this.context = context
    this.sources = sources
    this.load = new LoadWindows(context.clock, sources.store)
    this.symptoms = new Symptoms(context, { ...sources, load: this.load })
  }

  everySecond(): void {
    const { scheduler, fatal } = this.context
    runSliced(scheduler, this.load.everySecond(), () => undefined, fatal)
    this.symptoms.everySecond()
  }

  /** The result is empty if this release does not know the subject. */
  async inspect(request: Inspection): Promise<InspectionResult> {
    const { history, slow, hot, conflicts, shard, symptoms, profile } = request
    if (history) return { history: this.history(history) }
    if (slow) return { slow: { requests: this.slowRequests(slow.limit ?? 0) } }
    if (hot) return { hot: await this.finish(this.hotSpots(hot.order ?? '', hot.limit ?? 0)) }
    if (conflicts) {
      const keys = conflictedKeys(this.context, this.sources.store.replicas(), conflicts.limit ?? 0)
      return { conflicts: { keys: await keys } }
    }
    if (request.loads) return { loads: await this.finish(this.shardLoads()) }
    if (shard) return { shard: this.replica(shard.shard ?? 0) }
    if (symptoms) {
      const ofPeers = symptoms.ofPeers === true ? this.symptoms.ofPeers() : []
      return { symptoms: { symptoms: [...(await this.finish(this.symptoms.own())), ...ofPeers] } }
    }
    if (request.indexes) return { indexes: this.indexProgress(request.indexes.ids ?? []) }
    if (request.log) return { log: { lines: [...(this.context.recentLog?.() ?? [])] } }
    if (request.config) return { config: { settings: this.settings() } }
    if (profile && this.context.profile)
      return { profile: { profile: await this.context.profile(profile.seconds ?? 0) } }
    return {}
  }

  private finish<Result>(work: Sliced<Result>): Promise<Result> {
    return resultOfSliced(this.context.scheduler, work)
  }

  private history(request: wire.InspectHistory.$Properties): wire.HistoryPoints.$Properties {
    const samples = this.sources.history.samples(request.after ?? 0)
    const chosen = request.latestOnly === true ? samples.slice(-1) : samples
    return { points: chosen.map((sample) => historyPoint(sample, request.names ?? [])) }
  }

  private indexProgress(ids: readonly number[]): wire.IndexProgress.$Properties {
    const known = new Map(this.sources.indexBuilds().map(({ id, progress }) => [id, progress]))
    return { progress: ids.map((id) => known.get(id) ?? 0) }
  }

  private slowRequests(limit: number): wire.SlowRequestInfo.$Properties[] {
    return this.sources.slow
      .latest()
      .slice(-limit)
      .map(({ at, kind, code, durationMs, stages, shard, leader, keyspace, key, query }) => ({
        at,
        kind,
        code,
        shard,
        leader,
        node: this.context.self,
        totalMs: durationMs,
        stages: [...stages],
        key: key === undefined ? null : { keyspace, key },
        query: query ?? null,
      }))
  }

  private *hotSpots(order: string, limit: number): Sliced<wire.ListHotKeysResponse.$Properties> {
    const { self: node, cluster } = this.context
    const shards = yield* this.load.shards()
    return {
      keys: hottest(this.load.keys(), order, limit).map(({ keyspace, key, ...rates }) => {
        return { ...rates, node, key: observedKey(cluster, { keyspace, key }) }
      }),
      shards: hottest(shards, order, limit).map((rates) => ({ ...rates, node })),
      requests: shards.reduce((sum, { requests }) => sum + requests, 0),
    }
  }

  private *shardLoads(): Sliced<wire.ListShardLoadsResponse.$Properties> {
    const loads = yield* this.load.shards()
    return { shards: loads.map(({ shard }) => shard), requests: loads.map((it) => it.requests) }
  }

  private replica(shard: number): wire.ShowShardResponse.$Properties {
    const replica = this.sources.store.replica(shardId(shard))
    return replica ? replicaReport(this.context.cluster, this.context.self, replica) : {}
  }

  private settings(): Record<string, string> {
    const printed = JSON.parse(printedConfigJson(this.context.config, [])) as Record<
      string,
      { readonly value: unknown }
    >
    return Object.fromEntries(
      Object.entries(printed).map(([name, { value }]) => [name, JSON.stringify(value)]),
    )
  }
}
