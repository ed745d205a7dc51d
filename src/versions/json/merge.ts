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
import { ABSENT, identify, mergeOrder, mergeTextLists } from './merge-arrays.ts'
import { firstName, MemberCursor, takeEqualMembers } from './member-cursor.ts'
import { addCounters, greaterOf, mergeSets, OVERFLOW } from './merge-rules.ts'
import { JsonNode, NO_CHILDREN, type Children } from './node.ts'
import { rulesBelow, type PathRule } from './rules.ts'
import { eachSide, type Sides } from './sides.ts'
import { arrayText, fromUtf8, memberText, objectText, pointerOf, stringOf } from './text.ts'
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
        const list = mergeTextLists(this.elementTexts(sides), mineIsHigher, this.budget)
        return list && arrayText(list)
      }
      case 'key':
        return areArrays(sides) ? this.arrays(sides, name) : undefined
    }
  }

  /** Walks the three lists of members together, since they are sorted by name. */
  private objects(sides: Changed): string {
    const cursors = eachSide(this.children(sides), (children) => new MemberCursor(children))
    const [base, theirs, mine] = cursors
    const members: string[] = []
    // A name that only the base has was removed by both sides.
    while (this.budget.steps >= 0 && !(theirs.isDone && mine.isDone)) {
      const unchanged = takeEqualMembers(cursors)
      if (unchanged !== undefined) {
        members.push(unchanged)
        continue
      }
      const name = firstName(cursors)
      const text = this.child(name, [base.take(name), theirs.take(name), mine.take(name)])
      if (text !== undefined) members.push(memberText(name, text))
    }
    return objectText(members)
  }

  private arrays(sides: Changed, idName: string): string | undefined {
    const elements = this.elements(sides)
    const identities = this.budget.steps < 0 ? undefined : identify(elements, idName, this.budget)
    // Without ids, an element that both sides changed alike has no base to apply a rule to.
    const hasInnerRule = this.matching.some(({ path }) => path.length > this.path.length)
    const baseCount = elements[0].length
    if (identities === undefined) {
      const areEqual = sides[1].text === sides[2].text
      return areEqual && !hasInnerRule ? sides[2].text : undefined
    }
    const order = mergeOrder(identities, this.rules.mineIsHigher, this.budget)
    if (order === undefined) return undefined
    const texts = new Array<string>(identities.count).fill('')
    // Removed elements are merged too, because the other side may have changed them.
    for (const id of identities.sequences[0].concat(order.filter((id) => id >= baseCount))) {
      const [base, theirs, mine] = eachSide(identities.positions, (indexes) => indexes[id]!)
      const isAddedByBoth = base === ABSENT && theirs !== ABSENT && mine !== ABSENT
      const lacksId = isAddedByBoth && identities.areTexts && elements[2][mine]!.isObject
      if (lacksId && hasInnerRule && baseCount > 0) return undefined
      const index = base === ABSENT ? Math.min(theirs, mine) : base
      const fields = [elements[0][base], elements[1][theirs], elements[2][mine]] as const
      texts[id] = this.child(index, fields) ?? ''
    }
    return arrayText(order.map((id) => texts[id]!))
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

  /** The children of each side; none once the budget has run out. */
  private children(sides: Changed): Sides<Children> {
    const children = eachSide(sides, (side) => {
      const own = side === undefined || this.budget.steps < 0 ? NO_CHILDREN : side.children()
      this.budget.steps -= CHILD_STEPS * own.count
      return own
    })
    return this.budget.steps < 0 ? [NO_CHILDREN, NO_CHILDREN, NO_CHILDREN] : children
  }

  private elements(sides: Changed): Sides<readonly JsonNode[]> {
    return eachSide(this.children(sides), (children) => children.nodes())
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
