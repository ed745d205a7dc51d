/**
 * Workload: transactions with idempotency keys. All workers send the same series of requests, and
 * send one again after any error, without `resolve`. Each request sells one numbered ticket. It
 * must do so at most once, and all calls for it must return that ticket [ONCE, DUR].
 */
import assert from 'node:assert/strict'
import type { Transaction } from '../../../src/client/index.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const WORKERS = 4
const PAUSE_MS = 150
/** A worker chooses among this many requests, of which the last has no result yet. */
const RECENT = 3

export class Repeats implements Workload {
  readonly name = 'repeats'
  private readonly world: World
  /** What the first successful call of each request has returned. */
  private readonly sales: { result: { ticket: bigint; seller: number }; timestamp: number }[] = []

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const workers = await startWorkers(this.world, WORKERS, 4300)
    await Promise.all(workers.map((worker) => worker.loop(PAUSE_MS, () => this.step(worker))))
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    // The last request may have an unknown outcome, which another call settles.
    for (let request = this.sales.length; request >= 0; request--) {
      const call = () => client.transactWithTimestamp(sell(request, 0), optionsOf(request, 5_000))
      this.check(request, await retryUntilOk(this.world, call))
    }
    const sold = await retryUntilOk(this.world, () => client.getInt('repeats-sold'))
    assert.equal(sold, BigInt(this.sales.length), 'the number of tickets that were sold')
  }

  private async step(worker: Worker): Promise<void> {
    const request = Math.max(0, this.sales.length - worker.random.integer(0, RECENT - 1))
    const timeoutMs = worker.timeoutMs()
    const options = optionsOf(request, timeoutMs)
    const ended = await worker.ask(`sell for request ${request}`, timeoutMs, () =>
      worker.client.transactWithTimestamp(sell(request, worker.process), options),
    )
    if (ended.type === 'ok') this.check(request, ended.response)
  }

  private check(request: number, sale: Repeats['sales'][number]): void {
    assert.equal(sale.result.ticket, BigInt(request), `the ticket of request ${request}`)
    assert.deepEqual(sale, (this.sales[request] ??= sale), `two results of request ${request}`)
  }
}

function optionsOf(request: number, timeoutMs: number) {
  return { idempotencyKey: `repeats-request-${request}`, timeoutMs }
}

/** Every second request reads nothing, so only its idempotency key can make it lose. */
function sell(request: number, seller: number) {
  return async (tx: Transaction) => {
    const ticket = request % 2 === 0 ? ((await tx.getInt('repeats-sold')) ?? 0n) : BigInt(request)
    tx.increment('repeats-sold')
    return { ticket, seller }
  }
}
