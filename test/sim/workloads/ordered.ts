/**
 * Workload: scans by prefix equal a sorted model [SER]. Each worker owns the keys of one prefix,
 * which are spread over all shards, so it knows their values at every timestamp. It writes them
 * alone, in transactions across shards and with a TTL, and deletes them singly and by prefix. It
 * pages through the keys of any worker, whose transactions are then open, in both directions and in
 * ring order. The keyspace retains little history, so deleted keys are collected and created again.
 */
import assert from 'node:assert/strict'
import { timestamp } from '../../../src/base/ids.ts'
import type { KeyedEntry } from '../../../src/client/index.ts'
import { choose } from '../faults.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const keyspace = 'ordered'
const RETENTION_MS = 3_000
const WORKERS = 3
const KEYS = 40
const PAUSE_MS = 120

interface Change {
  readonly at: number
  readonly key: string
  /** undefined = deleted. */
  readonly value: string | undefined
  /** 0 = never. */
  readonly expiry: number
}

/** What a complete scan returned. */
interface Observation {
  readonly at: number
  readonly what: string
  readonly rows: readonly string[]
  readonly select: (sorted: string[]) => string[]
}

/** The history of one prefix. After an unknown outcome, its writer moves to a new one. */
class Model {
  readonly prefix: string
  readonly changes: Change[] = []
  readonly observations: Observation[] = []
  /** The state is unknown after the last change. */
  isAbandoned = false

  constructor(prefix: string) {
    this.prefix = prefix
  }

  rowsAt(time: number): string[] {
    const newest = new Map<string, Change>()
    for (const change of this.changes) if (change.at <= time) newest.set(change.key, change)
    return [...newest.values()]
      .filter(({ value, expiry }) => value !== undefined && (expiry === 0 || expiry > time))
      .map(({ key, value }) => `${key}=${value!}`)
      .sort()
  }
}

