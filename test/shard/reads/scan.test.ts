import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import sinon from 'sinon'
import { keyOfText, timestamp, type Key } from '../../../src/base/ids.ts'
import { tokenOf } from '../../../src/model/token.ts'
import type { ScanRead } from '../../../src/shard/reads/scan.ts'
import {
  commit,
  descriptorOf,
  KEYSPACE,
  LIMITS,
  operationId,
  ORDERED,
  plain,
  prepare,
  put,
  remove,
  scanOf,
  prepareTimestampOf,
  T0,
  TestShard,
  write,
} from '../replica.ts'
import { runs } from '../../properties.ts'

const inOrder = { keyspace: ORDERED }
const ORDERED_TOKEN = tokenOf(ORDERED, keyOfText('any'), { kind: 'all' })
const KEYS = 100
const NAMES = Array.from({ length: KEYS }, (_, i) => `k${String(i).padStart(2, '0')}`)
let lastId = 0

type Operation = Parameters<typeof write>[1]

/** All pages of a scan, as `key=value`. */
function all(shard: TestShard, read: ScanRead, at: number): string[] {
  const found: string[] = []
  let { after } = read
  for (let pages = 0; pages < 1000; pages++) {
    const page = shard.replica.scan({ ...read, after }, at)
    assert(page.rows.length <= read.limit, 'the page exceeds its limit')
    found.push(...page.rows.map(({ key, value }) => `${key}=${plain(value) ?? ''}`))
    if (page.next === undefined) return found
    after = page.next
  }
  assert.fail('a scan without an end')
}

