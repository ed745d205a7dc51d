/**
 * The rule `position` merges a list as json/merge.ts merges an array. From [8, 8, 0], the sides
 * [8, 4, 0] and [8, 8, 6] merge into [8, 4, 6]. An integer that both sides changed is a conflict
 * even if they agree: two sales from a stock of 10 must not leave 9.
 */
import { merged, unmergeable, type MergeResult } from './merge-result.ts'
import { mergeTexts } from './merge-text.ts'
import { WORK_STEPS_MAX, type WorkBudget } from './sequence-diff.ts'
import { scalarsEqual } from './types/scalars.ts'
import type { MergeRules } from './types/type.ts'
import type { Scalar } from './value.ts'

type Elements = readonly Scalar[]

export function mergePositions(
  base: Elements,
  theirs: Elements,
  mine: Elements,
  rules: MergeRules,
): MergeResult {
  if (!rules.evaluation.mergesListsAsArrays) return mergeInVersion12(base, theirs, mine)
  if (isUnchanged(base, mine)) return merged({ type: 'list', value: theirs })
  if (isUnchanged(base, theirs)) return merged({ type: 'list', value: mine })
  if (theirs.length !== base.length || mine.length !== base.length)
    return unmergeable('OVERLAPPING_EDITS')
  const budget = { steps: WORK_STEPS_MAX }
  const value: Scalar[] = []
  for (let at = 0; at < mine.length; at++) {
    const element = mergeElement(base[at]!, theirs[at]!, mine[at]!, rules, budget)
    if (budget.steps < 0) return unmergeable('WORK_BOUND')
    if (element === undefined)
      return unmergeable('OVERLAPPING_EDITS', { kind: 'overlap', start: at, end: at + 1 })
    value.push(element)
  }
  return merged({ type: 'list', value })
}

function isUnchanged(base: Elements, side: Elements): boolean {
  return base.length === side.length && base.every((was, at) => scalarsEqual(was, side[at]!))
}

/** Undefined = a conflict. */
function mergeElement(
  base: Scalar,
  theirs: Scalar,
  mine: Scalar,
  { text, evaluation, mineWinsFields }: MergeRules,
  budget: WorkBudget,
): Scalar | undefined {
  if (scalarsEqual(base, mine)) return theirs
  if (scalarsEqual(base, theirs)) return mine
  if (mine.type !== 'int' && scalarsEqual(theirs, mine)) return mine
  const isText = text && theirs.type === 'string'
  if (isText && base.type === 'string' && mine.type === 'string') {
    const lines = mergeTexts(base.value, theirs.value, mine.value, evaluation, budget)
    if (lines.kind === 'merged') return lines.value as Scalar
  }
  const hasLines = isText && theirs.value.includes('\n')
  return mineWinsFields === true && !hasLines ? mine : undefined
}

/** For older entries, in which equal changes count once. */
function mergeInVersion12(base: Elements, theirs: Elements, mine: Elements): MergeResult {
  if (theirs.length !== base.length || mine.length !== base.length)
    return unmergeable('INCOMPATIBLE')
  const value: Scalar[] = []
  for (const [at, was] of base.entries()) {
    const [their, my] = [theirs[at]!, mine[at]!]
    if (scalarsEqual(my, was)) value.push(their)
    else if (scalarsEqual(their, was) || scalarsEqual(their, my)) value.push(my)
    else return unmergeable('INCOMPATIBLE')
  }
  return merged({ type: 'list', value })
}
