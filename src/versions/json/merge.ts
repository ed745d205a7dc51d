/**
 * Three-way merge of documents, field by field (docs/guide/documents.md "How documents merge"). It
 * never picks a winner unless a rule says so: a doubtful field is a conflict, and the merge goes on
 * to find the others. The result depends on which dot is higher, but not on which side is *mine*.
 */
import { merged, unmergeable, type MergeResult } from '../merge-result.ts'
import { mergeTexts } from '../merge-text.ts'
import { WORK_STEPS_MAX, type WorkBudget } from '../sequence-diff.ts'
import type { MergeRules } from '../types/type.ts'
import type { JsonValue } from '../value.ts'
import type { ConflictingField } from '../version.ts'
import { identify, mergeOrder, mergeTextLists, type Sides } from './merge-arrays.ts'
import { addCounters, greaterOf, mergeSets, OVERFLOW } from './merge-rules.ts'
import { JsonNode } from './node.ts'
import { rulesBelow, type PathRule } from './rules.ts'
import { arrayText, fromUtf8, objectText, pointerOf, stringOf } from './text.ts'
import { truncateJson } from './truncate.ts'

/** The step budget of a whole document. Parsing three versions of 1 MiB takes a tenth of it. */
const STEPS_MAX = 2 * WORK_STEPS_MAX
const BYTES_PER_STEP = 8
/** The cost of one member or element of an object or array that is opened. */
const CHILD_STEPS = 4

/** Limits of the fields that a conflict names: their number, and the bytes of a path or value. */
const FIELDS_MAX = 16
const PATH_BYTES_MAX = 512
const VALUE_BYTES_MAX = 256

/** A value at one path; undefined = absent. */
type Field = JsonNode | undefined
/** The values of a path that both sides have changed. */
type Changed = readonly [base: Field, theirs: JsonNode, mine: JsonNode]

export function mergeDocuments(
  base: JsonValue,
  theirs: JsonValue,
  mine: JsonValue,
  rules: MergeRules,
): MergeResult {
  const bytes = base.value.length + theirs.value.length + mine.value.length
  const budget = { steps: STEPS_MAX - Math.ceil(bytes / BYTES_PER_STEP) }
  const merge = new DocumentMerge(rules, budget)
  const root = ({ value }: JsonValue): JsonNode => new JsonNode(value)
  const text = merge.field([root(base), root(theirs), root(mine)])
  if (budget.steps < 0) return unmergeable('WORK_BOUND')
  const { fields, count, overflows } = merge
  if (count === 0) return merged({ type: 'json', value: text! })
  const reason = overflows === count ? 'OVERFLOW' : 'OVERLAPPING_EDITS'
  return unmergeable(reason, { kind: 'fields', fields, count })
}

/** Methods return canonical text. After a conflict the text is incomplete, and is discarded. */
class DocumentMerge {
  /** The first conflicting fields. */
  readonly fields: ConflictingField[] = []
  /** The number of conflicting fields, and of the counters among them that overflow. */
  count = 0
  overflows = 0
  private readonly path: (string | number)[] = []
  /** The rules whose pointers match the current path, or start with it. */
  private matching: readonly PathRule[]
  private readonly rules: MergeRules
  private readonly budget: WorkBudget

  constructor(rules: MergeRules, budget: WorkBudget) {
    this.rules = rules
    this.matching = rules.paths ?? []
    this.budget = budget
  }

  /** The merged value at the current path; undefined = absent. */
  field(sides: Sides<Field>): string | undefined {
    const [base, theirs, mine] = sides
    if (theirs?.text === base?.text) return mine?.text
    if (mine?.text === base?.text) return theirs?.text
    if ((theirs === undefined && mine === undefined) || this.budget.steps < 0) return undefined
    const text = theirs && mine && this.changedByBoth([base, theirs, mine])
    if (text === undefined) this.conflict(sides)
    return text
  }

  /** Undefined = the current path is a conflict. The same holds for the methods below. */
  private changedByBoth(sides: Changed): string | undefined {
    const [base, theirs, mine] = sides
    const rule = this.matching.find(({ path }) => path.length === this.path.length)
    if (rule !== undefined) return this.byRule(rule, sides)
    if (theirs.isObject && mine.isObject && (base?.isObject ?? true)) return this.objects(sides)
    if (areArrays(sides)) return this.arrays(sides, 'id')
    // Two sales from a stock of 10 must not leave 9.
    if (base?.isNumber === true && theirs.isNumber && mine.isNumber) return undefined
    if (theirs.text === mine.text) return mine.text
    const areStrings = base?.isString === true && theirs.isString && mine.isString
    return areStrings && this.rules.text ? this.lines(base, theirs, mine) : undefined
  }

