import assert from 'node:assert/strict'
import { REQUESTS } from '../../../src/gen/schema.js'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'
import { boundsProblem, countElements } from '../../../src/net/wire/request-bounds.ts'
import { field, times, withManyElements } from './repeated-fields.ts'

const key = Buffer.from('k')
const many = <T>(count: number, element: T): T[] => new Array<T>(count).fill(element)
const list = (count: number) => ({
  key,
  value: { list: { elements: many(count, { string: '' }) } },
})

/** @param copies protobuf merges the copies of a message, and joins their repeated fields */
function countOf(
  request: wire.Request.$Properties,
  copies = 1,
  operationsMax = 65_536,
): number | string {
  const bytes = times(copies, encodeMessage(wire.Request, request))
  const counted = countElements('Request', bytes, operationsMax)
  return typeof counted === 'number' ? counted : counted.code
}

describe('the bounds on the elements of a request', () => {
  it('cover every repeated field of every request', () => {
    let fields = 0
    for (const type of new Set([...Object.values(REQUESTS), 'ForwardFrame', 'RaftFrame'])) {
      for (const [path, bytes] of withManyElements(
        type,
        type === 'BatchPutRequest' ? 2e6 : 140_000,
      )) {
        assert.match(boundsProblem(type, bytes)?.message ?? '', /elements/, `${type}.${path}`)
        fields++
      }
    }
    assert.ok(fields > 50)
  })

  it('count elements that are spread over many messages', () => {
    assert.equal(countOf({ commit: { ranges: [{ rows: many(1000, {}) }] } }, 1000), 'TXN_TOO_LARGE')
    const index = encodeMessage(wire.IndexDefinition, { fields: many(300, '/a/field') })
    const problem = boundsProblem('DefineCollectionRequest', times(300, field(5, index)))
    assert.equal(problem?.code, 'INVALID_ARGUMENT')
  })

  it('admit the largest requests that any settings allow', () => {
    const rows = many(1000, { key, timestamp: 1.7e15 })
    const merge = many(32, { path: '/a', rule: 'lww' })
    assert.equal(countOf({ transact: { then: many(1024, { get: { key } }) } }, 64), 65_536)
    assert.equal(countOf({ commit: { ranges: [{ rows }] } }, 1024), 1024 * 1001)
    assert.equal(countOf({ batchPut: { puts: [{ key, merge }] } }, 10_000), 10_000 * 33)
  })

  it('count a list by its first elements, and numbers by their memory', () => {
    assert.equal(countOf({ put: list(1000) }, 100), 16)
    assert.equal(countOf({ batchPut: { puts: [list(1000), list(3)] } }, 100), 100 * (17 + 4))
    assert.equal(countOf({ put: { key, ownDots: many(1023, 1) } }), 32)
  })

  it('refuse a request of a few kilobytes that is far beyond its limit', () => {
    const then = many(3000, { get: { key } })
    assert.equal(countOf({ transact: { then } }, 1, 1024), 'TXN_TOO_LARGE')
    assert.equal(countOf({ commit: { reads: many(3000, { key }) } }, 1, 1024), 'TXN_TOO_LARGE')
    assert.equal(countOf({ batchGet: { keys: many(30_000, key) } }), 'INVALID_ARGUMENT')
    assert.equal(countOf({ batchPut: { puts: many(30_000, {}) } }), 'INVALID_ARGUMENT')
  })

  it('refuse many elements without a key, except in a batch, whose puts fail alone', () => {
    assert.equal(countOf({ transact: { then: many(1000, { get: {} }) } }), 'INVALID_ARGUMENT')
    assert.equal(countOf({ batchGet: { keys: many(1000, Buffer.alloc(0)) } }), 'INVALID_ARGUMENT')
    assert.equal(countOf({ batchPut: { puts: [...many(1000, {}), { key }] } }), 1001)
  })

  it('refuse a large request that is malformed', () => {
    const truncated = field(2, Buffer.alloc(200_000)).subarray(0, -1)
    assert.match(boundsProblem('PutRequest', truncated)!.message, /cannot be decoded/)
  })
})
