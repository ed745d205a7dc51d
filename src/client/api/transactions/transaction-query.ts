/**
 * `queryAll` with the option `tx`. The pages of a snapshot transaction are all read at its
 * timestamp, so no document can move between them. A strict transaction sees its own writes, so it
 * reads the whole result before the loop can write.
 */
import { invalid } from '../../../base/errors.ts'
import type { ClientCore } from '../client-core.ts'
import { refuseCallOptions } from '../options/transaction-option.ts'
import {
  queryAllLimits,
  queryRequest,
  readPage,
  type IndexName,
  type QueryAllOptions,
  type QueryOptions,
} from '../reads/query.ts'
import { PAGE_ROWS_MAX } from '../reads/scan-request.ts'
import type { KeyedEntry } from '../../wire/entries.ts'
import type { Transaction } from './transaction.ts'

type Rows<Row> = AsyncGenerator<Row, void, undefined>

/** Returns a page of a query, as a step of the transaction. */
type Query<Row> = (options: QueryOptions) => Promise<{ rows: Row[]; cursor: string | undefined }>

const NEEDS_SNAPSHOT =
  "kv.queryAll joins only a transaction that has { consistency: 'snapshot' } and does not write. " +
  'In another, use queryAll of the handle that kv.collection returns, with { tx, partition }'

export function queryAllIn<Row>(
  tx: Transaction,
  options: QueryAllOptions,
  query: Query<Row>,
): Rows<Row> {
  refuseCallOptions(options)
  const { limit, pageRows } = queryAllLimits(options)
  const filter = { ...options, pageRows: undefined }

  async function* rowsOf(): Rows<Row> {
    let left = limit
    let cursor: string | undefined
    let batch: Row[] = []
    do {
      const wanted = Math.min(left, tx.isSnapshot ? pageRows : PAGE_ROWS_MAX)
      const page = await query({ ...filter, cursor, limit: wanted })
      batch = batch.concat(page.rows)
      left -= page.rows.length
      cursor = left > 0 ? page.cursor : undefined
      if (tx.isSnapshot || cursor === undefined) yield* batch.splice(0)
    } while (cursor !== undefined)
  }
  return rowsOf()
}

/** For the client's own `queryAll`, which lacks the prefix that a strict one would validate. */
export function queryAllOnSnapshot(
  core: ClientCore,
  tx: Transaction,
  name: IndexName,
  options: QueryAllOptions,
): Rows<KeyedEntry> {
  const request = queryRequest(core, name, options)
  return queryAllIn(tx, options, ({ cursor, limit }) =>
    tx.track(async () => {
      if (!tx.isSnapshot) throw invalid(`${NEEDS_SNAPSHOT}. ${tx.snapshotAdvice}`)
      return readPage(tx.readStored, request, cursor, limit!)
    }, true),
  )
}