export class Ordered implements Workload {
  readonly name = 'ordered'
  private readonly world: World
  private readonly models: Model[] = []

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const workers = await startWorkers(this.world, WORKERS, 2300)
    await this.createKeyspace()
    await Promise.all(
      workers.map((worker) => {
        let own = this.newModel()
        return worker.loop(PAUSE_MS, async () => {
          const pick = worker.random.float()
          if (pick < 0.6) await this.write(worker, own)
          else if (pick < 0.99) await this.scan(worker, own)
          else await this.deleteAll(worker, own)
          if (own.isAbandoned) own = this.newModel()
        })
      }),
    )
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    for (const model of this.models) {
      const knownTo = model.isAbandoned ? (model.changes.at(-1)?.at ?? 0) : Infinity
      for (const { at, what, rows, select } of model.observations) {
        if (at <= knownTo) assert.deepEqual(rows, select(model.rowsAt(at)), `${what} at ${at}`)
      }
      if (model.isAbandoned || model.changes.length === 0) continue
      const options = { keyspace, prefix: model.prefix, timeoutMs: 5_000 }
      const { rows, readAt } = await retryUntilOk(this.world, () => client.scanPage(options))
      assert.deepEqual(rows.map(textOf), model.rowsAt(readAt), `${model.prefix} in the end`)
    }
  }

  private newModel(): Model {
    const model = new Model(`p${this.models.length}:`)
    this.models.push(model)
    return model
  }

  private async write(worker: Worker, model: Model): Promise<void> {
    const { random } = worker
    const options = { timeoutMs: choose(random, [5_000, 10_000]) }
    const now = worker.client.dispatcher.clusterClock.now()
    const first = random.integer(0, KEYS - 1)
    const changes = Array.from({ length: choose(random, [1, 1, 3, 8]) }, (_, i) => ({
      key: model.prefix + String((first + i) % KEYS).padStart(2, '0'),
      value: random.float() < 0.35 ? undefined : `v${model.changes.length}`,
      expiry: random.float() < 0.2 && now > 0 ? now + choose(random, [500_000, 3_000_000]) : 0,
    }))
    const then = changes.map(({ key, value, expiry }) =>
      value === undefined
        ? ({ op: 'delete', keyspace, key } as const)
        : ({ op: 'put', keyspace, key, value, expiry } as const),
    )
    const ended = await worker.ask(`write ${model.prefix}`, options.timeoutMs, () =>
      worker.client.transactOnce({ then }, options),
    )
    if (ended.type === 'info') model.isAbandoned = true
    if (ended.type !== 'ok') return
    for (const change of changes) model.changes.push({ ...change, at: ended.response.timestamp })
  }

  private async scan(worker: Worker, own: Model): Promise<void> {
    const { random } = worker
    const model = random.float() < 0.3 ? own : choose(random, this.models.slice(-WORKERS))
    const { prefix } = model
    const reverse = random.float() < 0.5
    const after = random.float() < 0.3 ? prefix + String(random.integer(10, KEYS)) : undefined
    const consistency = choose(random, ['strict', 'strict', 'snapshot'] as const)
    const options = { keyspace, prefix, timeoutMs: worker.timeoutMs() }
    const what = `scan ${prefix} ${reverse ? 'before' : 'after'} ${after ?? 'none'}`
    const rows: string[] = []
    let cursor: string | undefined
    let at = 0
    do {
      const limit = choose(random, [1, 3, 7, 100])
      const page = { ...options, consistency, reverse, after, limit, cursor }
      const ended = await worker.ask(what, options.timeoutMs, () => worker.client.scanPage(page))
      if (ended.type !== 'ok') return
      const { response } = ended
      assert(at === 0 || at === response.readAt, `${what} changed its snapshot`)
      assert(response.cursor === undefined || response.rows.length === limit, `${what} is short`)
      rows.push(...response.rows.map(textOf))
      ;({ cursor, readAt: at } = response)
    } while (cursor !== undefined)
    const follows = (row: string): boolean => {
      const key = row.split('=')[0]!
      return after === undefined || (reverse ? key < after : key > after)
    }
    const select = (all: string[]) => (reverse ? all.toReversed() : all).filter(follows)
    model.observations.push({ at, what, rows, select })
    if (random.float() < 0.3) await this.scanRing(worker, model, at)
  }

  private async scanRing(worker: Worker, model: Model, at: number): Promise<void> {
    const what = `scan ${model.prefix} in ring order`
    const options = { keyspace, prefix: model.prefix, at, timeoutMs: worker.timeoutMs() }
    // Each page has its own timeout.
    const ended = await worker.ask(what, options.timeoutMs * KEYS, async () => {
      const rows: string[] = []
      for await (const row of worker.client.scan({ ...options, order: 'ring' }))
        rows.push(textOf(row))
      return rows.sort()
    })
    if (ended.type === 'ok')
      model.observations.push({ at, what, rows: ended.response, select: (all) => all })
  }

  /** The timestamps of the deletes are unknown, so this ends the model. */
  private async deleteAll(worker: Worker, model: Model): Promise<void> {
    model.isAbandoned = true
    const { prefix } = model
    const options = { keyspace, timeoutMs: 5_000 }
    const ended = await worker.ask(`delete ${prefix}`, options.timeoutMs * KEYS, async () => {
      // A new client process has not seen the writes of its predecessor.
      await worker.client.put(`${prefix}last`, '', options)
      await worker.client.deletePrefix(prefix, options)
      return (await worker.client.scanPage({ ...options, prefix })).rows.map(textOf)
    })
    if (ended.type === 'ok') assert(!ended.response.includes(`${prefix}last=`), `${prefix} remains`)
  }

  private async createKeyspace(): Promise<void> {
    const { world } = this
    const commands = [
      { kind: 'set-settings', changes: { transactionLifetimeMs: RETENTION_MS } },
      {
        kind: 'create-keyspace',
        at: timestamp(0),
        name: keyspace,
        partition: { kind: 'key' },
        policy: 'auto',
        retentionMs: RETENTION_MS,
        quotaBytes: 0,
      },
    ] as const
    for (const command of commands) {
      while (world.active) {
        const node = world.cluster.running[0]
        if (node?.node.cluster.view.keyspaceNamed(keyspace) !== undefined) return
        const gone = new Promise<undefined>((resolve) => node?.onDown(() => resolve(undefined)))
        const proposed = node?.node.membership.placement.propose(command).catch(() => undefined)
        const reply = await Promise.race([gone, proposed])
        if (reply !== undefined && reply.kind !== 'error') break
        await world.pause(200)
      }
    }
  }
}

function textOf({ key, value }: KeyedEntry): string {
  return `${key}=${value as string}`
}
