/** Fits the records of a file to a collection: its prefix, and the types of its fields. */
import type { CollectionSpec, FieldType } from '../model/collections.ts'
import { usageError } from '../base/exit.ts'
import { numberText } from '../model/filter-reader.ts'
import { keyBytes } from '../base/ids.ts'
import { parseInstant } from '../base/instant.ts'
import { addTo } from '../base/maps.ts'
import { quoted } from '../base/printable.ts'
import { toKeyBound, type KeyInput } from '../client/wire/keys.ts'
import { valuesAt } from '../syntax/field-values.ts'
import { pathOf } from '../versions/json/text.ts'
import { checkAccepted, type AcceptOptions } from './ambiguity.ts'

/** A name and its JSON text; undefined for a field that is left out. */
export type Member = readonly [name: string, text: string | undefined]

/** What the definition says of a CSV column. */
export interface DeclaredColumn {
  readonly type: FieldType | undefined
  /** Whether a declared field is inside of it. */
  readonly isParent: boolean
  readonly isCounter: boolean
}

interface DeclaredField {
  readonly pointer: string
  readonly steps: readonly string[]
  readonly isCounter?: boolean
  readonly type: FieldType | undefined
}

/** The fields that hold the id unless one is named, in order of preference. */
export const ID_FIELDS = ['_id', 'id', 'key']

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
      .map(({ path }) => ({ pointer: path, type: 'number' as const, isCounter: true }))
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

  keyOf(given: KeyInput, options: AcceptOptions): Uint8Array {
    const id = toKeyBound(given, 'the id')
    if (/^ *$/.test(id)) throw usageError('the id is empty')
    // An id may begin like a prefix without a separator by chance.
    if (/[^a-z\d]$/i.test(this.prefix) && id.startsWith(this.prefix))
      checkAccepted(
        'prefixed-ids',
        options,
        "the id starts with the collection's prefix, which its key would have twice",
      )
    return Buffer.concat([keyBytes(this.prefix), keyBytes(id)])
  }

  column(name: string): DeclaredColumn {
    const fields = this.columns.get(name) ?? []
    return {
      type: fields.find((it) => it.type && it.steps.every((step) => step === '*'))?.type,
      isParent: fields.some(({ steps }) => steps.length > 0),
      isCounter: fields.some(({ steps, isCounter }) => isCounter === true && steps.length === 0),
    }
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

  /** Warns of the values that queries would miss, and of counters that cannot count. */
  check(document: unknown, isCsv: boolean): void {
    for (const { pointer, steps, type, isCounter } of this.fields) {
      for (const value of valuesAt(document, steps)) {
        if (isCounter === true && typeof value !== 'bigint' && !Number.isInteger(value)) {
          this.warn(
            `some values of the counter ${quoted(pointer)} are not integers: they are stored, but cannot be incremented or merged`,
          )
          continue
        }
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
  let object = ''
  for (const [name, text] of members)
    if (text !== undefined) object += `${object === '' ? '' : ','}${JSON.stringify(name)}:${text}`
  return `{${object}}`
}

function hasType(value: unknown, type: FieldType): boolean {
  if (type === 'time') return typeof value === 'string' && parseInstant(value) !== undefined
  return (typeof value === 'bigint' ? 'number' : typeof value) === type
}