  private byRule({ kind, name }: PathRule, sides: Changed): string | undefined {
    const [base, theirs, mine] = sides
    const { mineIsHigher } = this.rules
    switch (kind) {
      case 'counter': {
        const sum = addCounters(base, theirs, mine)
        if (sum !== OVERFLOW) return sum
        this.overflows++
        return undefined
      }
      case 'max':
        return greaterOf(theirs, mine)
      case 'lww':
        return mineIsHigher ? mine.text : theirs.text
      case 'atomic':
        return theirs.text === mine.text ? mine.text : undefined
      case 'set':
        return areArrays(sides) ? mergeSets(...this.elementTexts(sides)) : undefined
      case 'list': {
        if (!areArrays(sides)) return undefined
        const list = mergeTextLists(this.elementTexts(sides), mineIsHigher, true, this.budget)
        return list && arrayText(list)
      }
      case 'key':
        return areArrays(sides) ? this.arrays(sides, name) : undefined
    }
  }

  private objects(sides: Changed): string {
    const [base, theirs, mine] = eachSide(sides, (side) => {
      const members = this.budget.steps < 0 ? undefined : side?.members()
      this.budget.steps -= CHILD_STEPS * (members?.size ?? 0)
      return members ?? new Map<string, JsonNode>()
    })
    const members = new Map<string, string>()
    // A name that only the base has was removed by both sides.
    for (const name of [...new Set([...theirs.keys(), ...mine.keys()])].sort()) {
      const text = this.child(name, [base.get(name), theirs.get(name), mine.get(name)])
      if (text !== undefined) members.set(name, text)
    }
    return objectText(members)
  }

  private arrays(sides: Changed, idName: string): string | undefined {
    const elements = this.elements(sides)
    const positions = this.budget.steps < 0 ? undefined : identify(elements, idName, this.budget)
    // Without ids, an element that both sides changed alike has no base to apply a rule to.
    const hasInnerRule = this.matching.some(({ path }) => path.length > this.path.length)
    const hadElements = elements[0].length > 0
    if (positions === undefined) {
      const areEqual = sides[1].text === sides[2].text
      return areEqual && !hasInnerRule ? sides[2].text : undefined
    }
    const order = mergeOrder(positions, this.rules.mineIsHigher, this.budget)
    if (order === undefined) return undefined
    const texts = new Map<string, string | undefined>()
    // Removed elements are merged too, because the other side may have changed them.
    for (const id of new Set([...positions[0].keys(), ...order])) {
      const [base, theirs, mine] = eachSide(positions, (indexes) => indexes.get(id) ?? Infinity)
      const isAddedByBoth = base === Infinity && theirs !== Infinity && mine !== Infinity
      const lacksId = isAddedByBoth && elements[2][mine]!.isObject && elements[2][mine]!.text === id
      if (lacksId && hasInnerRule && hadElements) return undefined
      const index = base === Infinity ? Math.min(theirs, mine) : base
      texts.set(id, this.child(index, [elements[0][base], elements[1][theirs], elements[2][mine]]))
    }
    return arrayText(order.map((id) => texts.get(id) ?? ''))
  }

  private lines(base: JsonNode, theirs: JsonNode, mine: JsonNode): string | undefined {
    const texts = eachSide([base, theirs, mine], ({ text }) => stringOf(text))
    const result = mergeTexts(...texts, true, this.budget)
    return result.kind === 'merged' ? JSON.stringify(result.value!.value) : undefined
  }

  private child(step: string | number, sides: Sides<Field>): string | undefined {
    const { matching } = this
    if (matching.length > 0) this.matching = rulesBelow(matching, this.path.length, step)
    this.path.push(step)
    const text = this.field(sides)
    this.path.pop()
    this.matching = matching
    return text
  }

  private elements(sides: Changed): Sides<readonly JsonNode[]> {
    return eachSide(sides, (side) => {
      const elements = side === undefined || this.budget.steps < 0 ? [] : side.elements()
      this.budget.steps -= CHILD_STEPS * elements.length
      return elements
    })
  }

  private elementTexts(sides: Changed): Sides<readonly string[]> {
    return eachSide(this.elements(sides), (elements) => elements.map(({ text }) => text))
  }

  private conflict(sides: Sides<Field>): void {
    if (this.count++ >= FIELDS_MAX) return
    const [base, theirs, mine] = eachSide(sides, (side): JsonValue | undefined => {
      return side && { type: 'json', value: truncateJson(side.text, VALUE_BYTES_MAX) }
    })
    const pointer = JSON.stringify(pointerOf(this.path))
    const path = fromUtf8(stringOf(truncateJson(pointer, PATH_BYTES_MAX)))
    const truncated =
      pointer.length > PATH_BYTES_MAX ||
      sides.some((side) => (side?.text.length ?? 0) > VALUE_BYTES_MAX)
    this.fields.push({ path, base, theirs, mine, truncated })
  }
}

function areArrays([base, theirs, mine]: Changed): boolean {
  return theirs.isArray && mine.isArray && (base?.isArray ?? true)
}

function eachSide<From, To>([base, theirs, mine]: Sides<From>, to: (side: From) => To): Sides<To> {
  return [to(base), to(theirs), to(mine)]
}
