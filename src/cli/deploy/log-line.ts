/** Parses and formats the lines of a node's log, which pino writes as JSON. */
import { levels } from 'pino'

/** The fields that pino adds to every line. */
const COMMON = ['level', 'time', 'msg']

export interface LogLine {
  /** The address of the node. */
  readonly node: string
  /** ISO 8601. Undefined for unstructured output, such as a crash report. */
  readonly time?: string
  /** `info`, `warn`, … */
  readonly level?: string
  readonly message: string
  readonly fields?: Readonly<Record<string, unknown>>
}

export function readLogLine(node: string, text: string): LogLine {
  const entry = entryIn(text)
  if (entry === undefined) return { node, message: text }
  const { level, time, msg } = entry
  return {
    node,
    time: new Date(time).toISOString(),
    level: levels.labels[level] ?? `${level}`,
    message: msg ?? '',
    fields: Object.fromEntries(Object.entries(entry).filter(([name]) => !COMMON.includes(name))),
  }
}

/** `2026-01-31T12:00:00.000Z 10.0.0.1:7400 warn  the disk is slow ms=300` */
export function logLineText({ node, time, level, message, fields = {} }: LogLine): string {
  if (time === undefined) return `${node} ${message}`
  const named = Object.entries(fields).map(([name, value]) => `${name}=${valueText(value)}`)
  return [time, node, level!.padEnd(5), message, ...named].join(' ')
}

interface Entry extends Readonly<Record<string, unknown>> {
  readonly level: number
  /** Milliseconds since 1970. */
  readonly time: number
  readonly msg?: string
}

function entryIn(text: string): Entry | undefined {
  if (!text.startsWith('{')) return undefined
  try {
    const entry = JSON.parse(text) as Partial<Entry>
    const isOurs = Number.isInteger(entry.level) && Number.isInteger(entry.time)
    return isOurs ? (entry as Entry) : undefined
  } catch {
    return undefined
  }
}

/** Quotes strings that are empty or contain spaces, so that field boundaries stay unambiguous. */
function valueText(value: unknown): string {
  return typeof value === 'string' && /^[^\s"=]+$/.test(value) ? value : JSON.stringify(value)
}
