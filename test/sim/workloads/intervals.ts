/**
 * Workload: transactions that read mostly idle shards, whose read-timestamp bounds are far apart. A
 * writer increments a few keys in turn, so in every state their values descend, by at most one in
 * all. Each attempt must see such a state [SER], and a strict transaction returns or throws only if
 * it has seen every write that was acknowledged before its start [LIN].
 */
import assert from 'node:assert/strict'
import type { Transaction } from '../../../src/client/index.ts'
import { choose, exponential } from '../faults.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const KEYS = ['a', 'b', 'c'].map((name) => `intervals:${name}`)
const READERS = 4
const WRITE_PAUSE_MS = 150
const READ_PAUSE_MS = 300
/** Mean time that a slow function works before a read. */
const WORK_MS = 100

/** An error of the function, with the number of writes that it saw. */
class Refusal extends Error {
  writes = 0
}

export class Intervals implements Workload {
  readonly name = 'intervals'
  private readonly world: World
  private acknowledged = 0
  /** The value of the last acknowledged turn; 0 if it found that stored already. */
  private written = 0n

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const [writer, ...readers] = await startWorkers(this.world, 1 + READERS, 7200)
    await Promise.all([
      writer!.loop(WRITE_PAUSE_MS, () => this.write(writer!)),
      ...readers.map((reader) => reader.loop(READ_PAUSE_MS, () => this.read(reader))),
    ])
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    const values = await retryUntilOk(this.world, () => client.transact(readTogether))
    assert(this.writesIn(values) >= this.acknowledged, 'an acknowledged write is missing')
  }

  /** Reading the previous key orders the timestamps of the two writes. */
  private async write(worker: Worker): Promise<void> {
    const turn = this.acknowledged
    const value = BigInt(Math.floor(turn / KEYS.length) + 1)
    const [previous, key] = [-1, 0].map((offset) => KEYS.at((turn % KEYS.length) + offset)!)
    const timeoutMs = worker.timeoutMs()
    const increment = async (tx: Transaction): Promise<bigint> => {
      const [stored = 0n, last = 0n] = await Promise.all([tx.getInt(key!), tx.getInt(previous!)])
      if (last < this.written) this.world.violation(new Error('an attempt missed its own write'))
      if (stored >= value) return 0n
      tx.put(key!, value)
      return value
    }
    const ended = await worker.ask(`write ${turn}`, timeoutMs, () =>
      worker.client.transact(increment, { timeoutMs }),
    )
    if (ended.type !== 'ok') return
    this.acknowledged++
    this.written = ended.response
  }

  private async read(worker: Worker): Promise<void> {
    const { random } = worker
    const { acknowledged } = this
    const timeoutMs = worker.timeoutMs()
    const way = choose(random, ['return', 'return', 'throw', 'snapshot'])
    const consistency = way === 'snapshot' ? way : 'strict'
    const readLater = async (tx: Transaction, key: string): Promise<bigint | undefined> => {
      await this.world.pause(Math.min(exponential(random, WORK_MS), timeoutMs / 2))
      return tx.getInt(key)
    }
    const body = async (tx: Transaction): Promise<number> => {
      const values = await (random.float() < 0.5
        ? readTogether(tx)
        : Promise.all(KEYS.map((key) => readLater(tx, key))))
      const writes = this.writesIn(values)
      if (way === 'throw') throw Object.assign(new Refusal(), { writes })
      return writes
    }
    const ended = await worker.ask(`read and ${way}`, timeoutMs, () =>
      worker.client.transact(body, { timeoutMs, consistency }).catch((error: unknown) => {
        if (error instanceof Refusal) return error.writes
        throw error
      }),
    )
    if (ended.type === 'ok' && way !== 'snapshot')
      assert(
        ended.response >= acknowledged,
        `a transaction saw ${ended.response} of ${acknowledged} writes`,
      )
  }

  private writesIn(stored: readonly (bigint | undefined)[]): number {
    const values = stored.map((value) => Number(value ?? 0n))
    const isState = values.every(
      (value, i) => value <= (values[i - 1] ?? value) && value >= values[0]! - 1,
    )
    // The SDK would discard the error of an attempt whose reads are out of date.
    if (!isState) this.world.violation(new Error(`a transaction saw the values ${values.join()}`))
    return values.reduce((sum, value) => sum + value)
  }
}

function readTogether(tx: Transaction): Promise<(bigint | undefined)[]> {
  return Promise.all(KEYS.map((key) => tx.getInt(key)))
}
