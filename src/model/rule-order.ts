/** The order of merge rules. The first match applies, so a rule with `*` can hide a later one. */
import type { StoredRule } from './collections.ts'

/** Whether `general` matches every field that `specific` matches. Both are JSON Pointers. */
export function coversPointer(general: string, specific: string): boolean {
  if (!general.includes('*')) return general === specific
  const [outer, inner] = [general.split('/'), specific.split('/')]
  return (
    outer.length === inner.length && outer.every((step, at) => step === '*' || step === inner[at])
  )
}

export function specificFirst(rules: readonly StoredRule[]): StoredRule[] {
  return hiddenFirst(rules, (earlier, rule) => coversPointer(earlier.path, rule.path))
}

/**
 * Moves each hidden rule before the first rule that hides it. The others keep their order. The
 * evaluation of log entries depends on this order.
 */
export function hiddenFirst<Rule>(
  rules: readonly Rule[],
  hides: (earlier: Rule, rule: Rule) => boolean,
): Rule[] {
  const ordered: Rule[] = []
  for (const rule of rules) {
    const at = ordered.findIndex((earlier) => hides(earlier, rule))
    ordered.splice(at < 0 ? ordered.length : at, 0, rule)
  }
  return ordered
}
