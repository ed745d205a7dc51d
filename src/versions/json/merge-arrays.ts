/**
 * Matches the elements of three versions of an array by identity, and merges their order. An
 * element's identity is its `id` if every element has one, and otherwise its text.
 */
import { mergeSequences } from '../merge-list.ts'
import { Interner, type WorkBudget } from '../sequence-diff.ts'
import type { JsonNode } from './node.ts'
import { integerOf } from './text.ts'

/** One value for each of base, theirs and mine. */
export type Sides<T> = readonly [base: T, theirs: T, mine: T]

/** The index of each identity in an array, in the array's order. */
export type Positions = ReadonlyMap<string, number>

/** Undefined unless the arrays hold only strings and objects, with distinct identities. */
export function identify(
  arrays: Sides<readonly JsonNode[]>,
  idName: string,
  budget: WorkBudget,
): Sides<Positions> | undefined {
  const all = arrays.flat()
  if (!all.every((element) => element.isObject || element.isString)) return undefined
  const identities = idsOf(all, idName, budget) ?? all.map(({ text }) => text)
  let next = 0
  const positions = arrays.map((array) => new Map(array.map((_, i) => [identities[next++]!, i])))
  const areDistinct = positions.every(({ size }, side) => size === arrays[side]!.length)
  return areDistinct ? [positions[0]!, positions[1]!, positions[2]!] : undefined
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
  [base, theirs, mine]: Sides<Positions>,
  mineIsHigher: boolean,
  budget: WorkBudget,
): readonly string[] | undefined {
  const [their, my] = [[...theirs.keys()], [...mine.keys()]]
  if (their.length === my.length && their.every((id, i) => id === my[i])) return my
  const order = mergeTextLists([[...base.keys()], their, my], mineIsHigher, false, budget)
  if (order === undefined) return undefined
  // The list merge duplicates an element that both sides moved, and restores one that was moved by
  // one side and removed by the other.
  const counts = new Map<string, number>()
  for (const id of order) counts.set(id, (counts.get(id) ?? 0) + 1)
  for (const id of base.keys()) {
    if ((counts.get(id) ?? 0) !== (theirs.has(id) && mine.has(id) ? 1 : 0)) return undefined
  }
  return [...counts.keys()]
}

/** The list merge; undefined = a conflict, or the budget ran out. */
export function mergeTextLists(
  [base, theirs, mine]: Sides<readonly string[]>,
  mineIsHigher: boolean,
  checksMoves: boolean,
  budget: WorkBudget,
): readonly string[] | undefined {
  const interner = new Interner()
  const number = (text: string): number => interner.text(text)
  const result = mergeSequences(base, theirs, mine, { number, mineIsHigher, checksMoves, budget })
  return 'kind' in result ? undefined : result
}
