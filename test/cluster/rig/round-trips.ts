/**
 * Measures the latency of operations in network round trips, on a cluster in which every link has
 * the same long delay. A test runs this on simulated time, and a benchmark on real nodes.
 */
import type { SeededRandom } from '../../../src/base/random.ts'
import type { RingKvClient } from '../../../src/client/index.ts'

/** The greatest median of each operation: on a quiet cluster, and beside puts of other keys. */
export const ROUND_TRIPS_MAX = {
  get: { quiet: 2.2, busy: 1.2 },
  put: { quiet: 2.3, busy: 2.3 },
  'read-modify-write': { quiet: 3.4, busy: 3.4 },
  'transfer across shards': { quiet: 4.4, busy: 4.4 },
  'read-only transaction of two keys': { quiet: 4.3, busy: 3.4 },
  'page of a scan': { quiet: 3.3, busy: 2.4 },
  'page of a query': { quiet: 3.3, busy: 2.4 },
}
export type OperationName = keyof typeof ROUND_TRIPS_MAX
export type Condition = keyof (typeof ROUND_TRIPS_MAX)[OperationName]
export type Operation = () => Promise<unknown>
export const OPERATION_NAMES = Object.keys(ROUND_TRIPS_MAX) as OperationName[]

export const KEYS = 500
export const PAGE_ROWS = 20
const DOCUMENTS = 200
/** Time for shards to hibernate before a quiet series, in milliseconds. */
const SETTLE_MS = 1_200
/** The pause between quiet samples, in milliseconds. It outlasts a read-timestamp bound. */
const QUIET_PAUSE_MS = 150
/** The puts of other keys, per Raft group and round trip. */
const BUSY_PUTS = 2

export interface Link {
  readonly roundTripMs: number
  readonly random: SeededRandom
  nowMs(): number
  pause(ms: number): Promise<unknown>
}

export function keyAt(index: number): string {
  return `key:${index}`
}

/** Two different keys. With 12 shards, few pairs share one, which does not move a median. */
export function anyPair(random: SeededRandom): [string, string] {
  const first = random.integer(0, KEYS - 1)
  return [keyAt(first), keyAt((first + random.integer(1, KEYS - 1)) % KEYS)]
}

/** Writes the data of the operations, and returns them. */
export async function loadOperations(
  kv: RingKvClient,
  random: SeededRandom,
): Promise<Record<OperationName, Operation>> {
  const docs = await kv.defineCollection('docs', { prefix: 'doc:', indexes: { byN: ['/n'] } })
  await Promise.all(Array.from({ length: KEYS }, (_, at) => kv.put(keyAt(at), 'value')))
  await Promise.all(Array.from({ length: DOCUMENTS }, (_, n) => docs.put(`${n}`, { n })))
  const anyKey = (): string => anyPair(random)[0]
  const transact = (keys: readonly string[], writes: boolean): Promise<unknown> =>
    kv.transact(async (tx) => {
      await Promise.all(keys.map((key) => tx.get(key)))
      if (writes) for (const key of keys) tx.put(key, 'value')
    })
  return {
    get: () => kv.get(anyKey()),
    put: () => kv.put(anyKey(), 'value'),
    'read-modify-write': () => transact([anyKey()], true),
    'transfer across shards': () => transact(anyPair(random), true),
    'read-only transaction of two keys': () => transact(anyPair(random), false),
    'page of a scan': () => kv.scanPage({ prefix: 'doc:', limit: PAGE_ROWS }),
    'page of a query': () => docs.query('byN', { limit: PAGE_ROWS }),
  }
}

export async function medianRoundTrips(
  link: Link,
  operation: Operation,
  condition: Condition,
  samples: number,
): Promise<number> {
  const { roundTripMs, random } = link
  const isQuiet = condition === 'quiet'
  const trips: number[] = []
  if (isQuiet) await link.pause(SETTLE_MS)
  while (trips.length < samples) {
    await link.pause((isQuiet ? QUIET_PAUSE_MS : 0) + random.float() * roundTripMs)
    const startMs = link.nowMs()
    await operation()
    trips.push((link.nowMs() - startMs) / roundTripMs)
  }
  return trips.sort((a, b) => a - b)[samples >> 1]!
}

/** Puts other keys at random times. Returns a function that stops, and throws if a put failed. */
export function startOtherPuts(
  link: Link,
  raftGroups: number,
  put: (key: string) => Promise<unknown>,
): () => Promise<void> {
  const { roundTripMs, random } = link
  const puts: Promise<unknown>[] = []
  const errors: unknown[] = []
  let isStopped = false
  const putLater = async (): Promise<void> => {
    await link.pause(random.float() * roundTripMs)
    await put(`other:${random.integer(0, KEYS - 1)}`).catch((error: unknown) => errors.push(error))
  }
  const run = async (): Promise<void> => {
    while (!isStopped) {
      puts.push(...Array.from({ length: BUSY_PUTS * raftGroups }, putLater))
      await link.pause(roundTripMs)
    }
  }
  puts.push(run())
  return async () => {
    isStopped = true
    await Promise.all(puts)
    if (errors.length > 0) throw errors[0]
  }
}
