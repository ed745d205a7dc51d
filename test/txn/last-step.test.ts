/** The coordinator's part of a last step. Participant 0 goes last. */
import assert from 'node:assert/strict'
import { NO_PLAN, type Rejection } from '../../src/txn/types.ts'
import { rejection, TIMING } from './commit-model.ts'
import { committed, CoordinatorScript, list, prepared } from './script.ts'

const [PAIR, THREE] = [list(2), list(3)]
const finished = (at: number, participants = THREE) => ({
  ...prepared(at, participants),
  isFinished: true as const,
})
const no = (code: Rejection['code']) => ({ kind: 'rejected' as const, rejection: rejection(code) })

function started(size: number, anchor: 0 | 'any' = 'any') {
  const script = new CoordinatorScript(size, anchor, 0)
  assert.deepEqual(script.take(), ['prepare 1', 'prepare 2'].slice(0, size - 1))
  return script
}

describe('a coordinator with a last participant', () => {
  it('sends the last step after all other votes, and sends that shard no commit', () => {
    const script = started(3)
    assert.deepEqual(script.respond(1, prepared(30, THREE, 90)), [])
    assert.deepEqual(script.respond(1, prepared(30, THREE, 90)), [], 'a repeated vote counts once')
    assert.deepEqual(script.respond(2, prepared(20, THREE, 70)), ['last after 30 before 70'])
    assert.deepEqual(script.respond(2, prepared(20, THREE, 70)), [])
    assert.deepEqual(script.respond(0, finished(31)), [
      'decided committed at 31',
      'commit 1 at 31',
      'commit 2 at 31',
    ])
    script.machine.acknowledged(0, script.ticketOf(1))
    script.machine.acknowledged(0, script.ticketOf(2))
    assert.deepEqual(script.take(), ['applied [0 1 2]', 'done'])
  })

  it('sends the commit to a last participant that a duplicate has prepared', () => {
    const script = started(2)
    script.respond(1, prepared(30, PAIR))
    assert.deepEqual(script.respond(0, prepared(10, PAIR)), [
      'decided committed at 30',
      'commit 0 at 30',
      'commit 1 at 30',
    ])
  })

  it('repeats a last step that has failed, and follows the record of its first copy', () => {
    const script = started(2)
    script.respond(1, prepared(30, PAIR))
    script.machine.failed(0, script.ticketOf(0))
    assert.deepEqual(script.wake(), ['last after 30 before 0'])
    assert.equal(script.respond(0, committed(31, PAIR))[0], 'decided committed at 31')
  })

  it('sends a plain prepare if the other votes are for another plan or request', () => {
    for (const other of [{ plan: NO_PLAN + 1 }, { requestHash: 5 }]) {
      const vote = { ...prepared(30, PAIR), ...other }
      assert.deepEqual(started(2).respond(1, vote), ['prepare 0'])
    }
  })

  it('sends no last step after a vote to retry, or votes that pass an expiry', () => {
    assert.deepEqual(started(2).respond(1, no('RETRY')), [
      'decided aborted RETRY',
      'abort 0 [0 1] RETRY',
    ])
    const script = started(3)
    script.respond(1, prepared(30, THREE))
    assert.equal(script.respond(2, prepared(20, THREE, 30))[0], 'decided aborted RETRY')
  })

  it('fences the last participant if another vote is late, and never sends its step', () => {
    const script = started(2)
    assert.deepEqual(script.wake(), ['resolve 0 [0 1]', 'resolve 1 [0 1]'])
    assert.equal(script.nowMs, TIMING.voteTimeoutMs)
    assert.deepEqual(script.respond(1, prepared(30, PAIR)), [])
  })

  it('reports a final rejection after the anchor has evaluated its part and aborted', () => {
    const script = started(3, 0)
    assert.deepEqual(script.respond(1, no('CONFLICT')), [])
    assert.deepEqual(script.respond(2, prepared(20, THREE)), ['last after 20 before 0 CONFLICT'])
    assert.deepEqual(script.respond(0, finished(31)), [
      'decided aborted CONFLICT',
      'abort 2 [0 1 2] CONFLICT',
    ])
  })

  it('lets the anchor record no final rejection if a read of another shard may have expired', () => {
    const script = started(3, 0)
    script.latestTimestamp = 50
    script.respond(1, no('CONFLICT'))
    assert.deepEqual(script.respond(2, prepared(20, THREE, 50)), ['last after 20 before 50 RETRY'])
  })

  it('reports RETRY for a final rejection if the reads of the anchor have changed', () => {
    const script = started(2, 0)
    script.respond(1, no('CONFLICT'))
    assert.equal(script.respond(0, no('RETRY'))[0], 'decided aborted RETRY')
  })
})
