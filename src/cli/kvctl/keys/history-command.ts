/** `kvctl history`: lists the retained MVCC versions of a key. */
import type { KvctlCommand } from '../common/command.ts'
import type { KeyHistory, KeyVersion } from '../../../client/index.ts'
import { keyOfArgument, nameOfKey } from '../../../syntax/key-names.ts'
import type { Output } from '../output/output.ts'
import { clockLine } from './clock-text.ts'
import { AT_FLAG, readOptions, type ReadFlags } from './read-flags.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import { jsonOfValue, valueCell } from '../../../syntax/values.ts'
import { parseCount } from '../../../syntax/units.ts'

interface HistoryFlags extends ReadFlags {
  readonly limit: string
}

export function addHistoryCommand(program: KvctlCommand): void {
  program
    .command('history <key>')
    .description('list the versions of a key with their timestamps, authors, values and clocks')
    .option('--limit <count>', 'maximum number of versions to list, newest first', '20')
    .option(...AT_FLAG)
    .epilog(
      `
The keyspace's retention determines how far history goes back. Use "kvctl get KEY --at TIME" to
read one of these versions. The table shows the newest entries of each vector clock, with times in
UTC, and -o json has all of them.

Examples:
  kvctl history greeting
  kvctl history greeting --at -1h --limit 5`,
    )
    .run(async (session, name: string, flags: HistoryFlags) => {
      const key = keyOfArgument(name)
      const limit = parseCount(flags.limit, '--limit')
      const kv = await session.kv()
      const { at } = readOptions(kv, flags)
      const options = { limit, ...(at === undefined ? {} : { at }) }
      printHistory(session.output, nameOfKey(key), await kv.history(key, options))
    })
}

function printHistory(output: Output, key: string, { versions, complete }: KeyHistory): void {
  output.list({
    rows: versions,
    columns: [
      { title: 'written', text: ({ timestamp }) => formatTimestamp(timestamp) },
      { title: 'version', text: ({ timestamp }) => String(timestamp), right: true },
      { title: 'author', text: ({ author }) => author },
      { title: 'value', text: shownValue },
      {
        title: 'clock',
        text: ({ clock, timestamp }) => (clock ? clockLine(clock, timestamp) : ''),
      },
    ],
    data: ({ timestamp, value, author, expiry, clock }) => ({
      timestamp,
      author,
      ...(value === undefined ? { deleted: true } : { value: jsonOfValue(value) }),
      ...(expiry === 0 ? {} : { expiry }),
      ...(clock === undefined ? {} : { clock: clock.counters }),
      ...(clock?.dropped ? { clockDropped: clock.dropped } : {}),
    }),
    name: ({ timestamp }) => String(timestamp),
    empty: `"${key}" has no retained versions`,
  })
  const more = !complete && versions.length > 0 && !output.structured && output.format !== 'name'
  if (more) output.line(output.paint('dim', 'older versions exist; use --limit or --at'))
}

function shownValue({ value, expiry }: KeyVersion): string {
  if (value !== undefined) return valueCell(value)
  return expiry === 0 ? '(deleted)' : `(expired ${formatTimestamp(expiry)})`
}
