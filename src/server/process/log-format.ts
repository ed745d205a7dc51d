/**
 * Formats a log entry as one line of JSON. Whatever text an entry carries, the line is of bounded
 * length, contains no secret, and has no character that a terminal would interpret.
 */
import { pino } from 'pino'
import { printableJson } from '../../base/printable.ts'
import { isSecret, REDACTED } from '../../base/redacted.ts'
import { truncated } from '../../base/text.ts'
import type { LogOutput } from './log-output.ts'

type Level = 'debug' | 'info' | 'warn' | 'error' | 'fatal'
type Fields = Readonly<Record<string, unknown>>
/** The id of this node; undefined until it has joined. */
type Self = number | undefined

export interface LogEntry {
  readonly level: Level
  readonly message: string
  readonly fields?: Fields | undefined
}

/** Below journald's LineMax of 48 KiB, beyond which it splits a line. */
export const LINE_BYTES_MAX = 32 * 1024
/** Limits on the length of a text, in code units. The next applies if the line is too long. */
const TEXT_LIMITS = [2048, 256]
const ITEMS_MAX = 32
const DEPTH_MAX = 5

/** syslog priorities, as in sd-daemon(3). */
const PRIORITIES: Record<Level, number> = { debug: 7, info: 6, warn: 4, error: 3, fatal: 2 }

/** Fields that would hold user data. */
const USER_DATA = /^(keys?|values?|prefix|actor)$/

/** journald removes the prefix from the line, and stores it as the priority. */
export function withPriority({ isJournal }: LogOutput, level: Level, line: string): string {
  return isJournal === true ? `<${PRIORITIES[level]}>${line}` : line
}

export class LogFormat {
  private written = ''
  private readonly logger = pino(
    // The default serializer of `err` would treat the copy of an exception as an exception again.
    { level: 'debug', base: null, serializers: { err: (copy: unknown) => copy } },
    { write: (text) => (this.written = text) },
  )

  /** Ends with a line feed. */
  line(node: Self, entry: LogEntry): string {
    return this.fitted(node, entry, false)
  }

  /**
   * The line for a reader who may not see the data, without a line feed. The message of an
   * exception is left out, because it may quote a key or a value.
   */
  shareable(node: Self, entry: LogEntry): string {
    // So may the error of the decoder that rejected a frame.
    const hidden = entry.message === 'malformed-frame' ? { reason: REDACTED } : {}
    return this.fitted(node, { ...entry, fields: { ...entry.fields, ...hidden } }, true).trimEnd()
  }

  private fitted(node: Self, entry: LogEntry, hidesData: boolean): string {
    for (const textMax of TEXT_LIMITS) {
      const fields = copyOf(entry.fields ?? {}, { textMax, hidesData }, 0) as Fields
      const line = this.json(node, { ...entry, fields }, textMax)
      if (Buffer.byteLength(line) <= LINE_BYTES_MAX) return line
    }
    return this.json(node, { ...entry, fields: { fieldsOmitted: true } }, TEXT_LIMITS[0]!)
  }

  private json(node: Self, { level, message, fields }: LogEntry, textMax: number): string {
    const all = Object.assign({ node }, fields, { node })
    this.logger[level](all, isSecret('', message) ? REDACTED : truncated(message, textMax))
    return printableJson(this.written)
  }
}

interface CopyOptions {
  readonly textMax: number
  readonly hidesData: boolean
}

function copyOf(value: unknown, options: CopyOptions, depth: number): unknown {
  if (typeof value === 'string') return truncated(value, options.textMax)
  if (typeof value !== 'object' || value === null) return value
  if (value instanceof Uint8Array) return `(${value.length} bytes)`
  if (depth === DEPTH_MAX) return '…'
  const copy = (name: string, item: unknown): unknown =>
    isSecret(name, item) || (options.hidesData && USER_DATA.test(name))
      ? REDACTED
      : copyOf(item, options, depth + 1)
  if (Array.isArray(value)) {
    const rest = value.length > ITEMS_MAX ? [`… ${value.length - ITEMS_MAX} more`] : []
    return [...value.slice(0, ITEMS_MAX).map((item) => copy('', item)), ...rest]
  }
  const fields = value instanceof Error ? errorFields(value, options) : value
  const entries = Object.entries(fields)
  const omitted = entries.splice(ITEMS_MAX).length
  if (omitted > 0) entries.push(['…', `${omitted} more`])
  return Object.fromEntries(entries.map(([name, item]) => [name, copy(name, item)]))
}

function errorFields(error: Error, { textMax, hidesData }: CopyOptions): object {
  const { stack = '', message } = error
  // The stack starts with the message, which may itself contain lines that look like frames.
  const start = stack.indexOf(message)
  const frames = start < 0 ? [] : (stack.slice(start + message.length).match(/^ +at .*$/gm) ?? [])
  if (hidesData) return { type: error.name, stack: frames.join('\n') }
  const serialized = pino.stdSerializers.err(error)
  if (message.length <= textMax / 2) return serialized
  // A long message must not push the frames out of the truncated stack.
  return { ...serialized, stack: [truncated(message, textMax / 8), ...frames].join('\n') }
}
