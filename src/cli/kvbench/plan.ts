/** The parameters and results of a benchmark run. They are plain data, exchanged with workers. */
import type { LoginOptions } from '../../client/api/connection/login-options.ts'
import type { ClientFiles } from '../../client/api/connection/tls.ts'
import type { GeneratorResult } from './generator.ts'

/** The workloads whose requests kvbench builds itself (workloads.ts). */
export const WORKLOADS = [
  ...(['put', 'get', 'mixed', 'scan', 'txn', 'txn2', 'incr', 'merge'] as const),
  ...(['ycsb-a', 'ycsb-b', 'ycsb-c', 'ycsb-d', 'ycsb-e', 'ycsb-f'] as const),
] as const
/** The workloads that call the SDK's public API (sdk-workloads.ts). */
export const SDK_WORKLOADS = [
  'rmw',
  'transfer',
  'transfer-once',
  'sale',
  'slow-txn',
  'append',
  'queue',
  'scan-deleted',
  'document',
  'patch',
  'query',
] as const
export type SdkWorkload = (typeof SDK_WORKLOADS)[number]
export type Workload = (typeof WORKLOADS)[number] | SdkWorkload

export function isSdkWorkload(workload: Workload): workload is SdkWorkload {
  return SDK_WORKLOADS.some((name) => name === workload)
}

/** Whether the workload's operations are transactions, which may take several attempts. */
export function isTransactional(workload: Workload): boolean {
  return ['txn', 'txn2', 'transfer-once', 'rmw', 'transfer', 'sale', 'slow-txn'].includes(workload)
}

export function hasIntegers(workload: Workload): boolean {
  return ['incr', 'merge', 'rmw', 'transfer', 'transfer-once', 'slow-txn'].includes(workload)
}

export function hasOneKey({ workload, hot }: BenchPlan): boolean {
  return hot || ['merge', 'rmw', 'patch'].includes(workload)
}

/** One of several equal parts, numbered from 1. */
export interface Part {
  readonly number: number
  readonly of: number
}

export interface BenchPlan {
  readonly workload: Workload
  readonly endpoints: readonly string[]
  /** TLS files; undefined if the cluster is insecure. */
  readonly tls?: ClientFiles | undefined
  /** A password or token to authenticate with instead of a certificate. */
  readonly login?: LoginOptions
  readonly keyspace: string
  /** Number of operations in flight in this worker (closed loop). */
  readonly inFlight: number
  /** Operations per second that this worker starts (open loop); 0 selects the closed loop. */
  readonly rate: number
  readonly durationMs: number
  readonly warmUpMs: number
  readonly valueBytes: number
  /** Number of distinct keys. */
  readonly keys: number
  /** The part of the keys that this generator loads and uses. Default: all. */
  readonly part?: Part | undefined
  /** When the warm-up starts, in milliseconds since the epoch. Default: once connected. */
  readonly startAtMs?: number | undefined
  /** Exponent of the zipfian distribution of keys; 0 = uniform. */
  readonly zipf: number
  /** Fraction of reads in the workloads `mixed` and `query`. */
  readonly readFraction: number
  /** Whether `put`, `get` and `incr` use a single key. */
  readonly hot: boolean
  /** Whether all key-value workloads use the keys of the scans, in partitions of 100. */
  readonly partitioned?: boolean | undefined
  /** Whether interactive transactions reserve their keys before the first attempt. */
  readonly lock?: boolean | undefined
  /** Number of elements that the list of `append` and `queue` starts with. */
  readonly listLength?: number | undefined
  /** How long the body of `slow-txn` works, in milliseconds. */
  readonly workMs?: number | undefined
  /** Number of SDK clients in this worker, each with its own sessions. */
  readonly connections: number
  readonly timeoutMs: number
  readonly seed: number
}

/** An operation that writes anything counts as a write. */
export const ACCESSES = ['reads', 'writes'] as const
export type Access = (typeof ACCESSES)[number]

/** Runs one operation, and reports to `observer` what the caller cannot see from its outcome. */
export type Operation = (observer: Observer) => Promise<void>

export interface Observer {
  /** `writes`, unless the operation changes it. */
  access?: Access
  /** A transaction runs its body again. */
  retried(): void
  /** A read found nothing. */
  missed(): void
}

/** What a worker measured. */
export interface BenchResult {
  /** Number of operations that succeeded within the measured time. */
  readonly operations: number
  /** Less than the plan's duration if the run was interrupted. */
  readonly measuredMs: number
  /**
   * Latencies in microseconds, as HdrHistogram's compressed base64. Includes operations still in
   * flight at the end, so that a stall shows even if it outlasts the run.
   */
  readonly histogram: string
  /** The same, for reads and writes apart. */
  readonly byAccess?: Readonly<Record<Access, string>>
  /** The same for failed operations. Each counts as the timeout, or its own time if longer. */
  readonly failed: string
  /** Number of transactions that conflicted after the measured time, and were not retried. */
  readonly abandoned: number
  readonly generator: GeneratorResult
  /** The message of the first error. */
  readonly firstError?: string | undefined
  /** Number of errors by error code. */
  readonly errors: Readonly<Record<string, number>>
  /** Number of transaction retries after a conflict. Latencies include the retries. */
  readonly retries: number
  /** Number of attempts of the operations that ended after the warm-up, including failed ones. */
  readonly attempts: number
  /** Number of operations in which a read found no key. */
  readonly misses: number
}
