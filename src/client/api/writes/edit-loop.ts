/** The two ways to edit a value safely: a read that always has a context, and `update`. */
import { invalid } from '../../../base/errors.ts'
import { keyBytes } from '../../../base/ids.ts'
import { decodeValue, type AnyValueInput, type Value } from '../../wire/values.ts'
import type { Entry } from '../../wire/entries.ts'
import { toKey, type KeyInput } from '../../wire/keys.ts'
import type { DurationInput } from '../../wire/times.ts'
import type { ClientCore } from '../client-core.ts'
import { anyReplicaOf, readTime, type ReadOptions, type WriteOptions } from '../options/options.ts'
import { transact } from '../transactions/transact.ts'
import type { Transaction } from '../transactions/transaction.ts'

/** Ends an update whose function writes its own key. Each run follows another buffered write. */
const UPDATE_RUNS_MAX = 1024

/** The result of `read`. A key that never had a value has the timestamp 0. */
export type Reading<V = Value> = Entry<V | undefined>

/** Options of `update`. */
export interface UpdateOptions extends WriteOptions {
  /** Time to live of the new value, in milliseconds. Default: the key keeps its expiry. */
  readonly ttlMs?: DurationInput | undefined
}

/** See `RingKvClient.read`. */
export function readWithContext(
  core: ClientCore,
  keyInput: KeyInput,
  options: ReadOptions,
): Promise<Reading> {
  const keyspace = core.keyspaceOf(options)
  const key = toKey(keyInput)
  const time = { at: readTime(options.at), ...core.consistency(options) }
  const get = { keyspace, key: keyBytes(key), ...time, contextIfMissing: true }
  return core.invoke(
    { kind: 'read', request: { get }, keyspace, key, anyReplica: anyReplicaOf(options) },
    core.deadline(options),
    options.signal,
    (response) => {
      const row = response.get!.row!
      const value = decodeValue(row.value)
      return {
        value,
        context: new Uint8Array(row.context!),
        timestamp: row.timestamp ?? 0,
        author: row.author ?? '',
        expiry: value === undefined ? 0 : (row.expiry ?? 0),
      }
    },
  )
}

/**
 * See `RingKvClient.update`. It is a transaction on one key, so contending callers take turns and
 * leave nothing in the conflict log.
 */
export function update<V>(
  core: ClientCore,
  keyInput: KeyInput,
  change: (value: V | undefined) => V | Promise<V>,
  { ttlMs, ...options }: UpdateOptions,
): Promise<V> {
  const keyspace = core.keyspaceOf(options)
  const key = keyBytes(toKey(keyInput))
  const strict = { ...options, consistency: 'strict' } as const
  return transact(core, (tx) => updateIn(tx, key, change, keyspace, ttlMs), strict)
}

/** Starts again if another step of the transaction writes the key in between. */
export function updateIn<V>(
  tx: Transaction,
  key: KeyInput,
  change: (value: V | undefined) => V | Promise<V>,
  keyspace: string,
  ttlMs: DurationInput | undefined,
): Promise<V> {
  let runs = 0
  return tx.edit({ keyspace, key: toKey(key) }, async (isOvertaken) => {
    if (runs++ === UPDATE_RUNS_MAX)
      throw invalid(
        'the function of update must return the new value, and not write the key itself',
      )
    const entry = await tx.get<V>(key, { keyspace })
    if (isOvertaken()) return undefined
    return withResult(change(entry?.value), (value) => {
      if (value === undefined) throw invalid('the function of update must return the new value')
      if (isOvertaken()) return undefined
      const expiry = ttlMs === undefined ? { expiry: entry?.expiry ?? 0 } : { ttlMs }
      tx.put(key, value as AnyValueInput, { keyspace, ...expiry })
      return { result: value }
    })
  })
}

/** Calls `use` at once unless `result` is a promise, so that no other step can come between. */
export function withResult<Result, Used>(
  result: Result | Promise<Result>,
  use: (result: Result) => Used,
): Used | Promise<Used> {
  const isPending = typeof (result as { then?: unknown } | null | undefined)?.then === 'function'
  return isPending ? Promise.resolve(result).then(use) : use(result as Result)
}