describe('scan', () => {
  it('returns live rows in key order, whether dirty or flushed', () => {
    const shard = new TestShard()
    const put1 = (i: number, key: string): void => {
      shard.one(write(operationId(i), put(key, `v-${key}`, inOrder)))
    }
    put1(1, 'b')
    put1(2, 'd')
    put1(3, 'x')
    shard.replica.flush()
    put1(4, 'a')
    put1(5, 'c')
    shard.one(write(operationId(6), remove('x', ORDERED)))
    assert.deepEqual(all(shard, scanOf(), shard.now), ['a=v-a', 'b=v-b', 'c=v-c', 'd=v-d'])
    const part = scanOf({ start: 'b' as Key, end: 'd' as Key })
    assert.deepEqual(all(shard, part, shard.now), ['b=v-b', 'c=v-c'])
    assert.deepEqual(all(shard, scanOf({ keysOnly: true }), shard.now), ['a=', 'b=', 'c=', 'd='])
  })

  it('stops at the `until` token and misses no row below it', () => {
    const shard = new TestShard()
    for (let i = 0; i < 20; i++) {
      shard.one(write(operationId(i), put(`k${i}`, 'v')))
      if (i === 10) shard.replica.flush()
    }
    const read = scanOf({ keyspace: KEYSPACE, token: undefined })
    const rows = all(shard, read, shard.now)
    assert.equal(rows.length, 20)
    rows.forEach((row, count) => {
      const until = tokenOf(KEYSPACE, keyOfText(row.split('=')[0]!), { kind: 'key' })
      assert.deepEqual(all(shard, { ...read, until, limit: 3 }, shard.now), rows.slice(0, count))
    })
  })

  it('reflects one applied index, however much is applied between pages', () => {
    const shard = new TestShard()
    for (let i = 0; i < 6; i++) shard.one(write(operationId(i), put(`k${i}`, 'old', inOrder)))
    const at = shard.now
    const planned = shard.machine.planScan(scanOf(), timestamp(at))
    assert(planned.kind === 'plan')
    const snapshot = shard.replica.engine.copy()
    shard.now += 1
    for (let i = 0; i < 6; i++) shard.one(write(operationId(20 + i), put(`k${i}`, 'new', inOrder)))
    shard.replica.flush()
    const page = snapshot.run(planned.plan.page())
    assert.deepEqual(
      page.rows.map(({ value }) => plain(value)),
      Array(6).fill('old'),
    )
  })

  it('waits for exclusive locks in its range that were prepared at or below its timestamp', () => {
    const shard = new TestShard()
    const writeTimestamp = prepareTimestampOf(
      shard.one(prepare(operationId(1), [put('c', 'x', inOrder)])),
    )
    const kind = (read: ScanRead, at: number): string =>
      shard.machine.planScan(read, timestamp(at)).kind
    assert.equal(kind(scanOf(), writeTimestamp), 'locked')
    assert.equal(kind(scanOf(), writeTimestamp - 1), 'plan')
    assert.equal(kind(scanOf({ start: 'd' as Key }), writeTimestamp), 'plan')
    assert.equal(kind(scanOf({ keyspace: KEYSPACE }), writeTimestamp), 'plan')
    const token = shard.machine.internals.heads.get(ORDERED, keyOfText('c'))!.token
    assert.equal(kind(scanOf({ after: { token, key: keyOfText('c') } }), writeTimestamp), 'plan')
    const below = (key: string): ScanRead =>
      scanOf({ token, reverse: true, after: { token, key: keyOfText(key) } })
    assert.equal(kind(below('d'), writeTimestamp), 'locked')
    assert.equal(kind(below('c'), writeTimestamp), 'plan')
    shard.one(commit(operationId(1), writeTimestamp))
    assert.deepEqual(all(shard, scanOf(), writeTimestamp), ['c=x'])
  })

  it('is rejected below the GC point and for tokens of another shard', () => {
    const shard = new TestShard({ descriptor: descriptorOf({ start: 100, end: 200 }) })
    assert.equal(shard.machine.planScan(scanOf({ token: 200 }), timestamp(T0)).kind, 'stale-epoch')
    assert.equal(shard.machine.planScan(scanOf({ token: 100 }), timestamp(T0)).kind, 'plan')
    shard.one({ kind: 'raise-read-bound' })
    shard.one({ kind: 'collect', keyspace: ORDERED, point: timestamp(T0) })
    assert.equal(shard.machine.planScan(scanOf(), timestamp(T0 - 1)).kind, 'too-old')
  })

  it('matches point reads at any timestamp, with any limit and in both directions', async () => {
    // A step writes a run of keys, so that some runs of tombstones exceed the first engine read.
    const step = fc.record({
      first: fc.nat(KEYS - 1),
      count: fc.constantFrom(1, 2, 50, KEYS),
      deletes: fc.boolean(),
      flushes: fc.boolean(),
    })
    await fc.assert(
      fc.property(
        fc.array(step, { maxLength: 8 }),
        fc.constantFrom('ring', 'forward', 'reverse'),
        fc.integer({ min: 1, max: 40 }),
        fc.nat(8),
        (steps, order, limit, time) => {
          const keyspace = order === 'ring' ? KEYSPACE : ORDERED
          const shard = new TestShard()
          const times = [shard.now]
          let id = 0
          steps.forEach(({ first, count, deletes, flushes }, i) => {
            for (const name of NAMES.slice(first, first + count)) {
              const operation = deletes ? remove(name, keyspace) : put(name, `${i}`, { keyspace })
              shard.one(write(operationId(id++), operation))
            }
            if (flushes) shard.replica.flush()
            times.push(shard.now - 1)
          })
          const at = times[time % times.length]!
          const rules = { id: keyspace, partition: { kind: keyspace === ORDERED ? 'all' : 'key' } }
          const expected = NAMES.slice(1, -1).flatMap((name) => {
            const { value } = shard.rowAt(name, at, rules as never)
            return value === undefined ? [] : [`${name}=${plain(value) ?? ''}`]
          })
          const read = scanOf({
            keyspace,
            limit,
            start: NAMES[1] as Key,
            end: NAMES.at(-1) as Key,
            ...(order === 'ring' ? {} : { token: ORDERED_TOKEN, reverse: order === 'reverse' }),
          })
          const found = all(shard, read, at)
          if (order === 'ring') found.sort()
          assert.deepEqual(found, order === 'reverse' ? expected.reverse() : expected)
        },
      ),
      runs(120),
    )
  })
})

