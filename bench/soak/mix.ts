/**
 * The load of the soak test: several applications on one cluster, each in its own keyspace. All of
 * them leave garbage behind, but their live data stays constant.
 */
import { randomBytes } from 'node:crypto'
import { SeededRandom } from '../../src/base/random.ts'
import { RingKv, WorkQueue, type RingKvClient } from '../../src/client/index.ts'
import { eventually } from '../../test/e2e/harness/eventually.ts'
import type { Cluster } from '../../test/e2e/harness/real-cluster.ts'
import { kvctl } from '../lib/cluster.ts'
import { startLoad } from '../lib/load.ts'

export const RETENTION_SECONDS = 60
export const KEYSPACES = ['rows', 'cache', 'bank', 'jobs', 'issues', 'files'] as const

/** Keys that are created at one end of a sequence and deleted at the other. */
const ROLLING_KEYS = 10_000
const [TTL_MS_MIN, TTL_MS_MAX] = [1000, 120_000]
const ACCOUNTS = 10_000
const BALANCE = 1000n
const WORKERS = 32
const ISSUES = 10_000
const ASSIGNEES = 500
const FILES = 20
const FILE_BYTES = 1_000_000
/** The puts of a client that connects, writes and closes. */
const VISITOR_PUTS = 50
const FILL_IN_FLIGHT = 128

export interface MixOptions {
  /** The number of keys that are overwritten. */
  readonly keys: number
  readonly valueBytes: number
}

export interface Mix {
  readonly operation: () => Promise<unknown>
  /** Waits for the remaining jobs and stops their workers. Returns what went wrong unnoticed. */
  finish(): Promise<Error[]>
}

/** One application's requests, each with its number in 2,000 operations. */
type Shares = readonly (readonly [count: number, operation: () => Promise<unknown>])[]

interface Application {
  readonly shares: Shares
  readonly finish?: () => Promise<Error[]>
}

const random = new SeededRandom(1)
/** Values are slices of this, so that they do not compress. */
const noise = randomBytes(8 * FILE_BYTES)
const below = (count: number): number => random.integer(0, count - 1)

function valueOf(bytes: number): Uint8Array {
  const start = below(noise.length - bytes)
  return noise.subarray(start, start + bytes)
}

async function fill(count: number, write: (index: number) => Promise<unknown>): Promise<void> {
  await startLoad(write, { inFlight: FILL_IN_FLIGHT, count }).finished()
}

/** Creates the keyspaces, and writes their live data. */
export async function startMix(cluster: Cluster, options: MixOptions): Promise<Mix> {
  for (const name of KEYSPACES)
    await kvctl(cluster, `keyspace create ${name} --retention ${RETENTION_SECONDS}s`)
  const connect = (keyspace: (typeof KEYSPACES)[number]): Promise<RingKvClient> =>
    cluster.connect({ keyspace })
  const applications = [
    await rows(await connect('rows'), options),
    visitors(cluster.endpoints, options),
    cache(await connect('cache'), options),
    await bank(await connect('bank')),
    jobs(await connect('jobs')),
    await issues(await connect('issues')),
    await files(await connect('files')),
  ]
  const operations = applications
    .flatMap(({ shares }) => shares)
    .flatMap(([count, operation]) => Array.from({ length: count }, () => operation))
  return {
    operation: () => operations[below(operations.length)]!(),
    finish: async () =>
      (await Promise.all(applications.map(async ({ finish }) => (await finish?.()) ?? []))).flat(),
  }
}

async function rows(kv: RingKvClient, { keys, valueBytes }: MixOptions): Promise<Application> {
  const put = (key: string): Promise<unknown> => kv.put(key, valueOf(valueBytes))
  await fill(keys, (index) => put(`row:${index}`))
  await fill(ROLLING_KEYS, (index) => put(`rolling:${index}`))
  let oldest = 0
  const roll = (index: number): Promise<unknown> =>
    Promise.all([kv.delete(`rolling:${index}`), put(`rolling:${index + ROLLING_KEYS}`)])
  return {
    shares: [
      [600, () => put(`row:${below(keys)}`)],
      [400, () => kv.get(`row:${below(keys)}`)],
      [150, () => roll(oldest++)],
    ],
  }
}

