/**
 * Batches concurrent gets into one round trip to the thread pool, which costs as much as reading
 * five keys. The batch is submitted in a microtask, by which time all requests of one network frame
 * have added their keys. It passes the gate, and is retried, as a whole.
 */
import type RocksDB from 'rocksdb-native'
import { systemScheduler } from '../base/clock.ts'
import { withDescriptorRetry } from './descriptor-retry.ts'
import { KEYS_PER_READ_BATCH } from './engine.ts'
import type { CallGate } from './rocks-call-gate.ts'

interface Call {
  /** The number of its keys. */
  readonly count: number
  readonly resolve: (values: (Buffer | undefined)[]) => void
  readonly reject: (error: unknown) => void
}

export class ReadBatcher {
  private readonly database: RocksDB
  private readonly gate: CallGate
  private calls: Call[] = []
  private keys: Buffer[] = []

  constructor(database: RocksDB, gate: CallGate) {
    this.database = database
    this.gate = gate
  }

  /** The keys of one call stay together, so they are read from one state. */
  add(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
    return new Promise((resolve, reject) => {
      if (this.calls.length === 0) queueMicrotask(() => this.submit())
      this.calls.push({ count: keys.length, resolve, reject })
      for (const key of keys) this.keys.push(key)
      if (this.keys.length >= KEYS_PER_READ_BATCH) this.submit()
    })
  }

  /** Starts the gets so far. Call it before the database closes. */
  submit(): void {
    const { calls, keys } = this
    if (calls.length === 0) return
    this.calls = []
    this.keys = []
    this.gate
      .run('get', () => withDescriptorRetry(() => this.read(keys), systemScheduler))
      .then(
        (found) => {
          const values = found.map((value) => value ?? undefined)
          let at = 0
          for (const { count, resolve } of calls) resolve(values.slice(at, (at += count)))
        },
        (error: unknown) => calls.forEach(({ reject }) => reject(error)),
      )
  }

  private read(keys: readonly Buffer[]): Promise<(Buffer | null)[]> {
    if (keys.length === 0) return Promise.resolve([])
    const batch = this.database.read({ capacity: KEYS_PER_READ_BATCH, autoDestroy: true })
    const values = keys.map((key) => batch.get(key))
    // A failure also rejects the gets that it concerns.
    batch.flush().catch(() => undefined)
    return Promise.all(values)
  }
}
