/**
 * What the patches in a log mean beyond their result. A merge gets only the resulting document,
 * from which it cannot tell that a field was incremented, or that a `test` held.
 */
import { slicesOf } from '../../../base/iterators.ts'
import { coversPointer } from '../../../model/rule-order.ts'
import { ID, idOf } from '../../../versions/json/merge-arrays.ts'
import { JsonNode } from '../../../versions/json/node.ts'
import { PATCH_STEPS_MAX, type PatchStep } from '../../../versions/json/patch-steps.ts'
import { applyPatch } from '../../../versions/json/patch.ts'
import {
  inMatchingOrder,
  parseRules,
  RULE_BYTES_MAX,
  RULES_MAX,
  rulesBelow,
  type PathRule,
} from '../../../versions/json/rules.ts'
import { fitsInt64, fromUtf8, integerOf, pointerOf } from '../../../versions/json/text.ts'
import type { Value } from '../../../versions/value.ts'
import type { MergeRules } from '../options/options.ts'
import {
  after,
  optionsOf,
  startOf,
  type Contents,
  type KeyState,
  type Operation,
} from './offline-log.ts'

type Path = readonly string[]

// ---- tests --------------------------------------------------------------------------------------

/** The `test` steps that held for the base, and so must hold for the stored document. */
function testsOf({ base, log }: KeyState): PatchStep[] {
  if (startOf(base, log) !== 'same') return []
  const steps = log.flatMap((edit) => (edit.op === 'patch' ? edit.steps : []))
  return holding(distinct(steps.filter(({ op }) => op === 'test')), base.value)
}

function holding(tests: PatchStep[], value: Value | undefined): PatchStep[] {
  if (tests.length === 0 || value?.type !== 'json') return []
  const hold = (some: PatchStep[]) => applyPatch(value.value, some, Infinity).kind === 'edited'
  return hold(tests) ? tests : tests.filter((test) => hold([test]))
}

/** The tests for a commit, which must not hold for another element that has taken an index. */
export function commitTestsOf(state: KeyState): PatchStep[] {
  const root = rootOf(state.base.value)
  return distinct(testsOf(state).flatMap((test) => [...identityTests(test, root!), test]))
}

/** The tests with the indexes that their elements have in `stored`; undefined if one is gone. */
export function testsFor(
  state: KeyState,
  stored: Value | undefined,
  rules: readonly PathRule[],
): PatchStep[] | undefined {
  const [from, to] = [rootOf(state.base.value), rootOf(stored)]
  const tests = testsOf(state).map((it) => ({ ...it, path: follow(it.path, from, to, rules) }))
  return tests.every((test): test is PatchStep => test.path !== undefined) ? tests : undefined
}

/** Tests that the elements on the path of `test` are still those that `document` has there. */
function identityTests({ path }: PatchStep, document: JsonNode): PatchStep[] {
  const tests: PatchStep[] = []
  let node: JsonNode | undefined = document
  for (const [depth, name] of path.slice(0, -1).entries()) {
    const isElement: boolean = node.isArray
    node = nodeAt(node, [name])
    if (node === undefined) break
    if (!isElement) continue
    const id = idOf(node, ID, { steps: 0 })
    const own = path.slice(0, depth + 1)
    tests.push({ op: 'test', path: id ? [...own, ID] : own, from: [], value: id ?? node.text })
  }
  return tests
}

function distinct(steps: readonly PatchStep[]): PatchStep[] {
  return [...new Map(steps.map((step) => [JSON.stringify(step), step])).values()]
}

// ---- counters -----------------------------------------------------------------------------------

/**
 * One increment for each field of the base whose net change is the sum of its increments, unless
 * one of `rules` decides it. Two changes of a number without a rule are a conflict.
 */
