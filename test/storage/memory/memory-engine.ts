/**
 * An in-memory storage engine for simulation. It is deterministic, follows the `Engine` contract,
 * and loses writes in a crash as RocksDB without fsync does.
 *
 * A `MemoryStore` models the disk, which outlives processes. `open` models a process opening the
 * database, and `crash` a power failure. A crash loses some of the batches written since the last
 * completed `flush` and keeps later ones, as when an older write-ahead log file loses its tail;
 * recovery must stop at the gap. Calls in flight during a crash never settle, as in a dead process.
 */
import { assert } from '../../../src/base/assert.ts'
import type { Scheduler } from '../../../src/base/clock.ts'
import { FatalError, RingKvError } from '../../../src/base/errors.ts'
import type { Random } from '../../../src/base/random.ts'
import { BatchSequence } from '../../../src/storage/batch-sequence.ts'
import type {
  Engine,
  EngineReader,
  EngineSnapshot,
  Row,
  ScanRange,
} from '../../../src/storage/engine.ts'
import { SortedRows } from './sorted-rows.ts'
import type { WriteBatch } from '../../../src/storage/write-batch.ts'

type EngineOperation =
  | 'get'
  | 'iterate'
  | 'write'
  | 'flush'
  | 'sync'
  | 'size'
  | 'compact'
  | 'property'

/** Hooks by which a simulator delays or fails the engine's calls. All are optional. */
export interface MemoryEngineHooks {
  /** Delays results: an operation takes effect when it starts, and completes after `latencyMs`. */
  readonly scheduler?: Scheduler | undefined
  /** Milliseconds that an operation takes; 0 if undefined. */
  readonly latencyMs?: ((operation: EngineOperation) => number) | undefined
  /** If it returns a reason, this operation and every later one fail with `engine-failed`. */
  readonly failure?: ((operation: EngineOperation) => string | undefined) | undefined
}

const PROPERTY_ROWS = 'rocksdb.estimate-num-keys'

export class MemoryStore {
  /** The rows that survive any crash. */
  private durable = new SortedRows()
  /** Batches that are not in `durable` yet, in order. */
  private unflushed: BatchCopy[] = []
  /** Number of batches ever made durable or lost in a crash. */
  private flushedCount = 0
  private current: MemoryEngine | undefined

  /** Throws `FatalError('data-directory-locked')` while another engine is open on this store. */
  open(hooks: MemoryEngineHooks = {}): Engine {
    if (this.current !== undefined) {
      throw new FatalError('data-directory-locked', 'the memory store is already open')
    }
    const rows = this.durable.freeze()
    for (const batch of this.unflushed) batch.applyTo(rows)
    this.current = new MemoryEngine(this, rows, hooks)
    return this.current
  }

  /** Simulates a power failure, whether or not an engine is open. */
  crash(random: Random): void {
    this.current?.kill()
    this.current = undefined
    const { length } = this.unflushed
    const gapStart = random.integer(0, length)
    const gapEnd = Math.ceil((gapStart + length) / 2)
    const sequence = new BatchSequence(this.flushedCount)
    for (const [at, batch] of this.unflushed.entries()) {
      const isOnDisk = at < gapStart || at >= gapEnd
      if (isOnDisk && sequence.accept(this.flushedCount + at + 1, 1)) batch.applyTo(this.durable)
    }
    this.flushedCount += this.unflushed.length
    this.unflushed = []
  }

  /** For the engine only: records an applied batch. */
  recordWrite(batch: BatchCopy): void {
    this.unflushed.push(batch)
  }

  /** For the engine only: number of batches ever written. */
  get writtenCount(): number {
    return this.flushedCount + this.unflushed.length
  }

  /**
   * For the engine only: marks `rows` as durable. They are the result of the first `count` batches
   * ever written.
   */
  flushed(count: number, rows: SortedRows): void {
    // Flushes may complete out of order.
    if (count <= this.flushedCount) return
    this.unflushed.splice(0, count - this.flushedCount)
    this.flushedCount = count
    this.durable = rows
  }

