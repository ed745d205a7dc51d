/** Shared support for the tests of documents: generators, and merges and patches of plain data. */
import * as fc from 'fast-check'
import { dataOf, documentText } from '../../../src/client/wire/documents.ts'
import { parseJson } from '../../../src/versions/json/canonicalize.ts'
import { applyPatch } from '../../../src/versions/json/patch.ts'
import { parsePatch, PATCH_ENVELOPE } from '../../../src/versions/json/patch-steps.ts'
import { parseRules } from '../../../src/versions/json/rules.ts'
import { fromUtf8 } from '../../../src/versions/json/text.ts'
import { mergeValues } from '../../../src/versions/merge.ts'
import type { JsonValue, Value } from '../../../src/versions/value.ts'
import { NEWEST_RULES, type EvaluationRules } from '../../../src/versions/evaluation-rules.ts'

export const doc = (data: unknown): JsonValue => parseJson(documentText(data, () => 'the data'))

// oxlint-disable-next-line typescript/no-explicit-any
export const dataIn = (value: Value | undefined): any => dataOf(fromUtf8(value!.value as string))

/** Few names and values, so that independent edits often meet. */
export const aName = fc.constantFrom(
  'a',
  'b',
  'c',
  'id',
  '',
  '__proto__',
  'é',
  '😀',
  '\uffff',
  '"\n',
  '~/',
  '0',
)
const aLeaf = fc.constantFrom(
  null,
  true,
  0,
  1,
  -7,
  2.5,
  1e21,
  2n ** 62n,
  '',
  'x',
  'y',
  'é\\"',
  '],{',
)

export const { data: someData } = fc.letrec((tie) => ({
  data: fc.oneof(
    { maxDepth: 3 },
    aLeaf,
    fc.array(tie('data'), { maxLength: 4 }),
    fc.array(fc.tuple(aName, tie('data')), { maxLength: 4 }).map(Object.fromEntries),
  ),
}))

export const arbitraryDocument = someData.map(doc)

export interface MergeOptions {
  readonly rules?: Record<string, string>
  readonly mineIsHigher?: boolean
  readonly text?: boolean
  readonly evaluation?: EvaluationRules
}

/** An undefined base is that of a new key. */
export function merge(base: unknown, theirs: unknown, mine: unknown, options: MergeOptions = {}) {
  const { rules = {}, mineIsHigher = true, text = false } = options
  return mergeValues(base === undefined ? base : doc(base), doc(theirs), doc(mine), {
    text,
    mineIsHigher,
    evaluation: options.evaluation ?? NEWEST_RULES,
    mergesCreations: true,
    valueByteLimit: 4 << 20,
    paths: parseRules(Object.entries(rules)),
  })
}

export function patch(data: unknown, operations: unknown, bytesMax = 1 << 20) {
  const steps = parsePatch(documentText(operations, () => 'the patch', PATCH_ENVELOPE))
  return applyPatch(doc(data).value, steps, bytesMax)
}
