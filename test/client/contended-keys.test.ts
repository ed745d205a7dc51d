import assert from 'node:assert/strict'
import { rejectionError } from '../../src/base/errors.ts'
import type { Call } from '../../src/client/dispatch/call.ts'
import { ContendedKeys } from '../../src/client/dispatch/contended-keys.ts'

describe('the reservations of a client for an overloaded key', () => {
  let nowMs: number
  let events: string[]
  let keys: ContendedKeys

  function callOf(name: string, reserve = {}, key = 'stock', deadlineMs = Infinity): Call {
    const request = { reserve: { keys: [{}], skippedCommit: true, ...reserve } }
    return { node: name, keyspace: '', key, request, sends: 0, deadlineMs } as unknown as Call
  }

  function submit(call: Call): Call {
    if (keys.delays(call)) return call
    events.push(call.node!)
    keys.opened(call)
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
    keys.ended(first, true)
    submit(callOf('f'))
    assert.deepEqual(events.join(''), 'abcd')
    keys.ended(second, true)
    assert.deepEqual(events.join(''), 'abcdef')
  })

  it('fail once they are late, even while nothing ends', () => {
    submit(callOf('a'))
    nowMs = 2000
    submit(callOf('b', {}, 'stock', 6000))
    nowMs = 5000
    keys.tick()
    assert.deepEqual(events, ['a', 'b rejected'])
  })

  it('wait after a refusal until one is served, or go one at a time if none is open', () => {
    const [first, ...refused] = ['a', 'b', 'c', 'd', 'e'].map((name) => submit(callOf(name)))
    for (const call of refused) {
      keys.ended(call, false)
      call.lastError = rejectionError('OVERLOADED', 'the queue is full')
      submit(call)
    }
    keys.tick()
    assert.equal(events.splice(0).join(''), 'abcde')
    keys.ended(first!, true)
    assert.equal(events.splice(0).join(''), 'bc')
    for (const call of refused) keys.ended(call, false)
    keys.tick()
    assert.equal(events.join(''), 'd')
  })

  it('do not wait for a request to a silent node that has been hedged', () => {
    const hedged = submit(callOf('a'))
    nowMs = 2000
    submit(hedged)
    submit(callOf('b'))
    assert.equal(events.join(''), 'aab')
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
