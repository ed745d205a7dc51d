/** Selects how the merge of a write orders the edits of a field that has the rule `lww`. */
import type { Missed } from './explain.ts'
import { givenOrder, laterOf, spanOfVersion, type FieldOrder } from './json/field-order.ts'
import { greatestCounter } from './vector-clock.ts'
import type { WriteInput } from './write-input.ts'

/** Undefined if the dots decide: an online write is made now, after every stored edit. */
export function fieldOrderOf(input: WriteInput, { head, base }: Missed): FieldOrder | undefined {
  const { ownDots, editTimes, mergeRules } = input.incoming
  const dot = ownDots.at(-1)
  if (dot === undefined || mergeRules === undefined) return undefined
  if (editTimes !== undefined) return givenOrder(editTimes.fields)
  // The write counts as one edit. If several versions follow its base, any may have the other edit.
  const theirs =
    input.headFollowsBase === true && base !== undefined
      ? spanOfVersion(head, base.clock)
      : { from: 0, to: greatestCounter(head.clock) }
  const later = laterOf(theirs, { from: dot, to: dot })
  return { covers: () => false, laterSide: () => later }
}
