/** Comparisons, order-preserving encodings and ranges, against `Buffer.compare` and `<`. */
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { directoryOf, parsePath } from '../../src/backup/repository/paths.ts'
import { byPosition, endOfPrefix, type Key } from '../../src/base/ids.ts'
import { QueueKeys } from '../../src/client/recipes/queue-keys.ts'
import { scanBounds } from '../../src/server/gateway/access/scan-bounds.ts'
import type { TokenRange } from '../../src/shard/descriptor.ts'
import { evaluateCompare } from '../../src/shard/evaluation/compare.ts'
import { successorOf } from '../../src/versions/indexes/index-query.ts'
import { isBefore } from '../../src/shard/reads/changes.ts'
import { decodeIndexRow, indexBounds, IndexTable } from '../../src/shard/rows/index-rows.ts'
import { decodeGarbageKey, garbageKey, successorOfPrefix } from '../../src/shard/rows/keys.ts'
import { intersectRanges, joinRanges, subtractRanges } from '../../src/shard/token-ranges.ts'
import { WriteBatch } from '../../src/storage/write-batch.ts'
import type { Value } from '../../src/versions/value.ts'
import { compareDots } from '../../src/versions/vector-clock.ts'
import {
  anyBound,
  anyBytes,
  anyId,
  anyInt64,
  anyKey,
  anyText,
  anyUint32,
  anyUint53,
  plain,
  unsigned,
} from '../domain.ts'
import { holds } from '../properties.ts'

type Part = number | bigint | string | Uint8Array

const bytesOf = (key: string): Buffer => Buffer.from(key, 'latin1')

/** Compares part by part, and text by its UTF-8 bytes. */
function order(first: readonly Part[], second: readonly Part[]): number {
  const orders = first.map((a, at) => {
    const b = second[at]!
    if (typeof a === 'number' || typeof a === 'bigint')
      return a < (b as number) ? -1 : a === b ? 0 : 1
    return Buffer.compare(Buffer.from(a), Buffer.from(b as string))
  })
  return orders.find((each) => each !== 0) ?? 0
}

/** Asserts that `compare` orders tuples part by part. Pairs share any number of leading parts. */
async function orders<Tuple extends Part[]>(
  tuples: fc.Arbitrary<Tuple>,
  compare: (a: Tuple, b: Tuple) => number,
): Promise<void> {
  await holds(
    fc.property(tuples, tuples, fc.nat(), (a, other, shared) => {
      const b = other.map((part, at) => (at < shared % (a.length + 1) ? a[at]! : part)) as Tuple
      assert.equal(Math.sign(compare(a, b)), order(a, b))
    }),
    300,
  )
}

async function keepsOrder<Tuple extends Part[]>(
  tuples: fc.Arbitrary<Tuple>,
  encode: (tuple: Tuple) => Part,
): Promise<void> {
  await orders(tuples, (a, b) => order([encode(a)], [encode(b)]))
}

describe('the order of', () => {
  it('positions on the ring is by token and key', async () => {
    const places = fc.tuple(anyUint32, anyKey)
    const placeOf = ([token, key]: [number, Key]) => ({ token, key })
    await orders(places, (a, b) => byPosition(placeOf(a), placeOf(b)))
    await orders(places, (a, b) => +isBefore(...b, placeOf(a)) - +isBefore(...a, placeOf(b)))
  })

  it('dots is by counter and actor', async () => {
    const dotOf = ([counter, actor]: [number, string]) => ({ counter, actor })
    await orders(fc.tuple(anyUint53, anyText), (a, b) => compareDots(dotOf(a), dotOf(b)))
  })

  for (const [type, values] of Object.entries({
    int: anyInt64,
    string: anyText,
    bytes: anyBytes,
  })) {
    it(`${type} values in the conditions of a transaction is the natural one`, async () => {
      await orders(fc.tuple<[Part]>(values), ([a], [b]) => {
        const head = { timestamp: 1 as never, value: { type, value: a } as Value }
        const relations = ['<', '=', '>', '!=', '<=', '>=']
        const [less, equal, greater, unequal, atMost, atLeast] = relations.map((relation) =>
          evaluateCompare({ kind: 'value', relation, value: { type, value: b } } as never, head),
        )
        assert.deepEqual([equal, unequal], [!less && !greater, less !== greater])
        assert.deepEqual([atMost, atLeast], [!greater, !less])
        return Number(greater) - Number(less)
      })
    })
  }

  it('garbage lists is by replica, keyspace, due time and serial', async () => {
    await keepsOrder(fc.tuple(anyId, anyId, anyId, anyUint53, anyUint53), (parts) => {
      assert.equal(decodeGarbageKey(garbageKey(...parts)), parts[3])
      return garbageKey(...parts)
    })
  })

  it('the rows of the key index is by keyspace, key and segment', async () => {
    await keepsOrder(fc.tuple(anyId, anyKey, anyId), ([keyspace, key, segment]) =>
      new IndexTable().keyOf(segment, { keyspace, key }),
    )
  })

  it('waiting jobs is by due time and id', async () => {
    const keys = new QueueKeys('mail', { keyspace: '' })
    await keepsOrder(fc.tuple(anyUint53, anyText), ([due, id]) => {
      assert.equal(keys.dueOf(keys.readyKey(due, id)), due)
      return keys.readyKey(due, id)
    })
  })

  it('the directories of a backup is by time', async () => {
    await keepsOrder(fc.tuple(unsigned(52), unsigned(52)), ([from, length]) => {
      const span = { from, to: from + length + 1 }
      assert.deepEqual(parsePath(`${directoryOf(span)}a`), { span, name: 'a' })
      return directoryOf(span)
    })
  })
})

