/** Shared fixtures for the tests of the apply pump and its engine batches. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { ApplyMeters } from '../../../../src/metrics/apply-meters.ts'
import { Pool } from '../../../../src/server/flow/memory/pool.ts'
import { APPLY_LIMITS, type ApplyWait } from '../../../../src/shard/evaluation/apply-limits.ts'
import type { Entry } from '../../../../src/raft/messages.ts'
import {
  ApplyPump,
  type ApplyPumpOptions,
  type ApplyTarget,
} from '../../../../src/server/store/multiraft/apply-pump.ts'
import type {
  PendingRows,
  ReplicatedState,
} from '../../../../src/server/store/multiraft/replicated-state.ts'
import type { Engine, Row } from '../../../../src/storage/engine.ts'
import { MemoryStore } from '../../../storage/memory/memory-engine.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'
import { FakeTime } from '../../../client/fake-time.ts'

/** The engine write delay. */
export const DELAY_MS = 10

/**
 * A state machine that writes one row per shard, with its applied index. An entry whose data names
 * a row needs that row.
 */
export class RowState implements ReplicatedState {
  appliedIndex = 0
  stagedIndex = 0
  versionsPerEntry = 1
  bytesPerVersion = 0
  readonly applied: string[] = []
  readonly shard: string
  hasChildRows = false
  mayDeferApply = false
  readonly writtenUpTo = sinon.fake<[number], unknown>()
  readonly beforeCheckpoint = sinon.fake<[], unknown>()
  private readonly known = new Set<string>()

  constructor(shard: string) {
    this.shard = shard
  }

  get pendingRows(): number {
    return (this.appliedIndex - this.stagedIndex) * this.versionsPerEntry
  }

  get pendingBytes(): number {
    return this.pendingRows * this.bytesPerVersion
  }

  prefetch(entry: Entry): PendingRows | undefined {
    return this.missing(entry)
  }

  apply(entry: Entry): ApplyWait<PendingRows> | undefined {
    const missing = this.missing(entry)
    if (missing !== undefined) return { kind: 'needs', fetch: missing }
    assert.equal(entry.index, this.appliedIndex + 1, `${this.shard} out of order`)
    this.appliedIndex = entry.index
    this.applied.push(`${entry.index}`)
    return undefined
  }

  stage(_sequence: number, batch: WriteBatch): void {
    this.stagedIndex = this.appliedIndex
    batch.put(Buffer.from(this.shard), Buffer.from(`${this.appliedIndex}`))
  }

  written(sequence: number): void {
    this.writtenUpTo(sequence)
  }

  private missing({ data }: Entry): PendingRows | undefined {
    const name = Buffer.from(data).toString()
    if (!name.startsWith('needs ') || this.known.has(name)) return undefined
    const keys = [Buffer.from(name)]
    return {
      keys,
      ranges: [],
      meanBytes: 0,
      fill: () => {
        keys.pop()
        this.known.add(name)
      },
    }
  }
}

export class Target implements ApplyTarget {
  state: RowState
  readonly batchApplied = sinon.fake()
  readonly durablyApplied = sinon.fake<[number], unknown>()
  readonly entryApplied = sinon.fake()
  readonly applyConfChange = sinon.fake()

  constructor(shard: string) {
    this.state = new RowState(shard)
  }
}

/** An in-memory engine whose writes, reads and flushes complete when the test says so. */
class SlowEngine {
  readonly engine: Engine
  readonly writes: { readonly rows: string[]; readonly done: PromiseWithResolvers<void> }[] = []
  readonly gets: { readonly keys: string[]; readonly done: PromiseWithResolvers<void> }[] = []
  readonly flushes: PromiseWithResolvers<void>[] = []

  constructor() {
    const engine = new MemoryStore().open()
    const { writes, gets, flushes } = this
    this.engine = Object.assign(Object.create(engine) as Engine, {
      write: async (batch: WriteBatch): Promise<void> => {
        const done: PromiseWithResolvers<void> = Promise.withResolvers()
        const write = { rows: rowsOf(batch), done }
        writes.push(write)
        await write.done.promise
      },
      multiGet: async (keys: readonly Buffer[]): Promise<undefined[]> => {
        const done: PromiseWithResolvers<void> = Promise.withResolvers()
        const get = { keys: keys.map(String), done }
        gets.push(get)
        await get.done.promise
        return keys.map(() => undefined)
      },
      iterate: (): Promise<Row[]> => Promise.resolve([]),
      flush: (): Promise<void> => {
        const flush: PromiseWithResolvers<void> = Promise.withResolvers()
        flushes.push(flush)
        return flush.promise
      },
    })
  }
}

function rowsOf(batch: WriteBatch): string[] {
  const rows: string[] = []
  batch.forEach({
    put: (key, value) => rows.push(`${String(key)}=${String(value)}`),
    delete: () => assert.fail('no deletes here'),
    deleteRange: () => assert.fail('no deletes here'),
  })
  return rows
}

export function entries(first: number, ...data: string[]): Entry[] {
  return data.map((text, i) => ({
    term: 1,
    index: first + i,
    type: 'normal',
    data: Buffer.from(text),
  }))
}

/** The options of a pump that has room for everything. */
export function unlimited(): Pick<ApplyPumpOptions, 'limits' | 'pool' | 'meters'> {
  return { limits: APPLY_LIMITS, pool: new Pool(Infinity), meters: new ApplyMeters() }
}

/** An apply pump with two shards over a slow engine. */
export class PumpRig {
  readonly time = new FakeTime()
  readonly slow = new SlowEngine()
  readonly fatal = sinon.fake<[unknown], unknown>()
  readonly wake = sinon.fake<[], unknown>()
  readonly one = new Target('one')
  readonly two = new Target('two')
  readonly pump: ApplyPump

  constructor(options: Partial<ApplyPumpOptions> = {}) {
    this.pump = new ApplyPump(this.slow.engine, {
      scheduler: this.time,
      writeDelayMs: DELAY_MS,
      writeBytes: 50,
      maxPendingBytes: 100,
      checkpointBytes: 1 << 20,
      fatal: this.fatal,
      wake: this.wake,
      ...unlimited(),
      ...options,
    })
    this.pump.add(this.one)
    this.pump.add(this.two)
  }

  /** Lets the write delay pass, so that dirty shards are written unless a write is in flight. */
  passWriteDelay(): Promise<void> {
    return this.time.pass(DELAY_MS)
  }

  /** Completes an engine write, and starts the write of what has accumulated since. */
  async written(write: number): Promise<void> {
    this.slow.writes[write]!.done.resolve()
    await this.passWriteDelay()
  }
}
