/**
 * What only older log entries need in the merge of documents. Each row names an evaluation rule,
 * and replaces the functions of document-rules.ts for entries from before that rule. Their results,
 * and the steps that they count, must never change.
 */
import { byEvaluation } from '../evaluation-rules.ts'
import { diffSequences, type WorkBudget } from '../sequence-diff.ts'
import type { ArraySides } from './array-sides.ts'
import { DOCUMENT_RULES } from './document-rules.ts'
import { distinct, isPlainId, mergeOrderByDiff, readIds, type Identities } from './merge-arrays.ts'
import { greaterStringOrNumber } from './merge-rules.ts'

/** For an entry of the newest evaluation version, these are `DOCUMENT_RULES` unchanged. */
export const documentRulesOf = byEvaluation(DOCUMENT_RULES, {
  appliesRulesEverywhere: {
    identify: identifyAllOrNone,
    mergeOrder: (identities, rules, budget) =>
      mergeOrderByDiff(identities, rules, budget, diffSequences),
  },
  comparesNumbers: { areEqualNumbers: () => false },
  comparesTimes: { greaterOf: greaterStringOrNumber },
  ordersRules: { inMatchingOrder: (rules) => rules, isMoreSpecific: () => false },
  detectsMovedEdits: { hasMovedEdit: () => false },
})

/** Identifies all elements by their texts if one has no string or integer as its id. */
function identifyAllOrNone(
  arrays: ArraySides,
  keyName: string | undefined,
  budget: WorkBudget,
): Identities | undefined {
  const elements = readIds(arrays, keyName)
  if (elements === undefined) return undefined
  const { ids, steps } = elements
  for (const number of arrays.numbers) {
    budget.steps -= steps[number]!
    if (!isPlainId(ids[number])) return distinct(arrays, [])
  }
  return distinct(arrays, ids)
}