  /**
   * For the engine only. As with RocksDB, closing makes nothing durable: a crash may still lose the
   * unflushed batches.
   */
  recordClose(): void {
    this.current = undefined
  }
}

/**
 * The store's own copy of a batch, because the caller may reuse its buffers once the write has
 * settled.
 */
class BatchCopy {
  /**
   * Parallel to `keys`. A buffer is the value to put at the key, undefined deletes the key, and a
   * string deletes the range from that string up to the key.
   */
  private readonly operands: (Buffer | string | undefined)[] = []
  private readonly keys: string[] = []

  constructor(batch: WriteBatch) {
    const space = Buffer.allocUnsafe(batch.gatherBytes)
    batch.forEach(
      {
        put: (key, value) => this.add(text(key), copy(value)),
        delete: (key) => this.add(text(key), undefined),
        deleteRange: (start, end) => this.add(text(end), text(start)),
      },
      space,
    )
    // The real engine reuses it for the next batch.
    space.fill(0xdb)
  }

  applyTo(rows: SortedRows): void {
    const { keys, operands } = this
    for (let i = 0; i < keys.length; i++) {
      const key = keys[i]!
      const operand = operands[i]
      if (operand === undefined) rows.delete(key)
      else if (typeof operand === 'string') rows.deleteRange(operand, key)
      else rows.put(key, operand)
    }
  }

  private add(key: string, operand: Buffer | string | undefined): void {
    this.keys.push(key)
    this.operands.push(operand)
  }
}

function text(bytes: Buffer): string {
  return bytes.toString('latin1')
}

/** Copies a value, so that a caller's buffer and the engine's rows never share memory. */
function copy(value: Buffer): Buffer {
  return Buffer.from(value)
}

/**
 * Runs operations with the hooks' latency and failures. Once the process is dead, no call settles.
 */
class MemoryGate {
  private readonly hooks: MemoryEngineHooks
  private failure: FatalError | undefined
  private closing = false
  private dead = false
  private inFlight = 0
  private onIdle: (() => void) | undefined

  constructor(hooks: MemoryEngineHooks) {
    this.hooks = hooks
  }

  /** A method, so that the type checker does not narrow the value across calls. */
  private isDead(): boolean {
    return this.dead
  }

  /**
   * `effect` runs synchronously, in call order. The function that it returns produces the result
   * when the operation completes.
   */
  run<Result>(operation: EngineOperation, effect: () => () => Result): Promise<Result> {
    return new Promise((resolve, reject) => {
      if (this.isDead()) return
      this.check()
      const reason = this.hooks.failure?.(operation)
      if (reason !== undefined) {
        this.failure = new FatalError('engine-failed', `memory engine ${operation}: ${reason}`)
        throw this.failure
      }
      // The hook may have ended the process.
      if (this.isDead()) return
      const complete = effect()
      this.inFlight++
      this.later(operation, () => {
        if (this.dead) return
        this.inFlight--
        if (this.failure === undefined) resolve(complete())
        else reject(this.failure)
        if (this.inFlight === 0) this.onIdle?.()
      })
    })
  }

  check(): void {
    if (this.failure !== undefined) throw this.failure
    if (this.closing) throw new RingKvError('SHUTTING_DOWN', 'the storage engine is closed')
  }

  kill(): void {
    this.dead = true
  }

  async drain(): Promise<void> {
    this.closing = true
    if (this.inFlight === 0) return
    await new Promise<void>((resolve) => {
      this.onIdle = resolve
    })
  }

  private later(operation: EngineOperation, run: () => void): void {
    const { scheduler, latencyMs } = this.hooks
    if (scheduler === undefined) queueMicrotask(run)
    else scheduler.after(latencyMs?.(operation) ?? 0, run)
  }
}

