import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { RingKvError, type ErrorCode } from '../../../../src/base/errors.ts'
import {
  DEFAULT_KEYSPACE,
  keyOfText,
  keyspaceId,
  timestamp,
  type Key,
} from '../../../../src/base/ids.ts'
import { tokenOf } from '../../../../src/model/token.ts'
import {
  decodeHeader,
  decodeOperationId,
  encodeOperationId,
} from '../../../../src/net/wire/operation-id-codec.ts'
import { encodePolicy } from '../../../../src/net/wire/policy-codec.ts'
import { encodeMessage, wire } from '../../../../src/net/wire/protobuf.ts'
import {
  decodeBatchGet,
  decodeGet,
  decodeScan,
  encodeCursor,
  encodeRow,
} from '../../../../src/server/gateway/codec/read-codec.ts'
import { actorOf } from '../../../../src/net/wire/request-context.ts'
import {
  decodeCommit,
  decodeResolveKeys,
  decodeTransact,
  encodeTransactOutcome,
} from '../../../../src/server/gateway/codec/transaction-codec.ts'
import { decodeValue, encodeValue } from '../../../../src/net/wire/value-codec.ts'
import {
  decodeDelete,
  decodeIncrement,
  decodeListEdit,
  decodePut,
  encodeWriteResult,
} from '../../../../src/server/gateway/codec/write-codec.ts'
import { INT_MAX, INT_MIN, type Scalar, type Value } from '../../../../src/versions/value.ts'
import { valuesEqual } from '../../../../src/versions/value-codec.ts'
import { POLICIES } from '../../../../src/versions/version.ts'
import { TEST_CONTEXT, TEST_LIMITS } from '../../../net/support.ts'

const CLIENT = '00112233445566778899aabbccddeeff'
/** A number that no enum of this version has, as a newer client might send it. */
const unknownEnum = (number: number) => number as never
const bytes = (text: string) => Buffer.from(text, 'latin1')

const scalar: fc.Arbitrary<Scalar> = fc.oneof(
  fc.bigInt(INT_MIN, INT_MAX).map((value) => ({ type: 'int', value }) as const),
  fc.string({ unit: 'grapheme' }).map((value) => ({ type: 'string', value }) as const),
  fc.uint8Array().map((value) => ({ type: 'bytes', value }) as const),
)
const anyValue: fc.Arbitrary<Value> = fc.oneof(
  scalar,
  fc.array(scalar).map((value) => ({ type: 'list', value }) as const),
)

function rejection(run: () => unknown): RingKvError {
  try {
    run()
  } catch (error) {
    assert.ok(error instanceof RingKvError, String(error))
    return error
  }
  return assert.fail('nothing was rejected')
}

function assertRejected(code: ErrorCode, text: RegExp, run: () => unknown): void {
  const error = rejection(run)
  assert.equal(error.code, code)
  assert.match(error.message, text)
}

describe('values on the wire', () => {
  it('survive a round trip', async () => {
    await fc.assert(
      fc.property(anyValue, (value) => {
        const sent = encodeMessage(wire.Value, encodeValue(value))
        assert.ok(valuesEqual(decodeValue(wire.Value.decode(sent)), value))
      }),
    )
  })

  it('are rejected when absent, also inside a list', () => {
    assertRejected('INVALID_ARGUMENT', /value is missing/, () => decodeValue(null))
    assertRejected('INVALID_ARGUMENT', /value is missing/, () => decodeValue({}))
    assertRejected('INVALID_ARGUMENT', /value is missing/, () =>
      decodeValue({ list: { elements: [{ int: 1n }, {}] } }),
    )
  })
})

