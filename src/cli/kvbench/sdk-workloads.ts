/**
 * The workloads that call the SDK's public API: interactive transactions, lists and paged scans.
 * Retries, reservations and paging are part of what they measure.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { Random } from '../../base/random.ts'
import type { ClientCore } from '../../client/api/client-core.ts'
import { transactOnce } from '../../client/api/transactions/transact-once.ts'
import type { RingKvClient, Transaction } from '../../client/index.ts'
import { patchShared, putAndGet } from './document-workloads.ts'
import { keyRangeOf, ownKeyPicker, pairPicker } from './keys.ts'
import type { BenchPlan, Observer, Operation, SdkWorkload } from './plan.ts'
import { queryOrPut } from './query-workload.ts'

export const LIST_LENGTH_DEFAULT = 1000
export const WORK_MS_DEFAULT = 100
/** `slow-txn`: pause between two increments, in milliseconds. */
const INCREMENT_PAUSE_MS = 30
/** `append`: the list is reset after it has grown by this share, or by the minimum count. */
const GROWTH_SHARE = 0.1
const GROWTH_MIN = 50
/** `scan-deleted`: keys per request while they are written. */
const FILL_BATCH_KEYS = 500

const COUNTER = 'bench:counter'
/** The key that every `sale` increments. */
export const SALES_TOTAL = 'bench:total'

type Factory = (kv: RingKvClient, plan: BenchPlan, random: Random) => Operation | Promise<Operation>

const FACTORIES: Readonly<Record<SdkWorkload, Factory>> = {
  rmw: readModifyWrite,
  transfer,
  'transfer-once': transferOnce,
  sale,
  'slow-txn': slowTransaction,
  append,
  queue,
  'scan-deleted': scanDeleted,
  document: putAndGet,
  patch: patchShared,
  query: queryOrPut,
}

/** Writes what only this client uses, such as its list, and returns the workload's operation. */
export async function sdkOperation(
  workload: SdkWorkload,
  kv: RingKvClient,
  plan: BenchPlan,
  random: Random,
): Promise<Operation> {
  return FACTORIES[workload](kv, plan, random)
}

function transact(
  kv: RingKvClient,
  { lock, timeoutMs }: BenchPlan,
  keys: readonly string[],
  observer: Observer,
  body: (tx: Transaction) => Promise<void> | void,
): Promise<void> {
  let attempts = 0
  const counted = (tx: Transaction): Promise<void> | void => {
    if (++attempts > 1) observer.retried()
    return body(tx)
  }
  return kv.transact(counted, { timeoutMs, ...(lock === true ? { lock: keys } : {}) })
}

function readModifyWrite(kv: RingKvClient, plan: BenchPlan): Operation {
  return (observer) =>
    transact(kv, plan, [COUNTER], observer, async (tx) => {
      tx.put(COUNTER, ((await tx.getInt(COUNTER)) ?? 0n) + 1n)
    })
}

/** The key of an account. A missing account has a balance of 0, and balances may be negative. */
export function accountKey(index: number): string {
  return `bench:account:${index}`
}

/** Returns a generator of the keys of two different accounts. */
function accountPicker(plan: BenchPlan, random: Random): () => string[] {
  const { first, end } = keyRangeOf(plan)
  const pickPair = pairPicker(end - first, plan.zipf, random)
  return () => pickPair().map((index) => accountKey(first + index))
}

function transfer(kv: RingKvClient, plan: BenchPlan, random: Random): Operation {
  const pickPair = accountPicker(plan, random)
  return (observer) => {
    const [from, to] = pickPair() as [string, string]
    return transact(kv, plan, [from, to], observer, async (tx) => {
      const [source = 0n, target = 0n] = await Promise.all([tx.getInt(from), tx.getInt(to)])
      tx.put(from, source - 1n)
      tx.put(to, target + 1n)
    })
  }
}

function transferOnce(kv: RingKvClient, plan: BenchPlan, random: Random): Operation {
  const pickPair = accountPicker(plan, random)
  const options = { timeoutMs: plan.timeoutMs, lock: plan.lock === true }
  return async (observer) => {
    const then = pickPair().map((key, i) => {
      return { op: 'increment', key, by: i === 0 ? -1n : 1n } as const
    })
    await transactOnce(countingAttempts(kv.core, observer), { then }, options)
  }
}

export function orderKey(index: number): string {
  return `bench:order:${index}`
}

