/** Compares two versions of a document, whose beginnings often look the same. */
import { isDeepStrictEqual } from 'node:util'
import { printableJson } from '../../../base/printable.ts'
import { textPrefix } from '../../../base/text.ts'
import {
  isDocument,
  rootOf,
  stringifyExactly,
  type JsonData,
} from '../../../client/wire/documents.ts'
import type { AnyValue } from '../../../client/wire/values.ts'
import { pointerOf } from '../../../versions/json/text.ts'
import type { FieldChanges } from '../../api/data.ts'
import { shortened } from '../replies.ts'

const FIELDS_SHOWN = 5
/** Characters shown of a field's value. */
const VALUE_LENGTH = 80
/** Characters shown before the first difference in a longer value. */
const CONTEXT_LENGTH = 20

/** Undefined = absent. */
type Field = JsonData | undefined
type Path = readonly (string | number)[]

/** Null unless both values are documents. */
export function changedFields(
  before: AnyValue | undefined,
  after: AnyValue | undefined,
): FieldChanges | null {
  if (!isDocument(before) || !isDocument(after)) return null
  const fields: FieldChanges['fields'][number][] = []
  for (const [path, from, to] of differences([], rootOf(before), rootOf(after))) {
    if (fields.length === FIELDS_SHOWN) return { fields, hasMore: true }
    fields.push({ path: shortened(pointerOf(path)), ...excerptsOf(textOf(from), textOf(to)) })
  }
  return { fields, hasMore: false }
}

function* differences(path: Path, before: Field, after: Field): Generator<[Path, Field, Field]> {
  const children = childrenOf(before, after)
  if (children === undefined) yield [path, before, after]
  for (const [name, from, to] of children ?? []) {
    if (from !== to) yield* differences([...path, name], from, to)
  }
}

type Pair = readonly [name: string | number, before: Field, after: Field]

/** The corresponding members or elements; undefined if the values differ as a whole. */
function childrenOf(before: Field, after: Field): readonly Pair[] | undefined {
  if (Array.isArray(before) && Array.isArray(after)) return elementsOf(before, after)
  if (!isDocument(before) || !isDocument(after)) return before === after ? [] : undefined
  // Maps, because a name such as `constructor` must not find an inherited property.
  const [from, to] = [
    new Map<string, Field>(Object.entries(before)),
    new Map<string, Field>(Object.entries(after)),
  ]
  const names = [...new Set([...from.keys(), ...to.keys()])].sort()
  return names.map((name) => [name, from.get(name), to.get(name)])
}

/** Skips a common end, so that an insertion or a removal does not change all later elements. */
function elementsOf(before: readonly JsonData[], after: readonly JsonData[]): Pair[] {
  let [beforeEnd, afterEnd] = [before.length, after.length]
  while (
    beforeEnd > 0 &&
    afterEnd > 0 &&
    beforeEnd !== afterEnd &&
    isDeepStrictEqual(before[beforeEnd - 1], after[afterEnd - 1])
  ) {
    beforeEnd--
    afterEnd--
  }
  return Array.from({ length: Math.max(beforeEnd, afterEnd) }, (_, at) => {
    return [at, at < beforeEnd ? before[at] : undefined, at < afterEnd ? after[at] : undefined]
  })
}

function textOf(field: Field): string | null {
  return field === undefined ? null : printableJson(stringifyExactly(field))
}

/** Long texts begin shortly before their first difference. */
function excerptsOf(before: string | null, after: string | null) {
  let common = 0
  while (before?.[common] !== undefined && before[common] === after?.[common]) common++
  const isVisible = common < VALUE_LENGTH - CONTEXT_LENGTH
  const isShort = Math.max(before?.length ?? 0, after?.length ?? 0) <= VALUE_LENGTH
  const start = isVisible || isShort ? 0 : textPrefix(before!, common - CONTEXT_LENGTH).length
  const excerpt = (text: string | null): string | null =>
    text && `${start > 0 ? '…' : ''}${shortened(text.slice(start), VALUE_LENGTH)}`
  return { before: excerpt(before), after: excerpt(after) }
}