describe('the work of a scan page', () => {
  const PARTITION = { token: ORDERED_TOKEN }

  /** Writes the keys `m00000`, `m00001`, ... and flushes them. */
  function fill(shard: TestShard, count: number, operationOf: (key: string) => Operation): void {
    for (let i = 0; i < count; i++) {
      shard.one(write(operationId(++lastId), operationOf(`m${String(i).padStart(5, '0')}`)))
    }
    shard.replica.flush()
  }

  /** A shard with the live keys `a` and `z`. */
  function shardWithEnds(): TestShard {
    const shard = new TestShard()
    for (const key of ['a', 'z']) shard.one(write(operationId(++lastId), put(key, 'v', inOrder)))
    return shard
  }

  /** The first row of a scan, and the number of pages up to it. */
  function firstRow(shard: TestShard, read: ScanRead, at: number): [string | undefined, number] {
    for (let pages = 1, { after } = read; ; pages++) {
      const { rows, next } = shard.replica.scan({ ...read, after }, at)
      if (rows.length > 0 || next === undefined) return [rows[0]?.key, pages]
      after = next
    }
  }

  /** Asserts the page count from either end across the keys `m...`, with and without a limit. */
  function assertPages(shard: TestShard, at: number, pages: number): void {
    for (const limit of [1, 1000]) {
      const forward = scanOf({ ...PARTITION, limit, start: 'b' as Key })
      assert.deepEqual(firstRow(shard, forward, at), ['z', pages])
      const reverse = scanOf({ ...PARTITION, limit, end: 'y' as Key, reverse: true })
      assert.deepEqual(firstRow(shard, reverse, at), ['a', pages])
    }
  }

  it('passes deleted keys regardless of the limit, and stops at its budget', () => {
    const shard = shardWithEnds()
    fill(shard, 10_100, (key) => put(key, 'v', inOrder))
    fill(shard, 10_100, (key) => remove(key, ORDERED))
    assertPages(shard, shard.now, 2)
  })

  it('passes expired keys regardless of the limit, and stops at its byte budget', () => {
    const shard = shardWithEnds()
    const expiry = timestamp(shard.now + 1_000_000)
    fill(shard, 700, (key) => put(key, 'v'.repeat(2000), { ...inOrder, expiry }))
    assertPages(shard, expiry, 2)
  })

  it('passes keys created after its timestamp regardless of the limit, and bounds its lookups', () => {
    const shard = shardWithEnds()
    const at = shard.now - 1
    fill(shard, 1100, (key) => put(key, 'v', inOrder))
    assertPages(shard, at, 2)
  })

  it('reads few large values from history beyond its byte limit, whatever its row limit', () => {
    const shard = new TestShard()
    shard.batchFields = { limits: { ...LIMITS, valueBytes: 50_000 } }
    const value = 'v'.repeat(40_000)
    fill(shard, 100, (key) => put(key.replace('m', 'n'), value, inOrder))
    const at = shard.now - 1
    fill(shard, 100, (key) => put(key.replace('m', 'n'), 'new', inOrder))
    // These keys did not exist at the scan's timestamp, so the scan looks further and further
    // ahead.
    fill(shard, 100, (key) => put(key, 'new', inOrder))
    const iterate = sinon.spy(shard.replica.engine, 'iterate')
    for (const parts of [{ limit: 1 }, { limit: 1000 }, { limit: 1000, keysOnly: true }]) {
      iterate.resetHistory()
      const read = scanOf({ ...PARTITION, maxBytes: 100_000, ...parts })
      assert.equal(shard.replica.scan(read, at).rows[0]?.key, 'n00000')
      const large = iterate.returnValues.flat().filter((row) => row.value.length > value.length)
      assert(large.length > 0 && large.length <= 32, `${large.length} large values were read`)
    }
    assert.equal(all(shard, scanOf({ ...PARTITION, keysOnly: true }), at).length, 100)
  })

  it('passes keys outside its range regardless of the limit, across partitions', () => {
    const shard = shardWithEnds()
    fill(shard, 1100, (key) => put(key, 'v', inOrder))
    for (const limit of [1, 1000]) {
      assert.deepEqual(firstRow(shard, scanOf({ limit, start: 'z' as Key }), shard.now), ['z', 2])
    }
  })

  it('is one short read for a small limit over live keys, plus one lookup per newer head', () => {
    const shard = new TestShard()
    fill(shard, 200, (key) => put(key, 'old', inOrder))
    const before = shard.now - 1
    fill(shard, 200, (key) => put(key, 'new', inOrder))
    const iterate = sinon.spy(shard.replica.engine, 'iterate')
    const rowsRead = (at: number, reverse: boolean): number[] => {
      iterate.resetHistory()
      assert.equal(
        shard.replica.scan(scanOf({ ...PARTITION, limit: 2, reverse }), at).rows.length,
        2,
      )
      return iterate.returnValues.map((rows) => rows.length)
    }
    for (const reverse of [false, true]) {
      assert.deepEqual(rowsRead(shard.now, reverse), [4])
      assert.deepEqual(rowsRead(before, reverse), [4, 1, 1])
    }
  })
})
