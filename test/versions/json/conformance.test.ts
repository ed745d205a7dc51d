/** Third-party cases for patches and merges. Those from files are skipped if these are missing. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseJson } from '../../../src/versions/json/canonicalize.ts'
import { applyMergePatch } from '../../../src/versions/json/merge-patch.ts'
import { doc, merge, patch } from './support.ts'

const FOLDER = join(
  process.env['RINGKV_CONFORMANCE_DIR'] ||
    fileURLToPath(new URL('../../../../shared/conformance', import.meta.url)),
  'json',
)
const read = (name: string) => readFileSync(join(FOLDER, name), 'utf8')
const withFiles = existsSync(FOLDER) ? it : it.skip

/** The examples of RFC 7396, appendix A: original, patch and result. */
const MERGE_PATCHES = [
  ['{"a":"b"}', '{"a":"c"}', '{"a":"c"}'],
  ['{"a":"b"}', '{"b":"c"}', '{"a":"b","b":"c"}'],
  ['{"a":"b"}', '{"a":null}', '{}'],
  ['{"a":"b","b":"c"}', '{"a":null}', '{"b":"c"}'],
  ['{"a":["b"]}', '{"a":"c"}', '{"a":"c"}'],
  ['{"a":"c"}', '{"a":["b"]}', '{"a":["b"]}'],
  ['{"a":{"b":"c"}}', '{"a":{"b":"d","c":null}}', '{"a":{"b":"d"}}'],
  ['{"a":[{"b":"c"}]}', '{"a":[1]}', '{"a":[1]}'],
  ['["a","b"]', '["c","d"]', '["c","d"]'],
  ['{"a":"b"}', '["c"]', '["c"]'],
  ['{"a":"foo"}', 'null', 'null'],
  ['{"a":"foo"}', '"bar"', '"bar"'],
  ['{"e":null}', '{"a":1}', '{"e":null,"a":1}'],
  ['[1,2]', '{"a":"b","c":null}', '{"a":"b"}'],
  ['{}', '{"a":{"bb":{"ccc":null}}}', '{"a":{"bb":{}}}'],
]

describe('documents conform to', () => {
  it('the examples of RFC 7396', () => {
    for (const example of MERGE_PATCHES) {
      const [original, changes, expected] = example.map((text) => parseJson(text))
      const result = applyMergePatch(original!.value, changes!.value, Infinity)
      assert.deepEqual(result.kind === 'edited' && result.value, expected)
    }
  })

  withFiles('the enabled cases of the JSON Patch test suite', () => {
    const all = JSON.parse(read('patch-tests.json'))
    const cases = all.filter(({ disabled }: { disabled?: boolean }) => !disabled)
    assert.equal(cases.length, 92)
    for (const each of cases) {
      let value
      try {
        const result = patch(each.doc, each.patch)
        if (result.kind === 'edited') value = result.value
      } catch (error) {
        assert.equal((error as { code?: string }).code, 'INVALID_ARGUMENT')
      }
      assert.deepEqual(
        value,
        'error' in each ? undefined : doc(each.expected),
        JSON.stringify(each),
      )
    }
  })

  withFiles('real merge commits, whichever side is stored', () => {
    const counts = { equal: 0, different: 0, conflict: 0 }
    for (const line of read('json-merges.jsonl').trim().split('\n')) {
      const { base, ours, theirs, result } = JSON.parse(line)
      const [merged, swapped] = [
        merge(base, ours, theirs),
        merge(base, theirs, ours, { mineIsHigher: false }),
      ]
      if (merged.kind === 'merged') {
        assert.deepEqual(swapped, merged)
        counts[merged.value!.value === doc(result).value ? 'equal' : 'different']++
      } else {
        assert.equal(swapped.kind, merged.kind)
        counts.conflict++
      }
    }
    assert.deepEqual(counts, { equal: 107, different: 2, conflict: 128 })
  })
})
