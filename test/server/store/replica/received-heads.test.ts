import assert from 'node:assert/strict'
import { ByteWriter, MalformedBytes } from '../../../../src/base/bytes.ts'
import { replicaId } from '../../../../src/base/ids.ts'
import type { Entry } from '../../../../src/raft/index.ts'
import {
  ReceivedHeads,
  ReceivedHeadsBudget,
} from '../../../../src/server/store/replica/received-heads.ts'
import { encodeHead } from '../../../../src/shard/rows/rows.ts'
import { SHARD, version } from '../../../shard/replica.ts'

const HEADS = new ByteWriter()
  .varint(1)
  .u32be(0)
  .latin1('key')
  .bytes(encodeHead(version(5), 'x'))
  .finish()

const message = (index: number, term: number, heads = HEADS) => ({
  shard: SHARD,
  to: replicaId(1),
  index,
  term,
  heads,
})
const entry = (index: number, term: number): Entry => ({ index, term, type: 'normal', data: HEADS })

describe('the stored heads that a follower holds', () => {
  it('serve only the entry with their index and term', () => {
    const received = new ReceivedHeads(new ReceivedHeadsBudget())
    received.add(message(7, 2), 'x')
    assert.equal(received.of(entry(7, 2))?.all[0]?.key, 'key')
    assert.equal(received.of(entry(7, 1)), undefined)
    assert.equal(received.of(entry(8, 2)), undefined)
  })

  it("stay within the node's budget, and return all of it", () => {
    const budget = new ReceivedHeadsBudget()
    budget.freeBytes = 500
    const received = new ReceivedHeads(budget)
    for (const index of [1, 1, 2, 3]) received.add(message(index, 1), 'x')
    const held = [1, 2, 3].filter((index) => received.of(entry(index, 1)) !== undefined)
    assert.deepEqual(held, [1, 2])
    received.release(1)
    received.release(1)
    received.clear()
    assert.equal(budget.freeBytes, 500)
  })

  it('are refused if they are malformed', () => {
    const received = new ReceivedHeads(new ReceivedHeadsBudget())
    assert.throws(() => received.add(message(1, 1, HEADS.subarray(0, -1)), 'x'), MalformedBytes)
    assert.equal(received.of(entry(1, 1)), undefined)
  })
})
