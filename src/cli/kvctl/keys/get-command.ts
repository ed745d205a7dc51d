/** `kvctl get`: prints the value of a key and, optionally, its metadata. */
import type { KvctlCommand } from '../common/command.ts'
import type { KeyInput, Reading } from '../../../client/index.ts'
import { contextText } from './conflict-text.ts'
import { clockText, entryData, notFound } from './entry-data.ts'
import { usageError } from '../../../base/exit.ts'
import { jsonOfKey } from '../../../syntax/exact-json.ts'
import { keyOfArgument, nameOfKey } from '../../../syntax/key-names.ts'
import type { Output } from '../output/output.ts'
import { AT_FLAG, readOptions, STALE_FLAG, type ReadFlags } from './read-flags.ts'
import { runTraced, TRACE_FLAG, type TraceFlags, type TraceSpan } from './trace.ts'
import { formatTimestamp } from '../../../syntax/times.ts'
import { displayValue, plainValue, rawValue } from '../../../syntax/values.ts'

interface GetFlags extends ReadFlags, TraceFlags {
  readonly meta?: boolean
  readonly context?: boolean
  readonly raw?: boolean
  readonly allowMissing?: boolean
}

export function addGetCommand(program: KvctlCommand): void {
  program
    .command('get <key>')
    .description('print the value of a key (exit code 3 if not found)')
    .option('--meta', 'also print the write timestamp, author and expiry')
    .option('--context', 'also print the context for a later put, and its version vector')
    .option(
      '--allow-missing',
      'if the key has no value, print only a context with which to create it',
    )
    .option('--raw', 'print only the raw bytes of the value, for files and pipes')
    .option(...AT_FLAG)
    .option(...STALE_FLAG)
    .option(...TRACE_FLAG)
    .epilog(
      `
Examples:
  kvctl get greeting
  kvctl get greeting --stale 5s       from any replica, at most 5 seconds old
  kvctl get greeting --meta
  kvctl get greeting --context
  kvctl get greeting -o json          all metadata, including the context
  kvctl get photo --raw > me.jpg
  kvctl get greeting --at -5m         as it was five minutes ago
  kvctl get greeting --at 2026-01-31T12:00:00Z`,
    )
    .run(async (session, name: string, flags: GetFlags) => {
      const key = keyOfArgument(name)
      checkRaw(flags, session.output)
      const kv = await session.kv()
      const { output } = session
      const options = readOptions(kv, flags)
      const get = async (): Promise<Reading> => {
        const entry = await (flags.allowMissing === true
          ? kv.read(key, options)
          : kv.get(key, options))
        if (entry === undefined) throw notFound(key)
        return entry
      }
      await runTraced({ ...flags, output, dispatcher: kv.dispatcher }, get, (entry, trace) =>
        printEntry(output, key, entry, flags, trace),
      )
    })
}

function checkRaw({ raw, meta, context, trace, allowMissing }: GetFlags, { format }: Output): void {
  if (raw === true && allowMissing === true)
    throw usageError('--raw cannot be combined with --allow-missing')
  if (raw === true && trace === true) throw usageError('--raw cannot be combined with --trace')
  if (raw === true && (meta === true || context === true || format !== 'table')) {
    throw usageError('--raw cannot be combined with --meta, --context or -o')
  }
}

function printEntry(
  output: Output,
  key: KeyInput,
  { value, ...version }: Reading,
  flags: GetFlags,
  trace?: TraceSpan,
): void {
  if (value === undefined) {
    const context = contextText(version.context)
    if (output.structured) output.data({ key: jsonOfKey(key), context, ...(trace && { trace }) })
    else if (output.format === 'name') output.line(nameOfKey(key))
    else
      output.fields([
        ['value', '(no value)'],
        ['context', context],
      ])
    return
  }
  const entry = { ...version, value }
  if (flags.raw === true) output.raw(rawValue(entry.value))
  else if (output.structured) output.data({ ...entryData(key, entry), ...(trace && { trace }) })
  else if (output.format === 'name') output.line(nameOfKey(key))
  else if (flags.meta === true || flags.context === true || output.format === 'wide') {
    output.fields([
      ['value', displayValue(entry.value)],
      ['written', `${formatTimestamp(entry.timestamp)} (${entry.timestamp})`],
      ['author', entry.author],
      ['expires', formatTimestamp(entry.expiry)],
      ['clock', clockText(entry.context)],
      ['context', contextText(entry.context)],
    ])
  } else output.plain(plainValue(entry.value))
}
