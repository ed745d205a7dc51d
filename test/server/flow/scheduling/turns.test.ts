import assert from 'node:assert/strict'
import { Turns } from '../../../../src/server/flow/scheduling/turns.ts'
import { waitOptions } from '../../../flow/waiting.ts'

describe('the turns of pages', () => {
  /** Returns the connections whose pages start at once. No time passes. */
  function started(limit: number, peers: string): string {
    const time = { clock: { monotonicMs: () => 0 }, scheduler: { after: () => ({ cancel() {} }) } }
    const turns = new Turns<string>(waitOptions(time as never), limit)
    let result = ''
    for (const peer of peers) {
      turns.turnOf('docs').wait(peer, { deadlineMs: 10_000 }, () => (result += peer))
    }
    return result
  }

  it('let each other connection start one page while one connection has most of them', () => {
    assert.equal(started(4, 'aaaaabbcdefg'), 'aaaabcde')
  })

  it('keep the limit if no connection has most of them, or the limit is one', () => {
    assert.equal(started(4, 'aabbcd'), 'aabb')
    assert.equal(started(1, 'ab'), 'a')
  })
})