describe('writes on the wire', () => {
  it('translate a put with everything set', () => {
    const put = decodePut(TEST_CONTEXT, {
      keyspace: 'users',
      key: bytes('user:1\xff'),
      value: { string: 'Ada' },
      expiry: 77,
      context: bytes('opaque'),
      onConflict: wire.ConflictPolicy.CONFLICT_POLICY_TEXT,
      ifAbsent: true,
    })
    assert.deepEqual(put, {
      op: 'put',
      keyspace: 2,
      key: 'user:1\xff',
      value: { type: 'string', value: 'Ada' },
      expiry: 77,
      context: bytes('opaque'),
      ownDots: [],
      policy: 'text',
      ifAbsent: true,
    })
  })

  it('apply the defaults to a put with only a key and a value', () => {
    const put = decodePut(TEST_CONTEXT, { key: bytes('k'), value: { int: 1n } })
    assert.ok(put.op === 'put')
    assert.equal(put.keyspace, 1)
    assert.equal(put.expiry, 0)
    assert.equal(put.context.length, 0)
    assert.deepEqual(put.ownDots, [])
    assert.equal(put.policy, undefined)
    assert.equal(put.ifAbsent, false)
  })

  it('translate deletes, increments and list edits', () => {
    const key = bytes('k')
    assert.equal(decodeDelete(TEST_CONTEXT, { key }).op, 'delete')
    const increment = decodeIncrement(TEST_CONTEXT, { key, by: -5n })
    assert.deepEqual(increment, { op: 'increment', keyspace: 1, key: 'k', by: -5n })
    const edit = decodeListEdit(TEST_CONTEXT, 'prepend', { key, elements: [{ int: 2n }] })
    assert.deepEqual(edit, {
      op: 'prepend',
      keyspace: 1,
      key: 'k',
      elements: [{ type: 'int', value: 2n }],
    })
  })

  it('decode every policy by its number', () => {
    for (const policy of POLICIES) {
      const put = decodePut(TEST_CONTEXT, {
        key: bytes('k'),
        value: { int: 1n },
        onConflict: encodePolicy(policy),
      })
      assert.ok(put.op === 'put' && put.policy === policy)
    }
  })

  it('reject input that no shard would accept, and name the problem', () => {
    const key = bytes('k')
    const value = { int: 1n }
    const put = (fields: wire.PutRequest.$Properties) => () =>
      decodePut(TEST_CONTEXT, { key, value, ...fields })
    assertRejected('KEYSPACE_UNKNOWN', /"nowhere"/, put({ keyspace: 'nowhere' }))
    assertRejected('KEY_INVALID', /0 bytes.*1 to 4096/, put({ key: bytes('') }))
    assertRejected('KEY_INVALID', /4097 bytes/, put({ key: Buffer.alloc(4097) }))
    assertRejected('INVALID_ARGUMENT', /value is missing/, put({ value: null }))
    assertRejected('INVALID_ARGUMENT', /policy 9/, put({ onConflict: unknownEnum(9) }))
    assertRejected('INVALID_ARGUMENT', /policy -1/, put({ onConflict: unknownEnum(-1) }))
    assertRejected(
      'INVALID_ARGUMENT',
      /only a write of an offline session/,
      put({ keepExpiry: true }),
    )
    assertRejected('INVALID_ARGUMENT', /only a write of an offline session/, put({ examinedAt: 1 }))
    const large = Buffer.alloc(TEST_LIMITS.valueBytes)
    assertRejected('VALUE_TOO_LARGE', /limit of 1048576/, put({ value: { bytes: large } }))
  })

  it('accept a value of exactly the limit and reject one byte more', () => {
    const overhead = 1 + 3
    const fits = { bytes: Buffer.alloc(TEST_LIMITS.valueBytes - overhead) }
    const over = { bytes: Buffer.alloc(TEST_LIMITS.valueBytes - overhead + 1) }
    decodePut(TEST_CONTEXT, { key: bytes('k'), value: fits })
    assert.throws(() => decodePut(TEST_CONTEXT, { key: bytes('k'), value: over }))
  })

  it('respond with outcome, timestamp and value', () => {
    const response = encodeWriteResult({
      outcome: 'MERGED',
      timestamp: timestamp(42),
      value: { type: 'int', value: 9n },
    })
    const decoded = wire.WriteResponse.decode(encodeMessage(wire.WriteResponse, response))
    assert.equal(decoded.outcome, wire.WriteOutcome.WRITE_OUTCOME_MERGED)
    assert.equal(decoded.timestamp, 42)
    assert.equal(decoded.value?.int, 9n)
    assert.equal(decoded.id, null)
  })
})

