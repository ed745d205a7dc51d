import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { ByteReader, ByteWriter } from '../../../src/base/bytes.ts'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'
import { encodeScalar, requestReader } from '../../../src/net/wire/scalar-run.ts'
import { decodeScalars, decodeValue, encodeValue } from '../../../src/net/wire/value-codec.ts'
import { jsonOfValue } from '../../../src/server/services/http/notation.ts'
import { readWriteOperation, writeOperation } from '../../../src/shard/evaluation/operations.ts'
import { editValue } from '../../../src/versions/operations.ts'
import { CHUNK_BYTES, Chunks, heldChunks } from '../../../src/versions/types/list-chunks.ts'
import { readValue, writeValue } from '../../../src/versions/value-codec.ts'
import type { ListValue, Scalar, Value } from '../../../src/versions/value.ts'
import { holds, KEY, KEYSPACE } from '../../versions/support.ts'
import { field, times } from './repeated-fields.ts'

const scalar = fc.oneof<fc.Arbitrary<Scalar>[]>(
  fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }).map((value) => ({ type: 'int', value })),
  fc.string({ maxLength: 140, size: 'max' }).map((value) => ({ type: 'string', value })),
  fc.string({ unit: 'binary', maxLength: 3 }).map((value) => ({ type: 'string', value })),
  fc.nat(140).map((size) => ({ type: 'bytes', value: Buffer.alloc(size, size) })),
  fc.constant({ type: 'bytes', value: Buffer.alloc(CHUNK_BYTES + 1) }),
)
const NO_BYTES = field(3, Buffer.alloc(0))

function stored(value: Value): Buffer {
  const writer = new ByteWriter()
  writeValue(writer, value)
  return writer.finish()
}

const decoded = (bytes: Buffer): Value => decodeValue(wire.Value.decode(requestReader(bytes)))
const listOf = (...parts: Buffer[]): Buffer => field(4, Buffer.concat(parts))
const empties = (count: number): Buffer => times(count, field(1, NO_BYTES))

describe('the elements of a list on a node', () => {
  it('have the same stored, wire and JSON form as an array of them', async () => {
    await holds(
      fc.property(fc.array(scalar, { maxLength: 80, size: 'max' }), (value) => {
        const plain = { list: { elements: value.map(encodeScalar) } }
        const sent = encodeMessage(wire.Value, plain)
        const list = decoded(sent) as ListValue
        assert.deepEqual(stored(list), stored({ type: 'list', value }))
        assert.deepEqual(encodeMessage(wire.Value, encodeValue(list)), sent)
        assert.deepEqual(jsonOfValue(encodeValue(list)), jsonOfValue(plain))
        for (const { text, count } of heldChunks(list)?.items ?? [])
          assert.ok(text.length <= CHUNK_BYTES || count === 1)
      }),
    )
  })

  for (const count of [17, 1000, 20_000]) {
    it(`are one object in a request, a row and a response if there are ${count}`, () => {
      const message = wire.Value.decode(requestReader(listOf(empties(count))))
      assert.equal(message.list!.elements!.length, 1)
      const row = readValue(new ByteReader(stored(decodeValue(message)))) as ListValue
      assert.equal(heldChunks(row)?.count, count)
      assert.equal(encodeValue(row).list!.elements!.length, 1)
    })
  }

  it('stay encoded from the request of an edit, through the log, to its result', () => {
    const request = wire.ListRequest.decode(requestReader(times(1000, field(4, NO_BYTES))))
    const elements = decodeScalars(request.elements)
    const writer = new ByteWriter()
    writeOperation(writer, { op: 'append', keyspace: KEYSPACE, key: KEY, elements })
    const logged = readWriteOperation(new ByteReader(writer.finish()))
    assert.ok(logged.op === 'append' && logged.elements instanceof Chunks)
    const result = editValue(undefined, logged, Infinity)
    assert.ok(result.kind === 'edited')
    assert.equal(heldChunks(result.value as ListValue)?.count, 1000)
  })

  it('follow protobuf for a list in parts, unknown fields and a replaced member', () => {
    const unknown = field(9, Buffer.from('?'))
    const replaced = field(1, Buffer.concat([NO_BYTES, field(2, Buffer.from('last'))]))
    const bytes = Buffer.concat([listOf(empties(20), unknown, replaced), listOf(empties(3))])
    assert.deepEqual(stored(decoded(bytes)), stored(decodeValue(wire.Value.decode(bytes))))
  })

  it('are copied as protobuf decodes them, or rejected as it does, whatever their bytes', () => {
    const EDGES = [0, 1, 2, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbb, 0xbf]
    const FIRSTS = [0xc1, 0xc2, 0xdf, 0xe0, 0xed, 0xef, 0xf0, 0xf4, 0xf5, 0xff]
    const outcomeOf = (decode: () => Value): Buffer | 'rejected' => {
      try {
        return stored(decode())
      } catch {
        return 'rejected'
      }
    }
    const check = (element: Buffer): void => {
      const bytes = listOf(empties(18), field(1, element), empties(1))
      const expected = outcomeOf(() => decodeValue(wire.Value.decode(bytes)))
      const found = outcomeOf(() => decoded(bytes))
      assert.deepEqual(found, expected, element.toString('hex'))
    }
    const TAILS = [[], [0x80], [0xbf], [0x7f], [0x80, 0x80], [0xbf, 0xbf], [0x80, 0xc0]]
    for (const second of EDGES) {
      for (const first of [...FIRSTS, 0x80])
        for (const tail of TAILS) check(field(2, Buffer.from([first, second, ...tail])))
      for (let size = 0; size <= 10; size++)
        for (const fill of [0x80, 0xd5, 0xff])
          check(Buffer.from([0x08, ...Buffer.alloc(size, fill), second]))
    }
  })

  it('are rejected for an element without a value, invalid text or a cut, at any position', () => {
    for (const before of [0, 16, 40]) {
      const around = (element: Buffer) => listOf(empties(before), field(1, element), empties(40))
      assert.throws(() => decoded(around(Buffer.alloc(0))), { code: 'INVALID_ARGUMENT' })
      assert.throws(() => decoded(around(field(2, Buffer.from([0xff])))))
      const cut = field(1, field(3, Buffer.alloc(5))).subarray(0, -1)
      assert.throws(() => decoded(Buffer.concat([listOf(empties(before), cut), empties(1)])))
    }
  })
})
