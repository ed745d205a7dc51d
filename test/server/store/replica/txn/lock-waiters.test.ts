import assert from 'node:assert/strict'
import { keyOfText, timestamp } from '../../../../../src/base/ids.ts'
import { createLimits } from '../../../../../src/flow/limits.ts'
import type { CommandCall, CommandOutcome } from '../../../../../src/server/common/calls/calls.ts'
import { LockWaiters } from '../../../../../src/server/store/replica/txn/lock-waiters.ts'
import { encodeCommand } from '../../../../../src/shard/entries/command-codec.ts'
import { KEYSPACE, operationId, put, write } from '../../../../shard/replica.ts'

const DEADLINE_MS = 1_000

describe('commands that wait for a lock', () => {
  const holder = operationId(2)
  const obstacle = { id: holder, age: timestamp(1), keyspace: KEYSPACE, key: keyOfText('key') }
  let resumed: CommandCall[]
  let outcomes: CommandOutcome[]
  let isKnown: boolean
  let waiting: LockWaiters
  let call: CommandCall

  beforeEach(() => {
    resumed = []
    outcomes = []
    isKnown = false
    waiting = new LockWaiters(
      createLimits().locks,
      (command) => resumed.push(command),
      () => isKnown,
      () => undefined,
    )
    const command = write(operationId(1), put('key', 'value'))
    call = {
      command,
      bytes: encodeCommand(command),
      mustLog: false,
      rangeEpoch: 1,
      mapVersion: undefined,
      deadlineMs: DEADLINE_MS,
      onOutcome: (outcome) => outcomes.push(outcome),
    }
  })

  it('resume only once if their gateway resubmitted them while searching for the leader', () => {
    waiting.wait(call, obstacle)
    assert.equal(waiting.joinQueue(call), true)
    waiting.wait(call, obstacle)
    waiting.released(holder)
    assert.deepEqual(resumed, [call])
    assert.deepEqual(outcomes, [])
    assert.equal(waiting.isEmpty, true)
  })

  it('are reported as possibly logged at their deadline while a copy still waits', () => {
    const copy = { ...call, deadlineMs: DEADLINE_MS + 1 }
    waiting.wait(call, obstacle)
    waiting.wait(copy, obstacle)
    waiting.tick(DEADLINE_MS)
    waiting.released(holder)
    assert.deepEqual(resumed, [copy])
    assert(outcomes[0]?.kind === 'rejected')
    assert.equal(outcomes[0].maybeLogged, true)
  })

  for (const isCopy of [false, true]) {
    const consequence = isCopy ? 'a logged copy may have taken effect' : 'they had no effect'
    it(`are told at their deadline that ${consequence}`, () => {
      isKnown = isCopy
      waiting.wait(call, obstacle)
      waiting.tick(DEADLINE_MS)
      const [outcome] = outcomes
      assert(outcome?.kind === 'rejected' && outcome.code === 'DEADLINE')
      assert.equal(outcome.maybeLogged, isCopy)
    })
  }
})
