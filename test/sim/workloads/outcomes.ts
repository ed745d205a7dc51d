/**
 * Workload: what responses and `resolve` say about a write. Every request writes keys of its own,
 * which in the end exist exactly if it was acknowledged or resolved as committed [ONCE, ATOM].
 *
 * - Conditional writes, half of them with a false condition, are resolved if their outcome is
 *   unknown.
 * - A careless client sends different requests under one operation id, through any gateways. It may
 *   change the id's expiry, repeat a request, and resolve or acknowledge the id in between.
 */
import assert from 'node:assert/strict'
import { hasFeature } from '../../../src/base/features.ts'
import { choose, exponential } from '../faults.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const WORKERS = 2
const PAUSE_MS = 100
const REQUESTS_PER_ID = 3
/** Short lifetimes end while the messages of the next request are in flight. */
const LIFETIMES_MS = [20, 200, 1_000, 60_000]
/** Longest wait for a response; a request to a node that has crashed gets none. */
const RESPONSE_WITHIN_MS = 3_000
const IDENTITY = 0x9_0000
/** The sequence number of the ids whose expiry changes. No other client gets this far. */
const VARIED_SEQUENCE = 900_000_001

/**
 * Recovery cannot tell two expiries of an id apart, and logs an error if one shard reports the
 * commit of the first and another the fence of the second. `verify` checks these transactions.
 */
export function isAboutVariedExpiry(logged: string): boolean {
  return new RegExp(`^transaction \\w+/${VARIED_SEQUENCE}: `).test(logged)
}

interface Written {
  readonly keys: readonly string[]
  outcome: 'ok' | 'fail' | 'info'
}

export class Outcomes implements Workload {
  readonly name = 'outcomes'
  private readonly world: World
  private readonly written: Written[] = []

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const workers = await startWorkers(this.world, WORKERS + 1, 2700)
    await Promise.all(
      workers.map((worker, i) =>
        worker.loop(PAUSE_MS, () => (i < WORKERS ? this.writeIf(worker) : this.reuseId(worker))),
      ),
    )
  }

  async verify(): Promise<void> {
    const { world } = this
    const client = await world.newClient()
    const all = this.written.flatMap(({ keys }) => keys)
    const entries = await retryUntilOk(world, () => client.getMany(all, { timeoutMs: 5_000 }))
    const stored = new Set(all.filter((_, i) => entries[i] !== undefined))
    for (const { keys, outcome } of this.written) {
      const isStored = stored.has(keys[0]!)
      assert(
        keys.every((key) => stored.has(key) === isStored),
        `${keys.join()}: applied in part`,
      )
      assert(outcome !== 'ok' || isStored, `${keys.join()}: reported as written, and missing`)
      assert(outcome !== 'fail' || !isStored, `${keys.join()}: reported as failed, and stored`)
    }
  }

  private next({ random }: Worker): Written {
    const name = `outcomes-${this.written.length}`
    const keys = random.float() < 0.5 ? [name] : [`${name}-a`, `${name}-b`]
    const written: Written = { keys, outcome: 'info' }
    this.written.push(written)
    return written
  }

  /** Older clusters record neither the request nor an empty branch. */
  private get isUpgraded(): boolean {
    const { running } = this.world.cluster
    return (
      running.length > 0 &&
      running.every(({ node }) => hasFeature(node.cluster.view, 'requestHashes'))
    )
  }

  private async writeIf(worker: Worker): Promise<void> {
    if (!this.isUpgraded) return
    const written = this.next(worker)
    const compare = [{ key: written.keys[0]!, exists: worker.random.float() < 0.5 }]
    const then = written.keys.map((key) => ({ op: 'put', key, value: 'v' }) as const)
    const timeoutMs = choose(worker.random, [5, 20, 200, 2_000])
    const ended = await worker.ask(`write ${written.keys.join()}`, timeoutMs, () =>
      worker.client.transactOnce({ compare, then }, { timeoutMs }),
    )
    if (ended.type === 'ok') written.outcome = ended.response.succeeded ? 'ok' : 'fail'
    else if (ended.type === 'fail') written.outcome = 'fail'
    else {
      // The id and the keys are all that a client without the SDK has.
      const operations = ended.operations.map(({ id, keys }) => ({ id, keys }))
      written.outcome = await worker.resolved({ ...ended, operations })
    }
  }

  /** An error describes only one attempt at the id, so only an acknowledgment is checked. */
  private async reuseId(worker: Worker): Promise<void> {
    const { world } = this
    const { random } = worker
    const identity = IDENTITY + this.written.length
    const idFor = (ms: number) => ({
      sequence: VARIED_SEQUENCE,
      expiry: (world.cluster.running[0]?.node.clock.peek() ?? 0) + ms * 1000,
    })
    const fixed = random.float() < 0.3 ? { ...idFor(60_000), sequence: 1 } : undefined
    let previous: Written | undefined
    for (let i = 0; i < REQUESTS_PER_ID && this.isUpgraded; i++) {
      const gateway = choose(random, world.cluster.running)
      const id = fixed ?? idFor(choose(random, LIFETIMES_MS))
      const header = { id }
      const written = previous !== undefined && random.float() < 0.5 ? previous : this.next(worker)
      previous = written
      const puts = written.keys.map((key) => ({ key: Buffer.from(key), value: { string: 'v' } }))
      const body =
        puts.length === 1
          ? { put: { header, ...puts[0]! } }
          : { transact: { header, then: puts.map((put) => ({ put })) } }
      const resolve = { id, keys: puts.map(({ key }) => ({ key })) }
      const sequence = id.sequence + 1
      const acknowledgment = {
        header: { id: { ...id, sequence }, lowWater: sequence },
        key: Buffer.from(`{${written.keys[0]!}}next`),
        value: { string: 'v' },
      }
      const asides = [{ resolve }, { resolve }, { put: acknowledgment }]
      const aside = random.float() < 0.5 ? choose(random, asides) : undefined
      const client = world.cluster.client(gateway.id, identity)
      gateway.time.arrive(() => {
        client.exchange({ ...body, timeoutMs: RESPONSE_WITHIN_MS }).then(
          ({ error }) => (written.outcome = error ? written.outcome : 'ok'),
          () => undefined,
        )
        if (aside !== undefined)
          client.exchange({ ...aside, timeoutMs: RESPONSE_WITHIN_MS }).catch(() => undefined)
      })
      await world.pause(exponential(random, choose(random, [1, 100])))
    }
  }
}
