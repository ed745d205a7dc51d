/** What one benchmark run does: plain data, sent to every worker as it is. */
import type { LoginOptions } from '../../client/api/login-options.ts'
import type { ClientFiles } from '../../client/api/tls.ts'

export const WORKLOADS = [
  ...(['put', 'get', 'mixed', 'scan', 'txn', 'txn2', 'incr', 'merge'] as const),
  ...(['ycsb-a', 'ycsb-b', 'ycsb-c', 'ycsb-d', 'ycsb-e', 'ycsb-f'] as const),
] as const
export type Workload = (typeof WORKLOADS)[number]

export interface BenchPlan {
  readonly workload: Workload
  readonly endpoints: readonly string[]
  /** The certificate to show; undefined = the cluster is insecure. */
  readonly tls?: ClientFiles | undefined
  /** A password or a token to show instead. */
  readonly login?: LoginOptions
  readonly keyspace: string
  /** Operations under way at once in this worker (closed loop). */
  readonly inFlight: number
  /** Operations a second that this worker starts (open loop); 0 = closed loop. */
  readonly rate: number
  readonly durationMs: number
  readonly warmUpMs: number
  readonly valueBytes: number
  /** How many different keys there are. */
  readonly keys: number
  /** Exponent of the zipfian distribution of keys; 0 = uniform. */
  readonly zipf: number
  /** Share of reads in `mixed`. */
  readonly readFraction: number
  /** All of `put`, `get` and `incr` on one key. */
  readonly hot: boolean
  /** SDK clients in this worker, each with sessions of its own. */
  readonly connections: number
  readonly timeoutMs: number
  readonly seed: number
}

/** The last second of a worker. */
export interface Progress {
  readonly operations: number
  readonly p99Ms: number
  /** Until the end of the run. */
  readonly leftMs: number
}

/** What a worker measured. */
export interface BenchResult {
  /** Operations that ended within the measured time, without error. */
  readonly operations: number
  readonly measuredMs: number
  /**
   * Latencies in microseconds, as HdrHistogram's compressed base64. Operations that were under way
   * at the end are among them: a stall must show even if it outlasts the run.
   */
  readonly histogram: string
  /** The message of the first error. */
  readonly firstError?: string | undefined
  /** How often each error code came. */
  readonly errors: Readonly<Record<string, number>>
  /**
   * Transactions that lost against another one and were run again (their latency includes that).
   */
  readonly retries: number
  /** Operations with a read that found nothing. */
  readonly misses: number
}
