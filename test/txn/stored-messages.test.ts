/**
 * Pins the messages that recovery sends in `abort` commands, and their client-facing wording. The
 * messages that apply generates are pinned in test/shard/stored-messages.test.ts.
 */
import assert from 'node:assert/strict'
import { clientMessageOf } from '../../src/txn/stored-messages.ts'
import { committed, GONE, list, listOf, prepared, RecoveryScript } from './script.ts'

describe('messages that recovery stores in abort records', () => {
  const BOTH = list(2)
  let script: RecoveryScript
  let messages: Set<string>

  beforeEach(() => {
    script = new RecoveryScript(BOTH)
    messages = new Set()
    const { actions } = script
    const abort = actions.abort.bind(actions)
    actions.abort = (ticket, to, participants, abortRecord) => {
      messages.add(abortRecord.message)
      abort(ticket, to, participants, abortRecord)
    }
  })

  function assertSent(stored: string, wording: string): void {
    assert.deepEqual([...messages], [stored])
    assert.equal(clientMessageOf(stored), wording)
  }

  it('reports a participant that never prepared', () => {
    script.respond(0, prepared(10, BOTH))
    script.respond(1, GONE)
    assertSent(
      'the transaction was given up: a participant had not prepared it in time',
      'the transaction was aborted because a participant did not prepare it in time',
    )
  })

  it('reports a value that expires before the commit timestamp', () => {
    script.respond(0, prepared(10, BOTH, 15))
    script.respond(1, prepared(20, BOTH))
    assertSent(
      'a version that the transaction read or built on expires before its commit timestamp',
      'a value that the transaction depends on expires before the commit timestamp',
    )
  })

  it('reports votes for two plans', () => {
    script.respond(0, prepared(10, BOTH, 0, 1))
    script.respond(1, prepared(20, BOTH, 0, 2))
    assertSent(
      'two copies of the transaction were under way at once, and had read at different moments',
      'two attempts of the transaction ran concurrently, and read different data or had different expiries',
    )
  })

  it('reports a commit under another participant list', () => {
    script.respond(0, committed(10, listOf()))
    assertSent(
      'another sending of the same transaction went another way',
      'another attempt of the same transaction used a different set of shards',
    )
  })
})

describe('clientMessageOf', () => {
  it('returns a message without a rule unchanged', () => {
    assert.equal(clientMessageOf('the queue is full'), 'the queue is full')
  })

  it('preserves a key that contains replacement patterns', () => {
    assert.equal(
      clientMessageOf('key "$2$&": a value has at most 10 bytes, this one 11'),
      'key "$2$&": the value is 11 bytes, which exceeds the limit of 10',
    )
  })
})
