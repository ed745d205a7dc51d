/**
 * Every metric of a node, in one place: `ringkv_<part>_<what>_<unit>`. Gauges are read when
 * Prometheus asks, so metrics cost a request nothing. Metrics of Node.js itself (event loop,
 * garbage collection, memory) come from prom-client's defaults.
 */
import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client'
import { EventLoopLag } from './event-loop-lag.ts'

/** The figures of a node. */
export interface NodeMeasures {
  readonly replicas: number
  readonly leaders: number
  readonly shards: number
  readonly shardsWithoutLeader: number
  readonly locksHeld: number
  readonly outcomeBytes: number
  readonly logBytes: number
  readonly diskFreeBytes: number
  readonly closedLagSeconds: number
}

/** What a keyspace has in the shards that a node leads. */
export interface KeyspaceMeasures {
  readonly name: string
  readonly keys: number
  readonly bytes: number
  readonly historyBytes: number
}

const HELP: Readonly<Record<keyof NodeMeasures, readonly [name: string, help: string]>> = {
  replicas: ['ringkv_shard_replicas', 'Replicas on this node.'],
  leaders: ['ringkv_shard_leaders', 'Replicas on this node that lead and serve.'],
  shards: ['ringkv_map_shards', 'Shards in the map that this node knows.'],
  shardsWithoutLeader: ['ringkv_map_shards_without_leader', 'Shards without a known leader.'],
  locksHeld: ['ringkv_txn_prepared', 'Prepared transactions whose outcome is not known here yet.'],
  outcomeBytes: ['ringkv_outcomes_bytes', 'Memory held by recorded outcomes of operation ids.'],
  logBytes: ['ringkv_log_files_bytes', 'Size of the write-ahead log on disk.'],
  diskFreeBytes: ['ringkv_disk_free_bytes', 'Free bytes on the data disk.'],
  closedLagSeconds: [
    'ringkv_closed_lag_seconds',
    'How far closed timestamps trail the applied state here, at most.',
  ],
}

/** Totals since the start of the process. */
export interface ProcessCounters {
  readonly logLinesDropped: number
  readonly auditLinesDropped: number
  readonly connectionsRejected: number
}

const COUNTER_HELP: Readonly<Record<keyof ProcessCounters, readonly [name: string, help: string]>> =
  {
    logLinesDropped: ['ringkv_logger_dropped_lines_total', 'Log lines that could not be written.'],
    auditLinesDropped: [
      'ringkv_audit_dropped_lines_total',
      'Audit entries that could not be written.',
    ],
    connectionsRejected: [
      'ringkv_connections_rejected_total',
      'Connections that were rejected or closed to stay within the limit on open files.',
    ],
  }

/** How long a certificate in use is still valid. */
export interface CertificateMeasures {
  readonly of: string
  readonly secondsLeft: number
}

/** Metrics with a label for the keyspace. The sum over all nodes is the cluster's figure. */
const KEYSPACE_HELP: Readonly<
  Record<Exclude<keyof KeyspaceMeasures, 'name'>, readonly [name: string, help: string]>
> = {
  keys: ['ringkv_keyspace_keys', 'Keys that have a value, in the shards led here.'],
  bytes: ['ringkv_keyspace_live_bytes', 'Bytes of those keys and their values.'],
  historyBytes: [
    'ringkv_keyspace_history_bytes',
    'Bytes of superseded versions that can still be read, in the shards led here.',
  ],
}

/** Upper bounds, seconds. */
const LATENESS_BUCKETS = [0.001, 0.002, 0.005, 0.01, 0.015, 0.02, 0.03, 0.05, 0.1, 0.2, 0.5, 1]
/** Milliseconds: as good as never. */
const NEVER = 2 ** 31 - 1

export class Metrics {
  private readonly registry = new Registry()
  private readonly lag: EventLoopLag
  /** Of the request that is being answered. */
  private measured: NodeMeasures | undefined
  private measuredKeyspaces: readonly KeyspaceMeasures[] | undefined
  private readonly lateness = new Histogram({
    name: 'ringkv_event_loop_late_seconds',
    help: 'By how much the event loop was late with the ticks of the node.',
    buckets: LATENESS_BUCKETS,
    registers: [this.registry],
  })

  constructor(
    measure: () => NodeMeasures,
    keyspaces: () => readonly KeyspaceMeasures[],
    certificates: () => readonly CertificateMeasures[] = () => [],
  ) {
    new Gauge({
      name: 'ringkv_certificate_left_seconds',
      help: 'How long a certificate that this node uses or trusts is still valid.',
      labelNames: ['certificate'],
      registers: [this.registry],
      collect() {
        this.reset()
        for (const { of, secondsLeft } of certificates()) {
          this.set({ certificate: of }, secondsLeft)
        }
      },
    })
    const ofKeyspaces = () => (this.measuredKeyspaces ??= keyspaces())
    for (const [key, [name, help]] of Object.entries(KEYSPACE_HELP)) {
      new Gauge({
        name,
        help,
        labelNames: ['keyspace'],
        registers: [this.registry],
        collect() {
          // Dropped keyspaces must vanish from the output.
          this.reset()
          for (const measures of ofKeyspaces()) {
            this.set({ keyspace: measures.name }, measures[key as keyof typeof KEYSPACE_HELP])
          }
        },
      })
    }
    collectDefaultMetrics({ register: this.registry, eventLoopMonitoringPrecision: NEVER })
    this.lag = new EventLoopLag(this.registry)
    // Once for all gauges: it looks at every shard.
    const measures = () => (this.measured ??= measure())
    for (const [key, [name, help]] of Object.entries(HELP)) {
      new Gauge({
        name,
        help,
        registers: [this.registry],
        collect() {
          this.set(measures()[key as keyof NodeMeasures])
        },
      })
    }
  }

  addCounters(counters: () => ProcessCounters): void {
    for (const [key, [name, help]] of Object.entries(COUNTER_HELP)) {
      new Counter({
        name,
        help,
        registers: [this.registry],
        collect() {
          // A counter cannot be set.
          this.reset()
          this.inc(counters()[key as keyof ProcessCounters])
        },
      })
    }
  }

  /** The event loop was late by so much. */
  noteLateness(lateMs: number): void {
    this.lateness.observe(lateMs / 1000)
    this.lag.record(lateMs)
  }

  get contentType(): string {
    return this.registry.contentType
  }

  text(): Promise<string> {
    this.measured = this.measuredKeyspaces = undefined
    this.lag.publish()
    return this.registry.metrics()
  }

  close(): void {
    this.registry.clear()
  }
}
