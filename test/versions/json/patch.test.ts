/** Patches beyond the RFCs, whose cases are in conformance.test.ts. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { isCanonical } from '../../../src/versions/json/canonicalize.ts'
import { applyMergePatch } from '../../../src/versions/json/merge-patch.ts'
import { formatPatch, parsePatch } from '../../../src/versions/json/patch-steps.ts'
import { pointerOf } from '../../../src/versions/json/text.ts'
import { INT_MAX } from '../../../src/versions/value.ts'
import { holds } from '../../properties.ts'
import { aName, dataIn, doc, patch, someData } from './support.ts'

const op = (op: string, path: string, value?: unknown) => ({ op, path, value })
const nested = (depth: number) => JSON.parse('['.repeat(depth) + ']'.repeat(depth))

function patched(data: unknown, ...operations: unknown[]) {
  const result = patch(data, operations)
  assert(result.kind === 'edited', JSON.stringify(result))
  return dataIn(result.value)
}

function assertRejected(result: ReturnType<typeof patch>, code: string, message: RegExp): void {
  assert(result.kind === 'rejected')
  assert.equal(result.code, code)
  assert.match(result.message, message)
}

describe('a patch', () => {
  it('increments integers exactly, and a missing member from 0', () => {
    const steps = [op('increment', '/a/0', 1), op('increment', '/b', -2)]
    assert.deepEqual(patched({ a: [2n ** 62n] }, ...steps), { a: [2n ** 62n + 1n], b: -2 })
  })

  it('includes an element once, and excludes every copy', () => {
    const steps = [
      op('include', '/a', { y: 1, x: 1 }),
      op('include', '/a', 3),
      op('exclude', '/a', 1),
    ]
    assert.deepEqual(patched({ a: [1, { x: 1, y: 1 }, 1] }, ...steps), { a: [{ x: 1, y: 1 }, 3] })
    assert.deepEqual(patched({}, op('include', '/a', 1), op('exclude', '/b', 1)), { a: [1] })
  })

  it('keeps a copy independent of its source', () => {
    const steps = [
      op('add', '/a/x', 1),
      { op: 'copy', from: '/a', path: '/b' },
      op('add', '/a/y', 2),
    ]
    assert.deepEqual(patched({ a: {} }, ...steps), { a: { x: 1, y: 2 }, b: { x: 1 } })
  })

  it('treats __proto__ and constructor as ordinary names', () => {
    assertRejected(patch({}, [op('add', '/__proto__/x', 1)]), 'PATCH_FAILED', /does not exist/)
    assertRejected(patch({}, [op('remove', '/constructor')]), 'PATCH_FAILED', /does not exist/)
    const result = patched({}, op('add', '/__proto__', {}), op('add', '/__proto__/x', 1))
    assert.deepEqual(result, JSON.parse('{"__proto__":{"x":1}}'))
  })

  for (const [step, code, message] of [
    [op('test', '/n', 2), 'PATCH_FAILED', /^operation 1 \(test at "\/n"\): .* another value/],
    [op('replace', '/é/x', 2), 'PATCH_FAILED', /"\/é\/x"\): the path does not exist/],
    [op('increment', '/a/0', 1), 'PATCH_FAILED', /does not exist/],
    [op('increment', '/f', 1), 'TYPE_MISMATCH', /not an integer/],
    [op('increment', '/n', INT_MAX), 'OVERFLOW', /64-bit/],
    [op('include', '/n', 1), 'TYPE_MISMATCH', /not an array/],
    [op('add', '/a/0', nested(63)), 'INVALID_ARGUMENT', /more than 64 levels/],
    [op('include', '/a', nested(63)), 'INVALID_ARGUMENT', /more than 64 levels/],
    [{ op: 'move', from: '/deep', path: '/a/-' }, 'INVALID_ARGUMENT', /more than 64 levels/],
  ] as const) {
    it(`fails with ${code} for ${step.op} at ${step.path}`, () => {
      const steps = [op('add', '/deep', nested(63)), step]
      assertRejected(patch({ n: 1, f: 0.5, a: [] }, steps), code, message)
    })
  }

  it('stops at the first copy that exceeds the size limit', () => {
    const copies = Array.from({ length: 255 }, (_, i) => ({ op: 'copy', from: '', path: `/${i}` }))
    const result = patch({ a: 'x'.repeat(1000) }, [...copies, op('replace', '', {})])
    assertRejected(result, 'VALUE_TOO_LARGE', /^operation 10 \(copy at "\/10"\)/)
  })

  it('stops if it visits a large part again and again', () => {
    const steps = Array.from({ length: 256 }, (_, i) =>
      i % 2 === 0 ? op('increment', '/a/n', 1) : { op: 'copy', from: '/a', path: '/b' },
    )
    assertRejected(patch({ a: { text: 'x'.repeat(200_000) } }, steps), 'PATCH_FAILED', /work limit/)
  })

  it('can shrink a document that exceeds a lowered limit, but not grow it', () => {
    const data = { a: 'x'.repeat(100), b: 1 }
    assert.equal(patch(data, [op('remove', '/b')], 50).kind, 'edited')
    assert.equal(applyMergePatch(doc(data).value, '{"b":null}', 50).kind, 'edited')
    assertRejected(patch(data, [op('add', '/c', 1)], 50), 'VALUE_TOO_LARGE', /limit is 50/)
    assertRejected(
      applyMergePatch(doc(data).value, '{"c":1}', 50),
      'VALUE_TOO_LARGE',
      /limit is 50/,
    )
  })

  it('is refused before it is applied if it is wrong for every document', () => {
    for (const [operations, message] of [
      [{}, /use a merge patch/],
      [Array(257).fill(op('remove', '/a')), /at most 256/],
      [[op('add', 'a', 1)], /operation 0 .* "a" is not a JSON Pointer/],
      [[op('add', '/a'.repeat(65), 1)], /more than 64 levels/],
      [[op('remove', '')], /delete the key/],
      [[op('increment', '/a', 0.5)], /must be an integer/],
      [[{ op: 'move', from: '/a', path: '/a/b' }], /into itself/],
    ] as const) {
      assert.throws(() => patch({}, operations), { code: 'INVALID_ARGUMENT', message })
    }
  })

  it('has a canonical result of exactly the size that it checks, and survives being formatted', async () => {
    const pointer = fc
      .array(fc.oneof(aName, fc.constantFrom('a', 'b', '0', '-')), { minLength: 1, maxLength: 2 })
      .map(pointerOf)
    const ops = fc.constantFrom(
      'add',
      'add',
      'remove',
      'replace',
      'move',
      'copy',
      'include',
      'exclude',
    )
    const step = fc.record({ op: ops, path: pointer, from: pointer, value: someData })
    await holds(
      fc.property(fc.array(step, { minLength: 8, maxLength: 12 }), (candidates) => {
        const data = { a: [0, 1, 0], b: { a: [null] } }
        const steps: unknown[] = []
        for (const each of candidates.filter(({ from, path }) => !path.startsWith(`${from}/`))) {
          if (patch(data, [...steps, each]).kind === 'edited') steps.push(each)
        }
        const parsed = parsePatch(JSON.stringify(steps, (_, v) => (typeof v === 'bigint' ? 1 : v)))
        assert.deepEqual(parsePatch(formatPatch(parsed)), parsed)
        // The last step makes the result the largest state.
        steps.push(op('add', '/pad', 'x'.repeat(20_000)))
        const result = patch(data, steps)
        assert(result.kind === 'edited')
        const text = result.value.value as string
        assert(isCanonical(text))
        assert.equal(patch(data, steps, text.length).kind, 'edited')
        assert.equal(patch(data, steps, text.length - 1).kind, 'rejected')
      }),
      80,
    )
  })
})
