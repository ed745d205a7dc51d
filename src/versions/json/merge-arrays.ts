/**
 * Matches the elements of three versions of an array by identity, and merges their order. An
 * element's identity is its `id`, or its text if it has none.
 */
import { diffDistinct } from '../distinct-diff.ts'
import { packTexts, numberElements } from '../packed-elements.ts'
import { elementsIn, isMineFirst, mergeDiffs, mergeSequences } from '../merge-list.ts'
import { NumberedSides } from '../numbered-sides.ts'
import { areSame, type diffSequences, type WorkBudget } from '../sequence-diff.ts'
import type { MergeRules } from '../types/type.ts'
import type { ArraySides } from './array-sides.ts'
import type { Children, JsonNode } from './node.ts'
import { eachSide, type Sides } from './sides.ts'
import { arrayText, integerOf } from './text.ts'

/** The member that identifies an element, unless a rule names another. */
export const ID = 'id'

/** The position of an identity in an array that does not have it. It is beyond every index. */
export const ABSENT = 2 ** 30 - 1

/** Identities are numbered from 0 as they first appear, so those of the base come first. */
export interface Identities {
  readonly count: number
  /** The id of each identity; undefined if it is the element's text. */
  readonly ids: readonly (string | undefined)[]
  /** The identity of each element of `ArraySides`. */
  readonly all: Int32Array
  /** The identities of each array, in its order. */
  readonly sequences: Sides<Int32Array>
  /** The index of each identity in each array. */
  readonly positions: Sides<Int32Array>
}

/**
 * Undefined unless the arrays hold only strings and objects, with distinct identities.
 * @param keyName the member that the rule `key` names, if the array has that rule
 */
export function identify(
  arrays: ArraySides,
  keyName: string | undefined,
  budget: WorkBudget,
): Identities | undefined {
  const elements = readIds(arrays, keyName)
  if (elements === undefined) return undefined
  const { ids, steps } = elements
  for (const number of arrays.numbers) budget.steps -= steps[number]!
  const hasKey = keyName !== undefined
  if (hasKey && ids.length > 0 && ids.every((id) => id === undefined)) return undefined
  const identities = distinct(arrays, ids)
  // A member that is called `id` by chance may have repeated values.
  return identities ?? (hasKey || ids.every(isPlainId) ? undefined : distinct(arrays, []))
}

/**
 * For each number of `arrays`, its id and the steps that reading it costs. Equal elements are
 * opened once, but each costs its steps. Undefined unless all elements are strings or objects.
 */
export function readIds(
  arrays: ArraySides,
  keyName: string | undefined,
): { readonly ids: readonly (string | undefined)[]; readonly steps: Int32Array } | undefined {
  const { firsts } = arrays
  const name = keyName ?? ID
  const ids = new Array<string | undefined>(firsts.length).fill(undefined)
  const steps = new Int32Array(firsts.length)
  for (let number = 0; number < firsts.length; number++) {
    const element = arrays.node(firsts[number]!)
    if (!element.isObject && !element.isString) return undefined
    const own = { steps: 0 }
    ids[number] = idOf(element, name, own)
    steps[number] = -own.steps
  }
  return { ids, steps }
}

/** The text of the member that identifies an element. `null` identifies nothing. */
export function idOf(element: JsonNode, name: string, budget: WorkBudget): string | undefined {
  if (!element.isObject) return undefined
  const members = element.children()
  budget.steps -= members.count
  for (let i = 0; i < members.count; i++) {
    if (members.name(i) !== name) continue
    const { text } = members.node(i)
    return text === 'null' ? undefined : text
  }
  return undefined
}

export function isPlainId(id: string | undefined): boolean {
  return id !== undefined && (id.startsWith('"') || integerOf(id) !== undefined)
}

/** @param ids the id for each number of `arrays` */
export function distinct(
  arrays: ArraySides,
  ids: readonly (string | undefined)[],
): Identities | undefined {
  const { numbers, firsts } = arrays
  let all = numbers
  let count = firsts.length
  const idsByIdentity: (string | undefined)[] = []
  if (ids.some((id) => id !== undefined)) {
    // The space keeps the text of an element from matching an id.
    const texts = ids.map((id, number) => id ?? ` ${arrays.node(firsts[number]!).text}`)
    const identities = numberElements(packTexts(texts))
    identities.forEach((identity, number) => (idsByIdentity[identity] = ids[number]))
    all = numbers.map((number) => identities[number]!)
    count = idsByIdentity.length
  }
  const sequences = arrays.divide(all)
  const positions = eachSide(sequences, (sequence) => {
    const indexes = new Int32Array(count).fill(ABSENT)
    for (let index = 0; index < sequence.length; index++) indexes[sequence[index]!] = index
    return indexes
  })
  const areDistinct = sequences.every((sequence, side) =>
    sequence.every((id, index) => positions[side]![id] === index),
  )
  return areDistinct ? { count, ids: idsByIdentity, all, sequences, positions } : undefined
}

