/**
 * Resolves a conflict according to a policy:
 *
 * - `auto`: three-way merge where the types allow it; otherwise the write is rejected.
 * - `text`: like `auto`, but strings that both sides changed are merged line by line.
 * - `lww`: last write wins; the version with the higher dot replaces the other.
 * - `abort`: every conflicting write is rejected.
 */
import { unreachable } from '../base/assert.ts'
import { mergeValues, type MergeBase } from './merge.ts'
import { unmergeable, type MergeResult } from './merge-result.ts'
import { loaded, type Outline } from './outline.ts'
import type { MergeRules } from './types/type.ts'
import type { Value } from './value.ts'
import { compareDots } from './vector-clock.ts'
import type { Dot, Policy } from './version.ts'

export type Resolution = MergeResult | { readonly kind: 'won' } | { readonly kind: 'lost' }

/** The parts of a side that decide how a conflict is resolved. */
interface Contender {
  readonly value: Value | undefined
  readonly dot: Dot
}

export function resolveConflict(
  policy: Policy,
  base: MergeBase,
  theirs: Contender | Outline,
  mine: Contender,
  given: Omit<MergeRules, 'text' | 'mineIsHigher'>,
): Resolution {
  const mineIsHigher = compareDots(mine.dot, theirs.dot) > 0
  switch (policy) {
    case 'auto':
    case 'text': {
      const rules = { ...given, text: policy === 'text', mineIsHigher }
      return mergeValues(base, loaded(theirs.value), mine.value, rules)
    }
    case 'lww':
      return { kind: mineIsHigher ? 'won' : 'lost' }
    case 'abort':
      return unmergeable('POLICY_ABORT')
    default:
      return unreachable(policy)
  }
}
