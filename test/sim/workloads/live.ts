/**
 * Workload: live queries of a collection that transactions, deletes and expiry change. Each result
 * must equal a model, which filters and sorts the point reads at its timestamp [SER]. Its
 * differences must lead to it from the previous result, and the last result must be current.
 */
import assert from 'node:assert/strict'
import { hasCode } from '../../../src/base/errors.ts'
import type { Client } from '../../../src/client/api/client.ts'
import type { CollectionRow, WatchQueryResult } from '../../../src/client/index.ts'
import { collectionNamed } from '../../../src/placement/state/collections.ts'
import { defineCommand, isAccepted } from '../../cluster/rig/query-model.ts'
import { ClientCrashed } from '../client-process.ts'
import { choose, exponential } from '../faults.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

interface Task {
  readonly group: number
  readonly rank: number
}

interface List {
  readonly filter: { equals: [number]; gte: number; limit: number; reverse: boolean }
  /** The versions in the last result. */
  shown?: string[]
}

const COLLECTION = { keyspace: 'default', name: 'live', prefix: 'live:' }
const KEYS = Array.from('abcdefghijkl', (id) => COLLECTION.prefix + id)
const RANK_MAX = 9
const TTL_MS_MAX = 3_000
const WRITER_PAUSE_MS = 500
const CHECK_TIMEOUT_MS = 1_000
/** A watch of a leader that was deposed while it hibernated takes 30 s to notice. */
const CATCH_UP_MS = 60_000

function versionOf({ key, timestamp }: { key: string; timestamp: number }): string {
  return `${key}@${timestamp}`
}

async function modelOf(client: Client, { filter }: List, at?: number): Promise<string[]> {
  const entries = await client.getMany<Task>(KEYS, {
    timeoutMs: CHECK_TIMEOUT_MS,
    ...(at && { at }),
  })
  const rows = entries
    .flatMap((entry, index) => (entry ? { ...entry, key: KEYS[index]! } : []))
    .filter(({ value }) => value.group === filter.equals[0] && value.rank >= filter.gte)
    .sort((a, b) => a.value.rank - b.value.rank)
  return (filter.reverse ? rows.reverse() : rows).slice(0, filter.limit).map(versionOf)
}

export class Live implements Workload {
  readonly name = 'live'
  private readonly world: World
  private readonly lists: List[] = []
  private readonly stop = new AbortController()

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const { world } = this
    const [first, second, ...writers] = await startWorkers(world, 4, 7300)
    const definition = defineCommand(COLLECTION, { byRank: ['/group', '/rank'] })
    while (!(await isAccepted(choose(world.random, world.cluster.all), definition))) {
      if (!world.active) return
      await world.pause(200)
    }
    for (const checker of [first!, second!]) {
      this.subscribe(checker).catch((error: unknown) => {
        if (error !== this.stop.signal.reason) world.violation(error)
      })
    }
    await Promise.all(
      writers.map((worker) => worker.loop(WRITER_PAUSE_MS, () => this.write(worker))),
    )
  }

  async verify(): Promise<void> {
    const { world } = this
    const client = await world.newClient()
    await world.pause(TTL_MS_MAX)
    const endMs = world.cluster.time.nowMs + CATCH_UP_MS
    for (const list of this.lists) {
      for (;;) {
        const expected = await retryUntilOk(world, () => modelOf(client, list))
        if (list.shown?.join() === expected.join()) break
        if (world.cluster.time.nowMs > endMs)
          assert.fail(`a live query stays at ${String(list.shown)}, not ${expected.join()}`)
        await world.pause(1_000)
      }
    }
    this.stop.abort()
  }

  private async write(worker: Worker): Promise<void> {
    const { random } = worker
    const keys = new Set(Array.from({ length: random.integer(1, 3) }, () => choose(random, KEYS)))
    const then = [...keys].map((key) => {
      if (random.float() < 0.15) return { op: 'delete', key } as const
      const value = { group: random.integer(0, 1), rank: random.integer(0, RANK_MAX) }
      const ttl = random.float() < 0.25 ? { ttlMs: random.integer(100, TTL_MS_MAX) } : {}
      return { op: 'put', key, value, ...ttl } as const
    })
    const timeoutMs = worker.timeoutMs()
    await worker.ask(`write ${[...keys].join()}`, 3 * timeoutMs, () =>
      worker.client.transactOnce({ then }, { timeoutMs }),
    )
  }

  /** Runs several live queries in one client, and in a new one after a crash. */
  private async subscribe(checker: Worker): Promise<never> {
    const { world, random } = checker
    const lists = [1, 3, KEYS.length].map((limit): List => {
      const [group, gte] = [random.integer(0, 1), random.integer(0, 3)]
      return { filter: { equals: [group], gte, limit, reverse: random.float() < 0.5 } }
    })
    this.lists.push(...lists)
    for (;;) {
      const process = await world.newClientProcess()
      const attempt = new AbortController()
      const signal = AbortSignal.any([this.stop.signal, attempt.signal])
      const follow = async (list: List): Promise<void> => {
        const tasks = await retryUntilOk(world, () => process.client.collection<Task>('live'))
        const copy = new Map<string, string>()
        for await (const result of tasks.watchQuery('byRank', { ...list.filter, signal })) {
          if (process.isOver) return
          this.check(checker, list, copy, result).catch((error: unknown) => world.violation(error))
          if (random.float() < 0.1) await world.pause(exponential(random, 1_000))
        }
      }
      try {
        await process.during(() => Promise.all(lists.map(follow)))
      } catch (error) {
        if (error instanceof ClientCrashed) continue
        // A client may reach only nodes that have missed the definition.
        const lags = world.cluster.running.some(
          ({ node }) => !collectionNamed(node.cluster.view.keyspaceNamed('default') ?? {}, 'live'),
        )
        if (!lags || !hasCode(error, 'NOT_FOUND')) throw error
        attempt.abort()
      }
    }
  }

  private async check(
    checker: Worker,
    list: List,
    copy: Map<string, string>,
    { rows, added, changed, removed, readAt }: WatchQueryResult<CollectionRow<Task>>,
  ): Promise<void> {
    const shown = (list.shown = rows.map(versionOf))
    assert(added.every(({ id }) => !copy.has(id)) && changed.every(({ id }) => copy.has(id)))
    for (const { id } of removed) assert(copy.delete(id))
    for (const row of [...added, ...changed]) copy.set(row.id, versionOf(row))
    assert.deepEqual([...copy.values()].sort(), shown.toSorted(), 'the differences are wrong')
    const model = await checker.ask('read the keys of a live query', CHECK_TIMEOUT_MS, () =>
      modelOf(checker.client, list, readAt),
    )
    if (model.type === 'ok') assert.deepEqual(shown, model.response, `no snapshot at ${readAt}`)
  }
}