function visitors(endpoints: readonly string[], { keys, valueBytes }: MixOptions): Application {
  const visit = async (): Promise<void> => {
    const kv = await RingKv.connect(endpoints, { keyspace: 'rows' })
    const put = (): Promise<unknown> => kv.put(`row:${below(keys)}`, valueOf(valueBytes))
    await Promise.all(Array.from({ length: VISITOR_PUTS }, put)).finally(() => kv.close())
  }
  return { shares: [[1, visit]] }
}

/** Every key is new, and only its expiry removes it. */
function cache(kv: RingKvClient, { valueBytes }: MixOptions): Application {
  let next = 0
  const put = (): Promise<unknown> =>
    kv.put(`entry:${next++}`, valueOf(valueBytes), {
      ttlMs: random.integer(TTL_MS_MIN, TTL_MS_MAX),
    })
  return { shares: [[500, put]] }
}

async function bank(kv: RingKvClient): Promise<Application> {
  await fill(ACCOUNTS, (index) => kv.put(`account:${index}`, BALANCE))
  const transfer = (): Promise<void> => {
    const first = below(ACCOUNTS)
    const from = `account:${first}`
    const to = `account:${(first + 1 + below(ACCOUNTS - 1)) % ACCOUNTS}`
    return kv.transact(async (tx) => {
      const [paying, paid] = await Promise.all([tx.getInt(from), tx.getInt(to)])
      tx.put(from, paying! - 1n)
      tx.put(to, paid! + 1n)
    })
  }
  const finish = async (): Promise<Error[]> => {
    let excess = 0n
    await fill(ACCOUNTS, async (index) => {
      const balance = await kv.getInt(`account:${index}`)
      excess += (balance ?? 0n) - BALANCE
    })
    return excess === 0n ? [] : [new Error(`the total of the accounts has changed by ${excess}`)]
  }
  return { shares: [[150, transfer]], finish }
}

function jobs(kv: RingKvClient): Application {
  const queue = new WorkQueue<number>(kv, 'mail')
  const errors: Error[] = []
  const stop = new AbortController()
  const onError = (error: unknown): void => void errors.push(error as Error)
  const working = queue
    .process(() => undefined, { concurrency: WORKERS, signal: stop.signal, onError })
    .catch(onError)
  const finish = async (): Promise<Error[]> => {
    await eventually('the work queue is empty', async () => {
      return Object.values(await queue.count()).every((count) => count === 0)
    }).catch(onError)
    stop.abort()
    await working
    return errors
  }
  return { shares: [[30, () => queue.enqueue(below(ACCOUNTS))]], finish }
}

async function issues(kv: RingKvClient): Promise<Application> {
  const collection = await kv.defineCollection('issues', {
    prefix: 'issue:',
    indexes: { mine: ['/assignee', { path: '/votes', type: 'number' }] },
  })
  const assignee = (): string => `user-${below(ASSIGNEES)}`
  const put = (id: number): Promise<unknown> =>
    collection.put(String(id), { title: `Issue ${id}`, assignee: assignee(), votes: below(100) })
  await fill(ISSUES, put)
  return {
    shares: [
      [80, () => put(below(ISSUES))],
      [78, () => collection.patch(String(below(ISSUES)), { assignee: assignee() })],
      [10, () => collection.query('mine', { equals: [assignee()], limit: 10 })],
    ],
  }
}

async function files(kv: RingKvClient): Promise<Application> {
  const put = (index: number): Promise<unknown> => kv.put(`file:${index}`, valueOf(FILE_BYTES))
  for (let index = 0; index < FILES; index++) await put(index)
  return { shares: [[1, () => put(below(FILES))]] }
}
