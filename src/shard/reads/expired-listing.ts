/**
 * Lets a query at an earlier timestamp read an index as if no row had been moved to its table of
 * expired rows. Both tables have the same order, so each read of one is merged with that of the
 * other, and a page costs at most twice the rows.
 */
import { rowBytes, type Row, type ScanRange } from '../../storage/engine.ts'
import { inExpiredTable, inFieldTable, isFieldKey } from '../rows/index-rows.ts'
import type { EngineReads } from './page-rows.ts'

/** @param reads must not use the scan cache, which has no expired rows */
export function* withExpiredRows<Result>(reads: EngineReads<Result>): EngineReads<Result> {
  let step = reads.next()
  while (step.done !== true) {
    const request = step.value
    if (!('length' in request)) {
      step = reads.next(yield request)
      continue
    }
    const found: Row[][] = []
    for (const range of request)
      found.push(isFieldKey(range.gte) ? yield* readBoth(range) : (yield [range])[0]!)
    step = reads.next(found)
  }
  return step.value
}

/** The rows that the engine would return for the range if it had them in one table. */
function* readBoth(range: ScanRange): EngineReads<Row[]> {
  const { gte, lt, reverse, limit = Infinity, maxBytes = Infinity } = range
  const twin = { ...range, gte: inExpiredTable(gte), lt: inExpiredTable(lt) }
  const [kept, moved] = yield [range, twin]
  const all = kept!
    .concat(moved!.map(({ key, value }) => ({ key: inFieldTable(key), value })))
    .sort((a, b) => (reverse === true ? b.key.compare(a.key) : a.key.compare(b.key)))
  const rows: Row[] = []
  let bytes = 0
  for (const row of all) {
    if (rows.length >= limit || bytes >= maxBytes) break
    // A build puts a moved row again.
    if (rows.at(-1)?.key.equals(row.key) === true) continue
    rows.push(row)
    bytes += rowBytes(row)
  }
  return rows
}
