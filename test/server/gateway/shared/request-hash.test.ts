import assert from 'node:assert/strict'
import { xxh64 } from '@node-rs/xxhash'
import { requestHashOf } from '../../../../src/server/gateway/shared/request-hash.ts'
import type { Value } from '../../../../src/versions/value.ts'
import { put } from '../../../shard/replica.ts'

const VIEW = { keyspace: () => undefined }

/** The stored hash of a blind put to the key `k`, from its documented bytes. */
function expectedHash(tag: number, value: Buffer): number {
  const length = []
  let rest = value.length
  for (; rest > 127; rest >>= 7) length.push(128 + (rest % 128))
  const start = Buffer.of(0, 0, 0, 0, 1, 'k'.charCodeAt(0), 0, tag, ...length, rest)
  return Number(xxh64(Buffer.concat([start, value])) % 2n ** 48n)
}

function hashOf(value: Value): number | undefined {
  return requestHashOf(VIEW, { kind: 'write', write: { ...put('k', ''), value } })
}

describe('the request hash', () => {
  it('covers the same bytes at every size of value', () => {
    for (const size of [12, 4080, 4095, 4098, 65_532, 65_544, 200_004]) {
      const ascii = Buffer.alloc(size, 'abc')
      const utf8 = Buffer.alloc(size, 'é1')
      const json = Buffer.from(`"${utf8.toString()}"`)
      assert.equal(hashOf({ type: 'string', value: ascii.toString() }), expectedHash(1, ascii))
      assert.equal(hashOf({ type: 'string', value: utf8.toString() }), expectedHash(2, utf8))
      assert.equal(hashOf({ type: 'bytes', value: utf8 }), expectedHash(3, utf8))
      assert.equal(hashOf({ type: 'json', value: json.toString('latin1') }), expectedHash(5, json))
    }
  })
})
