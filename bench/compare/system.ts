/** What `bench:compare` needs of each store that it measures. */
import { SeededRandom } from '../../src/base/random.ts'
import type { Lateness } from '../lateness.ts'

/** The workloads of kvbench that stores are compared by. */
export type Workload = 'put' | 'get' | 'txn' | 'txn2'

/** Begins one operation; `done` is called when it has ended. */
export type Begin = (done: (error?: Error) => void) => void

export interface System {
  readonly name: string
  /** As it names itself. */
  readonly version: string
  /** Its processes, for what they cost. */
  readonly pids: readonly number[]
  /** Undefined = it has no such thing. Keys and values are the same for all. */
  readonly begin: (workload: Workload) => Begin | undefined
  /** Of each process, where the store has event loops. */
  readonly lateness?: () => Promise<readonly Lateness[]>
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
