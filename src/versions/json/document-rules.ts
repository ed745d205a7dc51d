/**
 * The rules of a document merge that some evaluation version has changed, as they hold today.
 * versions/json/older-rules.ts replaces them for older log entries, so callers get them from
 * `documentRulesOf` there.
 */
import { hasMovedEdit, identify, mergeOrder } from './merge-arrays.ts'
import { greaterOf } from './merge-rules.ts'
import type { JsonNode } from './node.ts'
import { inMatchingOrder, isMoreSpecific } from './rules.ts'
import { withoutExponents } from './text.ts'

export const DOCUMENT_RULES = {
  areEqualNumbers,
  greaterOf,
  hasMovedEdit,
  identify,
  inMatchingOrder,
  isMoreSpecific,
  mergeOrder,
}

/** Two canonical texts can denote one number, if one has an exponent. */
function areEqualNumbers(a: JsonNode, b: JsonNode): boolean {
  return a.isNumber && b.isNumber && withoutExponents(a.text) === withoutExponents(b.text)
}
