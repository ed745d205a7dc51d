import assert from 'node:assert/strict'
import type { Call } from '../../src/client/dispatch/call.ts'
import { ContendedKeys } from '../../src/client/dispatch/contended-keys.ts'

describe('the reservations of a client for an overloaded key', () => {
  let nowMs: number
  let events: string[]
  let keys: ContendedKeys

  function callOf(name: string, reserve = {}, key = 'stock'): Call {
    const request = { reserve: { keys: [{}], skippedCommit: true, ...reserve } }
    return { node: name, keyspace: '', key, request, attempt: {} } as unknown as Call
  }

  function submit(call: Call, lateMs = Infinity): Call {
    if (keys.delays(call, lateMs)) return call
    events.push(call.node!)
    keys.sent(call)
    return call
  }

  beforeEach(() => {
    nowMs = 0
    events = []
    keys = new ContendedKeys({
      nowMs: () => nowMs,
      resume: submit,
      reject: ({ node }) => void events.push(`${node!} rejected`),
    })
  })

  it('wait while an earlier one has been open for a second, and are then sent in order', () => {
    const first = submit(callOf('a'))
    nowMs = 1000
    const second = submit(callOf('b'))
    nowMs = 1001
    for (const name of 'cde') submit(callOf(name))
    keys.tick()
    assert.deepEqual(events, ['a', 'b'])
    keys.ended(first, first.attempt)
    submit(callOf('f'))
    assert.deepEqual(events.join(''), 'abcd')
    keys.ended(second, second.attempt)
    assert.deepEqual(events.join(''), 'abcdef')
  })

  it('fail once they are late, even while nothing ends', () => {
    submit(callOf('a'))
    nowMs = 2000
    submit(callOf('b'), 3000)
    nowMs = 3000
    keys.tick()
    assert.deepEqual(events, ['a', 'b rejected'])
  })

  it('do not delay a repeat, a holder of other keys, or a request for other keys', () => {
    submit(callOf('a'))
    nowMs = 2000
    submit(callOf('repeat', { skippedCommit: false }))
    submit(callOf('holder', { holdsOthers: true }))
    submit(callOf('several', { keys: [{}, {}] }))
    submit(callOf('other', {}, 'price'))
    assert.deepEqual(events, ['a', 'repeat', 'holder', 'several', 'other'])
  })
})
