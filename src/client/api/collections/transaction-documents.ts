/** The calls of a collection's handle that have the option `tx`. */
import { KnownKeys } from '../options/known-keys.ts'
import type { OverwriteOptions, ReadOptions } from '../options/options.ts'
import type { Transaction } from '../transactions/transaction.ts'
import { updateIn, type Reading, type UpdateOptions } from '../writes/edit-loop.ts'
import type { DocumentClient } from './collection-client.ts'

const UPDATE_KEYS = new KnownKeys<Pick<UpdateOptions, 'keyspace' | 'ttlMs'>>(
  'an update in a transaction',
  { keyspace: 1, ttlMs: 1 },
)

export function documentsIn(tx: Transaction): DocumentClient {
  return {
    get: (key, options) => tx.get(key, options),
    read: <V>(key: string, options: ReadOptions) =>
      tx.readWithContext(key, options) as Promise<Reading<V>>,
    put: (key, value, options) => tx.put(key, value, withoutOwnContext(tx, key, options)),
    patch: (key, operations, options) => tx.patch(key, operations, options),
    mergePatch: (key, changes, options) => tx.mergePatch(key, changes, options),
    update(key, change, options) {
      UPDATE_KEYS.require(options)
      return updateIn(tx, key, change, options.keyspace, options.ttlMs)
    },
    delete: (key, options) => tx.delete(key, withoutOwnContext(tx, key, options)),
  }
}

function withoutOwnContext(
  tx: Transaction,
  key: string,
  options: OverwriteOptions,
): OverwriteOptions {
  const { context, ...rest } = options
  return ArrayBuffer.isView(context) && tx.isOwnContext(key, options, context) ? rest : options
}
