/** Suggests the merge rules that would resolve the conflicting fields of a document. */
import type { ConflictExplanation, ConflictingField } from '../version.ts'
import { ID, idOf } from './merge-arrays.ts'
import { JsonNode } from './node.ts'
import { fromUtf8, integerOf, pathOf, pointerOf, toUtf8 } from './text.ts'

/** A path of this many bytes, as a JSON string, may have been truncated. */
const PATH_TRUNCATED_BYTES = 500

export interface SuggestedRule {
  readonly pointer: string
  /** The rule that would keep both changes, if one does. `lww` merges any field. */
  readonly adding: 'counter' | 'position' | 'list' | undefined
}

/** Leaves out the fields that no rule resolves, and the root, for which `lww` is an overwrite. */
export function suggestRules(
  { base, theirs, mine }: ConflictExplanation,
  fields: readonly ConflictingField[],
): SuggestedRule[] {
  const roots = [base, theirs, mine].flatMap((side) =>
    side?.value?.type === 'json' ? [new JsonNode(side.value.value)] : [],
  )
  const rules = new Map<string, SuggestedRule['adding']>()
  for (const field of fields.flatMap(insideNull)) {
    const bytes = toUtf8(field.path)
    const isCut = field.truncated && JSON.stringify(bytes).length >= PATH_TRUNCATED_BYTES
    const path = isCut || isRemoved(field) ? undefined : pathOf(bytes)
    if (path === undefined || path.length === 0) continue
    const pointer = fromUtf8(pointerOf(withWildcards(path, roots)))
    const adding = addingRule(field)
    rules.set(pointer, rules.has(pointer) && rules.get(pointer) !== adding ? undefined : adding)
  }
  return [...rules].map(([pointer, adding]) => ({ pointer, adding }))
}

/**
 * Objects that both sides put in place of `null` merge by member once a rule points into them. A
 * rule for the whole object would drop one side's members.
 */
function insideNull(field: ConflictingField): ConflictingField[] {
  const { path, base, theirs, mine, truncated } = field
  if (base?.value !== 'null' || truncated || !theirs || !mine) return [field]
  const [left, right] = [new JsonNode(theirs.value), new JsonNode(mine.value)]
  if (!left.isObject || !right.isObject) return [field]
  const others = right.members()
  const inner = [...left.members()].flatMap(([name, node]) => {
    const other = others.get(name)
    if (other === undefined || (other.text === node.text && !node.isNumber && !node.isObject)) {
      return []
    }
    const member: ConflictingField = {
      path: path + fromUtf8(pointerOf([name])),
      base: node.isObject ? base : undefined,
      theirs: { type: 'json', value: node.text },
      mine: { type: 'json', value: other.text },
      truncated,
    }
    return insideNull(member)
  })
  return inner.length > 0 ? inner : [field]
}

/** Whether one side removed the field. */
export function isRemoved({ theirs, mine }: ConflictingField): boolean {
  return theirs === undefined || mine === undefined
}

export function mayBeCounter({ base, theirs, mine }: ConflictingField): boolean {
  const texts = [base?.value ?? '0', theirs?.value, mine?.value]
  return texts.every((text) => text !== undefined && integerOf(text) !== undefined)
}

function addingRule(field: ConflictingField): SuggestedRule['adding'] {
  if (mayBeCounter(field)) return 'counter'
  if (hasSeparatePositions(field)) return 'position'
  return hasTwoAppends(field) ? 'list' : undefined
}

/** Whether the sides have assigned different elements of an array, whose elements have no ids. */
function hasSeparatePositions({ base, theirs, mine, truncated }: ConflictingField): boolean {
  const [was, their, my] = [base, theirs, mine].map((side) =>
    !truncated && side?.value.startsWith('[') ? new JsonNode(side.value).elements() : undefined,
  )
  if (was === undefined || their?.length !== was.length || my?.length !== was.length) return false
  if (was.some((element) => idOf(element, ID, { steps: 0 }) !== undefined)) return false
  return was.every(({ text }, at) => their[at]!.text === text || my[at]!.text === text)
}

/** Whether both sides have only appended to an array, as far as a truncated field shows. */
function hasTwoAppends({ base, theirs, mine }: ConflictingField): boolean {
  const start = (base?.value ?? '[]').slice(0, -1)
  // [1] has not become [12] by an append.
  const continues = (text = ''): boolean =>
    text.startsWith(start) && (start === '[' || /[,\]]/.test(text.charAt(start.length)))
  return start.startsWith('[') && continues(theirs?.value) && continues(mine?.value)
}

/** Replaces array indexes, as far as the documents, which may be truncated, show them. */
function withWildcards(path: readonly string[], roots: readonly JsonNode[]): string[] {
  let nodes = roots
  return path.map((step) => {
    const isIndex = /^\d+$/.test(step) && nodes.some((node) => node.isArray)
    nodes = nodes.flatMap((node) => {
      if (isIndex) return (node.isArray && node.elements()[Number(step)]) || []
      return (node.isObject && node.members().get(step)) || []
    })
    return isIndex ? '*' : step
  })
}
