/**
 * Batches the engine reads that apply needs, across all shards. Requests that arrive while a read
 * is in flight go into the next one. A batched get is one thread pool job, however many keys it
 * has, and a hundred small gets would queue ahead of the Raft log's writes.
 *
 * Each read is one slice (storage/row-slices.ts). A request with more rows goes to the end of the
 * queue, so it does not hold up the others.
 */
import { slicesOf } from '../../../base/iterators.ts'
import type { ApplyLimits } from '../../../shard/evaluation/apply-limits.ts'
import { KEYS_PER_READ_BATCH, type Engine, type NeedsValue } from '../../../storage/engine.ts'
import { RowSlices, type Slice } from '../../../storage/row-slices.ts'
import type { PendingRows } from './replicated-state.ts'

/**
 * A job waits for the disk for one key at a time, so a large batch is divided among this many
 * threads. The others stay free for the log.
 */
const JOBS_MAX = 4

interface ReadRequest {
  readonly rows: PendingRows
  readonly slices: RowSlices
  readonly done: () => void
}

interface Part {
  readonly request: ReadRequest
  readonly slice: Slice
}

export interface RowReaderOptions {
  readonly limits: Pick<ApplyLimits, 'sliceBytes'>
  /** Called after each read, with the bytes of its rows. */
  readonly loaded: (bytes: number) => void
  readonly fatal: (error: unknown) => void
}

export class RowReader {
  private readonly engine: Engine
  private readonly options: RowReaderOptions
  private queue: ReadRequest[] = []
  private reading: Promise<void> | undefined = undefined
  private isClosed = false

  constructor(engine: Engine, options: RowReaderOptions) {
    this.engine = engine
    this.options = options
  }

  /** Queues a request; `start` begins the read. Calls `done` once `rows` has none left. */
  request(rows: PendingRows, done: () => void): void {
    this.queue.push({ rows, slices: new RowSlices(rows), done })
  }

  /** Starts the next read, unless one is in flight. */
  start(): void {
    if (this.reading !== undefined || this.isClosed || this.queue.length === 0) return
    const { sliceBytes } = this.options.limits
    const parts = this.take(sliceBytes)
    this.reading = this.read(parts, sliceBytes).then(() => {
      const complete: ReadRequest[] = []
      for (const { request } of parts) {
        if (request.slices.isDone) complete.push(request)
        else this.queue.push(request)
      }
      this.reading = undefined
      this.start()
      for (const { done } of complete) done()
    }, this.options.fatal)
  }

  /** Starts no further read. Resolves when the engine may be closed. */
  async close(): Promise<void> {
    this.isClosed = true
    await this.reading
  }

  private take(sliceBytes: number): Part[] {
    const parts: Part[] = []
    for (let room = sliceBytes; parts.length < this.queue.length && room > 0;) {
      const request = this.queue[parts.length]!
      const slice = request.slices.next(room)
      parts.push({ request, slice })
      room -= slice.bytes
    }
    this.queue.splice(0, parts.length)
    return parts
  }

  private async read(parts: readonly Part[], sliceBytes: number): Promise<void> {
    const keys = parts.flatMap(({ slice }) => slice.keys)
    const ranges = parts.map(({ slice }) =>
      Promise.all(slice.ranges.map((range) => this.engine.iterate(range))),
    )
    const keysPerJob = Math.max(KEYS_PER_READ_BATCH, Math.ceil(keys.length / JOBS_MAX))
    const needsValue = needsValueOf(parts)
    const jobs = slicesOf(keys, keysPerJob).map((some) =>
      this.engine.multiGet(some, sliceBytes, needsValue),
    )
    // Awaited together, so that the first failure is reported and no rejection goes unhandled.
    const [results, found] = await Promise.all([Promise.all(jobs), Promise.all(ranges)])
    let position = 0
    let bytes = 0
    parts.forEach(({ request, slice }, i) => {
      const values: (Buffer | undefined)[] = []
      for (let at = position; at < position + slice.keys.length; at++) {
        const result = results[Math.floor(at / keysPerJob)]!
        // The job has stopped at its limit.
        if (at % keysPerJob >= result.length) break
        values.push(result[at % keysPerJob])
      }
      position += slice.keys.length
      bytes += request.slices.observe(values, found[i]!)
      request.rows.fill(values, found[i]!)
    })
    this.options.loaded(bytes)
  }
}

/** Asks the request that a key belongs to. Most reads meet no pointer, and never ask. */
function needsValueOf(parts: readonly Part[]): NeedsValue {
  let owners: Map<Buffer, PendingRows> | undefined
  return (key, stored) => {
    owners ??= new Map(
      parts.flatMap(({ request, slice }) =>
        slice.keys.map((each) => [each, request.rows] as const),
      ),
    )
    return owners.get(key)!.needsValue?.(key, stored) ?? true
  }
}
