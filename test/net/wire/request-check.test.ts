import assert from 'node:assert/strict'
import { ENUMS, MESSAGES, REQUESTS } from '../../../src/gen/schema.js'
import { RingKvError } from '../../../src/base/errors.ts'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'
import { UndecodableRequest } from '../../../src/net/wire/request-check.ts'
import { ADMIN_SERVICE, KV_SERVICE } from '../../../src/net/grpc/services.ts'

const UNKNOWN = 99
/** A one-byte string that is not valid UTF-8. */
const NO_TEXT = Buffer.from('01ff', 'hex')
const UINT64_MAX = Buffer.from('ffffffffffffffffff01', 'hex')

type Path = readonly (readonly [number, string, string, string])[]

/** Every acyclic path from a message type to a field of the wanted kind. */
function pathsTo(type: string, wanted: (kind: string) => boolean, seen: string[] = []): Path[] {
  if (seen.includes(type)) return []
  return MESSAGES[type]!.flatMap((field) => {
    const [, , , kind] = field
    if (wanted(kind)) return [[field]]
    if (!kind.startsWith('message ')) return []
    const rest = pathsTo(kind.slice('message '.length), wanted, [...seen, type])
    return rest.map((path) => [field, ...path])
  })
}

function varint(value: number): Buffer {
  return value < 0x80
    ? Buffer.from([value])
    : Buffer.concat([Buffer.from([(value & 0x7f) | 0x80]), varint(value >>> 7)])
}

/** A message in which the field at the end of the path has this varint, or text with its length. */
function bytesAt(path: Path, last: Buffer): Buffer {
  const [[number, , , kind], ...rest] = path as [Path[number], ...Path]
  if (rest.length === 0) {
    return Buffer.concat([varint((number << 3) | (kind === 'string' ? 2 : 0)), last])
  }
  const inner = bytesAt(rest, last)
  return Buffer.concat([varint((number << 3) | 2), varint(inner.length), inner])
}

const nameOf = (path: Path) => path.map(([, name]) => name).join('.')

function rejectionOf(
  bytes: Buffer,
  method: { requestDeserialize(bytes: Buffer): unknown },
): RingKvError {
  const decoded = method.requestDeserialize(bytes)
  assert.ok(decoded instanceof UndecodableRequest, JSON.stringify(decoded))
  assert.equal(decoded.error.code, 'INVALID_ARGUMENT')
  return decoded.error
}

const METHODS = [...Object.values(KV_SERVICE), ...Object.values(ADMIN_SERVICE)]

describe('request validation', () => {
  for (const method of METHODS) {
    const type = REQUESTS[method.path]
    if (type === undefined) continue
    for (const path of pathsTo(type, (kind) => kind.startsWith('enum '))) {
      it(`${method.path} rejects an unknown enum number in ${nameOf(path)}`, () => {
        const { message } = rejectionOf(bytesAt(path, varint(UNKNOWN)), method)
        const plain = message.replace(/\[\d+\]/g, '')
        assert.ok(plain.startsWith(`${nameOf(path)} has the number 99`), message)
      })
    }
    for (const path of pathsTo(type, (kind) => kind === 'uint64')) {
      it(`${method.path} rejects an integer above 2^53 in ${nameOf(path)}`, () => {
        const { message } = rejectionOf(bytesAt(path, UINT64_MAX), method)
        assert.ok(message.startsWith(`${nameOf(path)} is 18446744073709551615, more than`), message)
      })
    }
    for (const path of pathsTo(type, (kind) => kind === 'string')) {
      it(`${method.path} rejects invalid UTF-8 in ${nameOf(path)}`, () => {
        const { message } = rejectionOf(bytesAt(path, NO_TEXT), method)
        assert.equal(message, `${nameOf(path)} is not UTF-8 text`)
      })
    }
  }

  it('covers every method except the session, and every enum', () => {
    const known = METHODS.filter(({ path }) => REQUESTS[path] !== undefined)
    assert.equal(known.length, METHODS.length - 1)
    const kinds = new Set(Object.values(MESSAGES).flatMap((fields) => fields.map((it) => it[3])))
    for (const name of Object.keys(ENUMS)) assert.ok(kinds.has(`enum ${name}`), name)
  })

  it('accepts every known enum number, and every signed value', () => {
    for (const number of Object.values(ENUMS['ConflictPolicy']!)) {
      // PutRequest { on_conflict: number }
      const decoded: unknown = KV_SERVICE.Put.requestDeserialize(Buffer.from([8 << 3, number]))
      assert.ok(!(decoded instanceof UndecodableRequest))
    }
    for (const by of [2n ** 63n - 1n, -(2n ** 63n), 2n ** 53n + 1n]) {
      const increment = encodeMessage(wire.IncrementRequest, { by })
      assert.equal(KV_SERVICE.Increment.requestDeserialize(increment).by, by)
    }
  })

  it('rejects an oversized request, stating the limit', () => {
    const put = encodeMessage(wire.PutRequest, { value: { bytes: Buffer.alloc(17 << 20) } })
    assert.match(rejectionOf(put, KV_SERVICE.Put).message, /more than the limit of 16777216/)
  })

  it('names the invalid element of a list', () => {
    const compare = { key: Buffer.from('k'), relation: 1 as never }
    const unknown = { key: Buffer.from('k'), relation: UNKNOWN as never }
    const transact = encodeMessage(wire.TransactRequest, { compare: [compare, unknown] })
    assert.match(rejectionOf(transact, KV_SERVICE.Transact).message, /^compare\[1\]\.relation has/)
  })
})
