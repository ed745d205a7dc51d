/** `kvctl watch`: what changes, a line an event, until it is interrupted. */
import type { Command } from 'commander'
import { printable } from '../../base/printable.ts'
import type { WatchChange, WatchEvent, WatchOptions, WatchProgress } from '../../client/index.ts'
import { bytesOfBase64, jsonOfKey } from './exact-json.ts'
import { usageError } from './exit.ts'
import { keyOfArgument, nameOfKey } from './key-names.ts'
import type { Output } from './output.ts'
import type { RunCommand } from './session.ts'
import { formatTimestamp, parseTime } from './times.ts'
import { displayValue, jsonOfValue } from './values.ts'
import { parseCount } from './units.ts'

interface WatchFlags {
  readonly prefix?: string
  readonly from?: string
  readonly limit?: string
  readonly progress?: boolean
}

export function addWatchCommand(program: Command, run: RunCommand): void {
  program
    .command('watch [key]')
    .description('print what changes: of a key, of a prefix, or of everything')
    .option('--prefix <prefix>', 'all keys with this prefix')
    .option(
      '--from <token|timestamp>',
      'begin behind this, not now: a token of -o json, or a time (-5m, a date, a timestamp)',
    )
    .option('--limit <events>', 'end after this many events')
    .option('--progress', 'also print, about once a second, up to when everything has come')
    .addHelpText(
      'after',
      `
Versions of one key come in the order in which they were written. When the connection breaks, or a node dies, the watch goes
on; some events may then come again. With -o json each line has a token: --from TOKEN goes on after that line, on any node, without
a gap; events that came together with that line come again.
If history does not go back so far, the error is SNAPSHOT_TOO_OLD: watch from now on, and scan for the present values.
There is no event when a value expires: the line of its put says when it will.

Examples:
  kvctl watch greeting
  kvctl watch --prefix user: -o json
  kvctl watch --prefix user: --from=-5m`,
    )
    .action((key: string | undefined, flags: WatchFlags, self: Command) =>
      run(self, async (session) => {
        const limit = flags.limit === undefined ? Infinity : parseCount(flags.limit, '--limit')
        const kv = await session.kv()
        const options = watchOptions(key, flags, kv.dispatcher.clusterClock.now())
        let printed = 0
        for await (const event of kv.watch(options)) {
          printEvent(session.output, event)
          if (event.type !== 'progress' && ++printed >= limit) return
        }
      }),
    )
}

function watchOptions(key: string | undefined, flags: WatchFlags, now: number): WatchOptions {
  if (key !== undefined && flags.prefix !== undefined) {
    throw usageError('give a key or --prefix, not both')
  }
  return {
    ...(key === undefined ? {} : { key: keyOfArgument(key) }),
    ...(flags.prefix === undefined ? {} : { prefix: keyOfArgument(flags.prefix) }),
    ...(flags.from === undefined ? {} : { from: fromOf(flags.from, now) }),
    ...(flags.progress === true ? { progress: true } : {}),
  }
}

/** Tokens are base64, and never begin like a time. */
function fromOf(text: string, now: number): Uint8Array | number {
  if (text === '') throw usageError('--from is empty; leave it out to begin now')
  return /^-?\d/.test(text) ? parseTime(text, now) : bytesOfBase64(text)
}

function printEvent(output: Output, event: WatchEvent): void {
  if (output.structured) output.dataLine(eventData(event))
  else if (event.type === 'progress') {
    output.line(output.paint('dim', progressLine(event)))
  } else if (output.format === 'name') output.line(nameOfKey(event.keyBytes))
  else output.line(changeLine(output, event))
}

function progressLine({ resolved, uncovered = [] }: WatchProgress): string {
  const shards = uncovered.map(({ shard }) => shard)
  const waiting =
    shards.length === 0
      ? ''
      : `; nothing comes now from shards without a leader: ${shards.join(' ')}`
  return resolved === 0
    ? `up to when everything has come is not known yet${waiting}`
    : `everything up to ${formatTimestamp(resolved)} has come${waiting}`
}

function changeLine(output: Output, event: WatchChange): string {
  const { type, keyBytes, value, timestamp, author } = event
  const what = output.paint(type === 'put' ? 'green' : 'red', type.padEnd(6))
  const parts = [output.paint('dim', formatTimestamp(timestamp)), what, nameOfKey(keyBytes)]
  if (value !== undefined) parts.push(displayValue(value))
  if (event.expiry !== 0) parts.push(output.paint('dim', `until ${formatTimestamp(event.expiry)}`))
  if (author !== '') parts.push(output.paint('dim', `by ${printable(author)}`))
  return parts.join('  ')
}

function eventData(event: WatchEvent): object {
  const token = Buffer.from(event.token).toString('base64')
  if (event.type === 'progress') return { ...event, token }
  const { type, timestamp, author, expiry, value } = event
  return {
    type,
    key: jsonOfKey(event.keyBytes),
    ...(value === undefined ? {} : { value: jsonOfValue(value) }),
    timestamp,
    author,
    ...(expiry === 0 ? {} : { expiry }),
    token,
  }
}
