/** The Collections page: the definitions that the user may see, and a page of a query. */
import { systemClock } from '../../../base/clock.ts'
import { hasCode, invalid } from '../../../base/errors.ts'
import { fieldLabels } from '../../../model/collections.ts'
import { FilterReader } from '../../../model/filter-reader.ts'
import { keyOfBytes, keyText } from '../../../base/ids.ts'
import { printable, quoted } from '../../../base/printable.ts'
import { decodeIndexInfo } from '../../../net/wire/index-definitions.ts'
import { fieldCell, filterOf } from '../../../syntax/field-values.ts'
import type { CollectionRow, QueryResult } from '../../api/data.ts'
import { textParameter } from '../http/parameters.ts'
import type { AdminReader, KeyReader } from '../source.ts'
import { rowOf } from './listing.ts'

const PAGE_ROWS = 100
/** The labels that the form has for the bounds. */
const BOUND_LABELS = { gte: 'from', lte: 'to' }

export async function readCollections(admin: AdminReader): Promise<CollectionRow[]> {
  const { collections } = await admin.call('ListCollections', { allKeyspaces: true })
  return collections.map(({ keyspace, name, prefix, merge, indexes }) => ({
    keyspace: keyspace!,
    name: name!,
    prefix: keyText(keyOfBytes(prefix!)),
    merge: merge!.map(({ path, rule }) => printable(`${path} ${rule}`)),
    indexes: indexes!.map((index) => ({
      name: index.name!,
      fields: fieldLabels(decodeIndexInfo(index)).map(printable),
      progress: index.progress!,
    })),
  }))
}

/** The values are typed as for `kvctl query`. `equals0`, `equals1` … are the leading fields. */
export async function runQuery(
  kv: KeyReader,
  admin: AdminReader,
  query: URLSearchParams,
): Promise<QueryResult> {
  const keyspace = textParameter(query, 'keyspace')
  const [collection, index] = [textParameter(query, 'collection'), textParameter(query, 'index')]
  const { collections } = await admin.call('ListCollections', { keyspace, withoutProgress: true })
  const stored = collections.find(({ name }) => name === collection)
  const spec = stored?.indexes!.map(decodeIndexInfo).find(({ name }) => name === index)
  const reader = new FilterReader(spec, systemClock.wallMicros() / 1000, query.get('cursor') ?? '')
  const equals = []
  for (let at = 0; query.has(`equals${at}`); at++) equals.push(query.get(`equals${at}`)!)
  const texts = { equals, gte: query.get('gte') ?? undefined, lte: query.get('lte') ?? undefined }
  const filter = filterOf(texts, reader)
  const { rows, cursor } = await Promise.try(() => {
    reader.check()
    return kv.query(collection, index, {
      keyspace,
      ...filter,
      reverse: query.has('reverse'),
      cursor: reader.cursor,
      limit: PAGE_ROWS,
    })
  }).catch((error: unknown) => {
    if (!hasCode(error, 'INVALID_ARGUMENT')) throw error
    throw invalid(inWordsOfForm(error.message, spec?.fields ?? []))
  })
  const cellsOf = (value: unknown): string[] =>
    spec?.fields.map((field) => printable(fieldCell(value, field))) ?? []
  return {
    rows: rows.map((row) => ({ ...rowOf(row), cells: cellsOf(row.value) })),
    cursor: reader.nextCursor(cursor),
  }
}

/** A query's errors name the options of the SDK, which the form does not show. */
function inWordsOfForm(message: string, fields: readonly string[]): string {
  return message
    .replace(/^[gl]te\b/, (name) => `the value in "${BOUND_LABELS[name as 'gte' | 'lte']}"`)
    .replace(/^equals\[(\d+)\]/, (_, at: string) => `the value of ${quoted(fields[+at] ?? '')}`)
    .replace(/ with equals(?=, or put the bound in double quotes$)/, '')
}
