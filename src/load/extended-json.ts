/** Turns the ids, dates and numbers of MongoDB's Extended JSON into plain JSON. */
import { describeValue } from '../base/describe-value.ts'
import { usageError } from '../base/exit.ts'
import { numberText } from '../model/filter-reader.ts'
import { parseInstant } from '../base/instant.ts'
import { isRecord } from '../base/is-record.ts'
import { quoted } from '../base/printable.ts'
import { JsonReader } from '../versions/json/reader.ts'
import { checkAccepted, type AcceptOptions } from './ambiguity.ts'
import { isRounded } from './spellings.ts'

/** Each takes the content of a wrapper, and returns JSON, or undefined if there is none for it. */
const WRAPPERS = new Map<string, (text: string) => string | undefined>([
  ['$oid', (text) => JSON.stringify(text)],
  ['$uuid', (text) => JSON.stringify(text.toLowerCase())],
  ['$date', dateOf],
  ['$numberInt', numberText],
  ['$numberLong', numberText],
  ['$numberDouble', (text) => numberText(text.replace(/\.0$/, ''))],
  ['$numberDecimal', numberText],
])
/** In characters, with room to spare. */
const UUID_JSON_MAX = 100

/**
 * Throws a usage error for a value such as `NaN`.
 * @param text the valid JSON of the field `field` of a record
 */
export function plainJson(text: string, field: string, options: AcceptOptions): string {
  if (!text.includes('"$')) return text
  const reader = new JsonReader(text)
  const read = (path: string): string => {
    const open = reader.peek()
    if (open !== '{' && open !== '[') return reader.leaf()
    const close = open === '{' ? '}' : ']'
    const parts: string[] = []
    let [name, value] = ['', '']
    for (let more = reader.open(close); more; more = reader.next(close)) {
      name = open === '{' ? reader.name() : String(parts.length)
      value = read(`${path}/${name}`)
      parts.push(open === '{' ? `${JSON.stringify(name)}:${value}` : value)
    }
    const whole = `${open}${parts.join(',')}${close}`
    const unwrap = parts.length === 1 ? WRAPPERS.get(name) : undefined
    if (unwrap === undefined) return (name.startsWith('$') ? uuidOf(whole) : undefined) ?? whole
    const plain = unwrap(value.startsWith('"') ? (JSON.parse(value) as string) : value)
    if (plain === undefined)
      throw usageError(
        `${quoted(path)}: a document cannot hold the ${name} ${describeValue(value)}; --ignore-column ${quoted(describeValue(field))} leaves the field out`,
      )
    if (name === '$numberDecimal' && isRounded(plain))
      checkAccepted('rounding', options, `${quoted(path)} has more digits than a document keeps`)
    return plain
  }
  return read(`/${field}`)
}

/** Subtype 3 is left as it is, because its byte order depends on the driver that wrote it. */
function uuidOf(json: string): string | undefined {
  if (json.length > UUID_JSON_MAX || !json.includes('"$binary"')) return undefined
  const { $binary, $type, ...others } = JSON.parse(json) as Record<string, unknown>
  // Version 1 of the format has the subtype beside the data.
  const { base64, subType } = isRecord($binary) ? $binary : { base64: $binary, subType: $type }
  const isUuid = (subType === '04' || subType === '4') && Object.keys(others).length === 0
  if (!isUuid || typeof base64 !== 'string' || !/^[\w+/]{22}==$/.test(base64)) return undefined
  const hex = Buffer.from(base64, 'base64').toString('hex')
  return `"${hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')}"`
}

/** In CSV, mongoexport wraps an id that is a whole cell in this way. */
export function plainCell(text: string): string {
  return /^ObjectId\("?([\da-f]{24})"?\)$/.exec(text)?.[1] ?? text
}

/** As the SDK stores a `Date`. @param text ISO 8601, or milliseconds since 1970 */
function dateOf(text: string): string | undefined {
  const instant = /^-?\d{1,16}$/.test(text) ? BigInt(text) * 1_000_000n : parseInstant(text)
  const date = new Date(instant === undefined ? NaN : Number(instant / 1_000_000n))
  return isNaN(date.getTime()) ? undefined : JSON.stringify(date)
}
