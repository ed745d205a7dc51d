/**
 * What the patches in a log mean beyond their result. A commit sends the resulting document, from
 * which a merge cannot tell that a field was incremented, or that a `test` held.
 */
import { coversPointer } from '../../../model/rule-order.ts'
import { ID, idOf } from '../../../versions/json/merge-arrays.ts'
import { JsonNode } from '../../../versions/json/node.ts'
import type { PatchStep } from '../../../versions/json/patch-steps.ts'
import { applyPatch } from '../../../versions/json/patch.ts'
import { parseRules, RULES_MAX } from '../../../versions/json/rules.ts'
import { fromUtf8, integerOf, pointerOf } from '../../../versions/json/text.ts'
import type { Value } from '../../../versions/value.ts'
import type { MergeRules } from '../options/options.ts'
import { startOf, type KeyState, type Operation } from './offline-log.ts'

/** The `test` steps that held for the base, and so must hold for the stored document. */
export function testsOf(state: KeyState): PatchStep[] {
  const { value } = state.base
  if (value?.type !== 'json') return []
  const tests = distinct(stepsOf(state).filter(({ op }) => op === 'test'))
  return tests.filter((test) => applyPatch(value.value, [test], Infinity).kind === 'edited')
}

/** The tests for a commit, which must not hold for another element that has taken an index. */
export function commitTestsOf(state: KeyState): PatchStep[] {
  const root = rootOf(state.base.value)
  return distinct(testsOf(state).flatMap((test) => [...identityTests(test, root!), test]))
}

/** Tests that the elements on the path of `test` are still those that `document` has there. */
function identityTests({ path }: PatchStep, document: JsonNode): PatchStep[] {
  const tests: PatchStep[] = []
  let node: JsonNode | undefined = document
  for (const [depth, name] of path.slice(0, -1).entries()) {
    const isElement: boolean = node.isArray
    node = isElement ? node.elements()[Number(name)] : memberOf(node, name)
    if (node === undefined) break
    if (!isElement) continue
    const id = idOf(node, ID, { steps: 0 })
    const own = path.slice(0, depth + 1)
    tests.push({ op: 'test', path: id ? [...own, ID] : own, from: [], value: id ?? node.text })
  }
  return tests
}

/**
 * Whether `edit` is a patch that would leave a fragment without `document`, the value that it was
 * made for. Increments of a document that holds only counts start from 0, like those of an integer:
 * whoever has deleted the counts may have added them up.
 */
export function needsDocument(edit: Operation, document: Value | undefined): boolean {
  const root = rootOf(document)
  if (root === undefined || (edit.op !== 'patch' && edit.op !== 'mergePatch')) return false
  const onlyCounts = edit.op === 'patch' && edit.steps.every(({ op }) => op === 'increment')
  return !onlyCounts || !holdsOnlyCounts(root)
}

function holdsOnlyCounts(node: JsonNode): boolean {
  if (!node.isObject) return integerOf(node.text) !== undefined
  return [...node.members()].every(([name, member]) => name !== ID && holdsOnlyCounts(member))
}

function distinct(steps: readonly PatchStep[]): PatchStep[] {
  return [...new Map(steps.map((step) => [JSON.stringify(step), step])).values()]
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

export function memberOf(node: JsonNode, name: string): JsonNode | undefined {
  return node.isObject ? node.members().get(name) : undefined
}

function textAt(root: JsonNode | undefined, path: readonly string[]): string | undefined {
  let node = root
  for (const name of path)
    node = node && (node.isArray ? node.elements()[Number(name)] : memberOf(node, name))
  return node?.text
}
