import assert from 'node:assert/strict'
import { ByteReader } from '../../../../src/base/bytes.ts'
import { DEFAULT_KEYSPACE, timestamp, TOKEN_END } from '../../../../src/base/ids.ts'
import { encodeResumeToken } from '../../../../src/net/wire/watch-token.ts'
import { decodeWatch } from '../../../../src/server/gateway/codec/watch-codec.ts'
import {
  fingerprintOf,
  withMark,
  withoutMark,
  type ResolvedRange,
} from '../../../../src/net/wire/watch-token-mark.ts'
import { TEST_CONTEXT } from '../../../net/support.ts'

const OWN = fingerprintOf('own')
const OTHER = fingerprintOf('other')
const MARK = { cluster: OWN, nonce: 2 ** 39 + 5 }

function ring(count: number): ResolvedRange[] {
  const cut = (i: number): number => Math.floor((i * TOKEN_END) / count)
  return Array.from({ length: count }, (_, i) => ({
    start: cut(i),
    end: cut(i + 1),
    resolved: timestamp(1000 + i),
  }))
}

/** Reads the ranges of a token, including those of its mark. */
function readAllRanges(token: Uint8Array): ResolvedRange[] {
  const reader = new ByteReader(token)
  assert.deepEqual([reader.u8(), reader.varint()], [2, DEFAULT_KEYSPACE])
  let end = reader.varint()
  const ranges = Array.from({ length: reader.varint() }, () => {
    const start = end
    end = reader.varint()
    assert.ok(end > start && end <= TOKEN_END)
    return { start, end, resolved: timestamp(reader.varint()) }
  })
  reader.expectEnd()
  assert.ok(ranges.length <= 256)
  return ranges
}

describe('the mark of a watch token', () => {
  it('makes another cluster reject the token with WRONG_CLUSTER', () => {
    const token = encodeResumeToken(DEFAULT_KEYSPACE, ring(3), MARK)
    assert.deepEqual(decodeWatch(TEST_CONTEXT, { token }, OWN).from, ring(3))
    for (const keyspace of ['', 'unknown-there']) {
      assert.throws(() => decodeWatch(TEST_CONTEXT, { token, keyspace }, OTHER), {
        code: 'WRONG_CLUSTER',
      })
    }
  })

  it('is optional: a token without it is accepted', () => {
    const token = encodeResumeToken(DEFAULT_KEYSPACE, ring(8))
    assert.deepEqual(decodeWatch(TEST_CONTEXT, { token }, OTHER).from, ring(8))
  })

  it('fits beside a single ring position, also at the ends of the ring', () => {
    for (const start of [0, 1, 2 ** 20, 2 ** 31, TOKEN_END - 1]) {
      const ranges = [{ start, end: start + 1, resolved: timestamp(7) }]
      const read = readAllRanges(encodeResumeToken(DEFAULT_KEYSPACE, ranges, MARK))
      assert.deepEqual(withoutMark(read), { ranges, cluster: OWN })
      assert.deepEqual(
        read.filter((range) => range.start <= start && range.end > start),
        ranges,
      )
    }
  })

  it('divides the ring, and never claims more than was sent', () => {
    const narrow = [
      { start: 0, end: 9, resolved: timestamp(2000) },
      { ...ring(1)[0]!, start: 9 },
    ]
    for (const ranges of [ring(1), ring(12), ring(256), ring(1000), narrow]) {
      const read = readAllRanges(encodeResumeToken(DEFAULT_KEYSPACE, ranges, MARK))
      assert.deepEqual([read[0]!.start, read.at(-1)!.end], [0, TOKEN_END])
      assert.equal(withoutMark(read).cluster, OWN)
      for (const { start, end, resolved } of read) {
        const covered = ranges.filter((range) => range.start < end && range.end > start)
        assert.ok(covered.every((range) => range.resolved >= resolved))
      }
    }
  })

  it('is ignored when it was cut at a shard boundary', () => {
    const [first, second, ...rest] = withMark(ring(2), MARK)
    const cut = second!.start + 5
    const halves = [
      { ...second!, end: cut },
      { ...second!, start: cut },
    ]
    assert.equal(withoutMark([first!, ...halves, ...rest]).cluster, undefined)
  })
})
