/**
 * Finds the cases in which a rule for a field cannot be applied, because a merge does not open the
 * value that contains the field. They are conflicts, since the field's changes would be lost.
 */
import type { WorkBudget } from '../sequence-diff.ts'
import type { JsonNode } from './node.ts'
import { rulesBelow, type PathRule } from './rules.ts'
import type { Sides } from './sides.ts'
import { integerOf } from './text.ts'

/** The rules for the fields inside a value at one depth of a document. */
export class InnerRules {
  private readonly rules: readonly PathRule[]
  private readonly depth: number
  private readonly budget: WorkBudget

  /** @param rules their pointers start with the path of the value, which has `depth` steps */
  constructor(rules: readonly PathRule[], depth: number, budget: WorkBudget) {
    this.rules = rules.filter(({ path }) => path.length > depth)
    this.depth = depth
    this.budget = budget
  }

  get isEmpty(): boolean {
    return this.rules.length === 0
  }

  /** Those that count the same change twice if both sides made it. */
  additive(): InnerRules {
    const rules = this.rules.filter(({ kind }) => kind === 'counter' || kind === 'list')
    return new InnerRules(rules, this.depth, this.budget)
  }

  /** Those that `outer` must not override: all counters, and the rules that precede it. */
  above(outer: PathRule, precedes: (rule: PathRule) => boolean): InnerRules {
    const binds = (rule: PathRule): boolean =>
      rule.kind !== outer.kind && (rule.kind === 'counter' || precedes(rule))
    return new InnerRules(this.rules.filter(binds), this.depth, this.budget)
  }

  /** Whether a side has changed a field that has one of the rules. */
  areChanged(base: JsonNode | undefined, side: JsonNode): boolean {
    const texts = (node: JsonNode | undefined): string =>
      node === undefined ? '' : this.fieldsIn(node, this.rules, this.depth).join()
    return !this.isEmpty && texts(base) !== texts(side)
  }

  /**
   * Whether both sides may have changed the same element that has such a field, for arrays whose
   * elements are matched by content: both removed it, and both added another.
   */
  areInReplaced([base, theirs, mine]: Sides<readonly JsonNode[]>): boolean {
    if (this.isEmpty) return false
    const textsOf = (elements: readonly JsonNode[]): Set<string> =>
      new Set(elements.map(({ text }) => text))
    const [before, after] = [textsOf(base), textsOf(theirs.concat(mine))]
    const hasAdded = (side: readonly JsonNode[]): boolean =>
      side.some((each, index) => !before.has(each.text) && this.areIn(each, index))
    const isRemoved = (each: JsonNode): boolean => !each.isString && !after.has(each.text)
    return base.some(isRemoved) && hasAdded(theirs) && hasAdded(mine)
  }

  /** Whether both sides added the same element, and it has such a field. */
  areInAddedByBoth([base, theirs, mine]: Sides<readonly JsonNode[]>): boolean {
    if (this.isEmpty) return false
    const added = new Set(theirs.map(({ text }) => text))
    for (const { text } of base) added.delete(text)
    return mine.some((each, index) => added.has(each.text) && this.areIn(each, index))
  }

  private areIn(element: JsonNode, index: number): boolean {
    const { rules, depth } = this
    return this.fieldsIn(element, rulesBelow(rules, depth, index), depth + 1).length > 0
  }

  /** Appends the name and text of each field in `node` that has one of `rules`. */
  private fieldsIn(
    node: JsonNode,
    rules: readonly PathRule[],
    depth: number,
    name = '',
    found: string[] = [],
  ): string[] {
    const rule = rules.find(({ path }) => path.length === depth)
    if (rule !== undefined && (rule.kind !== 'counter' || integerOf(node.text) !== undefined)) {
      found.push(name, node.text)
    } else if (rules.some(({ path }) => path.length > depth) && (node.isObject || node.isArray)) {
      const children = node.children()
      this.budget.steps -= children.count * rules.length
      for (let i = 0; i < children.count && this.budget.steps >= 0; i++) {
        const step = node.isObject ? children.name(i) : String(i)
        const below = rulesBelow(rules, depth, step)
        if (below.length > 0) this.fieldsIn(children.node(i), below, depth + 1, step, found)
      }
    }
    return found
  }
}
