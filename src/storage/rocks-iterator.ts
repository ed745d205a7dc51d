/** Reads a range of rows through an iterator of the rocksdb-native binding. */
import type RocksDB from 'rocksdb-native'
import { systemScheduler } from '../base/clock.ts'
import { rowBytes, type Row, type ScanRange } from './engine.ts'

/**
 * Rows that a scan reads per round trip to the thread pool. With more, large values would be loaded
 * only to be dropped because of `maxBytes`.
 */
const ROWS_PER_SCAN_BATCH = 32

const NO_VALUE = Buffer.alloc(0)

const ignore = (): void => undefined

export function collectRows(database: RocksDB, range: ScanRange): Promise<Row[]> {
  const { limit = Number.POSITIVE_INFINITY, maxBytes = Number.POSITIVE_INFINITY } = range
  const { bytesOf = rowBytes } = range
  return new Promise((resolve, reject) => {
    const rows: Row[] = []
    let bytes = 0
    let failure: Error | undefined
    const iterator = database.iterator({
      gte: range.gte,
      lt: range.lt,
      reverse: range.reverse ?? false,
      values: range.keysOnly !== true,
      limit,
      // One more than the limit, so that the round trip that reaches the limit also sees the end of
      // the scan.
      capacity: Math.min(limit + 1, range.rowsPerTrip ?? ROWS_PER_SCAN_BATCH),
    })
    batchTrips(iterator)
    iterator.on('data', (row) => {
      if (rows.length > 0 && bytes >= maxBytes) return
      row.value ??= NO_VALUE
      rows.push(row as Row)
      bytes += bytesOf(row as Row)
      if (bytes >= maxBytes) iterator.destroy()
    })
    iterator.on('error', (error) => {
      failure = error
    })
    // Closing takes another trip, and reports nothing about the rows. The binding keeps the
    // snapshot and the database open for it. Meanwhile the listeners must not keep the rows alive.
    iterator.on('end', () => {
      iterator.removeAllListeners().on('error', ignore)
      resolve(rows)
    })
    iterator.on('close', () => {
      if (failure === undefined) resolve(rows)
      else reject(failure)
    })
  })
}

/**
 * Opening, reading and closing are each a trip to the thread pool, and waking an idle thread costs
 * more than such a trip. So the trips of all iterators start together, after the event-loop turn.
 */
function batchTrips(iterator: ReturnType<RocksDB['iterator']>): void {
  for (const step of ['_open', '_read', '_destroy'] as const) {
    const start = iterator[step]
    iterator[step] = (done) => systemScheduler.afterTurn(() => void start.call(iterator, done))
  }
}
