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

/** Moves each hidden rule before the first rule that hides it. The others keep their order. */
export function specificFirst(rules: readonly StoredRule[]): StoredRule[] {
  const ordered: StoredRule[] = []
  for (const rule of rules) {
    const at = ordered.findIndex(({ path }) => coversPointer(path, rule.path))
    ordered.splice(at < 0 ? ordered.length : at, 0, rule)
  }
  return ordered
}
