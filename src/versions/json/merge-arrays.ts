/**
 * Matches the elements of three versions of an array by identity, and merges their order. An
 * element's identity is its `id`, or its text if it has none. Evaluation version 5 uses the
 * texts of all elements if one has no id.
 */
import { diffDistinct } from '../distinct-diff.ts'
import { packTexts, numberElements } from '../packed-elements.ts'
import { elementsIn, mergeSequences } from '../merge-list.ts'
import { NumberedSides } from '../numbered-sides.ts'
import { areSame, type WorkBudget } from '../sequence-diff.ts'
import type { JsonNode } from './node.ts'
import { eachSide, type Sides } from './sides.ts'
import { integerOf } from './text.ts'
import type { EvaluationRules } from '../evaluation-rules.ts'

/** The member that identifies an element, unless a rule names another. */
export const ID = 'id'

/** The position of an identity in an array that does not have it. It is beyond every index. */
export const ABSENT = 2 ** 30 - 1

/** Identities are numbered from 0 as they first appear, so those of the base come first. */
export interface Identities {
  readonly count: number
  /** The id of each identity; undefined if it is the element's text. */
  readonly ids: readonly (string | undefined)[]
  /** The identities of each array, in its order. */
  readonly sequences: Sides<readonly number[]>
  /** The index of each identity in each array. */
  readonly positions: Sides<Int32Array>
}

/**
 * Undefined unless the arrays hold only strings and objects, with distinct identities.
 * @param keyName the member that the rule `key` names, if the array has that rule
 */
export function identify(
  arrays: Sides<readonly JsonNode[]>,
  keyName: string | undefined,
  { appliesRulesEverywhere }: EvaluationRules,
  budget: WorkBudget,
): Identities | undefined {
  const all = arrays[0].concat(arrays[1], arrays[2])
  if (!all.every((element) => element.isObject || element.isString)) return undefined
  const name = keyName ?? ID
  if (!appliesRulesEverywhere)
    return distinct(arrays, all, idsIfAllHaveOne(all, name, budget) ?? [])
  const ids = all.map((element) => idOf(element, name, budget))
  const hasKey = keyName !== undefined
  if (hasKey && all.length > 0 && ids.every((id) => id === undefined)) return undefined
  const identities = distinct(arrays, all, ids)
  // A member that is called `id` by chance may have repeated values.
  return identities ?? (hasKey || ids.every(isPlainId) ? undefined : distinct(arrays, all, []))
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

function isPlainId(id: string | undefined): boolean {
  return id !== undefined && (id.startsWith('"') || integerOf(id) !== undefined)
}

function distinct(
  arrays: Sides<readonly JsonNode[]>,
  all: readonly JsonNode[],
  ids: readonly (string | undefined)[],
): Identities | undefined {
  // If only some have ids, the space keeps the text of an element from matching an id.
  const prefix = ids.includes(undefined) && ids.some((id) => id !== undefined) ? ' ' : ''
  const texts = all.map(({ text }, index) => ids[index] ?? prefix + text)
  const numbers = [...numberElements(packTexts(texts))]
  const count = numbers.reduce((most, number) => Math.max(most, number + 1), 0)
  let next = 0
  const sequences = eachSide(arrays, ({ length }) => numbers.slice(next, (next += length)))
  const positions = eachSide(sequences, (sequence) => {
    const indexes = new Int32Array(count).fill(ABSENT)
    sequence.forEach((id, index) => (indexes[id] = index))
    return indexes
  })
  const areDistinct = sequences.every((sequence, side) =>
    sequence.every((id, index) => positions[side]![id] === index),
  )
  if (!areDistinct) return undefined
  const idsByNumber = new Array<string | undefined>(count)
  numbers.forEach((number, index) => (idsByNumber[number] = ids[index]))
  return { count, ids: idsByNumber, sequences, positions }
}

/** The elements that are identified by their text. */
export function withoutIds(
  arrays: Sides<readonly JsonNode[]>,
  { ids, sequences }: Identities,
): Sides<readonly JsonNode[]> {
  return eachSide([0, 1, 2] as const, (side) =>
    arrays[side].filter((_, index) => ids[sequences[side][index]!] === undefined),
  )
}

/** The id of each element; undefined if one has no string or integer of that name. */
function idsIfAllHaveOne(
  elements: readonly JsonNode[],
  idName: string,
  budget: WorkBudget,
): string[] | undefined {
  const ids: string[] = []
  for (const element of elements) {
    if (!element.isObject) return undefined
    const count = ids.length
    element.visitChildren((member, name) => {
      budget.steps--
      if (name === idName && (member.isString || integerOf(member.text) !== undefined)) {
        ids.push(member.text)
      }
    })
    if (ids.length === count) return undefined
  }
  return ids
}

/** The identities of the merged array, in order; undefined = a conflict, or the budget ran out. */
export function mergeOrder(
  { count, sequences: [base, theirs, mine], positions }: Identities,
  mineIsHigher: boolean,
  { appliesRulesEverywhere }: EvaluationRules,
  budget: WorkBudget,
): readonly number[] | undefined {
  if (areSame(theirs, mine)) return mine
  if (appliesRulesEverywhere && areSame(base, theirs)) return mine
  if (appliesRulesEverywhere && areSame(base, mine)) return theirs
  const diff = appliesRulesEverywhere ? diffDistinct : undefined
  const all = new Int32Array(base.concat(theirs, mine))
  const sides = new NumberedSides(all, base.length, theirs.length)
  const runs = mergeSequences(sides, { mineIsHigher, checksMoves: false, budget, diff })
  if ('kind' in runs) return undefined
  const order = elementsIn(all, runs)
  // The list merge duplicates an element that both sides moved, and restores one that was moved by
  // one side and removed by the other.
  const counts = new Int32Array(count)
  const firstCopies = order.filter((id) => counts[id]!++ === 0)
  for (const id of base) {
    const isKept = positions[1][id] !== ABSENT && positions[2][id] !== ABSENT
    if (counts[id] !== (isKept ? 1 : 0)) return undefined
  }
  return firstCopies
}

/** The list merge; undefined = a conflict, or the budget ran out. */
export function mergeTextLists(
  [base, theirs, mine]: Sides<readonly string[]>,
  mineIsHigher: boolean,
  budget: WorkBudget,
): readonly string[] | undefined {
  const all = base.concat(theirs, mine)
  const sides = new NumberedSides(numberElements(packTexts(all)), base.length, theirs.length)
  const runs = mergeSequences(sides, { mineIsHigher, checksMoves: true, budget })
  return 'kind' in runs ? undefined : elementsIn(all, runs)
}
