/**
 * What the patches in a log mean beyond their result. A commit sends the resulting document, from
 * which a merge cannot tell that a field was incremented, or that a `test` held.
 */
import { coversPointer } from '../../../model/rule-order.ts'
import { JsonNode } from '../../../versions/json/node.ts'
import type { PatchStep } from '../../../versions/json/patch-steps.ts'
import { applyPatch } from '../../../versions/json/patch.ts'
import { parseRules, RULES_MAX } from '../../../versions/json/rules.ts'
import { fromUtf8, integerOf, pointerOf } from '../../../versions/json/text.ts'
import type { Value } from '../../../versions/value.ts'
import type { MergeRules } from '../options/options.ts'
import { startOf, type KeyState } from './offline-log.ts'

/** The `test` steps that held for the base, and so must hold for the stored document. */
export function testsOf(state: KeyState): PatchStep[] {
  const { value } = state.base
  if (value?.type !== 'json') return []
  const tests = stepsOf(state).filter(({ op }) => op === 'test')
  const distinct = new Map(tests.map((test) => [JSON.stringify(test), test]))
  return [...distinct.values()].filter(
    (test) => applyPatch(value.value, [test], Infinity).kind === 'edited',
  )
}

/**
 * Adds the rule `counter` to `given` for each field that was only incremented, unless a rule in
 * `given` or `stored` decides that field. Two changes of a number without a rule are a conflict.
 */
export function withCounters(state: KeyState, given: MergeRules, stored: MergeRules): MergeRules {
  const steps = stepsOf(state)
  const sums = new Map<string, { readonly path: readonly string[]; readonly sum: bigint }>()
  for (const { op, path, value } of steps) {
    if (op !== 'increment') continue
    const pointer = fromUtf8(pointerOf(path))
    sums.set(pointer, { path, sum: (sums.get(pointer)?.sum ?? 0n) + integerOf(value)! })
  }
  const declared = Object.entries({ ...stored, ...given })
  const shifted = shiftedArrays(steps)
  const [base, local] = [rootOf(state.base.value), rootOf(state.local.value)]
  const rules: Record<string, MergeRules[string]> = { ...given }
  for (const [pointer, { path, sum }] of sums) {
    if (declared.some((rule) => decides(rule, pointer))) continue
    const start = integerOf(textAt(base, path) ?? '0')
    // The index of an element then differs from the one that it has in the base.
    const isShifted = shifted.some((array) => pointer.startsWith(array))
    const isCounter = start !== undefined && textAt(local, path) === String(start + sum)
    const fits = Object.keys(rules).length < RULES_MAX && isRulePath(pointer, path)
    if (isCounter && !isShifted && fits) rules[pointer] = 'counter'
  }
  return rules
}

/** None if the edits have replaced the base by a new value. */
function stepsOf({ base, log }: KeyState): PatchStep[] {
  if (startOf(base, log) !== 'same') return []
  return log.flatMap((edit) => (edit.op === 'patch' ? edit.steps : []))
}

/** Whether a rule is for the field at `pointer`, or picks one side of something around it. */
function decides([path, rule]: readonly [string, string], pointer: string): boolean {
  const prefix = pointer.split('/', path.split('/').length).join('/')
  return coversPointer(path, prefix) && (prefix === pointer || rule === 'lww')
}

/** The pointers, each with a final slash, of the arrays whose elements the steps have moved. */
function shiftedArrays(steps: readonly PatchStep[]): string[] {
  const paths = steps.flatMap(({ op, path, from }) => {
    if (op === 'exclude') return [[...path, '0']]
    if (op === 'move') return [path, from]
    return op === 'add' || op === 'remove' || op === 'copy' ? [path] : []
  })
  const indexed = paths.filter((path) => /^\d+$/.test(path.at(-1) ?? ''))
  return [...new Set(indexed.map((path) => `${fromUtf8(pointerOf(path.slice(0, -1)))}/`))]
}

/** A rule cannot name a member `*`, or have a very long path. */
function isRulePath(pointer: string, path: readonly string[]): boolean {
  try {
    parseRules([[pointer, 'counter']])
    return !path.includes('*')
  } catch {
    return false
  }
}

function rootOf(value: Value | undefined): JsonNode | undefined {
  return value?.type === 'json' ? new JsonNode(value.value) : undefined
}

function textAt(root: JsonNode | undefined, path: readonly string[]): string | undefined {
  let node = root
  for (const name of path) {
    if (node?.isArray === true) node = node.elements()[Number(name)]
    else node = node?.isObject === true ? node.members().get(name) : undefined
  }
  return node?.text
}
