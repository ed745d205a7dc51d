/** The work on one document whose growth with the document's size is measured. */
import { cartOf } from '../../src/cli/kvbench/document-workloads.ts'
import { parseJson } from '../../src/versions/json/canonicalize.ts'
import { mergeDocuments } from '../../src/versions/json/merge.ts'
import { applyPatch } from '../../src/versions/json/patch.ts'
import { parsePatch, type PatchStep } from '../../src/versions/json/patch-steps.ts'
import type { JsonValue } from '../../src/versions/value.ts'
import { NEWEST_RULES } from '../../src/versions/evaluation-rules.ts'

export const SMALL_BYTES = 100 << 10
/** The largest document under the default limit, which includes its tag and length. */
export const LARGEST_BYTES = (1 << 20) - 4
export const OPERATIONS = ['merge', 'patch', 'validation'] as const

export type Operation = (typeof OPERATIONS)[number]

const RULES = {
  text: false,
  mineIsHigher: true,
  evaluation: NEWEST_RULES,
  valueByteLimit: Infinity,
}

function incrementOf(item: number): PatchStep[] {
  return parsePatch(`[{"op":"increment","path":"/items/${item}/qty","value":1}]`)
}

/** Each side of the merge changes one item of a cart and adds another. */
export function operationsAt(bytes: number): Record<Operation, () => void> {
  const side = (changed: number): JsonValue => {
    const cart = cartOf(bytes)
    cart.items[changed]!.qty++
    cart.items.push({ id: changed, name: 'new', qty: 1 })
    return parseJson(JSON.stringify(cart))
  }
  const [base, theirs, mine] = [parseJson(JSON.stringify(cartOf(bytes))), side(1), side(100)]
  const steps = incrementOf(100)
  return {
    merge: () => expect('merged', mergeDocuments(base, theirs, mine, RULES).kind),
    patch: () => expect('edited', applyPatch(base.value, steps, Infinity).kind),
    validation: () => expect('json', parseJson(base.value).type),
  }
}

function expect(expected: string, actual: string): void {
  if (actual !== expected) throw new Error(`${actual} instead of ${expected}`)
}
