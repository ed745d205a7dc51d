/**
 * An array index in a patch means the element that the session saw there. If another writer has
 * turned [a, b] into [z, a, b], a redo of `/1/qty` must therefore change `/2/qty`. As in a merge,
 * an object is recognized by its id, and any other element by its content. A step whose element
 * cannot be recognized fails.
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyText, type Key } from '../../../base/ids.ts'
import { ID, idOf } from '../../../versions/json/merge-arrays.ts'
import { JsonNode } from '../../../versions/json/node.ts'
import type { PatchStep } from '../../../versions/json/patch-steps.ts'
import { applyPatch } from '../../../versions/json/patch.ts'
import { inMatchingOrder, rulesBelow, type PathRule } from '../../../versions/json/rules.ts'
import { describePath } from '../../../versions/json/text.ts'
import type { Value } from '../../../versions/value.ts'
import type { Contents } from './offline-log.ts'

type Path = readonly string[]

/** The texts of the session's document and of the stored one, before the same step. */
type Documents = readonly [mine: string, theirs: string]

/**
 * The steps, with the indexes that their elements have in `stored`.
 * @param seen what the steps were applied to
 * @throws RingKvError PATCH_FAILED
 */
export function withStoredIndexes(
  key: Key,
  steps: readonly PatchStep[],
  seen: Pick<Contents, 'value' | 'digest'>,
  stored: Value | undefined,
  rules: readonly PathRule[],
): readonly PatchStep[] {
  const last = steps.findLastIndex(({ path, from }) => [...path, ...from].some(isIndex))
  let documents = documentsOf(seen.value, stored)
  return steps.map((step, at) => {
    // After a step that fails, the patch reports that step.
    if (documents === undefined || at > last) return step
    const find = (path: Path, within: Documents, op: PatchStep['op']): Path => {
      const found = seen.digest === undefined ? storedPath(path, within, op, rules) : undefined
      if (found !== undefined) return found
      const problem = 'another writer has removed the element, or it can no longer be recognized'
      const place = `operation ${at} (${step.op} at ${describePath(path)})`
      throw new RingKvError('PATCH_FAILED', `key "${keyText(key)}": ${place}: ${problem}`)
    }
    const from = find(step.from, documents, 'remove')
    // The target of a move is a position in the document without its source.
    const isMove = step.op === 'move' && from.length > 0
    const rest = isMove ? patched(documents, removal(step.from), removal(from)) : documents
    const next = { ...step, from, path: rest ? find(step.path, rest, step.op) : step.path }
    if (at < last && step.op !== 'test') documents = patched(documents, step, next)
    return next
  })
}

/** Tests that the elements on the path of `test` are still those that `document` has there. */
export function identityTests({ path }: PatchStep, document: JsonNode): PatchStep[] {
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

/** Undefined if an element on the path cannot be recognized. */
function storedPath(
  path: Path,
  documents: Documents,
  op: PatchStep['op'],
  given: readonly PathRule[],
): Path | undefined {
  if (!path.some(isIndex)) return path
  const found = [...path]
  let [mine, theirs] = documents.map((text): JsonNode | undefined => new JsonNode(text))
  let rules = inMatchingOrder(given)
  for (const [depth, name] of path.entries()) {
    if (mine === undefined || theirs === undefined || mine.text === theirs.text) break
    if (isIndex(name) && mine.isArray !== theirs.isArray) return undefined
    if (isIndex(name) && mine.isArray) {
      const rule = rules.find((each) => each.path.length === depth && each.kind === 'key')
      const arrays = new Arrays(mine.elements(), theirs.elements(), rule?.name ?? ID)
      const isLast = depth === path.length - 1
      const index =
        isLast && (op === 'add' || op === 'move' || op === 'copy')
          ? arrays.gap(Number(name))
          : arrays.element(Number(name), isLast && op === 'increment')
      if (index === undefined) return undefined
      found[depth] = String(index)
      ;[mine, theirs] = [arrays.mine[Number(name)], arrays.theirs[index]]
    } else [mine, theirs] = [memberOf(mine, name), memberOf(theirs, name)]
    rules = rulesBelow(rules, depth, name)
  }
  return found
}

/** Two versions of an array. Methods take an index of `mine`, and return one of `theirs`. */
class Arrays {
  readonly mine: readonly JsonNode[]
  readonly theirs: readonly JsonNode[]
  private readonly idName: string

  constructor(mine: readonly JsonNode[], theirs: readonly JsonNode[], idName: string) {
    this.mine = mine
    this.theirs = theirs
    this.idName = idName
  }

  /** The position for an insertion: at the same end, or beside the same neighbor. */
  gap(index: number): number | undefined {
    if (index === this.mine.length) return this.theirs.length
    if (index === 0) return 0
    const previous = this.element(index - 1, false)
    return previous === undefined ? this.element(index, false) : previous + 1
  }

  /** @param isCount whether the element is incremented, and so may have another value by now */
  element(index: number, isCount: boolean): number | undefined {
    const { mine, theirs } = this
    const element = mine[index]
    if (element === undefined) return undefined
    const idOfNode = (node: JsonNode) => idOf(node, this.idName, { steps: 0 })
    const id = idOfNode(element)
    if (id !== undefined) {
      const [own, other] = this.indexesOf((node) => idOfNode(node) === id)
      if (own.length === 1) return other.length === 1 ? other[0] : undefined
    }
    if (mine.length === theirs.length) {
      // One assignment has moved nothing.
      const changed = mine.filter((node, at) => node.text !== theirs[at]!.text)
      if (changed.length === 1 && (changed[0] !== element || isCount)) return index
    }
    const [own, other] = this.indexesOf((node) => node.text === element.text)
    if (own.length !== other.length) return undefined
    const found = other[own.indexOf(index)]
    if (own.length === 1 && (found === index || element.isString)) return found
    // If elements were edited, an equal one may be another: [1, 2] becomes [2, 3] by increments.
    return isSubsequence(mine, theirs) || isSubsequence(theirs, mine) ? found : undefined
  }

  private indexesOf(matches: (node: JsonNode) => boolean): [number[], number[]] {
    const within = (nodes: readonly JsonNode[]) =>
      nodes.flatMap((node, at) => (matches(node) ? at : []))
    return [within(this.mine), within(this.theirs)]
  }
}

function isSubsequence(part: readonly JsonNode[], whole: readonly JsonNode[]): boolean {
  let count = 0
  for (const { text } of whole) if (part[count]?.text === text) count++
  return count === part.length
}

/** Undefined if a step fails. */
function patched(documents: Documents, mine: PatchStep, theirs: PatchStep): Documents | undefined {
  const own = applyPatch(documents[0], [mine], Infinity)
  const other = applyPatch(documents[1], [theirs], Infinity)
  if (own.kind !== 'edited' || other.kind !== 'edited') return undefined
  return documentsOf(own.value, other.value)
}

/** A missing value counts as an empty object. Undefined if a value has another type. */
function documentsOf(...values: [Value | undefined, Value | undefined]): Documents | undefined {
  const [mine, theirs] = values.map((value) => value ?? ({ type: 'json', value: '{}' } as const))
  return mine?.type === 'json' && theirs?.type === 'json' ? [mine.value, theirs.value] : undefined
}

function removal(path: Path): PatchStep {
  return { op: 'remove', path, from: [], value: '' }
}

function memberOf(node: JsonNode, name: string): JsonNode | undefined {
  return node.isObject ? node.members().get(name) : undefined
}

function isIndex(name: string): boolean {
  return /^\d+$/.test(name)
}