function sale(kv: RingKvClient, plan: BenchPlan, random: Random): Operation {
  const pick = ownKeyPicker(plan, random)
  const order = Uint8Array.from({ length: plan.valueBytes }, () => random.integer(0, 255))
  return (observer) => {
    const key = orderKey(pick())
    return transact(kv, plan, [], observer, (tx) => {
      tx.put(key, order)
      tx.increment(SALES_TOTAL)
    })
  }
}

/** The SDK does not report the retries of a one-shot transaction, but each takes a new header. */
function countingAttempts(core: ClientCore, observer: Observer): ClientCore {
  let attempts = 0
  const counting = Object.create(core) as ClientCore
  counting.newHeader = (deadlineMs) => {
    if (++attempts > 1) observer.retried()
    return core.newHeader(deadlineMs)
  }
  return counting
}

/** Reads a counter, works and resets it, while increments of that counter keep arriving. */
function slowTransaction(kv: RingKvClient, plan: BenchPlan, random: Random): Operation {
  const { workMs = WORK_MS_DEFAULT } = plan
  const pick = ownKeyPicker(plan, random)
  return async (observer) => {
    const key = `bench:slow:${pick()}`
    let isRunning = true
    const increments = async (): Promise<void> => {
      while (isRunning) {
        await kv.increment(key)
        await pause(INCREMENT_PAUSE_MS)
      }
    }
    const slow = transact(kv, plan, [key], observer, async (tx) => {
      await tx.getInt(key)
      await pause(workMs)
      tx.put(key, 0n)
    })
    await new Promise((resolve, reject) => {
      slow.finally(() => (isRunning = false)).then(resolve, reject)
      increments().catch(reject)
    })
  }
}

/** A list that no other client of this run uses. */
function listOf({ listLength = LIST_LENGTH_DEFAULT, valueBytes }: BenchPlan, random: Random) {
  const element = (index: number): string => String(index).padStart(valueBytes, '0')
  const key = `bench:list:${random.integer(0, 2 ** 31)}`
  return { key, element, initial: Array.from({ length: listLength }, (_, i) => element(i)) }
}

async function append(kv: RingKvClient, plan: BenchPlan, random: Random): Promise<Operation> {
  const { key, element, initial } = listOf(plan, random)
  const growthMax = Math.max(GROWTH_MIN, Math.ceil(initial.length * GROWTH_SHARE))
  await kv.put(key, initial)
  let count = 0
  return async () => {
    if (++count % growthMax === 0) await kv.put(key, initial)
    await kv.listAppend(key, [element(count)], { omitValue: true })
  }
}

/** One job passes through the queue: it adds one at the back and takes one from the front. */
async function queue(kv: RingKvClient, plan: BenchPlan, random: Random): Promise<Operation> {
  const { key, element, initial } = listOf(plan, random)
  await kv.put(key, initial)
  let count = 0
  return async (observer) => {
    await kv.listAppend(key, [element(count++)], { omitValue: true })
    if ((await kv.listPop(key)) === undefined) observer.missed()
  }
}

/** The partition of `scan-deleted`. Runs with different key counts do not share their keys. */
export function deletedPartition({ keys }: Pick<BenchPlan, 'keys'>): string {
  return `bench:{deleted-${keys}}:`
}

function scanDeleted(kv: RingKvClient, plan: BenchPlan): Operation {
  const options = { partitionOf: deletedPartition(plan), limit: 1 }
  return async (observer) => {
    observer.access = 'reads'
    const rows = kv.scan(options)
    if ((await rows.next()).done === true) observer.missed()
    await rows.return()
  }
}

/** Writes and deletes the keys of `scan-deleted`, and leaves one live key behind them. */
export async function fillDeleted(
  kv: RingKvClient,
  plan: Pick<BenchPlan, 'keys'>,
  onePut: () => void,
  range = keyRangeOf(plan),
): Promise<void> {
  const partitionOf = deletedPartition(plan)
  for (let first = range.first; first < range.end; first += FILL_BATCH_KEYS) {
    const length = Math.min(FILL_BATCH_KEYS, range.end - first)
    const keys = Array.from({ length }, (_, i) => `${partitionOf}${first + i}`)
    await kv.transactOnce({ then: keys.map((key) => ({ op: 'put', key, value: '' })) })
    await kv.transactOnce({ then: keys.map((key) => ({ op: 'delete', key })) })
    keys.forEach(onePut)
  }
  await kv.put(`${partitionOf}live`, '')
}