describe('operation ids on the wire', () => {
  const id = { client: CLIENT, sequence: 12, expiry: timestamp(99) }

  it('survive a round trip, with the client id explicit or taken from the session', () => {
    const sent = wire.OperationId.decode(encodeMessage(wire.OperationId, encodeOperationId(id)))
    assert.deepEqual(decodeOperationId(sent, ''), id)
    assert.deepEqual(decodeOperationId({ sequence: 12, expiry: 99 }, CLIENT), id)
  })

  it('may be missing on a unary call only', () => {
    assert.equal(decodeHeader(null, '').id, undefined)
    assertRejected('INVALID_ARGUMENT', /needs a header/, () => decodeHeader(null, CLIENT))
    assertRejected('INVALID_ARGUMENT', /operation id/, () => decodeHeader({ lowWater: 3 }, CLIENT))
  })

  it('are rejected with a truncated client id, or without an expiry', () => {
    assertRejected('INVALID_ARGUMENT', /16 bytes/, () =>
      decodeOperationId({ client: Buffer.alloc(15), sequence: 1, expiry: 1 }, ''),
    )
    assertRejected('INVALID_ARGUMENT', /expiry/, () => decodeOperationId({ sequence: 1 }, CLIENT))
    assertRejected('INVALID_ARGUMENT', /a sequence from 1 to 9007199254740991/, () =>
      decodeOperationId({ expiry: 99 }, CLIENT),
    )
    assertRejected('INVALID_ARGUMENT', /name its client/, () =>
      decodeOperationId({ expiry: 1 }, ''),
    )
  })

  it('are sent with the low-water mark and the resent flag', () => {
    const header = decodeHeader(
      { id: { sequence: 8, expiry: 9 }, lowWater: 7, resent: true },
      CLIENT,
    )
    assert.equal(header.lowWater, 7)
    assert.equal(header.resent, true)
    assert.equal(header.id?.client, CLIENT)
  })

  it('belong to actors with valid names', () => {
    assert.equal(actorOf('tablet-7'), 'tablet-7')
    assert.equal(actorOf(undefined), '')
    assertRejected('INVALID_ARGUMENT', /64 bytes/, () => actorOf('x'.repeat(65)))
    assertRejected('INVALID_ARGUMENT', /begin with @/, () => actorOf('@store'))
  })
})

describe('reads on the wire', () => {
  it('translate point reads', () => {
    assert.deepEqual(decodeGet(TEST_CONTEXT, { key: bytes('a'), at: 5 }), {
      kind: 'get',
      keyspace: 1,
      keys: ['a'],
      at: 5,
      anyReplica: false,
    })
    const batch = decodeBatchGet(TEST_CONTEXT, { keys: [bytes('b'), bytes('a')] })
    assert.deepEqual(batch.keys, ['b', 'a'])
    const many = Array.from({ length: 10_001 }, () => bytes('k'))
    assertRejected('INVALID_ARGUMENT', /10001 keys/, () =>
      decodeBatchGet(TEST_CONTEXT, { keys: many }),
    )
  })

  it('turn a prefix into a range that contains exactly the keys that start with it', async () => {
    const key = fc.uint8Array({ minLength: 1, maxLength: 4 }).map((raw) => Buffer.from(raw))
    const prefix = fc.uint8Array({ minLength: 1, maxLength: 3 }).map((raw) => Buffer.from(raw))
    const highBytes = fc.constantFrom(
      Buffer.from([255]),
      Buffer.from([1, 255]),
      Buffer.from([255, 255]),
    )
    await fc.assert(
      fc.property(key, fc.oneof(prefix, highBytes), (someKey, somePrefix) => {
        const scan = decodeScan(TEST_CONTEXT, { prefix: somePrefix })
        const text = someKey.toString('latin1')
        const inRange = text >= scan.start && (scan.end === '' || text < scan.end)
        assert.equal(inRange, text.startsWith(somePrefix.toString('latin1')))
      }),
    )
  })

  it('restore the position and timestamp of the next page from the cursor', () => {
    const position = { token: 0xffffffff, key: 'k\xff\x00' as Key }
    const forward = { keyspace: DEFAULT_KEYSPACE, reverse: false }
    const cursor = encodeCursor(forward, position, timestamp(2 ** 50))
    const scan = decodeScan(TEST_CONTEXT, { start: bytes('a'), cursor, at: 1 })
    assert.deepEqual(scan.after, position)
    assert.equal(scan.at, 2 ** 50)
    assert.equal(scan.until, undefined)
    const part = encodeCursor(forward, position, timestamp(2 ** 50), 2 ** 32)
    const { after, at, until } = decodeScan(TEST_CONTEXT, { cursor: part })
    assert.deepEqual({ after, at, until }, { after: position, at: 2 ** 50, until: 2 ** 32 })
  })

  it('reject an invalid cursor', () => {
    for (const cursor of [bytes('\x01'), bytes('\x05aaaaaaa'), Buffer.alloc(5, 1)]) {
      assertRejected('INVALID_ARGUMENT', /cursor/, () => decodeScan(TEST_CONTEXT, { cursor }))
    }
  })

  it('find the token of the one partition that is scanned', () => {
    const scan = decodeScan(TEST_CONTEXT, { keyspace: 'users', partitionOf: bytes('user:1:name') })
    const rule = { kind: 'first', parts: 2, separator: ':' } as const
    assert.equal(scan.token, tokenOf(keyspaceId(2), keyOfText('user:1'), rule))
    assert.equal(decodeScan(TEST_CONTEXT, {}).token, undefined)
  })

  it('bound the rows of a page', () => {
    assert.equal(decodeScan(TEST_CONTEXT, {}).limit, 1000)
    assert.equal(decodeScan(TEST_CONTEXT, { limit: 5 }).limit, 5)
    assert.equal(decodeScan(TEST_CONTEXT, { limit: 4e9 }).limit, 10_000)
  })

  it('intersect a prefix with start, end and after', () => {
    const boundsOf = (request: object) => {
      const { start, end } = decodeScan(TEST_CONTEXT, { prefix: bytes('b'), ...request })
      return [start, end]
    }
    assert.deepEqual(boundsOf({ start: bytes('a'), end: bytes('z') }), ['b', 'c'])
    assert.deepEqual(boundsOf({ start: bytes('b1'), end: bytes('b5') }), ['b1', 'b5'])
    assert.deepEqual(boundsOf({ start: bytes('b1'), after: bytes('b3') }), ['b3\0', 'c'])
    assert.deepEqual(boundsOf({ after: bytes('b3'), reverse: true }), ['b', 'b3'])
  })

  it('encode a deleted key as a row without a value', () => {
    const row = encodeRow({
      key: 'k\xfe' as Key,
      timestamp: timestamp(3),
      value: undefined,
      expiry: timestamp(0),
      author: 'ada',
      context: bytes('c'),
    })
    const decoded = wire.Row.decode(encodeMessage(wire.Row, row))
    assert.equal(decoded.value, null)
    assert.equal(decoded.timestamp, 3)
    assert.equal(Buffer.from(decoded.key).toString('latin1'), 'k\xfe')
  })
})

