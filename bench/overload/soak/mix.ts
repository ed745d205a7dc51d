/**
 * The load of the soak test: several applications on one cluster, each in its own keyspace. All of
 * them leave garbage behind, but their live data stays constant.
 */
import { randomBytes } from 'node:crypto'
import { SeededRandom } from '../../../src/base/random.ts'
import { RingKv, WorkQueue, type RingKvClient } from '../../../src/client/index.ts'
import { eventually } from '../../../test/e2e/harness/eventually.ts'
import type { Cluster } from '../../../test/e2e/harness/real-cluster.ts'
import { kvctl } from '../../lib/cluster.ts'
import { startLoad } from '../../lib/load.ts'
import type { Failures } from './failures.ts'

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
  /** Never rejects: an error is added to the failures. */
  readonly operation: () => Promise<unknown>
  /** Waits for the remaining jobs, stops their workers, and checks the accounts. */
  finish(): Promise<unknown>
}

/** One application's requests, each with its number in 2,000 operations. */
type Shares = readonly (readonly [kind: string, count: number, operation: () => Promise<unknown>])[]

interface Application {
  readonly shares: Shares
  readonly finish?: () => Promise<void>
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
export async function startMix(
  cluster: Cluster,
  options: MixOptions,
  failures: Failures,
): Promise<Mix> {
  for (const name of KEYSPACES)
    await kvctl(cluster, `keyspace create ${name} --retention ${RETENTION_SECONDS}s`)
  const connect = (keyspace: (typeof KEYSPACES)[number]): Promise<RingKvClient> =>
    cluster.connect({ keyspace })
  const applications = [
    await rows(await connect('rows'), options),
    visitors(cluster.endpoints, options),
    cache(await connect('cache'), options),
    await bank(await connect('bank')),
    jobs(await connect('jobs'), failures),
    await issues(await connect('issues')),
    await files(await connect('files')),
  ]
  const operations = applications
    .flatMap(({ shares }) => shares)
    .flatMap(([kind, count, operation]) => {
      const onError = (error: unknown): void => failures.add(kind, error)
      return Array.from({ length: count }, () => () => operation().catch(onError))
    })
  const onFinishError = (error: unknown): void => failures.add('final check', error)
  return {
    operation: () => operations[below(operations.length)]!(),
    finish: () =>
      Promise.all(applications.map(async ({ finish }) => finish?.().catch(onFinishError))),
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
      ['put', 600, () => put(`row:${below(keys)}`)],
      ['get', 400, () => kv.get(`row:${below(keys)}`)],
      ['delete and put', 150, () => roll(oldest++)],
    ],
  }
}

function visitors(endpoints: readonly string[], { keys, valueBytes }: MixOptions): Application {
  const visit = async (): Promise<void> => {
    const kv = await RingKv.connect(endpoints, { keyspace: 'rows' })
    const put = (): Promise<unknown> => kv.put(`row:${below(keys)}`, valueOf(valueBytes))
    await Promise.all(Array.from({ length: VISITOR_PUTS }, put)).finally(() => kv.close())
  }
  return { shares: [['visit of a new client', 1, visit]] }
}

/** Every key is new, and only its expiry removes it. */
function cache(kv: RingKvClient, { valueBytes }: MixOptions): Application {
  let next = 0
  const put = (): Promise<unknown> =>
    kv.put(`entry:${next++}`, valueOf(valueBytes), {
      ttlMs: random.integer(TTL_MS_MIN, TTL_MS_MAX),
    })
  return { shares: [['put with a TTL', 500, put]] }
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
  const finish = async (): Promise<void> => {
    let excess = 0n
    await fill(ACCOUNTS, async (index) => {
      const balance = await kv.getInt(`account:${index}`)
      excess += (balance ?? 0n) - BALANCE
    })
    if (excess !== 0n) throw new Error(`the total of the accounts has changed by ${excess}`)
  }
  return { shares: [['transfer', 150, transfer]], finish }
}

function jobs(kv: RingKvClient, failures: Failures): Application {
  const queue = new WorkQueue<number>(kv, 'mail')
  const stop = new AbortController()
  const onError = (error: unknown): void => failures.add('worker of the queue', error)
  const working = queue
    .process(() => undefined, { concurrency: WORKERS, signal: stop.signal, onError })
    .catch(onError)
  const finish = async (): Promise<void> => {
    await eventually('the work queue is empty', async () => {
      return Object.values(await queue.count()).every((count) => count === 0)
    }).catch(onError)
    stop.abort()
    await working
  }
  return { shares: [['enqueue', 30, () => queue.enqueue(below(ACCOUNTS))]], finish }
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
      ['put of a document', 80, () => put(below(ISSUES))],
      ['patch', 78, () => collection.patch(String(below(ISSUES)), { assignee: assignee() })],
      ['query', 10, () => collection.query('mine', { equals: [assignee()], limit: 10 })],
    ],
  }
}

async function files(kv: RingKvClient): Promise<Application> {
  const put = (index: number): Promise<unknown> => kv.put(`file:${index}`, valueOf(FILE_BYTES))
  for (let index = 0; index < FILES; index++) await put(index)
  return { shares: [['put of 1 MB', 1, () => put(below(FILES))]] }
}
