/** The requests that are not in the operation table, and what a case does to send them. */
import type { RingKvClient } from '../../../src/client/index.ts'
import type { AnyValueInput } from '../../../src/client/wire/values.ts'
import type { OPERATIONS, OperationName } from '../../../src/net/wire/operation-table.ts'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import type { Action, Use } from './operations.ts'
import { COLLECTION, INDEX, STATES, type StoredSet } from './stored-set.ts'
import { LARGE_TYPES } from './values.ts'

type Call =
  /** Many callers each send it for one key. */
  | { readonly each: (kv: RingKvClient, use: Use, set: StoredSet) => Promise<unknown> }
  /** One caller sends it for all keys. */
  | { readonly all: (kv: RingKvClient, uses: readonly Use[], set: StoredSet) => Promise<unknown> }

export type RequestAction = Action & Call

type Kind = Exclude<
  NonNullable<wire.Request['body']>,
  (typeof OPERATIONS)[OperationName]['request']
>

const IN_COLLECTION = ['indexed', 'expired'] as const
const FOR_RANGES = 0.2
const DENSE_VALUES = 8

async function readUpTo(count: number, items: AsyncIterable<unknown>): Promise<void> {
  const iterator = items[Symbol.asyncIterator]()
  for (let read = 0; read < count && (await iterator.next()).done !== true;) read++
  await iterator.return?.()
}

/** As many new values as fit in a transaction, each of very small parts. */
function denseTransaction(
  parts: string,
  valueOf: (bytes: number) => AnyValueInput,
): Pick<Action, 'name' | 'states'> & Call {
  return {
    name: `transaction of ${parts}`,
    states: ['uncached'],
    all(kv, [use]) {
      const value = valueOf(use!.valueBytes)
      const put = (_: unknown, at: number) => ({ op: 'put', key: `{dense}${at}`, value }) as const
      return kv.transactOnce({ then: Array.from({ length: DENSE_VALUES }, put) })
    },
  }
}

/** The compiler checks that no request is missing. Those without an action load no value. */
const REQUESTS: Record<Kind, readonly (Pick<Action, 'name'> & Partial<Action> & Call)[]> = {
  batchGet: [{ name: 'getMany', all: (kv, uses) => kv.getMany(uses.map(({ key }) => key)) }],
  scan: [
    { name: 'scan', all: (kv, uses, { prefix }) => readUpTo(uses.length, kv.scan({ prefix })) },
    {
      name: 'scan of keys',
      callerShare: FOR_RANGES,
      each: (kv, { key }, { prefix }) => kv.scanPage({ prefix, partitionOf: key, keysOnly: true }),
    },
  ],
  history: [
    { name: 'history', each: (kv, { key }) => kv.history(key, { limit: 2 }) },
    {
      name: 'get of a past version',
      states: ['with a merge base', 'expired'],
      each: (kv, { key, first }) => kv.get(key, { at: first!.timestamp }),
    },
  ],
  conflicts: [{ name: 'conflicts', each: (kv, { key }) => kv.conflicts(key) }],
  watch: [
    {
      name: 'watch',
      each: (kv, { key, first }) => readUpTo(1, kv.watch({ key, from: first!.timestamp - 1 })),
    },
  ],
  listWait: [
    { name: 'listWait', types: ['list'], each: (kv, { key }) => kv.listWait(key, { waitMs: 1 }) },
  ],
  query: [
    {
      name: 'query',
      states: IN_COLLECTION,
      each: (kv) => kv.query(COLLECTION, INDEX, { limit: 1 }),
    },
  ],
  queryPartition: [
    {
      name: 'query of a partition',
      states: IN_COLLECTION,
      all: (kv, [use]) => kv.query(COLLECTION, INDEX, { partition: use!.tag }),
    },
  ],
  count: [{ name: 'count', all: (kv, _, { prefix }) => kv.count({ prefix }) }],
  countPartition: [
    {
      name: 'count of a partition',
      states: IN_COLLECTION,
      each: (kv, { tag }) => kv.count(COLLECTION, INDEX, { partition: tag }),
    },
  ],
  commit: [
    {
      name: 'commit after a get',
      each: (kv, { key, serial }) =>
        kv.transact(async (tx) => {
          await tx.get(key)
          tx.put(`note:${serial}`, 'small')
        }),
    },
    {
      name: 'commit after a count',
      callerShare: FOR_RANGES,
      states: IN_COLLECTION,
      async each(kv, { tag, serial }) {
        const collection = await kv.collection(COLLECTION)
        return kv.transact(async (tx) => {
          await collection.count({ tx, partition: tag })
          tx.put(`note:${serial}`, 'small')
        })
      },
    },
  ],
  reserve: [
    {
      name: 'lock',
      each: (kv, { key, serial }) =>
        kv.transact((tx) => tx.put(`note:${serial}`, 'small'), { lock: [key] }),
    },
  ],
  batchPut: [
    {
      name: 'batchPut',
      effect: 'replace',
      async all(kv, uses) {
        await kv.batchPut(uses.map(({ key }) => ({ key, value: 'small' })))
      },
    },
  ],
  deleteRange: [
    {
      name: 'deletePrefix',
      effect: 'replace',
      all: (kv, _, { prefix }) => kv.deletePrefix(prefix),
    },
  ],
  // It also carries the operations and conditions of operations.ts.
  transact: [
    denseTransaction('empty elements', (bytes) => Array<string>(bytes / 2).fill('')),
    denseTransaction('accented elements', (bytes) => Array<string>(bytes / 4).fill('é')),
    denseTransaction('JSON tokens', (bytes) => ({ zeros: Array<number>(bytes / 2).fill(0) })),
  ],
  begin: [],
  resolve: [],
  acknowledge: [],
  renew: [],
  release: [],
  receipts: [],
}

export const REQUEST_ACTIONS: readonly RequestAction[] = Object.values(REQUESTS)
  .flat()
  .map((action) => ({ types: LARGE_TYPES, states: STATES, effect: 'read', ...action }))
