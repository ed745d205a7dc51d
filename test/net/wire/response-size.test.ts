import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import { RESPONSE_BYTES_MAX, shrinkResponse } from '../../../src/net/wire/response-size.ts'
import { encodeError, ERROR_TRAILER, statusOfError } from '../../../src/net/wire/error-codec.ts'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'

const TOO_MUCH = RESPONSE_BYTES_MAX + 1
const row = { row: { key: Buffer.from('k'), timestamp: 3 } }
const written = { written: { outcome: 1, timestamp: 9, value: { int: 5n } } } as const

describe('an oversized response', () => {
  it('becomes an error that states the limit if nothing was written', () => {
    for (const response of [
      { get: {} },
      { batchGet: {} },
      { scan: {} },
      { conflicts: {} },
      { history: {} },
      { watch: {} },
      { transact: { succeeded: true, timestamp: 4, results: [row] } },
    ]) {
      const { error } = shrinkResponse(response, TOO_MUCH)
      assert.equal(error?.name, 'ANSWER_TOO_LARGE')
      assert.match(error.message ?? '', /16777217 bytes, more than the limit of 16777216 bytes/)
    }
  })

  it('names the key of a value that no response can hold', () => {
    const large = { key: Buffer.from('large'), value: { bytes: Buffer.alloc(TOO_MUCH) } }
    const rows = [row.row, large]
    for (const response of [
      { get: { row: large } },
      { batchGet: { rows } },
      { scan: { rows } },
      { query: { rows } },
      { history: { rows } },
      { watch: { events: rows } },
      { transact: { results: [row, { row: large }] } },
    ]) {
      assert.match(shrinkResponse(response, TOO_MUCH).error!.message!, /key "large" does not fit/)
    }
  })

  it('reports a single write as applied, and omits its value and the context of that', () => {
    const context = Buffer.from('c')
    const response = { written: { ...written.written, context, valueContext: Buffer.from('v') } }
    assert.deepEqual(shrinkResponse(response, TOO_MUCH), {
      written: {
        outcome: 1,
        timestamp: 9,
        value: null,
        context,
        valueContext: null,
        valueTooLarge: true,
      },
    })
  })

  it('reports a transaction with writes as committed, and omits the results', () => {
    const id = { sequence: 7, expiry: 8 }
    const transact = { succeeded: true, timestamp: 9, id, results: [row, written] }
    assert.deepEqual(shrinkResponse({ transact }, TOO_MUCH), {
      transact: { succeeded: true, timestamp: 9, id, results: [], resultsTooLarge: true },
    })
  })

  it('keeps the outcome of every put of a batch', () => {
    const failed = { error: { name: 'CONFLICT', conflicts: [{}] } }
    const { batchPut } = shrinkResponse({ batchPut: { results: [written, failed] } }, TOO_MUCH)
    const [first, second] = batchPut!.results!
    assert.equal(first?.written?.timestamp, 9)
    assert.equal(first.written.value, null)
    assert.equal(first.written.valueTooLarge, true)
    assert.deepEqual(second?.error, { name: 'CONFLICT', conflicts: [] })
  })
})

describe('the trailer of a failed call', () => {
  it('stays below the limit of gRPC libraries, however large the conflicts are', () => {
    const side = { timestamp: 1, value: { bytes: Buffer.alloc(4096) }, author: 'ada' }
    const conflict = {
      key: Buffer.alloc(200),
      reason: 'CHANGED',
      base: side,
      theirs: side,
      mine: side,
    }
    for (const count of [1, 10, 1000]) {
      const error = {
        ...encodeError(new RingKvError('CONFLICT', 'é'.repeat(5000))),
        conflicts: new Array<typeof conflict>(count).fill(conflict),
      }
      const { metadata, details } = statusOfError(error)
      const [trailer] = metadata.get(ERROR_TRAILER)
      assert.ok((trailer as Buffer).length <= 4096)
      assert.ok(encodeURIComponent(details).length < 4096)
      const { name, conflicts } = wire.Error.decode(trailer as Buffer)
      assert.equal(name, 'CONFLICT')
      assert.ok(conflicts.length >= 1)
      assert.equal(conflicts[0]?.mine?.truncated, true)
    }
  })

  it('is complete if it fits', () => {
    const error = encodeError(new RingKvError('OUTCOME_UNKNOWN', 'no response'))
    const [trailer] = statusOfError(error).metadata.get(ERROR_TRAILER)
    assert.deepEqual(trailer, encodeMessage(wire.Error, error))
  })
})
