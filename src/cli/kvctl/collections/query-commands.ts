/** `kvctl query` and `kvctl count`: select the documents of a collection by an index. */
import type { KvctlCommand } from '../common/command.ts'
import { usageError } from '../../../base/exit.ts'
import { FilterReader } from '../../../model/filter-reader.ts'
import type { CountOptions, QueryFilter } from '../../../client/index.ts'
import { filterOf, type FilterTexts } from '../../../syntax/field-values.ts'
import { keyOfArgument } from '../../../syntax/key-names.ts'
import { parseCount } from '../../../syntax/units.ts'
import type { CliSession } from '../common/session.ts'
import { partitionFlag, partitionOption, type PartitionFlag } from '../keys/partition-flag.ts'
import { printRows } from '../keys/scan-command.ts'
import { keysOfCollection, storedCollections } from '../keys/stored-collections.ts'
import { repeated } from '../keys/write-flags.ts'
import { printLiveResult } from './live-results.ts'

interface FilterFlags extends FilterTexts, PartitionFlag {
  readonly limit?: string
}

interface QueryFlags extends FilterFlags {
  readonly reverse?: boolean
  readonly keysOnly?: boolean
  readonly watch?: boolean
}

interface CountFlags extends FilterFlags {
  readonly prefix?: string
}

const FILTER_FLAGS = ['equals', 'gt', 'gte', 'lt', 'lte', 'startsWith'] as const
const VALUES_HELP = `A value is read by the type of its field. A time is ISO 8601 (in UTC unless it has an offset), now,
or relative, such as -1h or +7d. Without a type, a value is JSON, or else a string: 42 is a number,
'"42"' and ada are strings. --equals null also selects a missing field.`

export function addQueryCommand(program: KvctlCommand): void {
  const query = program
    .command('query <collection> <index>')
    .description('list the documents of a collection in the order of an index')
    .showHelpAfterError('name the collection and its index as in "kvctl query issues mine"')
  addFilterFlags(query)
    .option('--reverse', 'descending order')
    .option('--limit <rows>', 'maximum number of rows')
    .option('--keys-only', 'do not fetch values')
    .option('--watch', 'print the result again whenever it changes, until interrupted')
    .epilog(
      `
${VALUES_HELP}

The table has a column for each field of the index. Without an index, use "kvctl scan --collection issues".
With -o json, each row is one line that "kvctl load" accepts.

With --watch, the limit is 100 by default and at most 10,000, and a relative time is fixed at the
start. With -o json, each result is then one line with its rows, and the keys that were added,
changed and removed.

Examples:
  kvctl query issues mine --equals ada --equals open --reverse --limit 20
  kvctl query issues mine --equals ada --limit 20 --watch
  kvctl query orders byDate --partition ada
  kvctl query issues byVotes --gte 10 -o json
  kvctl query issues byAge --gte 2026-03-01 --lt -1h`,
    )
    .run(async (session, collection: string, index: string, flags: QueryFlags) => {
      const { reverse = false, keysOnly = false } = flags
      const options = { ...scopeOf(flags), reverse, keysOnly }
      const kv = await session.kv()
      const { fields, filter } = await selectionOf(session, collection, index, flags)
      if (flags.watch === true) {
        const handle = await kv.collection(collection)
        for await (const result of handle.watchQuery(index, {
          ...filter,
          ...scopeOf(flags),
          reverse,
        }))
          printLiveResult(session.output, result, keysOnly, fields)
        return
      }
      const rows = kv.queryAll(collection, index, { ...filter, ...options })
      await printRows(session.output, rows, keysOnly, fields)
    })
}

export function addCountCommand(program: KvctlCommand): void {
  const count = program
    .command('count [collection] [index]')
    .description('count the documents that a query selects, or the keys of a collection or prefix')
    .showHelpAfterError('name a collection as in "kvctl count issues"')
    .option('--prefix <prefix>', 'without an index: count only the keys with this prefix')
  addFilterFlags(count)
    .option('--limit <rows>', 'stop counting at this number')
    .epilog(
      `
${VALUES_HELP}

A count takes as long as it needs, unless you set --timeout.

Examples:
  kvctl count issues
  kvctl count issues mine --equals ada --equals open
  kvctl count --prefix session: --limit 1000`,
    )
    .run(
      async (
        session,
        collection: string | undefined,
        index: string | undefined,
        flags: CountFlags,
      ) => {
        const isLimited = program.getOptionValueSource('timeout') === 'cli'
        const scope = { ...scopeOf(flags), ...(isLimited && { timeoutMs: session.timeoutMs }) }
        const isByIndex = index !== undefined || FILTER_FLAGS.some((name) => name in flags)
        if (isByIndex && (index === undefined || flags.prefix !== undefined)) {
          throw usageError('a filter needs a collection and one of its indexes, and no --prefix')
        }
        const kv = await session.kv()
        const selection = isByIndex && (await selectionOf(session, collection!, index!, flags))
        const keys = isByIndex ? {} : await keysOfCollection(session, collection, flags.prefix)
        const counted = selection
          ? await kv.count(collection!, index!, { ...selection.filter, ...scope })
          : await kv.count({ prefix: keyOfArgument(flags.prefix ?? ''), ...keys, ...scope })
        if (session.output.structured) session.output.data({ count: counted })
        else session.output.line(String(counted))
      },
    )
}

function addFilterFlags(command: KvctlCommand): KvctlCommand {
  return command
    .option('--equals <value>', 'the value of the next field of the index (repeatable)', repeated)
    .option('--gt <value>', 'the field after those is above this value')
    .option('--gte <value>', 'that field is at least this value')
    .option('--lt <value>', 'that field is below this value')
    .option('--lte <value>', 'that field is at most this value')
    .option('--starts-with <text>', 'that field is a string that starts with this text')
    .addOption(partitionFlag())
}

/** The fields of the index, and the filter as their types read it. */
async function selectionOf(
  session: CliSession,
  collection: string,
  index: string,
  flags: FilterFlags,
): Promise<{ readonly fields: readonly string[]; readonly filter: QueryFilter }> {
  const stored = (await storedCollections(session)).find(({ name }) => name === collection)
  const spec = stored?.indexes.find(({ name }) => name === index)
  const reader = new FilterReader(spec, Date.now())
  const filter = filterOf(flags, reader)
  reader.check()
  return { fields: spec?.fields ?? [], filter }
}

function scopeOf(flags: FilterFlags): Pick<CountOptions, 'limit' | 'partition'> {
  const { limit } = flags
  return {
    ...partitionOption(flags),
    ...(limit !== undefined && { limit: parseCount(limit, '--limit') }),
  }
}