export function countersOf(state: KeyState, rules: readonly PathRule[]): PatchStep[] {
  const [base, local] = [rootOf(state.base.value), rootOf(state.local.value)]
  const sums = new Map<string, PatchStep>()
  for (const [step, document] of incrementsOf(state)) {
    const path = follow(step.path, rootOf(document), base, rules, true)
    if (path === undefined || rules.some((rule) => decides(rule, path))) continue
    const sum = BigInt(sums.get(pointerOf(path))?.value ?? 0) + BigInt(step.value)
    sums.set(pointerOf(path), { ...step, path, value: String(sum) })
  }
  return [...sums.values()].filter(({ path, value }) => {
    const start = integerOf(nodeAt(base, path)?.text ?? '0')
    const own = follow(path, base, local, rules, true)
    return start !== undefined && own && nodeAt(local, own)?.text === String(start + BigInt(value))
  })
}

/** The rules of a write: those of the edits, and `counter` for as many counters as it can name. */
export function withCounters(state: KeyState, stored: MergeRules): MergeRules {
  const { merge } = optionsOf(state)
  const counters = countersOf(state, pathsOf(merge, stored))
    .filter(({ path }) => !path.includes('*') && pointerOf(path).length <= RULE_BYTES_MAX)
    .slice(0, RULES_MAX - Object.keys(merge).length)
    .map(({ path }) => [fromUtf8(pointerOf(path)), 'counter'] as const)
  return { ...merge, ...Object.fromEntries(counters) }
}

/** In the order of their precedence. */
export function pathsOf(...all: MergeRules[]): PathRule[] {
  return all.flatMap((rules) => parseRules(Object.entries(rules)))
}

/** The tests, increments and appends of the log, as an answer repeats them on `stored`. */
export function intentOf(
  state: KeyState,
  stored: Value | undefined,
  rules: readonly PathRule[],
): readonly Operation[] {
  const { base, log, local } = state
  const adds = log.every(({ op }) => op === 'increment' || op === 'append' || op === 'prepend')
  if (adds && (stored ?? local.value)?.type === local.value?.type) return log
  if (stored?.type === 'int' && base.value?.type === 'int' && base.digest === undefined) {
    const by = log.reduce((sum, edit) => sum + (edit.op === 'increment' ? edit.by : 0n), 0n)
    const isCounter = local.value?.value === base.value.value + by && fitsInt64(by)
    return isCounter ? [{ op: 'increment', by }] : []
  }
  const [from, to] = [rootOf(base.value), rootOf(stored)]
  const increments = countersOf(state, rules).flatMap((step) => {
    const path = follow(step.path, from, to, rules, true)
    // The edits may have added the object around the field.
    const field = path && nodeAt(to, path)
    const fits = field
      ? integerOf(field.text) !== undefined
      : nodeAt(to, path?.slice(0, -1) ?? [])?.isObject
    return path && fits && step.value !== '0' && fitsInt64(BigInt(step.value))
      ? { ...step, path }
      : []
  })
  const steps = [...holding(testsFor(state, stored, rules) ?? [], stored), ...increments]
  return slicesOf(steps, PATCH_STEPS_MAX).map((some) => ({ op: 'patch', steps: some }))
}

/** Whether `edit` only increments fields of `document`, which is nothing but counts. */
export function onlyCounts(edit: Operation, document: Value | undefined): boolean {
  if (edit.op !== 'patch' || edit.steps.some(({ op }) => op !== 'increment')) return false
  const root = rootOf(document)
  return root === undefined || holdsOnlyCounts(root)
}

function holdsOnlyCounts(node: JsonNode): boolean {
  if (!node.isObject) return integerOf(node.text) !== undefined
  return [...node.members()].every(([name, member]) => name !== ID && holdsOnlyCounts(member))
}

