/**
 * Adapts a patch to the stored document. An array index means the element that the session saw
 * there. If another writer has turned [a, b] into [z, a, b], a redo of `/1/qty` must therefore
 * change `/2/qty`. As in a merge, an object is recognized by its id, and any other element by its
 * content. A step is refused if its element cannot be recognized, or if it would overwrite a change
 * of the other writer that a merge would keep.
 */
import { givenOrder, type LocationStep } from '../../../versions/json/field-order.ts'
import { ID, idOf } from '../../../versions/json/merge-arrays.ts'
import { JsonNode } from '../../../versions/json/node.ts'
import type { PatchStep } from '../../../versions/json/patch-steps.ts'
import { applyPatch } from '../../../versions/json/patch.ts'
import { inMatchingOrder, rulesBelow } from '../../../versions/json/rules.ts'
import type { Value } from '../../../versions/value.ts'
import type { Contents } from './offline-log.ts'
import { memberOf } from './offline-patches.ts'
import { Refusal, type RedoRules } from './offline-rules.ts'

type Path = readonly string[]

/** The texts of the session's document and of the stored one, before the same step. */
type Documents = readonly [mine: string, theirs: string]

/** The operations that do away with the value at their path. */
const OVERWRITES = ['add', 'replace', 'remove', 'move', 'copy']
/** The rules under which a value is not merged part by part. */
const WHOLE_RULES = ['lww', 'atomic', 'max']

/**
 * The steps, with the indexes that their elements have in `stored`, and without those that a later
 * edit of a field with the rule `lww` has superseded.
 * @param seen what the steps were applied to
 * @throws Refusal
 */
export function withStoredIndexes(
  steps: readonly PatchStep[],
  seen: Pick<Contents, 'value' | 'digest'>,
  stored: Value | undefined,
  rules: RedoRules,
): readonly PatchStep[] {
  let documents = documentsOf(seen.value, stored)
  return steps.flatMap((step, at) => {
    // After a step that fails, the patch reports that step.
    if (documents === undefined) return step
    if (seen.digest !== undefined && [...step.path, ...step.from].some(isIndex))
      throw new Refusal('BASE_GONE')
    if (documents[0] === documents[1] && seen.digest === undefined) return step
    const from = storedPath(step.from, documents, step, rules, true)!
    // The target of a move is a position in the document without its source.
    const isMove = step.op === 'move' && from.length > 0
    const rest = isMove ? patched(documents, removal(step.from), removal(from)) : documents
    const path = rest ? storedPath(step.path, rest, step, rules) : step.path
    const next = path && { ...step, from, path }
    if (at < steps.length - 1 && step.op !== 'test') documents = patched(documents, step, next)
    return next ?? []
  })
}

/**
 * Undefined if the step has nothing to change, or a later edit has superseded it.
 * @param isSource whether `path` is the `from` of the step, whose value is only read or moved
 */
