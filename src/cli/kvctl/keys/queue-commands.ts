/** `kvctl list pop`, `length` and `range`. */
import type { KvctlCommand } from '../common/command.ts'
import { quoted } from '../../../base/printable.ts'
import type { KeyInput, Scalar } from '../../../client/index.ts'
import { CliError, EXIT_NOT_FOUND, usageError } from '../../../base/exit.ts'
import type { Output } from '../output/output.ts'
import { jsonOfKey } from '../../../syntax/exact-json.ts'
import { keyOfArgument, nameOfKey } from '../../../syntax/key-names.ts'
import { parseCount, parseDuration } from '../../../syntax/units.ts'
import { jsonOfValue, plainValue } from '../../../syntax/values.ts'
import { AT_FLAG, readOptions, STALE_FLAG, type ReadFlags } from './read-flags.ts'

interface PopFlags {
  readonly back?: true
  readonly count: string
  readonly wait?: string | true
}

interface RangeFlags extends ReadFlags {
  readonly start: string
  readonly end?: string
}

export function addQueueCommands(list: KvctlCommand): void {
  addPop(list)
  addLength(list)
  addRange(list)
}

function addPop(list: KvctlCommand): void {
  list
    .command('pop <key>')
    .description('remove and print the first element of a list (exit code 3 if it is empty)')
    .option('--back', 'take from the end of the list')
    .option('--count <n>', 'take up to this many elements', '1')
    .option('--wait [duration]', 'wait this long for an element (default: without a limit)')
    .epilog('\nExamples:\n  kvctl list pop todo\n  kvctl list pop jobs --wait 30s')
    .run(async (session, keyName: string, flags: PopFlags) => {
      const key = keyOfArgument(keyName)
      const count = parseCount(flags.count, '--count')
      const waitMs = flags.wait === true ? Infinity : parseDuration(flags.wait ?? '0')
      const from = flags.back ? 'back' : 'front'
      const elements = await (await session.kv()).listPopMany(key, count, { from, waitMs })
      if (elements.length === 0)
        throw new CliError(EXIT_NOT_FOUND, `the list "${nameOfKey(key)}" is empty`)
      printElements(session.output, key, elements)
    })
}

function addLength(list: KvctlCommand): void {
  list
    .command('length <key>')
    .description('print the number of elements of a list (0 if the key has no value)')
    .option(...AT_FLAG)
    .option(...STALE_FLAG)
    .epilog('\nExample:\n  kvctl list length todo')
    .run(async (session, keyName: string, flags: ReadFlags) => {
      const key = keyOfArgument(keyName)
      const kv = await session.kv()
      const length = await kv.listLength(key, readOptions(kv, flags))
      if (session.output.structured) session.output.data({ key: jsonOfKey(key), length })
      else session.output.line(String(length))
    })
}

function addRange(list: KvctlCommand): void {
  list
    .command('range <key>')
    .description('print a part of a list')
    .option('--start <position>', 'position of the first element; -1 is the last of the list', '0')
    .option('--end <position>', 'position after the last element (default: the end of the list)')
    .option(...AT_FLAG)
    .option(...STALE_FLAG)
    .epilog(
      `\nExamples:\n  kvctl list range todo --end 10        the first ten\n  kvctl list range todo --start -10     the last ten`,
    )
    .run(async (session, keyName: string, flags: RangeFlags) => {
      const key = keyOfArgument(keyName)
      const positions = parsePositions(flags.start, flags.end)
      const kv = await session.kv()
      const elements = await kv.listRange(key, { ...positions, ...readOptions(kv, flags) })
      printElements(session.output, key, elements)
    })
}

export function parsePositions(start = '0', end?: string): { start: number; end?: number } {
  const parse = (text: string): number => {
    if (/^-?\d+$/.test(text)) return Number(text)
    throw usageError(`a position in a list must be an integer, not ${quoted(text)}`)
  }
  return { start: parse(start), ...(end === undefined ? {} : { end: parse(end) }) }
}

function printElements(output: Output, key: KeyInput, elements: readonly Scalar[]): void {
  if (output.structured) output.data({ key: jsonOfKey(key), value: jsonOfValue(elements) })
  else if (elements.length > 0) output.plain(plainValue(elements))
}
