import assert from 'node:assert/strict'
import { timestamp } from '../../src/base/ids.ts'
import type { Edit } from '../../src/versions/edit.ts'
import { editedVersion, editValue } from '../../src/versions/operations.ts'
import type { Scalar, Value } from '../../src/versions/value.ts'
import { INT_MAX, INT_MIN } from '../../src/versions/value.ts'
import { valueBytes } from '../../src/versions/value-codec.ts'
import type { Version } from '../../src/versions/version.ts'
import { assertSame, binary, clockOf, INCARNATION, int, KeyModel, list, text } from './support.ts'

const WRITE_TIMESTAMP = timestamp(9000)

function holding(value: Value | undefined, expiry = 0): Version {
  const model = new KeyModel()
  return model.written({ value, expiry: timestamp(expiry) }).version
}

function elements(value: Value): readonly Scalar[] {
  assert.ok(value.type === 'list')
  return value.value
}

const VALUE_BYTE_LIMIT = 40

/** Evaluates an edit as apply does. */
function evaluate(current: Version | undefined, change: Edit) {
  const result = editValue(current?.value, change, VALUE_BYTE_LIMIT)
  if (result.kind === 'rejected') return result
  const version = editedVersion(current, result.value, WRITE_TIMESTAMP, INCARNATION, 'ada')
  return { kind: 'write', version } as const
}

function increment(current: Version | undefined, by: bigint) {
  return evaluate(current, { op: 'increment', by })
}

function edit(current: Version | undefined, op: 'append' | 'prepend' | 'remove', what: Value) {
  return evaluate(current, { op, elements: elements(what) })
}

function versionOf(evaluation: ReturnType<typeof increment>): Version {
  assert.equal(evaluation.kind, 'write')
  return evaluation.version
}

describe('an increment', () => {
  it('starts from zero on an absent key and on a tombstone', () => {
    assert.deepEqual(versionOf(increment(undefined, 5n)).value, int(5))
    assert.deepEqual(versionOf(increment(holding(undefined), -5n)).value, int(-5))
  })

  it('adds to the newest version, as one event of the store', () => {
    const version = versionOf(increment(holding(int(37)), 5n))
    assert.deepEqual(version.value, int(42))
    assertSame(version.clock, clockOf({ '@f00d': 9000 }))
    assertSame({ dot: version.dot }, { dot: { actor: '@f00d', counter: 9000 } })
    assert.deepEqual([version.timestamp, version.author], [9000, 'ada'])
  })

  it('keeps the expiry of a value, and takes none from a tombstone', () => {
    assert.equal(versionOf(increment(holding(int(1), 9500), 1n)).expiry, 9500)
    const expired = { ...holding(int(1), 9500), value: undefined }
    assert.equal(versionOf(increment(expired, 1n)).expiry, 0)
  })

  it('is rejected for another type', () => {
    for (const value of [text('1'), binary(1), list(1)]) {
      const rejection = increment(holding(value), 1n)
      assert.ok(rejection.kind === 'rejected' && rejection.code === 'TYPE_MISMATCH')
      assert.match(
        rejection.message,
        /increment needs an int, but the key holds (a string|bytes|a list)/,
      )
    }
  })

  it('is rejected on overflow, and exact up to the limit', () => {
    assert.deepEqual(versionOf(increment(holding(int(INT_MAX - 1n)), 1n)).value, int(INT_MAX))
    for (const [from, by] of [
      [INT_MAX, 1n],
      [INT_MIN, -1n],
      [INT_MIN, INT_MIN],
    ] as const) {
      const rejection = increment(holding(int(from)), by)
      assert.ok(rejection.kind === 'rejected' && rejection.code === 'OVERFLOW')
    }
  })

  it("fails an assertion for a write timestamp at or below the head's", () => {
    const head = { ...holding(int(1)), timestamp: WRITE_TIMESTAMP }
    assert.throws(() => increment(head, 1n), /not above the head/)
  })
})

describe('a list edit', () => {
  it('starts from the empty list on an absent key and on a tombstone', () => {
    for (const current of [undefined, holding(undefined)]) {
      assert.deepEqual(versionOf(edit(current, 'append', list('a'))).value, list('a'))
      assert.deepEqual(versionOf(edit(current, 'remove', list('a'))).value, list())
    }
  })

  it('appends and prepends in the given order', () => {
    const head = holding(list('m'))
    assert.deepEqual(versionOf(edit(head, 'append', list('a', 'b'))).value, list('m', 'a', 'b'))
    assert.deepEqual(versionOf(edit(head, 'prepend', list('a', 'b'))).value, list('a', 'b', 'm'))
    assert.deepEqual(head.value, list('m'), 'the former version is as it was')
  })

  it('removes every equal element, of the same type only', () => {
    const head = holding(list('a', 1, 'b', 'a', '1'))
    assert.deepEqual(versionOf(edit(head, 'remove', list('a', 1))).value, list('b', '1'))
  })

  it('is rejected for another type', () => {
    const rejection = edit(holding(text('x')), 'prepend', list('a'))
    assert.ok(rejection.kind === 'rejected' && rejection.code === 'TYPE_MISMATCH')
    assert.match(rejection.message, /prepend needs a list/)
  })

  it('is rejected beyond the encoded value size limit, and may reach it exactly', () => {
    const full = list('x'.repeat(36))
    assert.equal(valueBytes(full), 40)
    assert.deepEqual(versionOf(edit(undefined, 'append', full)).value, full)
    const rejection = edit(holding(full), 'append', list(''))
    assert.ok(rejection.kind === 'rejected' && rejection.code === 'VALUE_TOO_LARGE')
    assert.match(rejection.message, /42 bytes, the limit is 40/)
  })

  it('may always remove, even from a list that exceeds a lowered limit', () => {
    const head = holding(list('x'.repeat(50), 'y'))
    const { value } = versionOf(edit(head, 'remove', list('y')))
    assert.deepEqual(value, list('x'.repeat(50)))
  })
})
