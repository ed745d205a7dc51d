/** Fits the records of a file to a collection: its prefix, and the types of its fields. */
import type { CollectionSpec, FieldType } from '../base/collections.ts'
import { describeValue } from '../base/describe-value.ts'
import { usageError } from '../base/exit.ts'
import { numberText } from '../base/filter-reader.ts'
import { keyBytes } from '../base/ids.ts'
import { parseInstant } from '../base/instant.ts'
import { addTo } from '../base/maps.ts'
import { quoted } from '../base/printable.ts'
import { toKeyBound, type KeyInput } from '../client/wire/keys.ts'
import { isJson } from '../syntax/exact-json.ts'
import { valuesAt } from '../syntax/field-values.ts'
import { pathOf } from '../versions/json/text.ts'

/** A name and its JSON text. */
type Member = readonly [name: string, text: string]

interface DeclaredField {
  readonly pointer: string
  readonly steps: readonly string[]
  readonly type: FieldType | undefined
}

/** The fields that hold the id unless one is named, in order of preference. */
export const ID_FIELDS = ['_id', 'id', 'key']

/** How databases export a missing value. */
const NULL_CELL = /^(?:|null|\\N)$/i
/** Files with semicolons come from places that write 1234.5 as 1.234,5. */
const GROUPED_NUMBER = /^[+-]?[1-9]\d{0,2}\.\d{3}$/
const CELLS = {
  number: { expected: 'a number such as -1234.5', read: numberText },
  boolean: {
    expected: 'true or false',
    read: (text: string) =>
      /^(?:true|t|yes|1)$/i.test(text)
        ? 'true'
        : /^(?:false|f|no|0)$/i.test(text)
          ? 'false'
          : undefined,
  },
  time: {
    expected: 'an ISO 8601 time such as 2030-01-31T12:00Z',
    read: (text: string) => (parseInstant(text) === undefined ? undefined : JSON.stringify(text)),
  },
}

export class TargetCollection {
  readonly prefix: CollectionSpec['prefix']
  private readonly fields: readonly DeclaredField[]
  /** By the name of a column: `a` and `a.b` both lead to the field `/a/b`. */
  private readonly columns = new Map<string, DeclaredField[]>()
  /** The indexed fields that no record has had so far. */
  private readonly unseen: Set<string>
  private readonly warn: (text: string) => void

  constructor({ prefix, indexes, merge }: CollectionSpec, warn: (text: string) => void) {
    this.prefix = prefix
    this.warn = warn
    const indexed = indexes.flatMap(({ fields, types }) => {
      return fields.map((pointer, at) => ({ pointer, type: types?.[at] ?? undefined }))
    })
    const counters = merge
      .filter(({ rule, path }) => rule === 'counter' && !path.startsWith('/*'))
      .map(({ path }) => ({ pointer: path, type: 'number' as const }))
    this.fields = [...indexed, ...counters].map((it) => ({
      ...it,
      steps: pathOf(it.pointer) ?? [],
    }))
    this.unseen = new Set(indexed.map(({ pointer }) => pointer))
    for (const field of this.fields) {
      for (let depth = 1; depth <= field.steps.length; depth++) {
        const rest = { ...field, steps: field.steps.slice(depth) }
        addTo(this.columns, field.steps.slice(0, depth).join('.'), rest)
      }
    }
  }

  keyOf(given: KeyInput): Uint8Array {
    const id = toKeyBound(given, 'the id')
    if (/^ *$/.test(id)) throw usageError('the id is empty')
    if (this.prefix !== '' && id.startsWith(this.prefix))
      this.warn("an id starts with the collection's prefix, so its key has that prefix twice")
    return Buffer.concat([keyBytes(this.prefix), keyBytes(id)])
  }

  /**
   * The JSON of a CSV cell; undefined if the definition says nothing of its column.
   * Throws a usage error if the cell does not fit.
   */
  cell(name: string, column: number, cell: string, delimiter: string): string | undefined {
    const fields = this.columns.get(name) ?? []
    const text = cell.trim()
    if (fields.some(({ steps }) => steps.length > 0)) {
      if (text === '') return 'null'
      if (/^[[{]/.test(text) && isJson(text)) return text
      if (/[,;|]/.test(text))
        this.warn(`each cell of ${quoted(name)} is one value: write several as a JSON array`)
    }
    const type = fields.find((it) => it.type && it.steps.every((step) => step === '*'))?.type
    if (type === undefined) return undefined
    if (type === 'string') return JSON.stringify(cell)
    if (type === 'number' && delimiter === ';' && GROUPED_NUMBER.test(text))
      this.warn(
        `in ${quoted(name)}, a point as in 1.234 is read as a decimal point, not as thousands`,
      )
    const json = NULL_CELL.test(text) ? 'null' : CELLS[type].read(text)
    if (json !== undefined) return json
    throw usageError(
      `column ${column} (${quoted(name)}) is ${quoted(describeValue(cell))}: expected ${CELLS[type].expected}`,
    )
  }

  /** Gathers columns such as `address.zip` in an object, if a declared field is inside of it. */
  nested(cells: readonly Member[], parent = ''): Member[] {
    const objects = new Map<string, Member[]>()
    const plain = cells.filter(([name, text]) => {
      const first = name.split('.', 1)[0]!
      if (
        first === name ||
        !this.columns.get(parent + first)?.some(({ steps }) => steps.length > 0)
      )
        return true
      addTo(objects, first, [name.slice(first.length + 1), text])
      return false
    })
    for (const [name, members] of objects)
      plain.push([name, objectText(this.nested(members, `${parent}${name}.`))])
    return plain
  }

  /** Warns of the values that queries would miss. */
  check(document: unknown, isCsv: boolean): void {
    for (const { pointer, steps, type } of this.fields) {
      for (const value of valuesAt(document, steps)) {
        if (value === null) continue
        this.unseen.delete(pointer)
        if (type !== undefined && !hasType(value, type)) {
          this.warn(
            `some values of ${quoted(pointer)} are not a ${type}: they are stored, but no range selects them`,
          )
        } else if (isCsv && type === undefined && typeof value === 'string' && numberText(value)) {
          this.warn(
            `the indexed field ${quoted(pointer)} has no type, so its numbers are stored as strings`,
          )
        }
      }
    }
  }

  /** Call after the last record. */
  warnOfUnseenFields(): void {
    for (const pointer of this.unseen)
      this.warn(
        `no record has a value in the indexed field ${quoted(pointer)}; names are case-sensitive`,
      )
  }
}

export function objectText(members: readonly Member[]): string {
  return `{${members.map(([name, text]) => `${JSON.stringify(name)}:${text}`).join(',')}}`
}

function hasType(value: unknown, type: FieldType): boolean {
  if (type === 'time') return typeof value === 'string' && parseInstant(value) !== undefined
  return (typeof value === 'bigint' ? 'number' : typeof value) === type
}