export class MemoryReader implements EngineReader {
  protected readonly rows: SortedRows
  protected readonly gate: MemoryGate

  constructor(rows: SortedRows, gate: MemoryGate) {
    this.rows = rows
    this.gate = gate
  }

  async get(key: Buffer): Promise<Buffer | undefined> {
    const values = await this.multiGet([key])
    return values[0]
  }

  multiGet(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
    return this.gate.run('get', () => {
      const values = keys.map((key) => this.rows.get(text(key)))
      return () => values.map((value) => (value === undefined ? undefined : copy(value)))
    })
  }

  iterate(range: ScanRange): Promise<Row[]> {
    return this.gate.run('iterate', () => {
      const { limit = Number.POSITIVE_INFINITY, maxBytes = Number.POSITIVE_INFINITY } = range
      const page: Row[] = []
      let bytes = 0
      if (limit > 0 && range.gte.compare(range.lt) < 0) {
        this.rows.scan(text(range.gte), text(range.lt), range.reverse ?? false, (key, stored) => {
          const value = range.keysOnly === true ? Buffer.alloc(0) : stored
          page.push({ key: Buffer.from(key, 'latin1'), value: copy(value) })
          bytes += range.bytesOf?.(page.at(-1)!) ?? key.length + value.length
          return page.length < limit && bytes < maxBytes
        })
      }
      return () => page
    })
  }
}

class MemoryEngine extends MemoryReader implements Engine {
  private readonly store: MemoryStore
  private closed: Promise<void> | undefined

  constructor(store: MemoryStore, rows: SortedRows, hooks: MemoryEngineHooks) {
    super(rows, new MemoryGate(hooks))
    this.store = store
  }

  write(batch: WriteBatch): Promise<void> {
    return this.gate.run('write', () => {
      if (batch.size > 0) {
        const own = new BatchCopy(batch)
        own.applyTo(this.rows)
        this.store.recordWrite(own)
      }
      return () => undefined
    })
  }

  snapshot(): EngineSnapshot {
    this.gate.check()
    return new MemorySnapshot(this.rows.freeze(), this.gate)
  }

  flush(): Promise<void> {
    return this.makeDurable('flush')
  }

  sync(): Promise<void> {
    return this.makeDurable('sync')
  }

  private makeDurable(operation: 'flush' | 'sync'): Promise<void> {
    return this.gate.run(operation, () => {
      const count = this.store.writtenCount
      const rows = this.rows.freeze()
      return () => this.store.flushed(count, rows)
    })
  }

  approximateSize(gte: Buffer, lt: Buffer): Promise<number> {
    return this.gate.run('size', () => {
      let bytes = 0
      if (gte.compare(lt) < 0) {
        bytes = this.rows.bytesIn(text(gte), text(lt))
      }
      return () => bytes
    })
  }

  /** Does nothing, because deleted rows take no space here. */
  compact(): Promise<boolean> {
    return this.gate.run('compact', () => () => true)
  }

  property(name: string): Promise<string | undefined> {
    return this.gate.run('property', () => {
      if (name !== PROPERTY_ROWS) return () => undefined
      let rows = 0
      this.rows.scan('', '\u{ffff}', false, () => {
        rows++
        return true
      })
      return () => String(rows)
    })
  }

  close(): Promise<void> {
    this.closed ??= this.gate.drain().then(() => this.store.recordClose())
    return this.closed
  }

  /** For the store only. */
  kill(): void {
    this.gate.kill()
  }
}

class MemorySnapshot extends MemoryReader implements EngineSnapshot {
  private open = true

  close(): Promise<void> {
    this.open = false
    return Promise.resolve()
  }

  override iterate(range: ScanRange): Promise<Row[]> {
    assert(this.open, 'read of a closed snapshot')
    return super.iterate(range)
  }

  override multiGet(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
    assert(this.open, 'read of a closed snapshot')
    return super.multiGet(keys)
  }
}
