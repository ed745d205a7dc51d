/**
 * The Prometheus metrics of a node, named `ringkv_<subsystem>_<name>_<unit>`. Gauges are computed
 * at scrape time, so they add no cost to requests. Node.js runtime metrics (event loop, garbage
 * collection, memory) come from prom-client's defaults.
 */
import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client'
import { EventLoopLag } from './event-loop-lag.ts'

/** The values of a node's gauges. */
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
  readonly backupAgeSeconds: number
  readonly backupProtectionRatio: number
}

/** A keyspace's usage in the shards that this node leads. */
export interface KeyspaceMeasures {
  readonly name: string
  readonly keys: number
  readonly bytes: number
  readonly historyBytes: number
}

const HELP: Readonly<Record<keyof NodeMeasures, readonly [name: string, help: string]>> = {
  replicas: ['ringkv_shard_replicas', 'Number of replicas on this node.'],
  leaders: ['ringkv_shard_leaders', 'Number of shards for which this node is the serving leader.'],
  shards: ['ringkv_map_shards', "Number of shards in this node's shard map."],
  shardsWithoutLeader: [
    'ringkv_map_shards_without_leader',
    'Number of shards without a known leader.',
  ],
  locksHeld: [
    'ringkv_txn_prepared',
    'Number of prepared transactions on this node that await their outcome.',
  ],
  outcomeBytes: [
    'ringkv_outcomes_bytes',
    'Memory used by the recorded outcomes that deduplicate retried operations.',
  ],
  logBytes: ['ringkv_log_files_bytes', 'Size of the write-ahead log on disk.'],
  diskFreeBytes: ['ringkv_disk_free_bytes', 'Free bytes on the data disk.'],
  closedLagSeconds: [
    'ringkv_closed_lag_seconds',
    'Maximum lag of closed timestamps behind the applied state on this node.',
  ],
  backupAgeSeconds: [
    'ringkv_backup_age_seconds',
    'Time since the newest restorable moment of the backup repository that is furthest behind; 0 if there is none.',
  ],
  backupProtectionRatio: [
    'ringkv_backup_protection_age_ratio',
    "Greatest age of a backup's protected timestamp, as a fraction of its maximum age. Alert above 0.5; at 1 it lapses.",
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

/** The remaining validity of a certificate in use. */
export interface CertificateMeasures {
  readonly of: string
  readonly secondsLeft: number
}

/** Metrics labeled by keyspace. Summing over all nodes gives the total for the cluster. */
const KEYSPACE_HELP: Readonly<
  Record<Exclude<keyof KeyspaceMeasures, 'name'>, readonly [name: string, help: string]>
> = {
  keys: ['ringkv_keyspace_keys', 'Number of live keys in the shards that this node leads.'],
  bytes: [
    'ringkv_keyspace_live_bytes',
    'Size of live keys and values in the shards that this node leads.',
  ],
  historyBytes: [
    'ringkv_keyspace_history_bytes',
    'Size of superseded but still readable versions in the shards that this node leads.',
  ],
}

/** Upper bucket bounds, in seconds. */
const LATENESS_BUCKETS = [0.001, 0.002, 0.005, 0.01, 0.015, 0.02, 0.03, 0.05, 0.1, 0.2, 0.5, 1]
/** An interval in milliseconds that effectively disables prom-client's event-loop monitor. */
const NEVER = 2 ** 31 - 1

export class Metrics {
  private readonly registry = new Registry()
  private readonly lag: EventLoopLag
  /** The measurements cached for the current scrape. */
  private measured: NodeMeasures | undefined
  private measuredKeyspaces: readonly KeyspaceMeasures[] | undefined
  private readonly lateness = new Histogram({
    name: 'ringkv_event_loop_late_seconds',
    help: "Delay of the node's ticks caused by a busy event loop.",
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
      help: 'Time until a certificate that this node uses or trusts expires.',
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
    // Measure once per scrape for all gauges, because it visits every shard.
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

  /** Records the delay of one tick, in milliseconds. */
  recordLateness(lateMs: number): void {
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