describe('a range', () => {
  const isIn = (key: string, start: string, end: string) =>
    key >= start && (end === '' || key < end)

  it('up to the successor of a prefix holds exactly the keys with that prefix', async () => {
    await holds(
      fc.property(anyBound, anyBound, anyBound, (shared, a, b) => {
        const [prefix, key] = [(shared + a) as Key, shared + b]
        assert.equal(isIn(key, prefix, endOfPrefix(prefix)), key.startsWith(prefix))
        // Engine keys and index positions start with a tag.
        const tagged = `\x01${prefix}`
        for (const end of [
          successorOf(tagged),
          successorOfPrefix(bytesOf(tagged)).toString('latin1'),
        ])
          assert.equal(isIn(`\x01${key}`, tagged, end), key.startsWith(prefix))
      }),
    )
  })

  it('of a scan holds exactly the keys within all of its bounds, also in the key index', async () => {
    const aBound = fc.oneof(fc.constant(Buffer.alloc(0)), anyBytes)
    const requests = plain({
      prefix: aBound,
      start: aBound,
      end: aBound,
      after: aBound,
      reverse: fc.boolean(),
    })
    await holds(
      fc.property(requests, anyKey, anyId, anyId, (request, key, keyspace, segment) => {
        const [{ prefix, start, end, after, reverse }, bytes] = [request, bytesOf(key)]
        const expected =
          bytes.indexOf(prefix) === 0 &&
          bytes.compare(start) >= 0 &&
          (end.length === 0 || bytes.compare(end) < 0) &&
          (after.length === 0 || bytes.compare(after) === (reverse ? -1 : 1))
        const range = scanBounds(request)
        assert.equal(isIn(key, range.start, range.end), expected)
        const { gte, lt } = indexBounds(keyspace, range.start, range.end)
        const row = new IndexTable().keyOf(segment, { keyspace, key })
        assert.equal(row.compare(gte) >= 0 && row.compare(lt) < 0, expected)
      }),
    )
  })

  it('of tokens is joined, intersected and subtracted as a set', async () => {
    const aCut = fc.oneof(unsigned(32), fc.constant(2 ** 32))
    const sets = fc
      .tuple(fc.uniqueArray(aCut), fc.nat())
      .map(([cuts, mask]) =>
        cuts
          .sort((a, b) => a - b)
          .flatMap((end, at) => (at > 0 && (mask >> at) & 1 ? { start: cuts[at - 1]!, end } : [])),
      )
    await holds(
      fc.property(sets, sets, (a, b) => {
        for (const token of [...a, ...b].flatMap(({ start, end }) => [
          start - 1,
          start,
          end - 1,
          end,
        ])) {
          const count = (set: TokenRange[]): number =>
            set.filter(({ start, end }) => start <= token && token < end).length
          assert.equal(count(joinRanges(a.toReversed())), count(a))
          assert.equal(count(subtractRanges(a, b)), count(a) * (1 - count(b)))
          assert.equal(count(b.flatMap((range) => intersectRanges(a, range))), count(a) * count(b))
        }
      }),
      200,
    )
  })
})

describe('a row of a field index', () => {
  it('decodes to what it was built from', async () => {
    const rows = plain({
      segment: anyId,
      keyspace: anyId,
      token: anyUint32,
      key: anyKey,
      fields: anyKey,
    })
    await holds(
      fc.property(anyId, rows, (number, row) => {
        const batch = new WriteBatch()
        new IndexTable(number).put(batch, row.segment, row)
        const decoded: object[] = []
        const put = (key: Buffer, value: Buffer): void =>
          void decoded.push(decodeIndexRow({ key, value }))
        batch.forEach({ put, delete: () => assert.fail(), deleteRange: () => assert.fail() })
        assert.deepEqual(decoded, [{ ...decoded[0], ...row }])
      }),
      100,
    )
  })
})
