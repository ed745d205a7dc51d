/** Finds the rows of a page whose keys had no value at an earlier timestamp. */
import { hasCode } from '../../../base/errors.ts'
import { slicesOf } from '../../../base/iterators.ts'
import type { ApiRequest } from './route.ts'

/** Keys that are looked up together. A lookup also fetches their values. */
const LOOKUP_KEYS = 100

interface Written {
  readonly key: Uint8Array
  readonly timestamp: number
}

/** @throws RingKvError SNAPSHOT_TOO_OLD, but only if a row was written after `at` */
export async function createdAfter<Row extends Written>(
  { exchange, keyspace }: Pick<ApiRequest<unknown>, 'exchange' | 'keyspace'>,
  at: number | undefined,
  rows: readonly Row[],
): Promise<Set<Row>> {
  const created = new Set<Row>()
  if (!at) return created
  const lookUp = async (some: readonly Row[]): Promise<void> => {
    const request = { keyspace, keys: some.map(({ key }) => key), at }
    try {
      await exchange.ask('batchGet', request, ({ batchGet }) => {
        for (const [i, row] of some.entries()) if (!batchGet!.rows![i]!.value) created.add(row)
      })
    } catch (error) {
      if (!hasCode(error, 'ANSWER_TOO_LARGE') || some.length === 1) throw error
      for (const half of slicesOf(some, Math.ceil(some.length / 2))) await lookUp(half)
    }
  }
  const written = rows.filter(({ timestamp }) => timestamp > at)
  for (const some of slicesOf(written, LOOKUP_KEYS)) await lookUp(some)
  return created
}
