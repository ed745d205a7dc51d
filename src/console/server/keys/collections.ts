/** The Collections page: the definitions that the user may see, and a page of a query. */
import { keyOfBytes, keyText } from '../../../base/ids.ts'
import { printable } from '../../../base/printable.ts'
import { fieldValueOf } from '../../../syntax/field-values.ts'
import type { CollectionRow, QueryResult } from '../../api/data.ts'
import { textParameter } from '../http/parameters.ts'
import type { AdminReader, KeyReader } from '../source.ts'
import { rowOf } from './listing.ts'

const PAGE_ROWS = 100

export async function readCollections(admin: AdminReader): Promise<CollectionRow[]> {
  const { collections } = await admin.call('ListCollections', { allKeyspaces: true })
  return collections.map(({ keyspace, name, prefix, merge, indexes }) => ({
    keyspace: keyspace!,
    name: name!,
    prefix: keyText(keyOfBytes(prefix!)),
    merge: merge!.map(({ path, rule }) => printable(`${path} ${rule}`)),
    indexes: indexes!.map((index) => ({
      name: index.name!,
      fields: index.fields!.map(printable),
      progress: index.progress!,
    })),
  }))
}

/** The values are typed as for `kvctl query`. `equals0`, `equals1` … are the leading fields. */
export async function runQuery(kv: KeyReader, query: URLSearchParams): Promise<QueryResult> {
  const equals = []
  for (let at = 0; query.has(`equals${at}`); at++)
    equals.push(fieldValueOf(query.get(`equals${at}`)!))
  const bound = (name: string) => (query.has(name) ? fieldValueOf(query.get(name)!) : undefined)
  const { rows, cursor } = await kv.query(
    textParameter(query, 'collection'),
    textParameter(query, 'index'),
    {
      keyspace: textParameter(query, 'keyspace'),
      equals,
      gte: bound('gte'),
      lte: bound('lte'),
      reverse: query.has('reverse'),
      cursor: query.get('cursor'),
      limit: PAGE_ROWS,
    },
  )
  return { rows: rows.map(rowOf), cursor: cursor ?? null }
}