function storedPath(
  path: Path,
  documents: Documents,
  step: PatchStep,
  given: RedoRules,
  isSource = false,
): Path | undefined {
  const op = isSource ? 'test' : step.op
  const found = [...path]
  const location: LocationStep[] = []
  let [mine, theirs] = documents.map((text): JsonNode | undefined => new JsonNode(text))
  let rules = inMatchingOrder(given.paths)
  for (const [depth, name] of path.entries()) {
    // The other writer has removed what the step changes.
    if (mine !== undefined && theirs === undefined && op !== 'test') {
      if (op === 'remove') return undefined
      throw overlap()
    }
    if (mine === undefined || theirs === undefined || mine.text === theirs.text) return found
    const rule = rules.find((each) => each.path.length === depth)
    const isWhole = op !== 'test' && rule !== undefined && WHOLE_RULES.includes(rule.kind)
    if (isWhole || mine.isArray !== theirs.isArray) throw overlap()
    if (mine.isArray && theirs.isArray) {
      const idName = rule?.kind === 'key' ? rule.name : ID
      const arrays = new Arrays(mine.elements(), theirs.elements(), idName)
      const isLast = depth === path.length - 1
      const isGap = isLast && (op === 'add' || op === 'move' || op === 'copy')
      if (isLast && op === 'add' && arrays.wouldRepeat(step.value, rule?.kind === 'set'))
        throw overlap()
      if (!isIndex(name)) return found
      const isFixed = rule?.kind === 'position'
      const shifts = isGap || (isLast && (step.op === 'remove' || step.op === 'move'))
      if (isFixed && (shifts || arrays.mine.length !== arrays.theirs.length)) throw overlap()
      const index = isFixed
        ? Number(name)
        : isGap
          ? arrays.gap(Number(name))
          : arrays.element(Number(name), isLast && op === 'increment')
      if (index === undefined) throw overlap()
      found[depth] = String(index)
      if (isGap) return found
      ;[mine, theirs] = [arrays.mine[Number(name)], arrays.theirs[index]]
      location.push(isFixed ? name : { name: idName, id: idOf(mine!, idName, { steps: 0 }) ?? '' })
    } else {
      ;[mine, theirs] = [memberOf(mine, name), memberOf(theirs, name)]
      location.push(name)
    }
    rules = rulesBelow(rules, depth, name)
  }
  if (op === 'include' || op === 'exclude') {
    const [own, other] = [mine, theirs].map((side) =>
      side?.isArray ? side.elements().filter(({ text }) => text === step.value).length : 0,
    ) as [number, number]
    // A step that changed nothing must not undo the other writer's change.
    if (own !== other && (op === 'include' ? own > 0 : own === 0)) return undefined
    if (op === 'exclude' && other > own) throw overlap()
  }
  if (!OVERWRITES.includes(op) || mine?.text === theirs?.text) return found
  const isAssignment = op === 'add' || op === 'replace'
  if (isAssignment ? step.value === mine?.text : op === 'remove' && !theirs) return undefined
  const kind = rules.find((each) => each.path.length === path.length)?.kind
  if (kind === 'lww' && theirs !== undefined && isAssignment) {
    const later = givenOrder(given.fields).laterSide(location, theirs.text, undefined)
    if (later !== undefined) return later === 'mine' ? found : undefined
  }
  const areScalars = [mine, theirs].every((side) => (side?.height ?? 0) === 0)
  const hasLines = given.text && theirs?.text.includes('\\n') === true
  if (areScalars && !hasLines && given.mayWin && kind === undefined) return found
  throw overlap()
}

function overlap(): Refusal {
  return new Refusal('OVERLAPPING_EDITS')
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

  /** Whether only `theirs` has an element with the id of this one or, in a set, an equal one. */
  wouldRepeat(text: string, isSet: boolean): boolean {
    const identityOf = (node: JsonNode) =>
      isSet ? node.text : idOf(node, this.idName, { steps: 0 })
    const identity = identityOf(new JsonNode(text))
    if (identity === undefined) return false
    const [own, other] = this.indexesOf((node) => identityOf(node) === identity)
    return own.length === 0 && other.length > 0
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
    // [8, 8] becomes [7, 8, 8] by an insertion, but also if Monday is corrected and a day is added.
    if (found !== index && isSeries(mine)) return undefined
    // If elements were edited, an equal one may be another: [1, 2] becomes [2, 3] by increments.
    return isSubsequence(mine, theirs) || isSubsequence(theirs, mine) ? found : undefined
  }

  private indexesOf(matches: (node: JsonNode) => boolean): [number[], number[]] {
    const within = (nodes: readonly JsonNode[]) =>
      nodes.flatMap((node, at) => (matches(node) ? at : []))
    return [within(this.mine), within(this.theirs)]
  }
}

/** Whether the elements are numbers that repeat, and so are no ids. Null may stand for a gap. */
function isSeries(nodes: readonly JsonNode[]): boolean {
  const areNumbers = nodes.every((node) => node.isNumber || node.text === 'null')
  return areNumbers && new Set(nodes.map(({ text }) => text)).size < nodes.length
}

function isSubsequence(part: readonly JsonNode[], whole: readonly JsonNode[]): boolean {
  let count = 0
  for (const { text } of whole) if (part[count]?.text === text) count++
  return count === part.length
}

/** Undefined if a step fails. */
function patched(documents: Documents, mine: PatchStep, theirs?: PatchStep): Documents | undefined {
  const own = applyPatch(documents[0], [mine], Infinity)
  const other = applyPatch(documents[1], theirs ? [theirs] : [], Infinity)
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

function isIndex(name: string): boolean {
  return /^\d+$/.test(name)
}
