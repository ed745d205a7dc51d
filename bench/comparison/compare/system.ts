/** The interface that the `compare` benchmark requires of each system under test. */
import { randomBytes } from 'node:crypto'
import { SeededRandom } from '../../../src/base/random.ts'
import type { BenchPlan, Workload } from '../../../src/cli/kvbench/plan.ts'
import { PARTITION_KEYS, partitionedKey } from '../../../src/cli/kvbench/workloads.ts'
import type { LagHistogram } from '../../lib/event-loop-lag.ts'
import { startLoad, type StartOperation } from '../../lib/load.ts'

/** The parameters of a workload that differ from the defaults. */
export type Variant = Partial<
  Pick<BenchPlan, 'keys' | 'valueBytes' | 'lock' | 'listLength' | 'zipf' | 'partitioned'>
>

/** A client with its own connection, and one workload. */
export interface Client {
  readonly start: StartOperation
  readonly close: () => Promise<void> | void
}

export interface System {
  readonly name: string
  /** The version that the system reports. */
  readonly version: string
  /** The ids of the server processes, for measuring their resource usage. */
  readonly pids: readonly number[]
  /** Returns undefined for an unsupported workload. All systems use the same keys and values. */
  readonly begin: (workload: Workload, variant?: Variant) => StartOperation | undefined
  /** Connects a further client, for the workloads that have several. */
  readonly connect?: (workload: Workload, variant: Variant) => Promise<Client>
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
  readonly load: (keys: number, valueBytes?: number) => Promise<void>
  /** Contains the data of all servers. */
  readonly directory: string
  /** Stops all servers and starts them on the same data, which drops what a load left in memory. */
  readonly restart: (whileStopped?: () => void) => Promise<void>
}

const LOAD_IN_FLIGHT = 32
/** The bytes of values in one request, unless a single value is larger. */
const LOAD_BYTES_MAX = 60_000
export const KEYS = 10_000
export const VALUE_BYTES = 256
const VALUES_PER_SIZE = 16

const random = new SeededRandom(1)
const valuesBySize = new Map<number, readonly Buffer[]>()

export function anyKey({ keys = KEYS, partitioned }: Variant = {}): string {
  const index = random.integer(0, keys - 1)
  return partitioned === true ? partitionedKey(index) : `bench:${index}`
}

/** Calls `write` with rows of one partition at a time. Random values do not compress. */
export async function loadPartitions(
  keys: number,
  write: (rows: readonly { readonly key: string; readonly value: Buffer }[]) => Promise<unknown>,
  valueBytes = VALUE_BYTES,
): Promise<void> {
  let perWrite = Math.min(PARTITION_KEYS, Math.floor(LOAD_BYTES_MAX / valueBytes) || 1)
  while (PARTITION_KEYS % perWrite !== 0) perWrite--
  const writeRows = (index: number): Promise<unknown> => {
    const first = index * perWrite
    const length = Math.min(perWrite, keys - first)
    const bytes = randomBytes(length * valueBytes)
    const valueAt = (at: number): Buffer => bytes.subarray(at * valueBytes, (at + 1) * valueBytes)
    return write(
      Array.from({ length }, (_, at) => ({ key: partitionedKey(first + at), value: valueAt(at) })),
    )
  }
  const count = Math.ceil(keys / perWrite)
  await startLoad(writeRows, { inFlight: LOAD_IN_FLIGHT, count }).finished()
}

export function anyValue({ valueBytes = VALUE_BYTES }: Variant = {}): Buffer {
  const values = valuesBySize.getOrInsertComputed(valueBytes, () =>
    Array.from({ length: VALUES_PER_SIZE }, () => randomBytes(valueBytes)),
  )
  return values[random.integer(0, VALUES_PER_SIZE - 1)]!
}
