/**
 * Workload: queries of one partition are linearizable [LIN], and those in transactions are
 * serializable [SER]. A project may have only a few open tickets, which each transaction that opens
 * one checks by a count or a query alone. Point reads, which involve no index, are the model.
 */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import type { Collection, Entry, Transaction } from '../../../src/client/index.ts'
import { defineCommand, isAccepted, modelQuery } from '../../cluster/rig/query-model.ts'
import { choose } from '../faults.ts'
import type { World } from '../world.ts'
import { ARCHIVE, ARCHIVE_INDEXES, LongCounts } from './long-counts.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

interface Ticket {
  readonly state: 'open' | 'closed'
  readonly rank: number
}
type Tickets = Collection<Ticket>
type Row = Pick<Entry<Ticket>, 'value' | 'timestamp'> & { readonly key: string }

const COLLECTION = { keyspace: 'default', name: 'tickets', prefix: 'ticket:' }
const INDEXES = { byState: ['/state', '/rank'], byRank: ['/rank'] }
const PROJECTS = ['a', 'b', 'c', 'd', 'e', 'f']
const BUSY_PROJECTS = PROJECTS.slice(0, 2)
const OPEN = { equals: ['open'] }
const OPEN_MAX = 2
const TIMEOUT_MS = 5_000
const PAGES_MAX = 40

const idsOf = (project: string): string[] => Array.from('01234567', (id) => `{${project}}${id}`)
const keysOf = (projects: readonly string[]): string[] =>
  projects.flatMap(idsOf).map((id) => COLLECTION.prefix + id)
const textOf = ({ key, timestamp, value }: Row): string =>
  `${key}@${timestamp} ${value.state} ${value.rank}`

