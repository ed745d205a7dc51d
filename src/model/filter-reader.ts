/** Reads the values of a filter from text, by the types of the fields of its index. */
import type { FieldType, IndexSpec } from './collections.ts'
import { invalid } from '../base/errors.ts'
import { parseInstant } from '../base/instant.ts'
import { quoted } from '../base/printable.ts'
import { durationOf } from '../base/quantities.ts'

const DECIMAL = /^(?:\+|(-))?(?=\.?\d)(\d*)(?:\.(\d*))?(e[+-]?\d+)?$/i
/** What `toISOString` writes, or its date. Even as text, these sort among stored dates. */
const SORTABLE_TIME = /^\d{4}-\d\d(-\d\d(T\d\d:\d\d:\d\d\.\d{3}Z)?)?$/
const TIMED_CURSOR = /^(.+)\.(\d{1,15})$/

export class FilterReader {
  /** The cursor for the gateway. */
  readonly cursor: string
  /** Set once a time was given for a field that compares it as text. */
  private problem: string | undefined = undefined
  private readonly index: IndexSpec | undefined
  private readonly nowMs: number
  private hasRelativeTime = false

  /**
   * @param index undefined if it is unknown, which the query will report
   * @param cursor the `nextCursor` of the previous page
   */
  constructor(index: IndexSpec | undefined, nowMs: number, cursor = '') {
    const timed = TIMED_CURSOR.exec(cursor)
    this.index = index
    this.cursor = timed?.[1] ?? cursor
    this.nowMs = timed === null ? Math.floor(nowMs) : Number(timed[2])
  }

  /**
   * The JSON text of a value for the field at this position; undefined if that has no type. A value
   * that does not fit is left for the gateway to refuse, after it has authorized the query.
   */
  value(position: number, text: string): string | undefined {
    const type = this.index?.types?.[position]
    if (!type) return undefined
    return text === 'null' ? text : (this.converted(type, text) ?? JSON.stringify(unquoted(text)))
  }

  /** Like `value`, for a bound of a range. */
  bound(position: number, text: string): string | undefined {
    const json = this.value(position, text)
    const field = this.index?.fields[position]
    if (json === undefined && field !== undefined && isUnsortableTime(unquoted(text))) {
      this.problem =
        `the field ${quoted(field)} of index "${this.index!.name}" has no type, so the bound ` +
        'would be compared as text: define a new index in which it has the type "time", or "string"'
    } else if (
      this.index?.types?.[position] === 'string' &&
      this.index.types.includes('time', position) &&
      (offsetMs(text) !== undefined || /^\d{4}-\d\d-\d\d/.test(text))
    ) {
      this.problem = `the bound looks like a time, but applies to the string field ${quoted(field!)}: give that a value with equals, or put the bound in double quotes`
    }
    return json
  }

  /**
   * Refuses a time that would be compared as text. The message names fields, so a node calls this
   * only after it has authorized the query.
   */
  check(): void {
    if (this.problem !== undefined) throw invalid(this.problem)
  }

  /** A cursor continues only the same filter, so it keeps the moment from which `-1h` counts. */
  nextCursor(cursor: string | undefined): string | null {
    if (cursor === undefined) return null
    return this.hasRelativeTime ? `${cursor}.${this.nowMs}` : cursor
  }

  /** Undefined = a string. */
  private converted(type: FieldType, text: string): string | undefined {
    switch (type) {
      case 'string':
        return undefined
      case 'number':
        return numberText(text.trim())
      case 'boolean':
        return /^(true|false)$/i.test(text) ? text.toLowerCase() : undefined
      case 'time': {
        // oxlint-disable-next-line no-restricted-globals -- it does not read the clock
        const time = new Date(this.nowMs + (offsetMs(unquoted(text)) ?? NaN))
        if (isNaN(time.getTime())) return undefined
        this.hasRelativeTime = true
        return JSON.stringify(time)
      }
    }
  }
}

/** Keeps the digits, since a 64-bit integer has more of them than a double. */
export function numberText(text: string): string | undefined {
  const [, sign = '', whole, fraction, exponent = ''] = DECIMAL.exec(text) ?? []
  if (whole === undefined) return undefined
  return `${sign}${whole.replace(/^0+/, '') || '0'}${fraction ? `.${fraction}` : ''}${exponent}`
}

/** Of `now`, `-1h` or `+7d`. */
function offsetMs(text: string): number | undefined {
  if (text === 'now') return 0
  const duration = /^[+-]\d.{0,40}[a-z]$/i.test(text) ? durationOf(text.slice(1), 1) : undefined
  return duration !== undefined && text.startsWith('-') ? -duration : duration
}

function isUnsortableTime(text: string): boolean {
  if (/^[+-]?\d+(-\d+)?$/.test(text) || SORTABLE_TIME.test(text)) return false
  return (offsetMs(text) ?? parseInstant(text)) !== undefined
}

/** The content of a JSON string, and any other text as it is. */
function unquoted(text: string): string {
  try {
    return text.startsWith('"') ? (JSON.parse(text) as string) : text
  } catch {
    return text
  }
}
