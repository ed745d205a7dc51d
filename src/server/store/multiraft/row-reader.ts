/**
 * Batches the engine reads that apply needs, across all shards. Requests that arrive while a read
 * is in flight go into the next one. A batched get is one thread pool job, however many keys it
 * has, and a hundred small gets would queue ahead of the Raft log's writes.
 */
import { slicesOf } from '../../../base/iterators.ts'
import { KEYS_PER_READ_BATCH, type Engine, type Row } from '../../../storage/engine.ts'
import type { PendingRows } from './replicated-state.ts'

/**
 * Keys after which a batch takes no more requests, so that one read does not delay the next for
 * long.
 */
const KEYS_MAX = 2048
/**
 * A job waits for the disk for one key at a time, so a large batch is divided among this many
 * threads. The others stay free for the log.
 */
const JOBS_MAX = 4

interface ReadRequest {
  readonly rows: PendingRows
  readonly done: () => void
}

export class RowReader {
  private readonly engine: Engine
  private readonly fatal: (error: unknown) => void
  private queue: ReadRequest[] = []
  private reading = false

  constructor(engine: Engine, fatal: (error: unknown) => void) {
    this.engine = engine
    this.fatal = fatal
  }

  /** Queues a request; `start` begins the read. Calls `done` after `rows.fill`. */
  request(rows: PendingRows, done: () => void): void {
    this.queue.push({ rows, done })
  }

  /** Starts the next read, unless one is in flight. */
  start(): void {
    if (this.reading || this.queue.length === 0) return
    this.reading = true
    const requests = this.take()
    this.read(requests).then(() => {
      this.reading = false
      this.start()
      for (const { done } of requests) done()
    }, this.fatal)
  }

  private take(): ReadRequest[] {
    let keys = 0
    let count = 0
    while (count < this.queue.length && keys < KEYS_MAX)
      keys += this.queue[count++]!.rows.keys.length
    return this.queue.splice(0, count)
  }

  private async read(requests: readonly ReadRequest[]): Promise<void> {
    const keys: Buffer[] = []
    const ranges: Promise<Row[]>[] = []
    for (const { rows } of requests) {
      for (const key of rows.keys) keys.push(key)
      for (const range of rows.ranges) ranges.push(this.engine.iterate(range))
    }
    const keysPerJob = Math.max(KEYS_PER_READ_BATCH, Math.ceil(keys.length / JOBS_MAX))
    const jobs = slicesOf(keys, keysPerJob).map((some) => this.engine.multiGet(some))
    // Awaited together, so that the first failure is reported and no rejection goes unhandled.
    const [parts, found] = await Promise.all([Promise.all(jobs), Promise.all(ranges)])
    const values = parts.flat()
    let key = 0
    let range = 0
    for (const { rows } of requests) {
      const nextKey = key + rows.keys.length
      const nextRange = range + rows.ranges.length
      rows.fill(values.slice(key, nextKey), found.slice(range, nextRange))
      key = nextKey
      range = nextRange
    }
  }
}
