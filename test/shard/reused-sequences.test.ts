/** A client has reused a sequence number, with a later expiry. Commands of its first use arrive. */
import assert from 'node:assert/strict'
import { timestamp } from '../../src/base/ids.ts'
import {
  abort,
  commit,
  kindOf,
  operationId,
  prepare,
  prepareTimestampOf,
  put,
  resolve,
  SECOND,
  T0,
  TestShard,
} from './replica.ts'

const EARLIER = operationId(1, T0 - SECOND)
const LATER = operationId(1, T0 + 60 * SECOND)

function prepared(facts: { requestHash?: number }) {
  const shard = new TestShard()
  const vote = shard.one({ ...prepare(LATER, [put('k', 'v')]), ...facts })
  return { shard, at: prepareTimestampOf(vote) }
}

describe('the transaction of a reused sequence number', () => {
  it('keeps its prepare record after an abort of the earlier one', () => {
    const { shard } = prepared({ requestHash: 7 })
    const replies = [abort(EARLIER), resolve(LATER), abort(LATER)].map((each) => shard.one(each))
    assert.deepEqual(replies.map(kindOf), ['gone', 'prepared', 'rejected'])
  })

  it('awaits its own forget', () => {
    const { shard, at } = prepared({ requestHash: 7 })
    shard.one(commit(LATER, at))
    const unforgotten = [EARLIER, LATER].map((id) => {
      shard.one({ kind: 'forget', ids: [id] })
      return shard.machine.unforgottenBefore(timestamp(LATER.expiry + 1), 10).length
    })
    assert.deepEqual(unforgotten, [1, 0])
  })

  it('is treated as by earlier releases if it has no request hash', () => {
    assert.equal(kindOf(prepared({}).shard.one(abort(EARLIER))), 'rejected')
  })
})
