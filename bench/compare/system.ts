/** The interface that the `compare` benchmark requires of each system under test. */
import { randomBytes } from 'node:crypto'
import { SeededRandom } from '../../src/base/random.ts'
import type { BenchPlan, Workload } from '../../src/cli/kvbench/plan.ts'
import { PARTITION_KEYS, partitionedKey } from '../../src/cli/kvbench/workloads.ts'
import type { LagHistogram } from '../lib/event-loop-lag.ts'
import { startLoad, type StartOperation } from '../lib/load.ts'

/** The parameters of a workload that differ from the defaults. */
export type Variant = Partial<
  Pick<BenchPlan, 'keys' | 'valueBytes' | 'lock' | 'listLength' | 'zipf' | 'partitioned'>
>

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

export interface LoadableSystem extends System {
  /** Writes the keys of the `partitioned` variant. Afterward, a read that finds nothing fails. */
  readonly load: (keys: number) => Promise<void>
  /** Stops all servers and starts them on the same data, which drops what a load left in memory. */
  readonly restart: () => Promise<void>
}

const LOAD_IN_FLIGHT = 32
export const KEYS = 10_000
export const VALUE_BYTES = 256

const random = new SeededRandom(1)
const VALUES = Array.from({ length: 16 }, (_, at) => Buffer.alloc(VALUE_BYTES, 97 + at))

export function anyKey({ keys = KEYS, partitioned }: Variant = {}): string {
  const index = random.integer(0, keys - 1)
  return partitioned === true ? partitionedKey(index) : `bench:${index}`
}

/** Calls `write` for each partition of the keys. The values are random, so they do not compress. */
export async function loadPartitions(
  keys: number,
  write: (rows: readonly { readonly key: string; readonly value: Buffer }[]) => Promise<unknown>,
): Promise<void> {
  const writePartition = (partition: number): Promise<unknown> => {
    const first = partition * PARTITION_KEYS
    const length = Math.min(PARTITION_KEYS, keys - first)
    const bytes = randomBytes(length * VALUE_BYTES)
    const valueAt = (at: number): Buffer => bytes.subarray(at * VALUE_BYTES, (at + 1) * VALUE_BYTES)
    return write(
      Array.from({ length }, (_, at) => ({ key: partitionedKey(first + at), value: valueAt(at) })),
    )
  }
  const count = Math.ceil(keys / PARTITION_KEYS)
  await startLoad(writePartition, { inFlight: LOAD_IN_FLIGHT, count }).finished()
}

export function anyValue(): Buffer {
  return VALUES[random.integer(0, VALUES.length - 1)]!
}