export class Partitions implements Workload {
  readonly name = 'partitions'
  private readonly world: World
  private readonly handles = new WeakMap<Client, Tickets>()
  /** By project, the timestamp of the newest acknowledged write. */
  private readonly written = new Map<string, number>()

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const [counter, ...workers] = await startWorkers(this.world, 8, 8100)
    await this.define(() => this.world.active)
    const steps = ['admit', 'admit', 'admit', 'fill', 'edit', 'query', 'report'] as const
    const counts = new LongCounts(counter!)
    await Promise.all([
      ...workers.map((worker, at) => worker.loop(120, () => this[steps[at]!](worker))),
      counter!.loop(700, () => counts.step()),
    ])
  }

  async verify(): Promise<void> {
    const kv = await this.world.newClient()
    await this.define(() => true)
    for (const partition of PROJECTS) {
      const open = await retryUntilOk(this.world, async () =>
        (await this.ticketsOf(kv)).count('byState', { ...OPEN, partition }),
      )
      assert(open <= OPEN_MAX, `project ${partition} ends with ${open} open tickets`)
    }
  }

  /** Opens a ticket if there is room, and otherwise may close one. */
  private admit(worker: Worker): Promise<void> {
    const { random } = worker
    const partition = choose(random, BUSY_PROJECTS)
    return this.write(worker, 'admit', partition, async (tickets, tx) => {
      const options = { ...OPEN, tx, partition }
      const open = await tickets.count('byState', options)
      assert(open <= OPEN_MAX, `project ${partition} has ${open} open tickets`)
      if (open === OPEN_MAX) {
        const [first] = (await tickets.query('byState', { ...options, limit: 1 })).rows
        await tickets.patch(first!.id, { state: 'closed' }, { tx })
      } else {
        const ttl = random.float() < 0.2 ? { ttlMs: choose(random, [300, 2_000]) } : {}
        const ticket = { state: 'open', rank: random.integer(0, 9) } as const
        await tickets.put(choose(random, idsOf(partition)), ticket, { tx, ...ttl })
      }
    })
  }

  /** The rows of other partitions make a query give up on the index. */
  private async fill(worker: Worker): Promise<void> {
    const { random } = worker
    const then = keysOf([choose(random, PROJECTS.slice(BUSY_PROJECTS.length))]).map((key) => {
      return { op: 'put', key, value: { state: 'closed', rank: random.integer(0, 9) } } as const
    })
    await worker.ask('fill a project', 3 * TIMEOUT_MS, () =>
      worker.client.transactOnce({ then }, { timeoutMs: TIMEOUT_MS }),
    )
    await this.world.pause(500)
  }

  /** Reads its own writes back. */
  private edit(worker: Worker): Promise<void> {
    const { random } = worker
    const partition = choose(random, PROJECTS)
    return this.write(worker, 'edit', partition, async (tickets, tx) => {
      const [put, patched, deleted] = [0, 1, 2].map(() => choose(random, idsOf(partition)))
      await tickets.put(put!, { state: 'closed', rank: random.integer(0, 9) }, { tx })
      await tickets.delete(deleted!, { tx })
      if (await tickets.get(patched!, { tx }))
        await tickets.patch(patched!, [{ op: 'increment', path: '/rank', value: 1 }], { tx })
      await this.compare(worker, tickets, tx, partition)
    })
  }

  private async report(worker: Worker): Promise<void> {
    const partition = choose(worker.random, [undefined, undefined, ...BUSY_PROJECTS])
    await worker.ask('report', 3 * TIMEOUT_MS, async () => {
      const tickets = await this.ticketsOf(worker.client)
      const options = { consistency: 'snapshot', timeoutMs: TIMEOUT_MS } as const
      await worker.client.transact(async (tx) => {
        await tickets.count({ tx, partition })
        await this.world.pause(choose(worker.random, [0, 1_500]))
        await this.compare(worker, tickets, tx, partition)
      }, options)
    })
  }

  private async query(worker: Worker): Promise<void> {
    const { random } = worker
    const partition = choose(random, BUSY_PROJECTS)
    const least = this.written.get(partition) ?? 0
    const [limit, reverse] = [choose(random, [1, 3, 100]), random.float() < 0.5]
    const keys = keysOf([partition])
    await worker.ask(`query project ${partition}`, 3 * TIMEOUT_MS, async () => {
      const tickets = await this.ticketsOf(worker.client)
      const options = { partition, limit, reverse, timeoutMs: TIMEOUT_MS }
      const { rows, readAt } = await tickets.query('byRank', options)
      assert(readAt >= least, `a query of ${partition} at ${readAt} misses the write at ${least}`)
      const entries = await worker.client.getMany<Ticket>(keys, {
        at: readAt,
        timeoutMs: TIMEOUT_MS,
      })
      const expected = modelQuery(rowsOf(keys, entries), INDEXES.byRank, { reverse }).slice(
        0,
        limit,
      )
      assert.deepEqual(
        rows.map(textOf),
        expected.map(({ row }) => textOf(row)),
        `at ${readAt}`,
      )
    })
  }

  /** Every attempt must see one state, so a difference counts even if the commit would fail. */
  private async compare(
    { random }: Worker,
    tickets: Tickets,
    tx: Transaction,
    partition: string | undefined,
  ): Promise<void> {
    const index = choose(random, ['byState', 'byRank', undefined] as const)
    const filter = index === 'byState' ? { equals: [choose(random, ['open', 'closed'])] } : {}
    const reverse = random.float() < 0.5
    const scope = { tx, ...(partition !== undefined && { partition }) }
    const paging = { ...scope, reverse, limit: choose(random, partition ? [2, 5] : [15]) }
    const found: Row[] = []
    let cursor: string | undefined
    do {
      const page = await (index
        ? tickets.query(index, { ...filter, ...paging, cursor })
        : tickets.list({ ...paging, cursor }))
      found.push(...page.rows)
      cursor = page.cursor
    } while (cursor !== undefined && found.length < PAGES_MAX * paging.limit)
    const count = await (index
      ? tickets.count(index, { ...filter, ...scope })
      : tickets.count(scope))
    const keys = keysOf(partition ? [partition] : PROJECTS)
    const stored = rowsOf(keys, await tx.getMany<Ticket>(keys))
    const expected = modelQuery(stored, index ? INDEXES[index] : [], { ...filter, reverse })
    try {
      const what = `${index ?? 'the list'} of ${partition ?? 'all projects'} in a transaction`
      assert.deepEqual(
        found.map(textOf),
        expected.map(({ row }) => textOf(row)),
        what,
      )
      assert.equal(count, expected.length, what)
    } catch (error) {
      this.world.violation(error)
    }
  }

  private async write(
    worker: Worker,
    what: string,
    partition: string,
    body: (tickets: Tickets, tx: Transaction) => Promise<void>,
  ): Promise<void> {
    const timeoutMs = worker.timeoutMs()
    const ended = await worker.ask(
      `${what} in ${partition}`,
      timeoutMs + 2 * TIMEOUT_MS,
      async () => {
        const { client } = worker
        const tickets = await this.ticketsOf(client)
        return client.transactWithTimestamp((tx) => body(tickets, tx), { timeoutMs })
      },
    )
    if (ended.type !== 'ok')
      assert.notEqual(ended.error.code, 'INVALID_ARGUMENT', ended.error.message)
    else
      this.written.set(
        partition,
        Math.max(this.written.get(partition) ?? 0, ended.response.timestamp),
      )
  }

  private async ticketsOf(kv: Client): Promise<Tickets> {
    const handle =
      this.handles.get(kv) ??
      (await kv.collection<Ticket>(COLLECTION.name, { timeoutMs: TIMEOUT_MS }))
    this.handles.set(kv, handle)
    return handle
  }

  private async define(goesOn: () => boolean): Promise<void> {
    const { world } = this
    const commands = [defineCommand(COLLECTION, INDEXES), defineCommand(ARCHIVE, ARCHIVE_INDEXES)]
    for (const command of commands) {
      while (goesOn() && !(await isAccepted(choose(world.random, world.cluster.all), command)))
        await world.pause(200)
    }
  }
}

function rowsOf(keys: readonly string[], entries: readonly (Entry<Ticket> | undefined)[]): Row[] {
  return entries.flatMap((entry, at) => (entry ? { ...entry, key: keys[at]! } : []))
}
