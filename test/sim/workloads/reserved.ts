/**
 * Workload: transfers among a few accounts that lock them up front, lock them in the middle of the
 * body, or reserve them only on retry. Every attempt must see the right total, even one that will
 * lose and one whose reservations have been lost [SER, ATOM].
 */
import assert from 'node:assert/strict'
import type { Transaction } from '../../../src/client/index.ts'
import { choose, exponential } from '../faults.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const KEYS = ['a', 'b', 'c', 'd'].map((name) => `reserved:${name}`)
const START = 100n
const WORKERS = 6
const PAUSE_MS = 150
/** Mean time that a slow body works between two reads. */
const WORK_MS = 30

export class Reserved implements Workload {
  readonly name = 'reserved'
  private readonly world: World

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const workers = await startWorkers(this.world, WORKERS, 2100)
    await this.open(workers[0]!)
    await Promise.all(workers.map((worker) => worker.loop(PAUSE_MS, () => this.step(worker))))
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    const entries = await retryUntilOk(this.world, () => client.getMany(KEYS))
    checkTotal(entries.map((entry) => entry!.value as bigint))
  }

  private async open(worker: Worker): Promise<void> {
    const then = KEYS.map((key) => ({ op: 'put' as const, key, value: START }))
    for (;;) {
      const ended = await worker.ask('open accounts', 10_000, () =>
        worker.client.transactOnce({ then }, { timeoutMs: 10_000 }),
      )
      if ((await worker.resolved(ended)) === 'ok') return
      assert(this.world.active, 'the accounts could not be opened')
    }
  }

  private async step(worker: Worker): Promise<void> {
    const { random } = worker
    const timeoutMs = worker.timeoutMs()
    const order = KEYS.map((key) => ({ key, rank: random.float() }))
      .sort((one, other) => one.rank - other.rank)
      .map(({ key }) => key)
    if (random.float() < 0.25) {
      const then = [-1, 1].map((by, i) => ({ op: 'increment' as const, key: order[i]!, by }))
      const options = { timeoutMs, lock: random.float() < 0.5 }
      await worker.ask('one-shot transfer', timeoutMs, () =>
        worker.client.transactOnce({ then }, options),
      )
      return
    }
    if (random.float() < 0.4) {
      await worker.ask('optimistic transfer', timeoutMs, () =>
        worker.client.transact((tx) => transferBetween(tx, order[0]!, order[1]!), { timeoutMs }),
      )
      return
    }
    const share = choose(random, [0, 0.5, 1])
    const lock = KEYS.filter(() => random.float() < share)
    await worker.ask(`transfer, locking ${lock.length}`, timeoutMs, () =>
      worker.client.transact((tx) => this.transfer(worker, tx, order), { timeoutMs, lock }),
    )
  }

  private async transfer({ random }: Worker, tx: Transaction, order: string[]): Promise<void> {
    const read = (key: string) => tx.getInt(key, { forUpdate: random.float() < 0.3 })
    const balances: (bigint | undefined)[] = []
    if (random.float() < 0.3) balances.push(...(await Promise.all(order.map(read))))
    for (const key of order.slice(balances.length)) {
      balances.push(await read(key))
      if (random.float() < 0.1) await this.world.pause(exponential(random, WORK_MS))
    }
    // A snapshot may lag by the clock skew, to before the accounts were opened.
    if (balances.every((balance) => balance === undefined)) return
    try {
      checkTotal(balances)
    } catch (error) {
      // The SDK would discard the error of an attempt whose reads are out of date.
      this.world.violation(error)
    }
    tx.put(order[0]!, balances[0]! - 3n)
    tx.put(order[1]!, balances[1]! + 3n)
  }
}

/** Writes all that it reads, so a first attempt that finds a queue skips its commit. */
async function transferBetween(tx: Transaction, from: string, to: string): Promise<void> {
  const [source, target] = await Promise.all([tx.getInt(from), tx.getInt(to)])
  if (source === undefined || target === undefined) return
  tx.put(from, source - 2n)
  tx.put(to, target + 2n)
}

function checkTotal(balances: readonly (bigint | undefined)[]): void {
  const total = balances.reduce<bigint>((sum, balance) => sum + (balance ?? 0n), 0n)
  assert(total === START * BigInt(KEYS.length), `a transaction saw the balances ${balances.join()}`)
}
