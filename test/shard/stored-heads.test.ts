/** The heads that a leader sends with an entry, between two state machines. */
import assert from 'node:assert/strict'
import { keyOfText, timestamp } from '../../src/base/ids.ts'
import { decodeBatch } from '../../src/shard/entries/command-codec.ts'
import { decodeStoredHeads } from '../../src/shard/entries/stored-heads.ts'
import type { Command, WriteOperation } from '../../src/shard/messages/command.ts'
import {
  increment,
  int,
  KEYSPACE,
  LIMITS,
  operationId,
  ORDERED,
  outlined,
  put,
  remove,
  SECOND,
  TestReplica,
  TestShard,
  write,
} from './replica.ts'

class Pair {
  readonly leader = new TestShard()
  follower = new TestReplica()
  private sequence = 0

  /** Applies the writes as one entry on both replicas. Returns the keys whose heads were sent. */
  write(...writes: WriteOperation[]): string[] {
    return this.run(...writes.map((each) => write(operationId(++this.sequence), each)))
  }

  run(...commands: Command[]): string[] {
    const { leader, follower } = this
    const entry = leader.entry(...commands)
    const batch = decodeBatch(entry)
    const fetch = leader.machine.missingHeads(batch)
    if (fetch !== undefined) leader.replica.fill(fetch)
    const toSend = leader.machine.headsToSend(batch)
    const replies = leader.replica.apply(entry)
    const heads = decodeStoredHeads(toSend.finish() ?? Buffer.alloc(0), 'first')
    follower.machine.adoptHeads(heads)
    assert.deepEqual(follower.apply(entry), replies)
    return heads.all.map(({ key }) => key)
  }

  /** Writes everything to the engines, and empties the caches. */
  restart(): void {
    this.leader.restart()
    this.follower.flush()
    this.follower = this.follower.restarted()
  }

  assertEqualRows(): void {
    this.restart()
    const [own, other] = [this.leader.replica, this.follower].map(({ engine }) =>
      engine.stored().sort((a, b) => a.key.compare(b.key)),
    )
    assert.deepEqual(other, own)
  }
}

describe('the stored heads of an entry', () => {
  for (const isAlike of [true, false]) {
    it('are read once for each keyspace that has the key', () => {
      const pair = new Pair()
      const { leader } = pair
      const writes = ['a', 'b', 'b'].flatMap((name) =>
        [KEYSPACE, ORDERED].map((keyspace) => put(name, 'old', { keyspace })),
      )
      pair.write(...writes)
      pair.restart()
      const batch = decodeBatch(
        leader.entry(...writes.map((each, i) => write(operationId(100 + i), each))),
      )
      const fetch = leader.machine.missingHeads(batch)!
      assert.equal(new Set(fetch.keys.map((key) => key.toString('hex'))).size, 4)
      assert.equal(fetch.keys.length, 4)
    })

    it(`include outlines, which a follower ${isAlike ? 'takes' : 'with the value in its head row ignores'}`, () => {
      const pair = new Pair()
      pair.leader.machine.storeLargeAs(outlined(1000))
      if (isAlike) pair.follower.machine.storeLargeAs(outlined(1000))
      pair.write(put('a', 'x'.repeat(3000)))
      const at = pair.leader.machine.lastTimestamp
      pair.follower.machine.storeLargeAs(outlined(1000))
      pair.restart()
      assert.deepEqual(pair.write(put('a', 'new')), ['a'])
      const { outline } = pair.follower.machine.internals.heads.peek(KEYSPACE, keyOfText('a'))!
      assert.equal(outline !== undefined, isAlike)
      pair.restart()
      assert.deepEqual(
        pair.follower.at([keyOfText('a')], at),
        pair.leader.replica.at([keyOfText('a')], at),
      )
    })
  }

  it('are those from before the entry, and leave the follower with the same rows', () => {
    const pair = new Pair()
    pair.write(put('a', 'old'), put('n', int(1)), put('long', 'x'.repeat(3000)), remove('gone'))
    pair.restart()
    const writes = [
      put('a', 'new'),
      increment('n'),
      increment('n'),
      remove('long'),
      put('gone', ''),
    ]
    assert.deepEqual(pair.write(...writes), ['a', 'n', 'long', 'gone'])
    pair.assertEqualRows()
  })

  it('are sent once, also if a read has cached them or the entry does not change them', () => {
    const pair = new Pair()
    pair.write(put('a', 'old'))
    pair.restart()
    assert.equal(pair.leader.value('a'), 'old')
    const rejected = put('a', 'new', { ifAbsent: true })
    assert.deepEqual([pair.write(rejected), pair.write(rejected)], [['a'], []])
  })

  it('omit a head that apply has written, a missing head and a large one', () => {
    const pair = new Pair()
    pair.leader.batchFields = { limits: { ...LIMITS, valueBytes: 10_000 } }
    pair.write(put('large', 'x'.repeat(5000)))
    pair.restart()
    assert.deepEqual(pair.write(put('large', 'y'), put('new', 'y')), [])
    assert.deepEqual(pair.write(put('large', 'z'), put('new', 'z')), [])
  })

  it('omit a collected head, whose row the follower may have deleted', () => {
    const pair = new Pair()
    pair.write(remove('deleted'), put('expired', 'x', { expiry: timestamp(pair.leader.now + 9) }))
    pair.leader.now += SECOND
    pair.run({ kind: 'collect', keyspace: KEYSPACE, point: timestamp(pair.leader.now) })
    pair.restart()
    assert.deepEqual(pair.write(put('deleted', 'y'), put('expired', 'y')), [])
  })

  it('stop at half a mebibyte', () => {
    const pair = new Pair()
    const writes = Array.from({ length: 300 }, (_, i) => put(`key${i}`, 'x'.repeat(2048)))
    pair.write(...writes)
    pair.restart()
    assert.equal(pair.write(...writes).length, 252)
    pair.assertEqualRows()
  })

  it('do not replace an entry of the follower, which may have unwritten history', () => {
    const pair = new Pair()
    pair.write(put('a', 'first'))
    pair.write(put('a', 'second'))
    pair.leader.restart()
    assert.deepEqual(pair.write(put('a', 'third')), ['a'])
    const { heads } = pair.follower.machine.internals
    assert.equal(heads.peek(KEYSPACE, keyOfText('a'))!.history!.length, 2)
  })
})