/** Each increment of the base's value, and the document before it if its path may have an index. */
function* incrementsOf({ key, base, log }: KeyState): Generator<[PatchStep, Value?]> {
  if (startOf(base, log) !== 'same') return
  /** The contents before the edit at `replayed`. Most logs need none. */
  let [contents, replayed]: [Contents, number] = [base, 0]
  for (const [at, edit] of log.entries()) {
    if (edit.op !== 'patch') continue
    for (const [count, step] of edit.steps.entries()) {
      if (step.op !== 'increment') continue
      const hasIndex = step.path.some((name) => /^\d+$/.test(name))
      for (; hasIndex && replayed < at; replayed++) contents = after(key, contents, log[replayed]!)
      const steps = hasIndex ? edit.steps.slice(0, count) : []
      const moves = steps.some(({ op }) => op !== 'increment' && op !== 'test')
      const { value } = moves ? after(key, contents, { ...edit, steps }) : contents
      yield hasIndex && value ? [step, value] : [step]
    }
  }
}

/** Whether a rule is for the field at `path`, or picks one side of something around it. */
function decides(rule: PathRule, path: Path): boolean {
  const covers = coversPointer(pointerOf(rule.path), pointerOf(path.slice(0, rule.path.length)))
  return covers && (rule.path.length === path.length || rule.kind === 'lww')
}

// ---- paths --------------------------------------------------------------------------------------

/**
 * The path in `to` of what `from` has at `path`; undefined if an element on it is not there once.
 * As in a merge, an object is recognized by its id, and any other element by its content.
 * @param mayHaveChanged an element without an id is taken to have kept its index
 */
function follow(
  path: Path,
  from: JsonNode | undefined,
  to: JsonNode | undefined,
  given: readonly PathRule[],
  mayHaveChanged = false,
): Path | undefined {
  const found = [...path]
  let [source, target, rules] = [from, to, inMatchingOrder(given)]
  for (const [depth, name] of path.entries()) {
    if (source === undefined || target === undefined || source.text === target.text) break
    const rule = rules.find((each) => each.path.length === depth)
    const child = nodeAt(source, [name])
    if (child && source.isArray && target.isArray && rule?.kind !== 'position') {
      const idName = rule?.kind === 'key' ? rule.name : ID
      const id = idOf(child, idName, { steps: 0 })
      const indexes =
        id === undefined && mayHaveChanged
          ? [name]
          : indexesOf(target, idName).get(id ?? child.text)
      if (indexes?.length !== 1) return undefined
      found[depth] = indexes[0]!
    }
    ;[source, target] = [child, nodeAt(target, [found[depth]!])]
    rules = rulesBelow(rules, depth, name)
  }
  return found
}

// A log can look up thousands of fields of one document, so each part of it is opened once.
const roots = new WeakMap<Value, JsonNode>()
const children = new WeakMap<JsonNode, ReadonlyMap<string, JsonNode>>()
const identities = new WeakMap<JsonNode, Map<string, ReadonlyMap<string, string[]>>>()

function rootOf(value: Value | undefined): JsonNode | undefined {
  if (value?.type !== 'json') return undefined
  return roots.getOrInsertComputed(value, () => new JsonNode(value.value))
}

function nodeAt(root: JsonNode | undefined, path: Path): JsonNode | undefined {
  return path.reduce((node, name) => node && childrenOf(node).get(name), root)
}

/** By name or index. */
function childrenOf(node: JsonNode): ReadonlyMap<string, JsonNode> {
  return children.getOrInsertComputed(node, () => {
    if (node.isObject) return node.members()
    return new Map(node.isArray ? node.elements().map((each, at) => [String(at), each]) : [])
  })
}

/** The indexes of an array's elements, by their ids or else their texts. */
function indexesOf(array: JsonNode, idName: string): ReadonlyMap<string, string[]> {
  const elements = childrenOf(array)
  const identify = (at: string) =>
    idOf(elements.get(at)!, idName, { steps: 0 }) ?? elements.get(at)!.text
  const byName = identities.getOrInsertComputed(array, () => new Map())
  return byName.getOrInsertComputed(idName, () => Map.groupBy(elements.keys(), identify))
}
