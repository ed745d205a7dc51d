/** The part of a replica check that looks for missing index rows. */
import type { Timestamp } from '../../../base/ids.ts'
import type { EngineReader, Row } from '../../../storage/engine.ts'
import { hasExpired, type IndexRow } from '../../../shard/rows/index-rows.ts'
import type { LocalIndex } from './local-index.ts'

/** Rows are looked up once this many are collected. A document may have thousands. */
const ROWS_PER_READ = 1000

/**
 * Whether the snapshot that the heads were read from has all their rows.
 * @param removedUpTo rows that expire by then are not needed
 */
export async function hasRowsOf(
  index: LocalIndex,
  snapshot: EngineReader,
  heads: readonly Row[],
  removedUpTo: Timestamp,
): Promise<boolean> {
  for (let next = 0; next < heads.length;) {
    const rows: IndexRow[] = []
    while (next < heads.length && rows.length < ROWS_PER_READ)
      rows.push(...index.rowsOf(heads[next++]!).filter((row) => !hasExpired(row, removedUpTo)))
    const values = await snapshot.multiGet(rows.map((row) => index.table.keyOf(row.segment, row)))
    if (rows.some(({ token }, at) => values[at]?.readUInt32BE() !== token)) return false
  }
  return true
}