/** The elements that are identified by their text. */
export function withoutIds(
  { children }: ArraySides,
  { ids, sequences }: Identities,
): Sides<readonly JsonNode[]> {
  return eachSide([0, 1, 2] as const, (side) => {
    const elements: JsonNode[] = []
    sequences[side].forEach((id, index) => {
      if (ids[id] === undefined) elements.push(children[side].node(index))
    })
    return elements
  })
}

/**
 * Whether both sides removed an object, and either inserted one that may be its new state: both
 * have the same id, or none. If two sides filter a line out of a cart and push it with another
 * quantity, the removals count once, and the cart would get both lines.
 * @param idAt the id of the element at an index of `arrays`
 */
export function hasMovedEdit(
  arrays: ArraySides,
  identities: Int32Array,
  idAt: (index: number) => string | undefined,
): boolean {
  const baseCount = arrays.children[0].count
  // For each identity: how many more the base has than each side.
  const [base, ...sides] = arrays.divide(identities)
  const [their, my] = sides.map((side) => {
    const removed = new Int32Array(identities.length)
    for (const identity of base) removed[identity]!++
    for (const identity of side) removed[identity]!--
    return removed
  }) as [Int32Array, Int32Array]
  const removedIds = new Set<string | undefined>()
  base.forEach((identity, index) => {
    if (their[identity]! > 0 && my[identity]! > 0 && arrays.node(index).isObject)
      removedIds.add(idAt(index))
  })
  if (removedIds.size === 0) return false
  const myStart = baseCount + sides[0].length
  return identities.some((identity, index) => {
    const isInserted = index >= baseCount && (index < myStart ? their : my)[identity]! < 0
    return isInserted && arrays.node(index).isObject && removedIds.has(idAt(index))
  })
}

/** The identities of the merged array, in order; undefined = a conflict, or the budget ran out. */
export function mergeOrder(
  identities: Identities,
  rules: MergeRules,
  budget: WorkBudget,
): Int32Array | undefined {
  const [base, theirs, mine] = identities.sequences
  if (areSame(base, theirs)) return mine
  if (areSame(base, mine)) return theirs
  return mergeOrderByDiff(identities, rules, budget, diffDistinct)
}

/** Merges the two orders as lists, whose changes `diff` finds. */
export function mergeOrderByDiff(
  { count, ids, all, sequences: [base, theirs, mine], positions }: Identities,
  { mineIsHigher, evaluation }: MergeRules,
  budget: WorkBudget,
  diff: typeof diffSequences,
): Int32Array | undefined {
  if (areSame(theirs, mine)) return mine
  const sides = new NumberedSides(all, base.length, theirs.length)
  const [their, my] = [diff(base, theirs, budget), diff(base, mine, budget)]
  if (their === undefined || my === undefined) return undefined
  // Without ids, a replacement may be several edits, and an insertion belongs between two of them.
  const insertionsInReplacements = evaluation.checksAmbiguity && ids.length === 0
  const clashes = { equalReplacements: false, insertionsInReplacements }
  const mayHaveCorrections = evaluation.detectsCorrections && ids.length === 0
  const isFirst = mayHaveCorrections ? isMineFirst(sides, their, my, mineIsHigher) : mineIsHigher
  const orders = mergeDiffs(sides, their, my, isFirst, clashes)
  if ('kind' in orders) return undefined
  const order = elementsIn(all, orders[0]!)
  // The list merge duplicates an element that both sides moved, and restores one that was moved by
  // one side and removed by the other.
  const counts = new Int32Array(count)
  const firstCopies = order.filter((id) => counts[id]!++ === 0)
  for (const id of base) {
    const isKept = positions[1][id] !== ABSENT && positions[2][id] !== ABSENT
    if (counts[id] !== (isKept ? 1 : 0)) return undefined
  }
  return Int32Array.from(firstCopies)
}

/** @param texts the elements that are not those of the base, whose identities are their indexes */
export function mergedArray(
  base: Children,
  order: Int32Array,
  texts: ReadonlyMap<number, string>,
): string {
  const parts: string[] = []
  for (let at = 0; at < order.length; at++) {
    const start = order[at]!
    let end = start + 1
    if (!texts.has(start)) for (; order[at + 1] === end && !texts.has(end); at++) end++
    parts.push(texts.get(start) ?? base.text(start, end))
  }
  return arrayText(parts)
}

/** The list merge; undefined = a conflict, or the budget ran out. */
export function mergeTextLists(
  arrays: ArraySides,
  { mineIsHigher, evaluation }: MergeRules,
  budget: WorkBudget,
): string | undefined {
  const [base, theirs] = arrays.children
  const sides = new NumberedSides(arrays.numbers, base.count, theirs.count)
  const first = base.count > 0 ? base.node(0) : undefined
  // A series of numbers may start with a gap.
  const isGap = evaluation.detectsCorrections && first?.text === 'null'
  const holdsNumbers = isGap || first?.isNumber === true
  const runs = mergeSequences(sides, { mineIsHigher, evaluation, holdsNumbers, budget })
  if ('kind' in runs) return undefined
  return arrayText(runs.filter(({ start, end }) => start < end).map((run) => arrays.text(run)))
}
