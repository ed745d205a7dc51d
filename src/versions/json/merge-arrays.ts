/**
 * Matches the elements of three versions of an array by identity, and merges their order. An
 * element's identity is its `id` if every element has one, and otherwise its text.
 */
import { mergeSequences } from '../merge-list.ts'
import { Interner, type WorkBudget } from '../sequence-diff.ts'
import type { JsonNode } from './node.ts'
import { eachSide, type Sides } from './sides.ts'
import { integerOf } from './text.ts'

/** The position of an identity in an array that does not have it. It is beyond every index. */
export const ABSENT = 2 ** 30 - 1

/** Identities are numbered from 0 as they first appear, so those of the base come first. */
export interface Identities {
  readonly count: number
  /** Whether they are the elements' texts, rather than their ids. */
  readonly areTexts: boolean
  /** The identities of each array, in its order. */
  readonly sequences: Sides<readonly number[]>
  /** The index of each identity in each array. */
  readonly positions: Sides<Int32Array>
}

/** Undefined unless the arrays hold only strings and objects, with distinct identities. */
export function identify(
  arrays: Sides<readonly JsonNode[]>,
  idName: string,
  budget: WorkBudget,
): Identities | undefined {
  const all = arrays[0].concat(arrays[1], arrays[2])
  if (!all.every((element) => element.isObject || element.isString)) return undefined
  const ids = idsOf(all, idName, budget)
  const numbers = numbered(ids ?? all.map(({ text }) => text))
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
  return areDistinct ? { count, areTexts: ids === undefined, sequences, positions } : undefined
}

/** Gives equal texts the same number. */
function numbered(texts: readonly string[]): number[] {
  const numbers = new Map<string, number>()
  const known: string[] = []
  let previous = -1
  return texts.map((text) => {
    // The sides mostly keep the base's order, and a comparison is cheaper than a hash.
    if (known[previous + 1] === text) return ++previous
    previous = numbers.get(text) ?? known.length
    if (previous === known.length) numbers.set(text, known.push(text) - 1)
    return previous
  })
}

/** The id of each element; undefined if one has no string or integer of that name. */
function idsOf(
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
  budget: WorkBudget,
): readonly number[] | undefined {
  if (theirs.length === mine.length && theirs.every((id, i) => id === mine[i])) return mine
  const rules = { number: (id: number): number => id, mineIsHigher, checksMoves: false, budget }
  const order = mergeSequences(base, theirs, mine, rules)
  if ('kind' in order) return undefined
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
  const interner = new Interner()
  const number = (text: string): number => interner.text(text)
  const result = mergeSequences(base, theirs, mine, {
    number,
    mineIsHigher,
    checksMoves: true,
    budget,
  })
  return 'kind' in result ? undefined : result
}
