import assert from 'node:assert/strict'
import { REQUESTS } from '../../../src/gen/schema.js'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'
import { boundsProblem } from '../../../src/net/wire/request-bounds.ts'
import { field, times, withManyElements } from './repeated-fields.ts'

const VALUE_BYTES = 100_000
const key = Buffer.from('k')
const many = <T>(count: number, element: T): T[] => new Array<T>(count).fill(element)
const list = (count: number) => ({
  key,
  value: { list: { elements: many(count, { string: '' }) } },
})

/** @param copies protobuf merges the copies of a message, and joins their repeated fields */
function codeOf(request: wire.Request.$Properties, copies = 1): string | undefined {
  const bytes = times(copies, encodeMessage(wire.Request, request))
  return boundsProblem('Request', bytes, VALUE_BYTES)?.code
}

describe('the bounds on the elements of a request', () => {
  it('cover every repeated field of every request', () => {
    let fields = 0
    for (const type of new Set([...Object.values(REQUESTS), 'ForwardFrame'])) {
      for (const [path, bytes] of withManyElements(
        type,
        type === 'BatchPutRequest' ? 2e6 : 140_000,
      )) {
        assert.match(
          boundsProblem(type, bytes, VALUE_BYTES)?.message ?? '',
          /elements/,
          `${type}.${path}`,
        )
        fields++
      }
    }
    assert.ok(fields > 50)
  })

  it('count elements that are spread over many messages', () => {
    assert.equal(codeOf({ put: list(1000) }, 51), 'VALUE_TOO_LARGE')
    assert.equal(codeOf({ commit: { ranges: [{ rows: many(1000, {}) }] } }, 1000), 'TXN_TOO_LARGE')
    const index = encodeMessage(wire.IndexDefinition, { fields: many(300, '/a/field') })
    const problem = boundsProblem('DefineCollectionRequest', times(300, field(5, index)))
    assert.equal(problem?.code, 'INVALID_ARGUMENT')
  })

  it('admit the largest requests that any settings allow', () => {
    const rows = many(1000, { key, timestamp: 1.7e15 })
    const merge = many(32, { path: '/a', rule: 'lww' })
    assert.equal(codeOf({ put: list(1000) }, VALUE_BYTES / 2000), undefined)
    assert.equal(codeOf({ transact: { then: many(1024, { get: { key } }) } }, 64), undefined)
    assert.equal(codeOf({ commit: { ranges: [{ rows }] } }, 1024), undefined)
    assert.equal(codeOf({ batchPut: { puts: [{ key, merge }] } }, 10_000), undefined)
    assert.equal(codeOf({ batchPut: { puts: [list(1000)] } }, 2000), undefined)
  })

  it('leave a list that is too long to fail alone in its batch', () => {
    assert.equal(codeOf({ batchPut: { puts: [list(VALUE_BYTES), list(1)] } }), undefined)
  })

  it('refuse a large request that is malformed', () => {
    const truncated = field(2, Buffer.alloc(200_000)).subarray(0, -1)
    assert.match(boundsProblem('PutRequest', truncated)!.message, /cannot be decoded/)
  })
})
