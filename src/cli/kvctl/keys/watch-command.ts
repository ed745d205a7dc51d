/** `kvctl watch`: streams change events, one per line, until it is interrupted. */
import type { KvctlCommand } from '../common/command.ts'
import { printable } from '../../../base/printable.ts'
import type {
  SyncedWatchEvent,
  WatchChange,
  WatchOptions,
  WatchProgress,
} from '../../../client/index.ts'
import { bytesOfBase64, jsonOfKey } from '../../../syntax/exact-json.ts'
import { usageError } from '../../../base/exit.ts'
import { keyOfArgument, nameOfKey } from '../../../syntax/key-names.ts'
import type { Output } from '../output/output.ts'
import { partitionField } from '../../../client/api/options/partition-option.ts'
import { partitionFlag, partitionOption, type PartitionFlag } from './partition-flag.ts'
import { keysOfCollection } from './stored-collections.ts'
import { formatTimestamp, parseTime } from '../../../syntax/times.ts'
import { displayValue, jsonOfValue } from '../../../syntax/values.ts'
import { parseCount, parseDuration } from '../../../syntax/units.ts'

interface WatchFlags extends PartitionFlag {
  readonly collection?: string
  readonly prefix?: string
  readonly partitionOf?: string
  readonly progressInterval?: string
  readonly initial?: boolean
  readonly from?: string
  readonly limit?: string
  readonly progress?: boolean
}

export function addWatchCommand(program: KvctlCommand): void {
  program
    .command('watch [key]')
    .description('stream changes to a key, a prefix, a partition or the whole keyspace')
    .option('--prefix <prefix>', 'watch all keys with this prefix')
    .option('--collection <name>', 'watch all keys of this collection')
    .addOption(partitionFlag())
    .option('--partition-of <key>', 'watch only the partition of this key')
    .option(
      '--initial',
      'first print the current rows and a line that says "synced"; also print expiries',
    )
    .option(
      '--from <token|timestamp>',
      'start after this point instead of now: a token from -o json, or a time (-5m, a date, a timestamp)',
    )
    .option('--limit <events>', 'exit after this many events')
    .option(
      '--progress',
      'also print the resolved timestamp (all events up to it are delivered) about once per second',
    )
    .option(
      '--progress-interval <duration>',
      'advance the resolved timestamp of idle shards this often, from 1s to 30s (the default); implies --progress',
    )
    .epilog(
      `
The versions of a key arrive in the order in which they were written. The watch resumes after a
broken connection or a node failure, and may then repeat some events. With -o json, each line has a
resume token: --from TOKEN continues after that line on any node without a gap, but may repeat
recent events.

If the history is no longer retained, the watch fails with SNAPSHOT_TOO_OLD; start a new one with
--initial for the current rows. With --initial, the expiry of a value is printed as a delete.

Examples:
  kvctl watch greeting
  kvctl watch --prefix user: --initial -o json
  kvctl watch --prefix user: --from=-5m
  kvctl watch --partition-of '{user:17}' --progress-interval 2s`,
    )
    .run(async (session, key: string | undefined, flags: WatchFlags) => {
      const limit = flags.limit === undefined ? Infinity : parseCount(flags.limit, '--limit')
      const kv = await session.kv()
      const options = watchOptions(key, flags, kv.dispatcher.clusterClock.now())
      const keys = await keysOfCollection(session, flags.collection, key ?? flags.prefix)
      const events = kv.watch({
        ...options,
        ...keys,
        ...partitionField(kv.core, partitionOption(flags)),
        initial: flags.initial === true,
      })
      let printed = 0
      for await (const event of events) {
        printEvent(session.output, event)
        if ('key' in event && ++printed >= limit) return
      }
    })
}

function watchOptions(key: string | undefined, flags: WatchFlags, now: number): WatchOptions {
  if (key !== undefined && flags.prefix !== undefined) {
    throw usageError('specify a key or --prefix, not both')
  }
  const { partitionOf, progressInterval } = flags
  if (key !== undefined && (partitionOf ?? flags.partition) !== undefined) {
    throw usageError(`specify a key or --partition${partitionOf ? '-of' : ''}, not both`)
  }
  const from = flags.from === undefined ? undefined : fromOf(flags.from, now)
  if (flags.initial === true && typeof from === 'number') {
    throw usageError('--initial starts now, so --from can only be a token')
  }
  return {
    ...(partitionOf === undefined ? {} : { partitionOf: keyOfArgument(partitionOf) }),
    ...(progressInterval === undefined ? {} : { progressIntervalMs: intervalOf(progressInterval) }),
    ...(key === undefined ? {} : { key: keyOfArgument(key) }),
    ...(flags.prefix === undefined ? {} : { prefix: keyOfArgument(flags.prefix) }),
    ...(from === undefined ? {} : { from }),
    ...(flags.progress === true ? { progress: true } : {}),
  }
}

function intervalOf(text: string): number {
  const ms = parseDuration(text)
  if (ms < 1_000 || ms > 30_000) throw usageError('--progress-interval must be from 1s to 30s')
  return ms
}

/** Tokens are base64 and never start like a time. */
function fromOf(text: string, now: number): Uint8Array | number {
  if (text === '') throw usageError('--from is empty; omit it to start now')
  return /^-?\d/.test(text) ? parseTime(text, now) : bytesOfBase64(text)
}

function printEvent(output: Output, event: SyncedWatchEvent): void {
  if (output.structured) output.dataLine(eventData(event))
  else if (event.type === 'progress') {
    output.line(output.paint('dim', progressLine(event)))
  } else if (event.type === 'synced') {
    // Every line of this format is a key.
    if (output.format === 'name') return
    output.line(output.paint('dim', `${formatTimestamp(event.timestamp)}  synced`))
  } else if (output.format === 'name') output.line(nameOfKey(event.keyBytes))
  else output.line(changeLine(output, event))
}

function progressLine({ resolved, uncovered = [] }: WatchProgress): string {
  const shards = uncovered.map(({ shard }) => shard)
  const waiting =
    shards.length === 0 ? '' : `; waiting for shards without a leader: ${shards.join(' ')}`
  return resolved === 0
    ? `no resolved timestamp yet${waiting}`
    : `all events up to ${formatTimestamp(resolved)} delivered${waiting}`
}

function changeLine(output: Output, event: WatchChange): string {
  const { type, keyBytes, value, timestamp, author } = event
  const what = output.paint(type === 'put' ? 'green' : 'red', type.padEnd(6))
  const parts = [output.paint('dim', formatTimestamp(timestamp)), what, nameOfKey(keyBytes)]
  if (value !== undefined) parts.push(displayValue(value))
  if (event.expired) parts.push(output.paint('dim', 'expired'))
  else if (event.expiry !== 0)
    parts.push(output.paint('dim', `until ${formatTimestamp(event.expiry)}`))
  if (author !== '') parts.push(output.paint('dim', `by ${printable(author)}`))
  return parts.join('  ')
}

function eventData(event: SyncedWatchEvent): object {
  const token = Buffer.from(event.token).toString('base64')
  if (event.type === 'progress' || event.type === 'synced') return { ...event, token }
  const { type, timestamp, author, expiry, value } = event
  return {
    type,
    key: jsonOfKey(event.keyBytes),
    ...(value === undefined ? {} : { value: jsonOfValue(value) }),
    timestamp,
    author,
    ...(expiry === 0 ? {} : { expiry }),
    ...(event.expired && { expired: true }),
    token,
  }
}
