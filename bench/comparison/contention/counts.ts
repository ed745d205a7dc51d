/** The results of `contention` that are counts, and do not depend on the machine's speed. */
import { setTimeout as pause } from 'node:timers/promises'
import { RingKvError } from '../../../src/base/errors.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import {
  deletedPartition,
  fillDeleted,
  sdkOperation,
} from '../../../src/cli/kvbench/sdk-workloads.ts'
import type { RingKvClient, ScanOptions } from '../../../src/client/index.ts'
import { eventually } from '../../../test/e2e/harness/eventually.ts'
import { PLAN, type RingKvSystem } from '../compare/ringkv.ts'
import { runLoad } from '../../lib/load.ts'

export interface Counts {
  /** The most attempts that a slow transaction needed; `Infinity` if one did not commit. */
  readonly slowAttempts: number
  readonly history: { readonly appends: number; readonly bytesPerAppend: number }
  /** Requests of a scan up to the first row behind the deleted keys. */
  readonly scanRequests: { readonly limited: number; readonly unlimited: number }
}

const DELETED = { keys: 5000 }
const SLOW_RUNS = 10
const SLOW_TIMEOUT_MS = 5000
/** How a transaction ends when its time runs out: between attempts, in a read, or in a commit. */
const TIMEOUT_CODES = ['RETRY', 'DEADLINE', 'OUTCOME_UNKNOWN']
const LIST_LENGTH = 5000
const ELEMENT_BYTES = 100
/** Enough appends to include occasional full copies. A slow build stops at the time limit. */
const APPENDS = 2000
const APPEND_SECONDS = 8
const APPENDERS = 4
/** Usage comes from status reports, which are sent once a second. In milliseconds. */
const REPORT_MS = 2500

/** Call this some seconds before `count`, so that the deleted keys have reached the engine. */
export function prepareCounts({ kv }: RingKvSystem): Promise<void> {
  return fillDeleted(kv, DELETED, () => undefined)
}

export async function count(system: RingKvSystem): Promise<Counts> {
  const { kv } = system
  const partitionOf = deletedPartition(DELETED)
  const limited = await requestsOf(kv, { partitionOf, limit: 1 })
  const unlimited = await requestsOf(kv, { partitionOf })
  return {
    scanRequests: { limited, unlimited },
    slowAttempts: await slowAttempts(kv),
    history: await historyPerAppend(system),
  }
}

async function requestsOf(kv: RingKvClient, options: ScanOptions): Promise<number> {
  const { dispatcher } = kv
  const submit = dispatcher.submit.bind(dispatcher)
  let requests = 0
  dispatcher.submit = (call) => {
    requests++
    return submit(call)
  }
  const keys: string[] = []
  for await (const { key } of kv.scan(options)) keys.push(key)
  dispatcher.submit = submit
  if (keys.length !== 1) throw new Error(`the scan found ${keys.length} keys instead of one`)
  return requests
}

async function slowAttempts(kv: RingKvClient): Promise<number> {
  const plan = { ...PLAN, keys: 1, timeoutMs: SLOW_TIMEOUT_MS }
  const operation = await sdkOperation('slow-txn', kv, plan, new SeededRandom(1))
  let most = 0
  for (let run = 0; run < SLOW_RUNS; run++) {
    let attempts = 1
    try {
      await operation({ retried: () => attempts++, missed: () => undefined })
    } catch (error) {
      if (error instanceof RingKvError && TIMEOUT_CODES.includes(error.code)) return Infinity
      throw error
    }
    most = Math.max(most, attempts)
  }
  return most
}

/** Appends to one list in a new keyspace, and reads the history size that the cluster reports. */
async function historyPerAppend({ kv, admin }: RingKvSystem): Promise<Counts['history']> {
  const keyspace = 'history'
  await admin.call('CreateKeyspace', { name: keyspace })
  const element = (index: number): string => String(index).padStart(ELEMENT_BYTES, '0')
  const initial = Array.from({ length: LIST_LENGTH }, (_, i) => element(i))
  await eventually('the list is written', () => kv.put('list', initial, { keyspace }))
  const append = (i: number) => kv.listAppend('list', [element(i)], { keyspace, omitValue: true })
  const sample = await runLoad(append, { inFlight: APPENDERS, count: APPENDS }, APPEND_SECONDS)
  const appends = sample.latencies.totalCount
  await pause(REPORT_MS)
  const bytes = (await admin.list('keyspaces')).find(({ name }) => name === keyspace)?.historyBytes
  if (!bytes) throw new Error('the cluster reports no history for the list')
  return { appends, bytesPerAppend: bytes / appends }
}
