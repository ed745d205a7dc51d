import assert from 'node:assert/strict'
import sinon from 'sinon'
import { keyspaceId, timestamp } from '../../../../src/base/ids.ts'
import type { CommandCall } from '../../../../src/server/common/calls/calls.ts'
import { leadershipLost } from '../../../../src/server/store/replica/replica-context.ts'
import { Proposals } from '../../../../src/server/store/replica/proposals.ts'
import type { Command } from '../../../../src/shard/messages/command.ts'
import {
  commit,
  LIMITS,
  operationId,
  put,
  remove,
  RULES,
  SECOND,
  split,
  T0,
  write,
} from '../../../shard/replica.ts'
import { outcomeOf, callOf, SETTINGS, TestReplicaContext, type TestCall } from './test-leader.ts'

const DROPPED = keyspaceId(5)

describe('a leader’s proposals', () => {
  let led: TestReplicaContext
  let proposals: Proposals
  const dropped = sinon.fake<[CommandCall], unknown>()

  beforeEach(() => {
    const settings = { ...SETTINGS, wasDropped: (id: number) => id === DROPPED }
    led = new TestReplicaContext({ conditions: { settings } })
    dropped.resetHistory()
    proposals = new Proposals(led, dropped)
  })

  function submit(command: Command = write(operationId(1), put('k', 'v'))): TestCall {
    const call = callOf(command)
    proposals.submit(call)
    return call
  }

  /** Applies the oldest in-flight entry. */
  function applyOldest(): void {
    const { index, term } = led.raft.entries.shift()!
    proposals.take(index, term)
  }

  it('batch the commands of a turn into one entry, each with its own timestamp', () => {
    submit(write(operationId(1), put('a', 'v')))
    submit(write(operationId(2), put('b', 'v')))
    proposals.closeBatch()
    submit(write(operationId(3), put('c', 'v')))
    applyOldest()
    proposals.closeBatch()
    const [first, second] = led.raft.batches
    assert.equal(first?.commands.length, 2)
    assert.equal(first.rangeEpoch, 1)
    assert(
      second!.writeTimestamp > first.writeTimestamp + 1,
      'timestamps increase across all commands',
    )
  })

  it('get timestamps above the log even if the clock has not seen its entries', () => {
    // As after a restart or a snapshot, the replica has not applied any entry itself.
    led.state.pass(60 * SECOND)
    assert(led.clock.peek() < led.machine.lastTimestamp)
    submit({ kind: 'settle', config: 1 })
    proposals.closeBatch()
    assert(led.raft.batches[0]!.writeTimestamp > led.machine.lastTimestamp)
  })

  it('carry all inputs of evaluation in the entry', () => {
    submit()
    proposals.closeBatch()
    const [{ keyspaces, limits, rangeEpoch } = assert.fail()] = led.raft.batches
    assert.deepEqual([keyspaces, limits, rangeEpoch], [[RULES], LIMITS, 1])
  })

  it('use an evaluation version that every node supports, and are rejected if it lacks the command', () => {
    const { settings } = led.conditions
    led.conditions.settings = { ...settings, evaluationVersion: 4 }
    submit()
    proposals.closeBatch()
    assert.equal(led.raft.batches[0]?.evaluationVersion, 4)
    led.conditions.settings = { ...settings, evaluationVersion: 0 }
    const early = submit()
    sinon.assert.calledOnceWithMatch(early.onOutcome, { code: 'UNIMPLEMENTED', maybeLogged: false })
    sinon.assert.calledOnceWithExactly(dropped, early)
  })

  it('for a keyspace that this node does not know yet are rejected as retryable, while others proceed', () => {
    const early = submit(write(operationId(1), { ...put('a', 'v'), keyspace: keyspaceId(9) }))
    submit(write(operationId(2), put('b', 'v')))
    proposals.closeBatch()
    assert.equal(led.raft.batches[0]?.commands.length, 1)
    sinon.assert.calledOnceWithMatch(early.onOutcome, { code: 'STALE_EPOCH', maybeLogged: false })
    sinon.assert.calledOnceWithExactly(dropped, early)
  })

  it('for a dropped keyspace are logged without its rules, so that apply rejects them permanently', () => {
    submit(write(operationId(1), { ...put('a', 'v'), keyspace: DROPPED }))
    proposals.closeBatch()
    const [{ commands, keyspaces } = assert.fail()] = led.raft.batches
    assert.deepEqual([commands.length, keyspaces], [1, []])
  })

  it('get timestamps above every submitted commit timestamp', () => {
    const committedAt = led.clock.peek() + 5 * SECOND
    submit(commit(operationId(1), committedAt))
    proposals.closeBatch()
    assert(led.raft.batches[0]!.writeTimestamp > committedAt)
  })

  it('get increasing timestamps when the wall clock goes backwards', () => {
    submit()
    proposals.closeBatch()
    applyOldest()
    const fallen = led.time.wallMicros() - 60 * SECOND
    sinon.stub(led.time, 'wallMicros').returns(fallen)
    submit()
    proposals.closeBatch()
    assert(led.raft.batches[1]!.writeTimestamp > led.raft.batches[0]!.writeTimestamp)
  })

  it('set a read-timestamp bound beyond their timestamps and at least as high as a reader needs', () => {
    submit()
    proposals.closeBatch()
    applyOldest()
    const [{ readBound, writeTimestamp } = assert.fail()] = led.raft.batches
    assert.equal(readBound, writeTimestamp + 1 + 100_000)
    const wanted = timestamp(led.clock.peek() + 5 * SECOND)
    proposals.raiseReadBound(wanted)
    submit()
    proposals.closeBatch()
    assert.equal(led.raft.batches[1]!.readBound, wanted)
  })

  it('are divided in order when they exceed one entry', () => {
    const value = 'v'.repeat(400)
    const calls = [1, 2, 3, 4].map((sequence) =>
      submit(write(operationId(sequence), put('k', value))),
    )
    proposals.closeBatch()
    applyOldest()
    proposals.closeBatch()
    const ids = led.raft.batches.flatMap(({ commands }) =>
      commands.map((command) => 'id' in command && command.id.sequence),
    )
    assert.deepEqual(ids, [1, 2, 3, 4])
    assert.deepEqual(
      led.raft.batches.map(({ commands }) => commands.length),
      [2, 2],
    )
    for (const { onOutcome } of calls) sinon.assert.notCalled(onOutcome)
  })

  describe('that include a split', () => {
    const kinds = () => led.raft.batches.map(({ commands }) => commands.map(({ kind }) => kind))

    it('give the split an entry of its own, and pause the shard until it is applied', () => {
      submit(write(operationId(1), put('a', 'v')))
      submit(split(led.machine, 7))
      submit(write(operationId(2), put('b', 'v')))
      proposals.closeBatch()
      applyOldest()
      proposals.closeBatch()
      assert.deepEqual(kinds(), [['write'], ['split']])
      assert.equal(proposals.isSplitInFlight, true)
      applyOldest()
      assert.equal(proposals.isSplitInFlight, false)
    })

    it('also pause for a duplicate split, because the first may have had no effect', () => {
      submit(split(led.machine, 7))
      submit(split(led.machine, 8))
      submit(write(operationId(1), put('a', 'v')))
      proposals.closeBatch()
      applyOldest()
      proposals.closeBatch()
      assert.equal(proposals.isSplitInFlight, true)
      assert.deepEqual(kinds(), [['split'], ['split']])
    })

    it('are still divided when they exceed one entry', () => {
      const value = 'v'.repeat(400)
      for (const sequence of [1, 2, 3]) submit(write(operationId(sequence), put('k', value)))
      submit(split(led.machine, 7))
      proposals.closeBatch()
      applyOldest()
      proposals.closeBatch()
      applyOldest()
      proposals.closeBatch()
      assert.deepEqual(kinds(), [['write', 'write'], ['write'], ['split']])
    })
  })

  it('find the calls of an entry by index and term', () => {
    const call = submit()
    proposals.closeBatch()
    const [{ index, term } = assert.fail()] = led.raft.entries
    assert.equal(proposals.take(index - 1, term), undefined)
    assert.equal(proposals.peek(index, term)?.commands.length, 1)
    assert.equal(proposals.peek(index, term + 1), undefined)
    assert.deepEqual(proposals.take(index, term)?.calls, [call])
    sinon.assert.notCalled(call.onOutcome)
  })

  it('are rejected as not logged when another leader’s entry replaces theirs', () => {
    const call = submit()
    proposals.closeBatch()
    const [{ index, term } = assert.fail()] = led.raft.entries
    assert.equal(proposals.take(index, term + 1), undefined)
    const expected = { code: 'NOT_LEADER', maybeLogged: false } as const
    sinon.assert.calledOnceWithMatch(call.onOutcome, expected)
  })

  it('are all rejected once on loss of leadership: in-flight ones as possibly logged, open ones as not logged', () => {
    const logged = submit()
    proposals.closeBatch()
    const open = submit()
    proposals.end(leadershipLost(led))
    proposals.end(leadershipLost(led))
    applyOldest()
    proposals.closeBatch()
    const code = 'NOT_LEADER'
    sinon.assert.calledOnceWithMatch(logged.onOutcome, { code, maybeLogged: true })
    sinon.assert.calledOnceWithMatch(open.onOutcome, { code, maybeLogged: false })
    assert.equal(led.raft.batches.length, 1)
  })

  it('are rejected, and the lock queues notified, when the Raft core does not accept them', () => {
    for (const [rejection, code] of [
      ['uncommitted-limit', 'OVERLOADED'],
      ['not-leader', 'NOT_LEADER'],
    ] as const) {
      led.raft.rejection = rejection
      const call = submit()
      proposals.closeBatch()
      sinon.assert.calledOnceWithMatch(call.onOutcome, { code, maybeLogged: false })
      sinon.assert.calledWith(dropped, call)
    }
  })

  it('are rejected while the outcome table is full, and advance shard time so that entries expire', () => {
    led.conditions.outcomes = { hasRoom: () => false, hasReserve: () => false }
    assert.equal(outcomeOf(submit()), 'OVERLOADED')
    submit(commit(operationId(3), T0))
    proposals.closeBatch()
    const kinds = led.raft.batches[0]?.commands.map(({ kind }) => kind)
    assert.deepEqual(kinds, ['raise-read-bound', 'commit'])
  })

  it('are rejected on a full disk unless they free space or finish transactions', () => {
    led.conditions.isAnyDiskShort = true
    assert.equal(outcomeOf(submit()), 'DISK_FULL')
    submit(write(operationId(2), remove('k')))
    submit(commit(operationId(3), T0))
    submit({ kind: 'raise-read-bound' })
    proposals.closeBatch()
    assert.equal(led.raft.batches[0]?.commands.length, 3)
  })

  it('are admitted on a full disk if they may already be logged and enough of the reserve is left', () => {
    led.conditions.isAnyDiskShort = true
    proposals.submit(callOf(write(operationId(1), put('k', 'v')), { mustLog: true }))
    proposals.closeBatch()
    assert.equal(led.raft.batches[0]?.commands.length, 1)
    led.conditions.isDiskNearlyOut = true
    const call = callOf(write(operationId(2), put('k', 'v')), { mustLog: true })
    proposals.submit(call)
    assert.equal(outcomeOf(call), 'DISK_FULL')
  })
})
