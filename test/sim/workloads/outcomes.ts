/**
 * Workload: what responses and `resolve` say about a write. Every request writes keys of its own,
 * which in the end exist exactly if it was acknowledged or resolved as committed [ONCE, ATOM].
 *
 * - Conditional writes, half of them with a false condition, are resolved if their outcome is
 *   unknown.
 * - A careless client sends different requests under one operation id, through any gateways. It may
 *   change the id's expiry, repeat a request, and resolve or acknowledge the id in between.
 * - A busy client aborts so many writes that it asks the shards to keep their outcomes. It resolves
 *   them after its low-water marks have passed them, which must work until the ids expire.
 */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import { OLDEST_SERVED } from '../../../src/base/release.ts'
import type { UnresolvedOperation } from '../../../src/client/wire/errors.ts'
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
/** Each stalls a series of ids. A client asks the shards to keep outcomes from the fifth on. */
const ABORTED_WRITES = 8
/** After this many ids, a client leaves a stalled series. */
const IDS_BETWEEN = 64
const ABORTS_PAUSE_MS = 1_000
/** The clock of a node that has just crashed may have been ahead of the others by this much. */
const EXPIRY_MARGIN_MICROS = 10_000_000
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
  /** The aborted writes that are not resolved yet. */
  private readonly doubts: [Written, UnresolvedOperation][] = []

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const [busy, ...workers] = await startWorkers(this.world, WORKERS + 2, 2700)
    await Promise.all([
      ...workers.map((worker, i) =>
        worker.loop(PAUSE_MS, () => (i < WORKERS ? this.writeIf(worker) : this.reuseId(worker))),
      ),
      busy!.loop(ABORTS_PAUSE_MS, () => this.abortWrites(busy!)),
    ])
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

  private next({ random }: Worker, [a, b] = ['-a', '-b']): Written {
    const name = `outcomes-${this.written.length}`
    const keys = random.float() < 0.5 ? [name + a] : [name + a, name + b]
    const written: Written = { keys, outcome: 'info' }
    this.written.push(written)
    return written
  }

  /** Whether every running node has received the cluster map. */
  private get areNodesReady(): boolean {
    const { running } = this.world.cluster
    return (
      running.length > 0 &&
      running.every(({ node }) => node.cluster.view.clusterVersion.number >= OLDEST_SERVED)
    )
  }

  private async writeIf(worker: Worker): Promise<void> {
    if (!this.areNodesReady) return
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

  private async abortWrites(worker: Worker): Promise<void> {
    if (!this.areNodesReady) return
    const earlier = this.doubts.splice(0)
    for (let i = 0; i < ABORTED_WRITES; i++) {
      // These writes take the marks to the shards of the earlier ones.
      const written = this.next(worker, ['{aborted-a}', '{aborted-b}'])
      const then = written.keys.map((key) => ({ op: 'put', key, value: 'v' }) as const)
      const ended = await worker.ask(`abort ${written.keys.join()}`, RESPONSE_WITHIN_MS, () => {
        const { client } = worker
        // These stand for the client's other writes, which would make the simulation slow.
        const { ids } = client.core.dispatcher
        for (let other = 0; other < IDS_BETWEEN; other++) ids.acknowledge(ids.mint(0))
        const caller = new AbortController()
        const options = { timeoutMs: RESPONSE_WITHIN_MS, signal: caller.signal }
        // A write fails with the reason only if it cannot have taken effect.
        const reason = new RingKvError('DEADLINE', 'aborted')
        void this.world.pause(exponential(worker.random, 0.2)).then(() => caller.abort(reason))
        return written.keys.length === 1
          ? client.put(written.keys[0]!, 'v', options).then(() => undefined)
          : client.transactOnce({ then }, options).then(() => undefined)
      })
      if (ended.type !== 'info') written.outcome = ended.type
      else if (ended.operations.length === 1) this.doubts.push([written, ended.operations[0]!])
    }
    for (const [written, operation] of earlier)
      await this.resolveAborted(worker, written, operation)
  }

  private async resolveAborted(
    worker: Worker,
    written: Written,
    operation: UnresolvedOperation,
  ): Promise<void> {
    const ended = await worker.ask('resolve', RESPONSE_WITHIN_MS, () =>
      worker.client.resolve(operation, { timeoutMs: RESPONSE_WITHIN_MS }),
    )
    if (ended.type === 'ok')
      written.outcome = ended.response.outcome === 'committed' ? 'ok' : 'fail'
    else if (ended.error.code === 'OUTCOME_EXPIRED') {
      const now = Math.max(...this.world.cluster.running.map(({ node }) => node.clock.peek()))
      assert(
        now + EXPIRY_MARGIN_MICROS > operation.id.expiry,
        `${written.keys.join()}: the outcome is lost before its id has expired`,
      )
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
    for (let i = 0; i < REQUESTS_PER_ID && this.areNodesReady; i++) {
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
