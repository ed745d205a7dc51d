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
import { ArraySides } from './array-sides.ts'
import type { DOCUMENT_RULES } from './document-rules.ts'
import type { LocationStep } from './field-order.ts'
import { InnerRules } from './inner-rules.ts'
import { ABSENT, ID, idOf, mergedArray, mergeTextLists, withoutIds } from './merge-arrays.ts'
import { firstName, MemberCursor, takeEqualMembers } from './member-cursor.ts'
import { addCounters, mergeSets, OVERFLOW } from './merge-rules.ts'
import { JsonNode, NO_CHILDREN, type Children } from './node.ts'
import { documentRulesOf } from './older-rules.ts'
import { rulesBelow, type PathRule } from './rules.ts'
import { eachSide, type Sides } from './sides.ts'
import { arrayText, fromUtf8, memberText, objectText, pointerOf, stringOf } from './text.ts'
import { truncateJson } from './truncate.ts'

/** The step budget of a whole document. Parsing three versions of 1 MiB takes a tenth of it. */
const STEPS_MAX = 2 * WORK_STEPS_MAX
const BYTES_PER_STEP = 8
/** The cost of one member or element of an object or array that is opened. */
const CHILD_STEPS = 4
/** The cost of looking up the order of a field, for each step of its location. */
const LOCATION_STEPS = 16
const SIDES = ['theirs', 'mine'] as const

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
  /** The same path, with the ids of elements in place of their indexes. */
  private readonly location: LocationStep[] = []
  /** The rules whose pointers match the current path, or start with it. */
  private matching: readonly PathRule[]
  private readonly rules: MergeRules
  private readonly documentRules: typeof DOCUMENT_RULES
  /** Only in older entries: rules are ignored where an array or object is not opened. */
  private readonly skipsUnopenedRules: boolean
  /** False only in older entries, where most equal changes count once. */
  private readonly separatesEqualChanges: boolean
  /** The member that identifies the elements of the innermost open array. */
  private idName = ID
  private readonly budget: WorkBudget

  constructor(rules: MergeRules, budget: WorkBudget) {
    this.rules = rules
    this.documentRules = documentRulesOf(rules.evaluation)
    this.skipsUnopenedRules = !rules.evaluation.appliesRulesEverywhere
    this.separatesEqualChanges = rules.evaluation.separatesEqualChanges
    this.matching = this.documentRules.inMatchingOrder(rules.paths ?? [])
    this.budget = budget
  }

  /** The merged value at the current path; undefined = absent. */
  field(sides: Sides<Field>): string | undefined {
    const [base, theirs, mine] = sides
    if (this.isUnchanged(base, mine) && mine?.text !== theirs?.text) {
      return this.changedBack(sides) ?? theirs?.text
    }
    if (this.isUnchanged(base, theirs)) return this.changedBack(sides) ?? mine?.text
    if ((theirs === undefined && mine === undefined) || this.budget.steps < 0) return undefined
    const text = theirs && mine && this.changedByBoth([base, theirs, mine])
    if (text === undefined && this.mineWins(sides)) return mine?.text
    if (text === undefined) this.conflict(sides)
    return text
  }

  /**
   * In a redo, `mine` wins a scalar, unless a rule is meant to decide it or it has lines. Two
   * fields that were both added may describe different things, so neither wins.
   */
  private mineWins([base, theirs]: Sides<Field>): boolean {
    if (this.rules.mineWinsFields !== true || this.rule() !== undefined) return false
    const hasLines = this.rules.text && theirs?.text.includes('\\n') === true
    return !hasLines && base?.height === 0 && (theirs?.height ?? 0) === 0
  }

  private isUnchanged(base: Field, side: Field): boolean {
    if (side?.text === base?.text) return true
    return (
      base !== undefined && side !== undefined && this.documentRules.areEqualNumbers(base, side)
    )
  }

  /**
   * A side that equals the base may have changed a field and changed it back, and under `lww` that
   * can be the later edit. Undefined = the other side is the result.
   */
  private changedBack([base, theirs, mine]: Sides<Field>): string | undefined {
    const { fieldOrder } = this.rules
    if (fieldOrder === undefined || theirs === undefined || mine === undefined) return undefined
    if (theirs.text === mine.text || !this.matching.some(({ kind }) => kind === 'lww')) {
      return undefined
    }
    this.budget.steps -= LOCATION_STEPS * this.location.length
    if (this.budget.steps < 0 || !fieldOrder.covers(this.location)) return undefined
    const sides = [base, theirs, mine] as const
    const rule = this.rule()
    if (rule?.kind === 'lww' || rule?.kind === 'position') return this.byRule(rule, sides)
    if (rule === undefined && areObjects(sides)) return this.objects(sides)
    const isByIdentity = rule === undefined || rule.kind === 'key'
    return isByIdentity && areArrays(sides) ? this.arrays(sides, rule?.name) : undefined
  }

  /** Undefined = the current path is a conflict. The same holds for the methods below. */
  private changedByBoth(sides: Changed): string | undefined {
    const [base, theirs, mine] = sides
    const rule = this.rule()
    if (rule !== undefined) return this.byRule(rule, sides)
    if (areObjects(sides)) return this.objects(sides)
    if (areArrays(sides)) return this.arrays(sides, undefined)
    if (theirs.isNumber && mine.isNumber && this.mayBeAmount(base)) return undefined
    const created = [undefined, theirs, mine] as const
    if (areObjects(created) || areArrays(created)) return this.replacements(base!, created)
    if (theirs.text === mine.text) return mine.text
    const areStrings = base?.isString === true && theirs.isString && mine.isString
    return areStrings && this.rules.text ? this.lines(base, theirs, mine) : undefined
  }

  /**
   * Whether equal numbers at the current path may be two events. Two sales from a stock of 10 must
   * not leave 9, and two first votes must not leave 1. An id only names what both sides created.
   */
  private mayBeAmount(base: Field): boolean {
    if (base?.isNumber === true) return true
    const name = this.path.at(-1)
    return this.separatesEqualChanges && name !== ID && name !== this.idName
  }

  /** Two objects or arrays that replace a value of another type. */
  private replacements(base: JsonNode, created: Changed): string | undefined {
    const [, theirs, mine] = created
    const inner = this.innerRules()
    const areEqual = theirs.text === mine.text
    if (areEqual && inner.additive().isEmpty && !this.separatesEqualChanges) return mine.text
    if (!areEqual && inner.isEmpty) return undefined
    if (base.text === 'null') return this.changedByBoth(created)
    // Another value may have held the counts in another form, so they do not start from 0.
    return areEqual && this.changedByBoth(created) === mine.text ? mine.text : undefined
  }

  private byRule(rule: PathRule, sides: Changed): string | undefined {
    const [base, theirs, mine] = sides
    const earlier = this.matching.slice(0, this.matching.indexOf(rule))
    const binding = this.innerRules().above(
      rule,
      (other) => earlier.includes(other) || this.documentRules.isMoreSpecific(other, rule),
    )
    const inner = theirs.text === mine.text ? binding.additive() : binding
    switch (rule.kind) {
      case 'counter': {
        const sum = addCounters(base, theirs, mine)
        if (sum !== OVERFLOW) return sum
        this.overflows++
        return undefined
      }
      case 'max':
        return this.documentRules.greaterOf(theirs, mine)
      case 'lww': {
        const text = this.later(sides)
        const loser = text === mine.text ? theirs : mine
        return inner.areChanged(base, loser) ? undefined : text
      }
      case 'atomic':
        return theirs.text === mine.text && !inner.areChanged(base, mine) ? mine.text : undefined
      case 'set':
      case 'list':
        return areArrays(sides) ? this.byContent(rule.kind, sides, inner) : undefined
      case 'key':
        return areArrays(sides) ? this.arrays(sides, rule.name) : undefined
      case 'position':
        return areArrays(sides) ? this.byPosition(sides) : undefined
    }
  }

  private later([base, theirs, mine]: Changed): string | undefined {
    const { fieldOrder, mineIsHigher } = this.rules
    if (fieldOrder === undefined || theirs.text === mine.text) {
      return mineIsHigher ? mine.text : theirs.text
    }
    this.budget.steps -= LOCATION_STEPS * this.location.length
    const values = { theirs, mine }
    const unchanged = SIDES.find((side) => this.isUnchanged(base, values[side]))
    const side = fieldOrder.laterSide(this.location, theirs.text, unchanged)
    return side && values[side].text
  }

  private byContent(kind: 'set' | 'list', sides: Changed, inner: InnerRules): string | undefined {
    const elements = this.elements(sides)
    if (!inner.isEmpty) {
      const nodes = elements.nodes()
      if (inner.areInReplaced(nodes)) return undefined
      if (kind === 'set' && inner.additive().areInAddedByBoth(nodes)) return undefined
    }
    if (kind === 'set') return mergeSets(elements)
    const idAt = (index: number): string | undefined => idOf(elements.node(index), ID, this.budget)
    if (this.documentRules.hasMovedEdit(elements, elements.numbers, idAt)) return undefined
    return mergeTextLists(elements, this.rules, this.budget)
  }

  /** Merges the elements at each index, like members. No side may have changed the length. */
  private byPosition(sides: Changed): string | undefined {
    const [base, theirs, mine] = this.children(sides)
    const { count } = mine
    const isCreated = sides[0] === undefined
    if (theirs.count !== count || (base.count !== count && !isCreated)) return undefined
    const elements: string[] = []
    for (let at = 0; at < count && this.budget.steps >= 0; at++) {
      const was = isCreated ? undefined : base.node(at)
      const [their, my] = [theirs.node(at), mine.node(at)]
      // Most elements are unchanged.
      const isKept = was?.text === my.text && their.text === my.text
      elements.push(isKept ? my.text : (this.child(at, [was, their, my]) ?? ''))
    }
    return arrayText(elements)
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

  /** @param keyName the member that the rule `key` names, if the array has that rule */
  private arrays(sides: Changed, keyName: string | undefined): string | undefined {
    const { budget } = this
    const { hasMovedEdit, identify, mergeOrder } = this.documentRules
    const elements = this.elements(sides)
    const identities = budget.steps < 0 ? undefined : identify(elements, keyName, budget)
    // Without ids, an element that both sides changed alike has no base to apply a rule to.
    const hasInnerRule = this.matching.some(({ path }) => path.length > this.path.length)
    const baseCount = elements.children[0].count
    if (identities === undefined) {
      const hasRule = hasInnerRule || (keyName !== undefined && !this.skipsUnopenedRules)
      // Two sides that have emptied the array cannot have meant different elements.
      const mayBeTwoEvents = this.separatesEqualChanges && elements.children[2].count > 0
      const isOneChange = sides[1].text === sides[2].text && !hasRule && !mayBeTwoEvents
      return isOneChange ? sides[2].text : undefined
    }
    const { ids, all, sequences, positions } = identities
    if (hasMovedEdit(elements, all, (index) => ids[all[index]!])) return undefined
    if (hasInnerRule && this.innerRules().areInReplaced(withoutIds(elements, identities))) {
      return undefined
    }
    const order = mergeOrder(identities, this.rules, budget)
    if (order === undefined) return undefined
    const { children } = elements
    const numbers = elements.divide(elements.numbers)
    const texts = new Map<number, string>()
    // Removed elements are merged too, because the other side may have changed them.
    for (const some of [sequences[0], order.filter((id) => id >= baseCount)]) {
      for (const id of some) {
        const base = positions[0][id]!
        const theirs = positions[1][id]!
        const mine = positions[2][id]!
        // Most elements are unchanged.
        if (base !== ABSENT && theirs !== ABSENT && mine !== ABSENT) {
          const number = numbers[0][base]
          if (number === numbers[1][theirs] && number === numbers[2][mine]) continue
        }
        const fields = eachSide([0, 1, 2] as const, (side) => {
          const position = positions[side][id]!
          return position === ABSENT ? undefined : children[side].node(position)
        })
        const isAddedByBoth = base === ABSENT && theirs !== ABSENT && mine !== ABSENT
        const lacksId = isAddedByBoth && ids[id] === undefined
        if (lacksId && fields[2]!.isObject && hasInnerRule && baseCount > 0) return undefined
        // Both may have appended a payment of 500, so one must not be stored unless a rule adds up.
        const mayBeTwo = lacksId && this.separatesEqualChanges
        if (mayBeTwo && this.innerRules().additive().isEmpty) return undefined
        const index = base === ABSENT ? Math.min(theirs, mine) : base
        const located = this.rules.fieldOrder && { name: keyName ?? ID, id: ids[id] ?? '' }
        const { idName } = this
        this.idName = keyName ?? ID
        texts.set(id, this.child(index, fields, located) ?? '')
        this.idName = idName
        if (mayBeTwo && texts.get(id) === fields[2]!.text) return undefined
      }
    }
    return mergedArray(children[0], order, texts)
  }

  private lines(base: JsonNode, theirs: JsonNode, mine: JsonNode): string | undefined {
    const texts = eachSide([base, theirs, mine], ({ text }) => stringOf(text))
    const result = mergeTexts(...texts, this.rules.evaluation, this.budget)
    return result.kind === 'merged' ? JSON.stringify(result.value!.value) : undefined
  }

  /** The rule for the current path. */
  private rule(): PathRule | undefined {
    return this.matching.find(({ path }) => path.length === this.path.length)
  }

  private innerRules(): InnerRules {
    return new InnerRules(
      this.skipsUnopenedRules ? [] : this.matching,
      this.path.length,
      this.budget,
    )
  }

  private child(
    step: string | number,
    sides: Sides<Field>,
    located?: LocationStep,
  ): string | undefined {
    const { matching } = this
    if (matching.length > 0) this.matching = rulesBelow(matching, this.path.length, step)
    this.path.push(step)
    this.location.push(located ?? String(step))
    const text = this.field(sides)
    this.location.pop()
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

  private elements(sides: Changed): ArraySides {
    return new ArraySides(this.children(sides))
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

function areObjects([base, theirs, mine]: Changed): boolean {
  return theirs.isObject && mine.isObject && (base?.isObject ?? true)
}

function areArrays([base, theirs, mine]: Changed): boolean {
  return theirs.isArray && mine.isArray && (base?.isArray ?? true)
}
