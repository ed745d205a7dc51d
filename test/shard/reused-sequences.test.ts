/** A client has reused a sequence number, with a later expiry. Commands of its first use arrive. */
import assert from 'node:assert/strict'
import { timestamp } from '../../src/base/ids.ts'
import type { Command } from '../../src/shard/messages/command.ts'
import {
  abort,
  commit,
  kindOf,
  operationId,
  PARTICIPANTS,
  prepare,
  prepareTimestampOf,
  put,
  resolve,
  SECOND,
  T0,
  TestShard,
  write,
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

describe('a shard that has answered a later use from the record of an earlier one', () => {
  const first = operationId(1, T0 + SECOND)
  const lastingFor = (seconds: number) => operationId(1, T0 + seconds * SECOND)
  const delayed = (id = LATER) => prepare(id, [put('k', 'later')])
  const prepareFirst = (shard: TestShard) =>
    prepareTimestampOf(
      shard.one(prepare(first, [put('k', 'v')], { participants: PARTICIPANTS.toReversed() })),
    )
  /** Each leaves a record, and may return the commands that end its transaction. */
  const records: Record<string, (shard: TestShard) => Command[] | undefined> = {
    'a fence': (shard) => void shard.one(resolve(first)),
    'a write': (shard) => void shard.one(write(first, put('k', 'v'))),
    'a low-water mark': (shard) =>
      void shard.one(write({ ...first, sequence: 2 }, put('k', 'v'), 2)),
    'a commit': (shard) => {
      shard.one(commit(first, prepareFirst(shard)))
      return [{ kind: 'forget', ids: [first] }]
    },
    'a prepare that commits': (shard) => [
      commit(first, prepareFirst(shard)),
      { kind: 'forget', ids: [first] },
    ],
    'a prepare that aborts': (shard) => {
      prepareFirst(shard)
      return [abort(first, [])]
    },
  }

  for (const [name, leaveRecord] of Object.entries(records)) {
    it(`rejects its delayed prepare after ${name} has expired`, () => {
      for (const command of [delayed(), resolve(LATER), abort(LATER)]) {
        const shard = new TestShard()
        const rest = leaveRecord(shard) ?? []
        assert.notEqual(kindOf(shard.one(command)), 'prepared')
        for (const each of rest) shard.one(each)
        shard.pass(30 * SECOND)
        shard.restart()
        assert.equal(kindOf(shard.one(delayed())), 'rejected', command.kind)
      }
    })
  }

  it('rejects its delayed write too', () => {
    const copy = write(LATER, put('k', 'later'))
    for (const command of [resolve(LATER), copy]) {
      const shard = new TestShard()
      shard.run(resolve(first), command)
      shard.pass(30 * SECOND)
      assert.equal(kindOf(shard.one(copy)), 'RETRY', command.kind)
      assert.equal(shard.value('k'), undefined)
    }
  })

  it('keeps the fence until the latest expiry, and no longer', () => {
    const shard = new TestShard()
    shard.one(resolve(first))
    for (const seconds of [20, 60, 40]) {
      shard.one(resolve(lastingFor(seconds)))
      shard.replica.flush()
    }
    shard.pass(50 * SECOND)
    shard.restart()
    assert.equal(kindOf(shard.one(delayed())), 'rejected')
    shard.pass(30 * SECOND)
    assert.equal(shard.machine.internals.outcomes.bytes, 0)
    assert.equal(kindOf(shard.one(delayed(lastingFor(120)))), 'prepared')
  })

  it('does not report the earlier use as aborted once its outcome has expired', () => {
    const shard = new TestShard()
    shard.run(write(first, put('k', 'v')), resolve(LATER))
    shard.pass(30 * SECOND)
    assert.deepEqual(shard.run(delayed(first), resolve(first)).map(kindOf), ['no-vote', 'gone'])
  })

  it('writes no fence for entries that an earlier release may apply', () => {
    const shard = new TestShard()
    shard.batchFields = { evaluationVersion: 5 }
    shard.run(resolve(first), resolve(LATER))
    shard.pass(30 * SECOND)
    assert.equal(kindOf(shard.one(delayed())), 'prepared')
  })
})
