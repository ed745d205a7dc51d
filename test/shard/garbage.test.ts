import assert from 'node:assert/strict'
import { describe, it } from 'mocha'
import { keyOfText, timestamp, token } from '../../src/base/ids.ts'
import { HeadEntry } from '../../src/shard/state/head-entry.ts'
import { decodeGarbageList, dueOfHead, ListWriter } from '../../src/shard/state/garbage-lists.ts'
import { shardTableBounds } from '../../src/shard/rows/keys.ts'
import type { Version } from '../../src/versions/version.ts'
import {
  KEYSPACE,
  operationId,
  prepare,
  put,
  remove,
  SECOND,
  SHARD,
  T0,
  TestShard,
  write,
  commit,
  version as lasting,
} from './replica.ts'

/** Counts the head, history and garbage list rows. */
function rows(shard: TestShard): { heads: number; history: number; lists: number } {
  const { engine, machine } = shard.replica
  const count = (table: number) =>
    engine.read({ gte: Buffer.from([table]), lt: Buffer.from([table + 1]) }).length
  assert.deepEqual(
    engine.read(shardTableBounds('garbage', machine.segment, SHARD)).length,
    count(0x24),
  )
  return { heads: count(0x10), history: count(0x11), lists: count(0x24) }
}

describe('garbage', () => {
  let sequence = 0
  const id = () => operationId(++sequence, T0 + 100_000 * SECOND)

  it('deletes superseded versions, tombstones and expired values once collected, and nothing else', () => {
    const shard = new TestShard()
    for (const value of ['1', '2', '3']) shard.one(write(id(), put('overwritten', value)))
    shard.one(write(id(), put('deleted', 'x')))
    shard.one(write(id(), remove('deleted')))
    shard.one(write(id(), put('brief', 'x', { expiry: timestamp(shard.now + 5 * SECOND) })))
    shard.one(write(id(), put('long', 'x', { expiry: timestamp(shard.now + 500 * SECOND) })))
    shard.one(write(id(), put('kept', 'x')))
    assert.equal(shard.replica.sweep(), 0, 'nothing is collected yet')
    // Both superseded versions of the overwritten key are in one row.
    assert.deepEqual(rows(shard), { heads: 5, history: 2, lists: 4 })
    shard.pass(20 * SECOND)
    shard.collect()
    shard.replica.sweep()
    assert.deepEqual(rows(shard), { heads: 3, history: 0, lists: 1 })
    shard.restart()
    const values = ['overwritten', 'deleted', 'brief', 'long', 'kept'].map((key) =>
      shard.value(key),
    )
    assert.deepEqual(values, ['3', undefined, undefined, 'x', 'x'])
  })

  it('keeps its lists across a restart, including one between collecting and sweeping', () => {
    const shard = new TestShard()
    for (const value of ['1', '2', '3']) shard.one(write(id(), put('a', value)))
    shard.restart()
    shard.one(write(id(), put('a', '4')))
    shard.collect()
    shard.restart()
    shard.replica.sweep()
    assert.deepEqual(rows(shard), { heads: 1, history: 0, lists: 0 })
    assert(shard.machine.garbage.isEmpty)
  })

  it('deletes nothing that the GC point has not reached', () => {
    const shard = new TestShard()
    shard.one(write(id(), put('a', '1')))
    shard.one(write(id(), put('a', '2')))
    shard.replica.flush()
    shard.collect()
    const between = shard.machine.lastTimestamp
    shard.one(write(id(), put('a', '3')))
    shard.replica.sweep()
    assert.deepEqual(rows(shard), { heads: 1, history: 1, lists: 1 })
    assert.equal(shard.rowAt('a', between).value?.value, '2')
  })

  it('deletes a history row once its last version is collected', () => {
    const shard = new TestShard()
    shard.one(write(id(), put('a', '1')))
    shard.one(write(id(), put('a', '2')))
    const between = shard.machine.lastTimestamp
    shard.one(write(id(), put('a', '3')))
    shard.one({ kind: 'collect', keyspace: KEYSPACE, point: between })
    shard.replica.sweep()
    assert.deepEqual(rows(shard), { heads: 1, history: 1, lists: 1 })
    shard.restart()
    assert.equal(shard.rowAt('a', between).value?.value, '2')
    shard.collect()
    shard.replica.sweep()
    assert.deepEqual(rows(shard), { heads: 1, history: 0, lists: 0 })
  })

  it('does not mistake an overwritten tombstone for the head', () => {
    for (const moment of ['before the sweep', 'while heads are read', 'before staging'] as const) {
      const shard = new TestShard({ cacheBytes: 0 })
      const { garbage } = shard.machine
      shard.one(write(id(), put('a', '1')))
      shard.one(write(id(), remove('a')))
      shard.collect()
      shard.replica.flush()
      const again = () => shard.one(write(id(), put('a', 'again')))
      if (moment === 'before the sweep') again()
      const sweep = garbage.begin()!
      const lists = shard.replica.engine.read(sweep.bounds)
      for (const list of lists) garbage.take(sweep, list)
      garbage.takenAll(sweep)
      const keys = garbage.requestHeads(sweep)
      const values = keys.map((key) => shard.replica.engine.get(key))
      if (moment === 'while heads are read') {
        // Flushed and then evicted from the cache.
        again()
        shard.replica.flush()
        shard.replica.budget.enforce()
      }
      garbage.fill(sweep, values)
      garbage.finish(sweep)
      if (moment === 'before staging') again()
      shard.restart()
      assert.equal(shard.value('a'), 'again', moment)
      shard.collect()
      shard.replica.sweep()
      assert.deepEqual(rows(shard), { heads: 1, history: 0, lists: 0 }, moment)
    }
  })

  it('keeps a key that was written again, in the last batch of a closed replica', () => {
    for (const moment of ['in flight', 'before heads are read', 'before staging'] as const) {
      const shard = new TestShard({ cacheBytes: 0 })
      const { garbage } = shard.machine
      shard.one(write(id(), put('a', '1')))
      shard.one(write(id(), remove('a')))
      shard.collect()
      shard.replica.flush()
      shard.replica.budget.enforce()
      const writeAndClose = () => {
        shard.one(write(id(), put('a', 'again')))
        shard.machine.close()
      }
      const sweep = garbage.begin()!
      for (const list of shard.replica.engine.read(sweep.bounds)) garbage.take(sweep, list)
      garbage.takenAll(sweep)
      if (moment !== 'before staging') writeAndClose()
      const inFlight = moment === 'in flight' ? shard.replica.stage() : undefined
      const keys = garbage.requestHeads(sweep)
      assert.equal(keys.length, 1, moment)
      garbage.fill(sweep, [shard.replica.engine.get(keys[0]!)])
      garbage.finish(sweep)
      if (inFlight !== undefined) shard.replica.written(inFlight)
      if (moment === 'before staging') writeAndClose()
      shard.restart()
      assert.equal(shard.value('a'), 'again', moment)
    }
  })

  it('deletes a head although other keys are written and evicted during each sweep', () => {
    const shard = new TestShard({ cacheBytes: 0 })
    const { garbage } = shard.machine
    shard.one(write(id(), put('a', 'x', { expiry: timestamp(shard.now + SECOND) })))
    shard.pass(20 * SECOND)
    shard.collect()
    shard.replica.flush()
    const sweep = garbage.begin()!
    for (const list of shard.replica.engine.read(sweep.bounds)) garbage.take(sweep, list)
    const values = garbage.requestHeads(sweep).map((key) => shard.replica.engine.get(key))
    assert.equal(values.length, 1)
    shard.one(write(id(), put('other', 'x')))
    shard.replica.flush()
    garbage.fill(sweep, values)
    garbage.finish(sweep)
    shard.replica.flush()
    // The head and the list are those of the other key.
    assert.deepEqual(rows(shard), { heads: 1, history: 0, lists: 1 })
  })

  it('sweeps the lists again that a sweep had taken when a split ended it', () => {
    const shard = new TestShard()
    const { garbage } = shard.machine
    for (let round = 0; round < 5; round++) {
      shard.one(write(id(), put('a', `${round}`)))
      shard.replica.flush()
    }
    shard.collect()
    const sweep = garbage.begin()!
    for (const list of shard.replica.engine.read(sweep.bounds)) garbage.take(sweep, list)
    garbage.takenAll(sweep)
    garbage.finish(sweep)
    garbage.keepListsFor(SHARD + 1)
    garbage.listsCopied(SHARD + 1)
    shard.replica.sweep()
    assert.deepEqual(rows(shard), { heads: 1, history: 0, lists: 0 })
  })

  it('counts the bytes that it sweeps toward a compaction only if a restart forgot them', () => {
    for (const restarts of [false, true]) {
      const shard = new TestShard()
      for (let round = 0; round < 11; round++) {
        shard.one(write(id(), put('a', 'x'.repeat(1000))))
        shard.replica.flush()
      }
      shard.pass(200 * SECOND)
      shard.collect()
      if (restarts) shard.restart()
      shard.replica.sweep()
      assert.equal(Math.floor(shard.machine.collectedBytes / 2000), 5, `restarts: ${restarts}`)
    }
  })

  it('does not lose lists that are created while others are being read', () => {
    const shard = new TestShard()
    const { garbage } = shard.machine
    shard.one(write(id(), put('a', '1')))
    shard.one(write(id(), put('a', '2')))
    shard.collect()
    shard.replica.flush()
    const sweep = garbage.begin()!
    const lists = shard.replica.engine.read(sweep.bounds)
    shard.one(write(id(), put('a', '3')))
    shard.replica.flush()
    for (const list of lists) garbage.take(sweep, list)
    garbage.takenAll(sweep)
    garbage.finish(sweep)
    shard.replica.flush()
    assert.deepEqual(rows(shard), { heads: 1, history: 1, lists: 1 })
    shard.collect()
    shard.replica.sweep()
    assert.deepEqual(rows(shard), { heads: 1, history: 0, lists: 0 })
  })

  it('does not lose a list whose batch is still being written when a sweep reads', () => {
    const shard = new TestShard()
    const { garbage } = shard.machine
    shard.one(write(id(), put('a', '1')))
    shard.one(write(id(), put('a', '2')))
    shard.collect()
    const batch = shard.replica.stage()
    const sweep = garbage.begin()!
    assert.equal(shard.replica.engine.read(sweep.bounds).length, 0)
    garbage.takenAll(sweep)
    garbage.finish(sweep)
    shard.replica.written(batch)
    shard.replica.sweep()
    assert.deepEqual(rows(shard), { heads: 1, history: 0, lists: 0 })
  })

  it('processes many lists a few at a time', () => {
    const shard = new TestShard()
    for (let round = 0; round < 40; round++) {
      for (let key = 0; key < 5; key++) shard.one(write(id(), put(`key-${key}`, `${round}`)))
      shard.replica.flush()
    }
    shard.collect()
    let sweeps = 0
    while (rows(shard).history > 0) {
      shard.replica.sweep(8)
      sweeps++
      assert(sweeps < 20, 'it does not come to an end')
    }
    assert.equal(sweeps, 5)
    shard.replica.sweep()
    assert.deepEqual(rows(shard), { heads: 5, history: 0, lists: 0 })
  })

  it('keeps the GC point below the commit timestamp of a prepared transaction', () => {
    const shard = new TestShard()
    const transaction = id()
    shard.one(prepare(transaction, [put('a', 'late')]))
    const prepared = shard.machine.lastTimestamp
    shard.pass(100 * SECOND)
    shard.collect()
    assert.equal(shard.machine.gcPoint(KEYSPACE), prepared - 1)
    shard.one(commit(transaction, prepared))
    assert.equal(shard.rowAt('a', prepared).value?.value, 'late')
  })

  describe('expiring values', () => {
    const version = (expiry: number): Version => ({ ...lasting(T0), expiry: timestamp(expiry) })

    it('are checked soon after they expire, and also earlier if the expiry is distant', () => {
      const soon = dueOfHead(version(T0 + 60 * SECOND), timestamp(T0))!
      assert(soon >= T0 + 60 * SECOND && soon <= T0 + 70 * SECOND, `${soon - T0}`)
      let after = timestamp(T0)
      let checks = 0
      const expiry = T0 + 30 * 86_400 * SECOND
      while (after < expiry) {
        const next = dueOfHead(version(expiry), after)!
        assert(next > after)
        after = next
        checks++
      }
      assert(checks < 14, `${checks} checks`)
    })

    it('that expire before their commit count as deleted at the commit, and stay until then', () => {
      const shard = new TestShard()
      const transaction = id()
      const expiry = timestamp(shard.now + 5 * SECOND)
      shard.one(prepare(transaction, [put('a', 'brief', { expiry })]))
      shard.pass(60 * SECOND)
      const committed = timestamp(shard.now)
      shard.one(commit(transaction, committed))
      shard.replica.flush()
      shard.pass(60 * SECOND)
      shard.one({ kind: 'collect', keyspace: KEYSPACE, point: timestamp(committed - 1) })
      shard.replica.sweep()
      assert.equal(rows(shard).heads, 1)
      shard.one({ kind: 'collect', keyspace: KEYSPACE, point: committed })
      shard.replica.sweep()
      assert.deepEqual(rows(shard), { heads: 0, history: 0, lists: 0 })
    })

    it('are bucketed, so that many different expiries produce few lists', () => {
      const writer = new ListWriter()
      for (let i = 0; i < 1000; i++) {
        const place = { keyspace: KEYSPACE, token: token(7), key: keyOfText(`key-${i}`) }
        const head = new HeadEntry(place, 'x')
        head.setHead(version(T0 + 60 * SECOND + i * 97_003), false)
        writer.head(head)
      }
      const lists = [...writer.lists()]
      assert(lists.length < 40, `${lists.length} lists`)
      const named = lists.flatMap(({ bytes }) => decodeGarbageList(bytes))
      assert.equal(named.length, 1000)
    })

    it('are no longer listed after the first check if they were overwritten', () => {
      const shard = new TestShard()
      const far = timestamp(T0 + 1000 * 3600 * SECOND)
      for (let i = 0; i < 20; i++) {
        shard.one(write(id(), put('session', `${i}`, { expiry: far })))
        shard.replica.flush()
      }
      shard.pass(2 * 3600 * SECOND)
      shard.collect()
      shard.replica.sweep()
      assert.deepEqual(rows(shard), { heads: 1, history: 0, lists: 1 })
      assert.equal(shard.value('session'), '19')
      const left = shard.replica.engine.read(
        shardTableBounds('garbage', shard.machine.segment, SHARD),
      )
      assert.equal(decodeGarbageList(left[0]!.value).length, 1)
    })
  })

  it('replicas give the same replies whether or not they have swept', () => {
    const swept = new TestShard()
    const unswept = new TestShard()
    const both = (entry: Buffer) => {
      assert.deepEqual(swept.replica.apply(entry), unswept.replica.apply(entry))
    }
    for (let round = 0; round < 60; round++) {
      const key = `key-${round % 7}`
      const operation = round % 5 === 4 ? remove(key) : put(key, `${round}`)
      both(swept.entry(write(id(), operation)))
      if (round % 3 === 0) {
        both(swept.entry({ kind: 'collect', keyspace: KEYSPACE, point: timestamp(swept.now) }))
        swept.replica.sweep()
      }
      if (round % 11 === 0) {
        swept.restart()
        unswept.restart()
      }
    }
    for (let key = 0; key < 7; key++) {
      const name = `key-${key}`
      unswept.now = swept.now
      assert.deepEqual(swept.row(name).value, unswept.row(name).value)
    }
  })
})
