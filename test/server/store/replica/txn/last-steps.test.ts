/** How a leader orders last steps with locks, reservations and commit turns. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { keyOfText, timestamp } from '../../../../../src/base/ids.ts'
import { RESERVATION_WAIT_MS } from '../../../../../src/base/reservation-limits.ts'
import type { ReserveRead } from '../../../../../src/shard/messages/request.ts'
import {
  abort,
  KEYSPACE,
  lastStep,
  operationId,
  prepare,
  put,
  write,
} from '../../../../shard/replica.ts'
import { outcomeOf, SETTINGS, TestLeader } from '../test-leader.ts'

const K = { keyspace: KEYSPACE, key: keyOfText('k') }
const TURN: ReserveRead['keys'] = [{ ...K, mode: 'update', withRow: false, isCommitTurn: true }]

function step(led: TestLeader, sequence: number, parts: Parameters<typeof lastStep>[2] = {}) {
  const age = led.clock.now()
  return led.submit(lastStep(operationId(sequence), [put('k', `v${sequence}`)], { age, ...parts }))
}

function reserve(led: TestLeader, sequence: number, terms: Partial<ReserveRead> = {}) {
  return led.read({
    kind: 'reserve',
    id: operationId(sequence),
    age: led.clock.now(),
    isOrdered: true,
    isLast: true,
    waitMs: RESERVATION_WAIT_MS,
    keys: [{ ...K, mode: 'update', withRow: false }],
    ...terms,
  })
}

function settle(led: TestLeader): void {
  for (let round = 0; round < 3; round++) {
    led.turn()
    led.commit()
  }
}

describe('last steps on a leader', () => {
  it('share one entry, above the timestamps of their other votes', () => {
    const led = new TestLeader()
    const after = timestamp(led.clock.now() + 300_000)
    const calls = [step(led, 2), step(led, 3, { after }), step(led, 4)]
    led.turn()
    const { commands, writeTimestamp } = led.raft.batches.at(-1)!
    assert.equal(commands.length, 3)
    assert.ok(writeTimestamp > after)
    led.commit()
    assert.deepEqual(calls.map(outcomeOf), ['prepared', 'prepared', 'prepared'])
  })

  it('wait together for the lock of a younger transaction, and die behind an older one', () => {
    const led = new TestLeader()
    led.submit(prepare(operationId(2), [put('k', 'x')], { age: 100 }))
    const calls = [10, 30, 20, 200].map((age, i) => step(led, 3 + i, { age }))
    settle(led)
    assert.deepEqual(calls.map(outcomeOf), ['open', 'open', 'open', 'RETRY'])
    led.submit(abort(operationId(2)))
    led.turn()
    assert.equal(led.raft.batches.at(-1)!.commands.length, 4)
    led.commit()
    assert.deepEqual(calls.map(outcomeOf), ['prepared', 'prepared', 'prepared', 'RETRY'])
  })

  it('wait for the holder of a reservation', () => {
    const led = new TestLeader()
    reserve(led, 2)
    const call = step(led, 3)
    settle(led)
    assert.equal(outcomeOf(call), 'open')
    led.submit(write(operationId(2), put('k', 'holder')))
    settle(led)
    assert.deepEqual([outcomeOf(call), led.state.value('k')], ['prepared', 'v3'])
  })

  it('give up their locks if the holder takes long, since it may be waiting for them', async () => {
    const led = new TestLeader()
    reserve(led, 2)
    const call = step(led, 3)
    await led.time.pass(RESERVATION_WAIT_MS)
    led.leader.tick(led.time.monotonicMs())
    settle(led)
    assert.deepEqual([outcomeOf(call), led.state.value('k')], ['RETRY', 'first'])
  })

  it('pass a holder that is still acquiring keys elsewhere, and do not delay it', () => {
    const led = new TestLeader()
    const calls = [step(led, 3)]
    assert.equal(outcomeOf(reserve(led, 2, { isLast: false })), 'reserved')
    calls.push(step(led, 4))
    const again = reserve(led, 2, { isOrdered: false })
    calls.push(step(led, 5))
    assert.equal(outcomeOf(again), 'open', 'its rows wait for the steps that have passed')
    settle(led)
    assert.deepEqual([...calls, again].map(outcomeOf), ['prepared', 'prepared', 'open', 'reserved'])
  })

  it('pass any reservation if they only record an abort', () => {
    const led = new TestLeader()
    reserve(led, 2)
    const call = step(led, 3, { abortRecord: { code: 'CONFLICT', message: '' } })
    settle(led)
    assert.equal(outcomeOf(call), 'prepared')
  })

  it('are routed again, and not logged, while the leader has an older cluster version', () => {
    const led = new TestLeader({ conditions: { settings: { ...SETTINGS, evaluationVersion: 12 } } })
    assert.equal(outcomeOf(step(led, 2)), 'STALE_EPOCH')
  })
})

describe('commit turns on a leader', () => {
  it('pass on with the end of their transaction, and report a wait', () => {
    const led = new TestLeader()
    const lockWait = sinon.spy(led.load, 'lockWait')
    const [first, second] = [reserve(led, 2, { keys: TURN }), reserve(led, 3, { keys: TURN })]
    led.submit(prepare(operationId(2), [put('k', 'x')]))
    settle(led)
    assert.deepEqual([first, second].map(outcomeOf), ['reserved', 'open'])
    led.submit(abort(operationId(2)))
    const hasWaited = [first, second].map(({ onReadOutcome }) => {
      const [outcome] = onReadOutcome.firstCall.args
      assert(outcome.kind === 'read' && outcome.reply.kind === 'reserved' && outcome.reply.isHeld)
      return outcome.reply.hasWaited
    })
    assert.deepEqual(hasWaited, [undefined, true])
    assert.deepEqual(lockWait.args, [[K]], 'the wait counts for the key')
  })

  it('delay no write and no other reservation', () => {
    const led = new TestLeader()
    reserve(led, 2, { keys: TURN })
    const calls = [step(led, 3), led.submit(write(operationId(4), put('k', 'x'))), reserve(led, 5)]
    settle(led)
    assert.deepEqual(calls.map(outcomeOf), ['prepared', 'written', 'reserved'])
  })
})
