/** The interface that the `compare` benchmark requires of each system under test. */
import { SeededRandom } from '../../src/base/random.ts'
import type { BenchPlan } from '../../src/cli/kvbench/plan.ts'
import type { LagHistogram } from '../lib/event-loop-lag.ts'
import type { StartOperation } from '../lib/load.ts'

/** The kvbench workloads used for the comparison. */
export type Workload =
  'put' | 'get' | 'txn' | 'txn2' | 'rmw' | 'transfer' | 'transfer-once' | 'append'

/** The parameters of a workload that differ from the defaults. */
export type Variant = Partial<Pick<BenchPlan, 'keys' | 'valueBytes' | 'lock' | 'listLength'>>

export interface System {
  readonly name: string
  /** The version that the system reports. */
  readonly version: string
  /** The ids of the server processes, for measuring their resource usage. */
  readonly pids: readonly number[]
  /** Returns undefined for an unsupported workload. All systems use the same keys and values. */
  readonly begin: (workload: Workload, variant?: Variant) => StartOperation | undefined
  /** The system runs a workload in the same way with and without `lock`. */
  readonly ignoresLock?: true
  /** The number of shards that each node leads, if the system has several leaders. */
  readonly leaders?: () => Promise<readonly number[]>
  /** Event-loop lag of each process, if the system has event loops. */
  readonly lateness?: () => Promise<readonly LagHistogram[]>
  readonly stop: () => Promise<void>
}

export const KEYS = 10_000
export const VALUE_BYTES = 256

const random = new SeededRandom(1)
const VALUES = Array.from({ length: 16 }, (_, at) => Buffer.alloc(VALUE_BYTES, 97 + at))

export function anyKey(): string {
  return `bench:${random.integer(0, KEYS - 1)}`
}

export function anyValue(): Buffer {
  return VALUES[random.integer(0, VALUES.length - 1)]!
}
