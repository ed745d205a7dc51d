/**
 * Workload: queries of a collection that rarely changes, which mostly read at an earlier timestamp.
 * A page must still include every acknowledged write up to its gateway's clock, have no row that
 * had expired by then, and equal the point reads at the timestamp that it reports [SER].
 *
 * Readers call the gateways directly, so they also reach a deposed leader behind a partition.
 */
import assert from 'node:assert/strict'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import { defineCommand, isAccepted } from '../../cluster/rig/query-model.ts'
import { ConnectionLost } from '../../cluster/rig/rig-client.ts'
import type { RigNode } from '../../cluster/rig/rig-node.ts'
import { choose } from '../faults.ts'
import type { World } from '../world.ts'
import { startWorkers, type Worker, type Workload } from './workload.ts'

const COLLECTION = { keyspace: 'default', name: 'current', prefix: 'current:' }
const LASTING = ['current:1', 'current:2', 'current:3']
const EXPIRING = 'current:4'
const OUTSIDE = 'not-current'
const KEYS = [...LASTING, EXPIRING]
const TTL_MS = 600
const WRITER_PAUSE_MS = 1_500
const READER_PAUSE_MS = 100
const TIMEOUT_MS = 500
const IDENTITY = 0x9_0000

interface Answer {
  readonly page?: wire.Response['query']
  /** The gateway's clock when the request arrived. */
  readonly now?: number
}

export class Current implements Workload {
  readonly name = 'current'
  private readonly world: World
  private readonly acknowledged: { readonly key: string; readonly at: number }[] = []

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const { world } = this
    const workers = await startWorkers(world, 5, 7200)
    const definition = defineCommand(COLLECTION, { byN: ['/n'] })
    while (world.active && !(await isAccepted(choose(world.random, world.cluster.all), definition)))
      await world.pause(200)
    await Promise.all([
      ...workers
        .slice(0, 2)
        .map((worker) => worker.loop(WRITER_PAUSE_MS, () => this.write(worker))),
      ...workers.slice(2).map((worker) => worker.loop(READER_PAUSE_MS, () => this.query(worker))),
    ])
  }

  async verify(): Promise<void> {
    const [worker] = await startWorkers(this.world, 1, 7250)
    await this.query(worker!)
  }

  private async write(worker: Worker): Promise<void> {
    const { random } = worker
    const keys = choose(random, [LASTING, [choose(random, LASTING)], [OUTSIDE], [EXPIRING]])
    const ttl = keys.includes(EXPIRING) ? { ttlMs: TTL_MS } : {}
    const then = keys.map((key) => ({ op: 'put', key, value: { n: 1 }, ...ttl }) as const)
    const ended = await worker.ask(`put ${keys.join()}`, 3 * TIMEOUT_MS, () =>
      worker.client.transactOnce({ then }, { timeoutMs: TIMEOUT_MS }),
    )
    if (ended.type !== 'ok' || keys.includes(EXPIRING)) return
    for (const key of keys) this.acknowledged.push({ key, at: ended.response.timestamp })
    await this.query(worker)
  }

  /** A paused node reads the request when it resumes. */
  private ask(gateway: RigNode): Promise<Answer> {
    const { cluster } = this.world
    const request = { query: { collection: COLLECTION.name, index: 'byN' }, timeoutMs: TIMEOUT_MS }
    return new Promise((resolve) => {
      cluster.time.after(TIMEOUT_MS, () => resolve({}))
      if (!gateway.isUp) return
      gateway.time.arrive(() => {
        if (!gateway.isUp) return
        const now = gateway.node.clock.pin()
        cluster
          .client(gateway.id, IDENTITY)
          .exchange(request)
          .then(
            ({ query: page }) => resolve({ page, now }),
            (error: unknown) =>
              error instanceof ConnectionLost ? resolve({}) : this.world.violation(error),
          )
      })
    })
  }

  private async query(worker: Worker): Promise<void> {
    const gateway = choose(worker.random, this.world.cluster.all)
    const acknowledged = [...this.acknowledged]
    const { page, now = 0 } = await this.ask(gateway)
    if (!page) return
    const visible = acknowledged.filter(({ at }) => at <= now)
    const what = `a query of node ${gateway.id} at ${now}, read at ${page.readAt!},`
    const rows = new Map(page.rows!.map((row) => [Buffer.from(row.key!).toString(), row]))
    for (const { key, at } of visible) {
      const seenAt = key === OUTSIDE ? page.readAt : rows.get(key)?.timestamp
      assert((seenAt ?? 0) >= at, `${what} misses ${key}@${at}`)
    }
    assert((rows.get(EXPIRING)?.expiry ?? Infinity) > now, `${what} has an expired row`)
    const stored = await worker.ask('read the keys of a page', TIMEOUT_MS, () =>
      worker.client.getMany(KEYS, { at: page.readAt!, timeoutMs: TIMEOUT_MS }),
    )
    if (stored.type !== 'ok') return
    assert.deepEqual(
      KEYS.map((key) => rows.get(key)?.timestamp),
      stored.response.map((entry) => entry?.timestamp),
      `${what} is no snapshot`,
    )
  }
}
