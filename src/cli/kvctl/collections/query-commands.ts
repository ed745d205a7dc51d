/** `kvctl query` and `kvctl count`: select the documents of a collection by an index. */
import type { KvctlCommand } from '../common/command.ts'
import { usageError } from '../../../base/exit.ts'
import type { QueryFilter } from '../../../client/index.ts'
import { fieldValueOf } from '../../../syntax/field-values.ts'
import { keyOfArgument } from '../../../syntax/key-names.ts'
import { parseCount } from '../../../syntax/units.ts'
import { printRows } from '../keys/scan-command.ts'
import { repeated } from '../keys/write-flags.ts'

interface FilterFlags {
  readonly equals?: readonly string[]
  readonly gt?: string
  readonly gte?: string
  readonly lt?: string
  readonly lte?: string
  readonly startsWith?: string
  readonly limit?: string
}

interface QueryFlags extends FilterFlags {
  readonly reverse?: boolean
  readonly keysOnly?: boolean
}

interface CountFlags extends FilterFlags {
  readonly prefix?: string
}

const BOUNDS = ['gt', 'gte', 'lt', 'lte'] as const
const VALUES_HELP = `A value is JSON, or else a string: 42 is a number, '"42"' and ada are strings, and null also
selects a missing field.`

export function addQueryCommand(program: KvctlCommand): void {
  const query = program
    .command('query <collection> <index>')
    .description('list the documents of a collection in the order of an index')
  addFilterFlags(query)
    .option('--reverse', 'descending order')
    .option('--limit <rows>', 'maximum number of rows')
    .option('--keys-only', 'do not fetch values')
    .epilog(
      `
${VALUES_HELP} With -o json, each row is one line that "kvctl load" accepts.

Examples:
  kvctl query issues mine --equals ada --equals open --reverse --limit 20
  kvctl query issues byVotes --gte 10 -o json`,
    )
    .run(async (session, collection: string, index: string, flags: QueryFlags) => {
      const { reverse = false, keysOnly = false } = flags
      const options = { ...filterOf(flags), ...limitOf(flags), reverse, keysOnly }
      const kv = await session.kv()
      await printRows(session.output, kv.queryAll(collection, index, options), keysOnly)
    })
}

export function addCountCommand(program: KvctlCommand): void {
  const count = program
    .command('count [collection] [index]')
    .description('count the documents that a query selects, or the keys with a prefix')
    .option('--prefix <prefix>', 'without an index: count only the keys with this prefix')
  addFilterFlags(count)
    .option('--limit <rows>', 'stop counting at this number')
    .epilog(
      `
${VALUES_HELP}

Examples:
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
        const [filter, limit] = [filterOf(flags), limitOf(flags)]
        const isByIndex = collection !== undefined || Object.keys(filter).length > 0
        if (isByIndex && (index === undefined || flags.prefix !== undefined)) {
          throw usageError('specify either a collection and one of its indexes, or only --prefix')
        }
        const kv = await session.kv()
        const counted = isByIndex
          ? await kv.count(collection!, index!, { ...filter, ...limit })
          : await kv.count({ prefix: keyOfArgument(flags.prefix ?? ''), ...limit })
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
}

function filterOf(flags: FilterFlags): QueryFilter {
  const { equals, startsWith } = flags
  const bounds = BOUNDS.flatMap((name) =>
    flags[name] === undefined ? [] : [[name, fieldValueOf(flags[name])] as const],
  )
  return {
    ...(equals !== undefined && { equals: equals.map(fieldValueOf) }),
    ...Object.fromEntries(bounds),
    ...(startsWith !== undefined && { startsWith }),
  }
}

function limitOf({ limit }: FilterFlags): { readonly limit?: number } {
  return limit === undefined ? {} : { limit: parseCount(limit, '--limit') }
}
