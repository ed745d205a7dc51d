/** Fuzz targets for JSON from clients: documents and patches. What is accepted is also used. */
import assert from 'node:assert/strict'
import { isCanonical, parseJson } from '../../../src/versions/json/canonicalize.ts'
import { applyMergePatch } from '../../../src/versions/json/merge-patch.ts'
import { applyPatch } from '../../../src/versions/json/patch.ts'
import { parsePatch } from '../../../src/versions/json/patch-steps.ts'
import type { EditResult } from '../../../src/versions/edit.ts'
import { oneOf, type Target } from '../target.ts'

const CART =
  '{"items":[{"id":1,"qty":2},{"id":"b"}],"note":"\\u00e9\\n","tags":["x"],"total":19.99}'
const STORED = parseJson(CART).value
const PATCHES = [
  '[{"op":"test","path":"/items/0/qty","value":2},{"op":"increment","path":"/n","value":5}]',
  '[{"op":"move","from":"/items/0","path":"/items/-"},{"op":"copy","from":"","path":"/all"}]',
  '[{"op":"include","path":"/tags","value":{}},{"op":"exclude","path":"/tags","value":"x"}]',
  '[{"op":"add","path":"/a~1b","value":[]},{"op":"remove","path":"/note"}]',
]

const target = (name: string, samples: string[], apply: (text: string) => EditResult): Target => ({
  name,
  covers: [],
  form: 'json',
  sample: (random) => Buffer.from(oneOf(random, samples)),
  decode(bytes) {
    const result = apply(bytes.toString('utf8'))
    assert(result.kind === 'rejected' || isCanonical(result.value.value as string))
  },
})

export const DOCUMENT_TARGETS: readonly Target[] = [
  target('a JSON Patch', PATCHES, (text) => applyPatch(STORED, parsePatch(text), 4096)),
  target('a JSON Merge Patch', [CART, '{"note":null,"a":{"b":1e21}}'], (text) =>
    applyMergePatch(STORED, parseJson(text).value, 4096),
  ),
]
