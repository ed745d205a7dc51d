/** `kvctl put`: sets the value of a key, from the command line or a file. */
import type { KvctlCommand } from '../common/command.ts'
import type { PutOptions, RingKvClient } from '../../../client/index.ts'
import { usageError } from '../../../base/exit.ts'
import { keyOfArgument } from '../../../syntax/key-names.ts'
import { readInput, readText } from '../../../syntax/strict-text.ts'
import { parseTime } from '../../../syntax/times.ts'
import { parseDuration } from '../../../syntax/units.ts'
import { parseValue, statesType, type ValueFlags } from '../../../syntax/values.ts'
import { expiryProblem } from '../../../versions/expiry.ts'
import { objectTextCheck } from './stored-collections.ts'
import { runTraced, TRACE_FLAG, type TraceFlags } from './trace.ts'
import {
  addOverwriteFlags,
  addValueFlags,
  overwriteOptions,
  parseMergeRules,
  repeated,
  type OverwriteFlags,
} from './write-flags.ts'
import { printWrite } from './write-result.ts'

interface PutFlags extends ValueFlags, OverwriteFlags, TraceFlags {
  readonly ifAbsent?: boolean
  readonly ttl?: string
  readonly expires?: string
  readonly fromFile?: string
  readonly merge?: readonly string[]
}

export function addPutCommand(program: KvctlCommand): void {
  const command = program
    .command('put <key> [value]')
    .description(
      'set the value of a key (as text unless --int, --bytes, --json or --document is given)',
    )
  addValueFlags(command)
    .option(
      '--document',
      'the value is a JSON document, even if it is a string, an integer or an array',
    )
    .option('--text', 'the value is text, even if it looks like a JSON object in a collection')
  addOverwriteFlags(command)
    .option(
      '--merge <path=rule>',
      'how to merge a field of a document: counter, max, lww, atomic, set, list, position or key:NAME (repeatable); =counter adds up the changes of an integer',
      repeated,
    )
    .option('--if-absent', 'write only if the key does not exist (otherwise exit code 4)')
    .option('--ttl <duration>', 'expire the value after this duration, e.g. 10s, 5m, 2h or 7d')
    .option('--expires <time>', 'expire the value at this time: a date, or microseconds since 1970')
    .option(
      '--from-file <path>',
      'read the value from a file (- for standard input): UTF-8 text, or raw bytes with --bytes',
    )
    .option(...TRACE_FLAG)
    .epilog(
      `
Examples:
  kvctl put greeting hello
  kvctl put answer 42 --int
  kvctl put tags '["a","b",3]' --json
  kvctl put user:1 '{"name":"Ada","height":1.65}' --json
  kvctl put cart --from-file cart.json --json --context AQAG… --merge '/items/*/qty=counter'
  kvctl put lock:job me --if-absent --ttl 30s
  kvctl put offer 42 --int --expires 2027-01-31T12:00:00Z
  kvctl put doc "$(cat doc.txt)" --context AQAG… --on-conflict text
  kvctl put photo --from-file me.jpg --bytes      read it back with: kvctl get photo --raw
  kvctl put note -- --starts-with-dashes`,
    )
    .run(async (session, name: string, text: string | undefined, flags: PutFlags) => {
      const key = keyOfArgument(name)
      const value = putValue(text, flags)
      const kv = await session.kv()
      if (!statesType(flags)) await objectTextCheck(session)(key, value)
      const options: PutOptions = {
        ...overwriteOptions(flags),
        ...(flags.merge === undefined ? {} : { merge: parseMergeRules(flags.merge) }),
        ...(flags.ifAbsent === true ? { ifAbsent: true } : {}),
        ...(flags.ttl === undefined ? {} : { ttlMs: parseDuration(flags.ttl) }),
        ...(flags.expires === undefined ? {} : { expiry: parseExpiry(flags.expires, kv) }),
      }
      const { output } = session
      await runTraced(
        { ...flags, output, dispatcher: kv.dispatcher },
        () => kv.put(key, value, options),
        (result, trace) => printWrite(output, key, result, trace),
      )
    })
}

/** The client validates the paths and rules. */
function parseExpiry(text: string, kv: RingKvClient): number {
  const now = kv.dispatcher.clusterClock.now()
  const expiry = parseTime(text, now)
  if (expiry <= now) throw usageError(expiryProblem(expiry) ?? `--expires ${text} is in the past`)
  return expiry
}

function putValue(text: string | undefined, flags: PutFlags): ReturnType<typeof parseValue> {
  if (flags.fromFile === undefined) {
    if (text === undefined) throw usageError('specify a value or --from-file')
    return parseValue(text, flags)
  }
  if (text !== undefined) throw usageError('specify a value or --from-file, not both')
  if (flags.bytes === true && (flags.text ?? flags.int ?? flags.json ?? flags.document) !== true)
    return readInput(flags.fromFile)
  // Text is stored exactly, but JSON cannot start with a byte order mark.
  if (flags.json ?? flags.document) return parseValue(readText(flags.fromFile), flags)
  const advice = 'add --bytes to store it as raw bytes'
  return parseValue(readText(flags.fromFile, { advice, ignoreBOM: true }), flags)
}
