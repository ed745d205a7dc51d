/** `kvctl scan`: prints rows as a table, or as JSON lines that `kvctl load` can read back. */
import { Option } from 'commander'
import type { KvctlCommand } from '../common/command.ts'
import { usageError } from '../../../base/exit.ts'
import { printable } from '../../../base/printable.ts'
import type { KeyedEntry, ScanOptions } from '../../../client/index.ts'
import { toKeyBound } from '../../../client/wire/keys.ts'
import { jsonOfKey } from '../../../syntax/exact-json.ts'
import { fieldCell } from '../../../syntax/field-values.ts'
import { keyOfArgument, nameOfKey } from '../../../syntax/key-names.ts'
import type { Column, Output } from '../output/output.ts'
import { AT_FLAG, readOptions, STALE_FLAG, type ReadFlags } from './read-flags.ts'
import { partitionField } from '../../../client/api/options/partition-option.ts'
import { partitionFlag, partitionOption, type PartitionFlag } from './partition-flag.ts'
import { keysOfCollection } from './stored-collections.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import { jsonOfValue, valueCell } from '../../../syntax/values.ts'
import { parseCount } from '../../../syntax/units.ts'

interface ScanFlags extends ReadFlags, PartitionFlag {
  readonly collection?: string
  readonly start?: string
  readonly end?: string
  readonly after?: string
  readonly order?: 'key' | 'ring'
  readonly partitionOf?: string
  readonly reverse?: boolean
  readonly limit?: string
  readonly keysOnly?: boolean
}

const ORDERS = ['key', 'ring']

/** Rows per table. Long output is split into tables, since column widths depend on all rows. */
const TABLE_ROWS = 500

export function addScanCommand(program: KvctlCommand): void {
  program
    .command('scan [prefix]')
    .description('list keys and values, optionally only those with a prefix')
    .option('--collection <name>', 'list the keys of this collection, in place of a prefix')
    .option('--start <key>', 'first key of the range (inclusive)')
    .option('--end <key>', 'end of the range (exclusive)')
    .addOption(
      new Option(
        '--order <order>',
        'the order of the rows; key by default with a bound or a limit',
      ).choices(ORDERS),
    )
    .option('--after <key>', 'continue after this key, in key order')
    .addOption(partitionFlag())
    .option('--partition-of <key>', 'scan only the partition of this key, in key order')
    .option('--reverse', 'descending key order')
    .option('--limit <rows>', 'maximum number of rows')
    .option(...AT_FLAG)
    .option(...STALE_FLAG)
    .option('--keys-only', 'do not fetch values')
    .epilog(
      `
All rows are read from one consistent snapshot. With a prefix, a bound or --limit they are in key
order: to page, pass the last key as --after. Otherwise they are in ring order, by the hash of the
partition, which is the fastest way to read everything. With -o json, each row is one line that
"kvctl load" accepts.

Examples:
  kvctl scan
  kvctl scan user: --limit 20
  kvctl scan user: --after user:20 --limit 20
  kvctl scan user: --at -1h
  kvctl scan --partition-of '{ada}' --reverse --limit 1
  kvctl scan -o json > backup.jsonl && kvctl load backup.jsonl
  kvctl scan --keys-only -o name | wc -l`,
    )
    .run(async (session, prefix: string | undefined, flags: ScanFlags) => {
      const options = scanOptions(prefix, flags)
      const kv = await session.kv()
      const keys = await keysOfCollection(session, flags.collection, prefix)
      if (keys.prefix !== undefined) checkBounds(options, keys.prefix)
      const partition = partitionField(kv.core, partitionOption(flags))
      const rows = kv.scan({ ...options, ...keys, ...partition, ...readOptions(kv, flags) })
      await printRows(session.output, rows, flags.keysOnly === true)
    })
}

/** An id in place of a key would select all of the collection or nothing. */
function checkBounds(options: ScanOptions, prefix: Uint8Array): void {
  for (const name of ['start', 'end', 'after'] as const) {
    const bound = toKeyBound(options[name] ?? prefix, name)
    if (!bound.startsWith(toKeyBound(prefix, 'the prefix')))
      throw usageError(`--${name} takes a whole key, which starts with ${nameOfKey(prefix)}`)
  }
}

function scanOptions(prefix: string | undefined, flags: ScanFlags): ScanOptions {
  const { start, end, after, order, partitionOf, limit } = flags
  return {
    ...(prefix === undefined ? {} : { prefix: keyOfArgument(prefix) }),
    ...(start === undefined ? {} : { start: keyOfArgument(start) }),
    ...(end === undefined ? {} : { end: keyOfArgument(end) }),
    ...(after === undefined ? {} : { after: keyOfArgument(after) }),
    ...(order === undefined ? {} : { order }),
    ...(partitionOf === undefined ? {} : { partitionOf: keyOfArgument(partitionOf) }),
    ...(limit === undefined ? {} : { limit: parseCount(limit, '--limit') }),
    ...(flags.reverse === true ? { reverse: true } : {}),
    ...(flags.keysOnly === true ? { keysOnly: true } : {}),
  }
}

/** The JSON form of a row in a dump. `expiry` is present only if the value expires. */
export function dumpRow(row: KeyedEntry, keysOnly: boolean): object {
  return {
    key: jsonOfKey(row.keyBytes),
    ...(keysOnly ? {} : { value: jsonOfValue(row.value) }),
    ...(row.expiry === 0 ? {} : { expiry: row.expiry }),
  }
}

/**
 * Returns whether there were any rows.
 * @param fields JSON Pointers, each of which gets a column
 */
export async function printRows(
  output: Output,
  rows: AsyncIterable<KeyedEntry>,
  keysOnly: boolean,
  fields: readonly string[] = [],
): Promise<void> {
  let batch: KeyedEntry[] = []
  let any = false
  for await (const row of rows) {
    any = true
    if (output.structured) output.dataLine(dumpRow(row, keysOnly))
    else if (output.format === 'name') output.line(nameOfKey(row.keyBytes))
    else {
      batch.push(row)
      if (batch.length === TABLE_ROWS) {
        printTable(output, batch, keysOnly, fields)
        batch = []
      }
    }
  }
  if (!output.structured && output.format !== 'name' && (batch.length > 0 || !any)) {
    printTable(output, batch, keysOnly, fields)
  }
}

export function printTable(
  output: Output,
  rows: readonly KeyedEntry[],
  keysOnly: boolean,
  fields: readonly string[],
): void {
  const indexed = fields.map((title): Column<KeyedEntry> => ({
    title: printable(title),
    text: (row) => fieldCell(row.value, title),
  }))
  const value: Column<KeyedEntry> = {
    title: 'value',
    text: (row) => valueCell(row.value),
  }
  output.list({
    rows,
    columns: [
      { title: 'key', text: (row) => nameOfKey(row.keyBytes) },
      ...(keysOnly ? [] : [...indexed, value]),
      { title: 'written', text: (row) => formatTimestamp(row.timestamp), wide: true },
      { title: 'version', text: (row) => String(row.timestamp), right: true, wide: true },
      { title: 'author', text: (row) => row.author, wide: true },
      { title: 'expires', text: (row) => formatTimestamp(row.expiry), wide: true },
    ],
    data: (row) => dumpRow(row, keysOnly),
    name: (row) => nameOfKey(row.keyBytes),
    empty: 'no keys',
  })
}
