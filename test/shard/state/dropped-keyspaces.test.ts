import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { ByteReader, ByteWriter } from '../../../src/base/bytes.ts'
import { keyspaceId, timestamp } from '../../../src/base/ids.ts'
import type { Command } from '../../../src/shard/messages/command.ts'
import { DroppedKeyspaces } from '../../../src/shard/state/dropped-keyspaces.ts'
import { stateDigest } from '../digest.ts'
import {
  abort,
  commit,
  KEYSPACE,
  kindOf,
  operationId,
  ORDERED,
  ORDERED_RULES,
  prepare,
  put,
  SECOND,
  TestShard,
  write,
} from '../replica.ts'

const drop = (from: number, to = from + 1): Command => ({
  kind: 'drop-keyspaces',
  from: keyspaceId(from),
  to: keyspaceId(to),
})
const DROP_ORDERED = drop(ORDERED)
const inOrdered = { keyspace: ORDERED }

describe('the set of dropped keyspaces', () => {
  it('contains exactly the added ids, in the fewest ranges, also after decoding', async () => {
    const anyRange = fc.tuple(fc.integer({ min: 1, max: 30 }), fc.integer({ min: 1, max: 5 }))
    await fc.assert(
      fc.property(fc.array(anyRange), (added) => {
        let dropped = new DroppedKeyspaces()
        const ids = new Set<number>()
        for (const [from, count] of added) {
          dropped.add({ from: keyspaceId(from), to: keyspaceId(from + count) })
          for (let id = from; id < from + count; id++) ids.add(id)
          const writer = new ByteWriter(64)
          dropped.write(writer)
          const bytes = writer.finish()
          const gaps = [...ids].filter((id) => !ids.has(id - 1)).length
          assert.equal(bytes.length, 1 + 2 * gaps)
          dropped = DroppedKeyspaces.read(new ByteReader(bytes))
        }
        for (let id = 1; id < 40; id++) assert.equal(dropped.has(keyspaceId(id)), ids.has(id))
      }),
    )
  })
})

describe('a dropped keyspace', () => {
  let shard: TestShard

  beforeEach(() => {
    shard = new TestShard()
    shard.one(write(operationId(1), put('k', 'stays')))
    shard.one(write(operationId(2), put('k', 'goes', inOrdered)))
    shard.one(write(operationId(3), put('k', 'goes too', inOrdered)))
  })

  const rowsOfOrdered = () =>
    [...shard.machine.usage()].filter(({ keyspace }) => keyspace === ORDERED)

  it('leaves no rows, whether flushed or not', () => {
    const flushed = shard.replica.restarted()
    shard.replica.flush()
    const written = shard.replica.engine.size
    assert(written > flushed.engine.size)
    shard.one(write(operationId(4), put('not written', 'yet', inOrdered)))
    shard.one(DROP_ORDERED)
    shard.replica.flush()
    assert.deepEqual(rowsOfOrdered(), [])
    const prefixes = shard.replica.engine
      .read({ gte: Buffer.from([0x10]), lt: Buffer.from([0x12]) })
      .map(({ key }) => key.readUInt32BE(5))
    assert.deepEqual(prefixes, [KEYSPACE])
    assert.equal(shard.value('k'), 'stays')
  })

  it('stays dropped for a leader that does not know about the drop', () => {
    shard.one(DROP_ORDERED)
    const reply = shard.one(write(operationId(4), put('k', 'late', inOrdered)))
    assert(reply.kind === 'rejected' && reply.recorded)
    assert.equal(reply.rejection.code, 'KEYSPACE_UNKNOWN')
    shard.one({ kind: 'collect', keyspace: ORDERED, point: timestamp(shard.now) })
    assert.deepEqual(rowsOfOrdered(), [])
  })

  it('stays dropped after a restart, including one from before the drop was flushed', () => {
    shard.replica.flush()
    const before = shard.replica.restarted()
    shard.one(DROP_ORDERED)
    shard.restart()
    assert(shard.machine.wasDropped(ORDERED))
    before.apply(shard.entries.at(-1))
    before.flush()
    shard.replica.flush()
    assert.equal(stateDigest(before.machine), stateDigest(shard.machine))
    assert.equal(before.engine.size, shard.replica.engine.size)
  })

  it('waits for a transaction that is prepared in it, which still commits', () => {
    const at = shard.now + SECOND
    shard.one(prepare(operationId(5), [put('k', 'prepared', inOrdered), put('k', 'with it')]))
    shard.one(DROP_ORDERED)
    assert(!shard.machine.wasDropped(ORDERED))
    shard.one(commit(operationId(5), at))
    assert.equal(shard.value('k', ORDERED_RULES), 'prepared')
    assert.equal(shard.value('k'), 'with it')
    shard.one(DROP_ORDERED)
    assert(shard.machine.wasDropped(ORDERED))
  })

  it('waits for a transaction that was prepared before a restart', () => {
    shard.one(prepare(operationId(5), [put('other', 'prepared', inOrdered)]))
    shard.restart()
    shard.one(DROP_ORDERED)
    assert(!shard.machine.wasDropped(ORDERED))
    shard.one(abort(operationId(5)))
    shard.one(DROP_ORDERED)
    assert(shard.machine.wasDropped(ORDERED))
  })

  it('accepts no new transactions', () => {
    shard.one(DROP_ORDERED)
    const reply = shard.one(prepare(operationId(5), [put('k', 'v', inOrdered)]))
    assert.equal(kindOf(reply), 'rejected')
  })

  it('is not resurrected by an in-flight read', () => {
    shard.replica.flush()
    const replica = shard.replica.restarted()
    const read = {
      kind: 'get',
      keyspace: ORDERED,
      keys: [put('k', 'v').key],
      at: timestamp(0),
    } as const
    const asked = replica.machine.getNewest(read, ORDERED_RULES, timestamp(shard.now))
    assert(asked.kind === 'needs')
    const values = asked.fetch.keys.map((key) => replica.engine.get(key))
    replica.apply(shard.entry(DROP_ORDERED))
    asked.fetch.fill(values, [])
    assert.equal(replica.machine.getNewest(read, ORDERED_RULES, timestamp(shard.now)).kind, 'needs')
  })
})