describe('transactions on the wire', () => {
  const key = bytes('k')
  const RELATION = wire.Compare.Relation

  it('translate every kind of compare', () => {
    const { compares } = decodeTransact(TEST_CONTEXT, {
      compare: [
        { key, relation: RELATION.RELATION_EQUAL, exists: true },
        { key, relation: RELATION.RELATION_NOT_EQUAL, exists: true },
        { key, relation: RELATION.RELATION_EQUAL, exists: false },
        { key, relation: RELATION.RELATION_LESS, value: { int: 4n } },
        { key, relation: RELATION.RELATION_GREATER, timestamp: 0 },
      ],
    })
    assert.deepEqual(
      compares.map((compare) => compare.kind),
      ['exists', 'absent', 'absent', 'value', 'timestamp'],
    )
    assert.ok(compares[3]?.kind === 'value' && compares[3].relation === '<')
    assert.ok(compares[4]?.kind === 'timestamp' && compares[4].relation === '>')
  })

  it('accept <= and >= from cluster version 17 on, and only for ordered values', () => {
    const at = (number: number, relation: number, target: wire.Compare.$Properties) => () => {
      const context = { ...TEST_CONTEXT, view: { clusterVersion: { number } } }
      return decodeTransact(context, { compare: [{ key, relation, ...target }] }).compares[0]
    }
    for (const [name, relation] of [
      ['<=', RELATION.RELATION_LESS_OR_EQUAL],
      ['>=', RELATION.RELATION_GREATER_OR_EQUAL],
    ] as const) {
      for (const target of [{ value: { int: 4n } }, { timestamp: 4 }]) {
        assert.partialDeepStrictEqual(at(17, relation, target)(), { relation: name })
        assertRejected('UNIMPLEMENTED', /cluster version 17/, at(16, relation, target))
      }
      assertRejected('INVALID_ARGUMENT', /lists/, at(17, relation, { value: { list: {} } }))
      assertRejected('INVALID_ARGUMENT', /exists/, at(17, relation, { exists: true }))
    }
  })

  it('reject invalid compares', () => {
    const compare = (fields: wire.Compare.$Properties) => () =>
      decodeTransact(TEST_CONTEXT, { compare: [{ key, ...fields }] })
    const list = { list: { elements: [] } }
    const less = RELATION.RELATION_LESS
    assertRejected('INVALID_ARGUMENT', /no target/, compare({ relation: less }))
    assertRejected('INVALID_ARGUMENT', /relation 0/, compare({ value: { int: 1n } }))
    assertRejected('INVALID_ARGUMENT', /lists/, compare({ relation: less, value: list }))
    assertRejected('INVALID_ARGUMENT', /exists/, compare({ relation: less, exists: true }))
  })

  it('translate operations in order, reads included', () => {
    const decoded = decodeTransact(TEST_CONTEXT, {
      then: [{ get: { key } }, { put: { key, value: { int: 1n } } }, { delete: { key } }],
      otherwise: [
        { increment: { key, by: 1n } },
        { listAppend: { key } },
        { listPrepend: { key } },
        { listRemove: { key } },
      ],
    })
    assert.deepEqual(
      decoded.then.map(({ op }) => op),
      ['get', 'put', 'delete'],
    )
    assert.deepEqual(
      decoded.otherwise.map(({ op }) => op),
      ['increment', 'append', 'prepend', 'remove'],
    )
  })

  it('reject reads among the writes of a commit, and empty operations', () => {
    assertRejected('INVALID_ARGUMENT', /accepts only writes/, () =>
      decodeCommit(TEST_CONTEXT, { writes: [{ get: { key } }] }),
    )
    assertRejected('INVALID_ARGUMENT', /operation is missing/, () =>
      decodeTransact(TEST_CONTEXT, { then: [{}] }),
    )
    assertRejected('INVALID_ARGUMENT', /cannot specify a read time/, () =>
      decodeTransact(TEST_CONTEXT, { then: [{ get: { key, at: 4 } }] }),
    )
  })

  it('translate the read set of a commit', () => {
    const commit = decodeCommit(TEST_CONTEXT, {
      reads: [{ key, timestamp: 4, readAt: 9 }],
      ranges: [
        {
          keyspace: 'users',
          partitionOf: bytes('user:1:a'),
          start: bytes('user:1:a'),
          rows: [{ key: bytes('user:1:b'), timestamp: 3 }],
          readAt: 9,
        },
      ],
      writes: [{ put: { key, value: { int: 1n } } }],
      age: 8,
    })
    assert.deepEqual(commit.reads, [{ keyspace: 1, key: 'k', timestamp: 4, readAt: 9 }])
    assert.equal(commit.age, 8)
    const rule = { kind: 'first', parts: 2, separator: ':' } as const
    assert.deepEqual(commit.ranges, [
      {
        keyspace: 2,
        token: tokenOf(keyspaceId(2), keyOfText('user:1'), rule),
        start: 'user:1:a',
        end: '',
        rows: [{ key: 'user:1:b', timestamp: 3 }],
        readAt: 9,
      },
    ])
  })

  it('name limit and value of a transaction that is too large', () => {
    const get = { get: { key } }
    const many = Array.from({ length: 1025 }, () => get)
    assertRejected('TXN_TOO_LARGE', /1025 .* limit of 1024/, () =>
      decodeTransact(TEST_CONTEXT, { then: many }),
    )
    const big = { put: { key, value: { bytes: Buffer.alloc(1 << 19) } } }
    assertRejected('TXN_TOO_LARGE', /bytes .* limit of 8388608/, () =>
      decodeCommit(TEST_CONTEXT, { writes: Array.from({ length: 17 }, () => big) }),
    )
    const rows = Array.from({ length: 1001 }, () => ({ key }))
    assertRejected('TXN_TOO_LARGE', /1001 rows.* limit of 1000/, () =>
      decodeCommit(TEST_CONTEXT, { ranges: [{ partitionOf: key, rows }] }),
    )
  })

  it('resolve by the keys that the operation names', () => {
    assert.deepEqual(decodeResolveKeys(TEST_CONTEXT, { keys: [{ key }] }), [
      { keyspace: 1, key: 'k' },
    ])
    assertRejected('INVALID_ARGUMENT', /must name the keys/, () =>
      decodeResolveKeys(TEST_CONTEXT, {}),
    )
  })

  it('respond with one result per operation', () => {
    const encoded = encodeTransactOutcome({
      succeeded: true,
      results: [
        { outcome: 'APPLIED', timestamp: timestamp(5), value: undefined },
        {
          key: 'k' as Key,
          timestamp: timestamp(4),
          value: { type: 'int', value: 1n },
          expiry: timestamp(0),
          author: '',
          context: bytes(''),
        },
      ],
      timestamp: timestamp(5),
    })
    const decoded = wire.TransactResponse.decode(encodeMessage(wire.TransactResponse, encoded))
    assert.equal(decoded.succeeded, true)
    assert.equal(decoded.results[0]?.written?.timestamp, 5)
    assert.equal(decoded.results[1]?.row?.value?.int, 1n)
  })
})
