/** The output of `kvctl query --watch`: a table, or one line of data, for each result. */
import type { KeyedEntry, WatchQueryResult } from '../../../client/index.ts'
import { jsonOfKey } from '../../../syntax/exact-json.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import { dumpRow, printTable } from '../keys/scan-command.ts'
import type { Output } from '../output/output.ts'

const KINDS = ['added', 'changed', 'removed'] as const

export function printLiveResult(
  output: Output,
  result: WatchQueryResult<KeyedEntry<unknown>>,
  keysOnly: boolean,
  fields: readonly string[],
): void {
  const { rows, readAt } = result as WatchQueryResult<KeyedEntry>
  if (output.structured) {
    const [added, changed, removed] = KINDS.map((kind) =>
      result[kind].map((row) => jsonOfKey(row.keyBytes)),
    )
    output.dataLine({
      readAt,
      rows: rows.map((row) => dumpRow(row, keysOnly)),
      added,
      changed,
      removed,
    })
    return
  }
  const counts = KINDS.map((kind) => `${result[kind].length} ${kind}`).join(', ')
  if (output.format !== 'name')
    output.line(output.paint('dim', `${formatTimestamp(readAt)}  ${counts}`))
  printTable(output, rows, keysOnly, fields)
  output.line('')
}
