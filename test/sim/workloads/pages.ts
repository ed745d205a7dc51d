/**
 * Workload: a page of a query is one snapshot although it takes several responses [SER], and
 * reading all results returns each document exactly once. Transfers move money between accounts,
 * and move the accounts in the index. Large documents among them never change, and fill a response.
 */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { choose } from '../faults.ts'
import type { World } from '../world.ts'
import { retryUntilOk, startWorkers, type Worker, type Workload } from './workload.ts'

const prefix = 'ledger:'
const ACCOUNTS = Array.from({ length: 8 }, (_, at) => `${prefix}${at}`)
/** Their ranks. A response ends with the third, in either direction. */
const SCANS = [20, 28, 32, 40]
const KEYS = [...ACCOUNTS, ...SCANS.map((rank) => `${prefix}scan-${rank}`)]
const IMAGE = 'i'.repeat(360_000)
const RANK_MAX = 60
const timeoutMs = 5_000

interface Account {
  readonly rank: number
  readonly cents: number
}

export class Pages implements Workload {
  readonly name = 'pages'
  private readonly world: World
  /** All documents exist from this timestamp on. */
  private createdAt = Infinity

  constructor(world: World) {
    this.world = world
  }

  async run(): Promise<void> {
    const [teller, auditor, clerk] = await startWorkers(this.world, 3, 8900)
    while (this.world.active && this.createdAt === Infinity) {
      await teller!.ask('create the ledger', 7 * timeoutMs, () => this.create(teller!.client))
      await this.world.pause(200)
    }
    await Promise.all([
      teller!.loop(20, () => this.transfer(teller!)),
      auditor!.loop(400, () => this.audit(auditor!)),
      clerk!.loop(400, () => this.readAll(clerk!)),
    ])
  }

  async verify(): Promise<void> {
    const client = await this.world.newClient()
    await retryUntilOk(this.world, () => this.create(client))
    await retryUntilOk(this.world, () => this.checkPage(client, false))
  }

  private async create(kv: Client): Promise<void> {
    if (this.createdAt < Infinity) return
    const indexes = { byRank: ['/rank'] }
    await kv.defineCollection('ledger', { prefix, indexes, timeoutMs })
    const options = { timeoutMs }
    const written = await Promise.all([
      ...SCANS.map((rank) => kv.put(`${prefix}scan-${rank}`, { rank, cents: 0, IMAGE }, options)),
      ...ACCOUNTS.map((key) => kv.patch(key, changeOf(0, 0), options)),
    ])
    this.createdAt = Math.max(...written.map(({ timestamp }) => timestamp))
  }

  private async transfer(worker: Worker): Promise<void> {
    const { random } = worker
    const from = choose(random, ACCOUNTS)
    const to = choose(
      random,
      ACCOUNTS.filter((key) => key !== from),
    )
    const [cents, rank] = [random.integer(1, 1000), () => random.integer(0, RANK_MAX)]
    const [debit, credit] = [changeOf(-cents, rank()), changeOf(cents, rank())]
    await worker.ask(`transfer from ${from} to ${to}`, timeoutMs, () =>
      worker.client.transact(
        (tx) => {
          tx.patch(from, debit)
          tx.patch(to, credit)
        },
        { timeoutMs },
      ),
    )
  }

  private async audit(worker: Worker): Promise<void> {
    const reverse = worker.random.float() < 0.5
    const limitMs = KEYS.length * timeoutMs
    await worker.ask('audit the ledger', limitMs, () => this.checkPage(worker.client, reverse))
  }

  private async checkPage(kv: Client, reverse: boolean): Promise<void> {
    const page = await kv.query<Account>('ledger', 'byRank', { reverse, timeoutMs })
    const { rows, readAt } = page
    if (page.cursor !== undefined || readAt < this.createdAt) return
    const sum = rows.reduce((total, { value }) => total + value.cents, 0)
    const found = { sum, keys: rows.map(({ key }) => key).sort() }
    assert.deepEqual(found, { sum: 0, keys: KEYS }, `the page of the ledger at ${readAt}`)
  }

  private async readAll(worker: Worker): Promise<void> {
    const { random } = worker
    const reverse = random.float() < 0.5
    const options = { reverse, keysOnly: random.float() < 0.7, pageRows: 3, timeoutMs }
    await worker.ask('read the whole ledger', Infinity, async () => {
      const kv = worker.client
      // A query is not older than its client's last write.
      const move = changeOf(0, random.integer(0, RANK_MAX))
      const { timestamp } = await kv.patch(choose(random, ACCOUNTS), move, { timeoutMs })
      if (timestamp < this.createdAt) return
      const keys: string[] = []
      for await (const { key } of kv.queryAll('ledger', 'byRank', options)) {
        keys.push(key)
        await this.world.pause(random.integer(0, 30))
      }
      assert.deepEqual(keys.sort(), KEYS, 'all results of the ledger')
    })
  }
}

function changeOf(cents: number, rank: number) {
  return [
    { op: 'increment', path: '/cents', value: cents },
    { op: 'add', path: '/rank', value: rank },
  ] as const
}
