import assert from 'node:assert/strict'
import { nodeId } from '../../../../src/base/ids.ts'
import type { RaftEnvelope } from '../../../../src/net/peer/transport.ts'
import { LinkCheck } from '../../../../src/server/common/peers/link-check.ts'

describe('the check of a link', () => {
  let check: LinkCheck
  let latest: { roundTripMs: number; sentMs: number } | undefined
  let nowMs: number
  let sent: number[]

  beforeEach(() => {
    ;[nowMs, sent, latest] = [0, [], { roundTripMs: 900, sentMs: -900 }]
    check = new LinkCheck({
      clock: { monotonicMs: () => nowMs },
      latencies: { latestOfQuorum: () => latest },
      send: (_to, { message }) => sent.push(message.index),
    })
    check.start((ms) => ms > 100)
  })

  const holds = (index: number): boolean =>
    check.holds(nodeId(2), { message: { index, entries: [] } } as unknown as RaftEnvelope)

  /** Returns how many appends have left after each tick. */
  function tick(count: number): number[] {
    return Array.from({ length: count }, () => {
      nowMs += 50
      check.tick()
      return sent.length
    })
  }

  it('releases the appends in order, over half the time for which it held them', () => {
    for (let index = 0; index < 7; index++) assert(holds(index))
    tick(7)
    latest = { roundTripMs: 2, sentMs: nowMs }
    assert.deepEqual([tick(1), holds(7), tick(4)], [[0], true, [2, 4, 6, 8]])
    assert.deepEqual(sent, [0, 1, 2, 3, 4, 5, 6, 7])
    assert.deepEqual([holds(8), check.everySecond()], [false, 'backlog'])
  })

  it('finds the link slow only by heartbeats that were sent after the queue had drained', () => {
    tick(100)
    for (let trip = 0; trip < 3; trip++) {
      assert.equal(check.everySecond(), undefined)
      latest = { roundTripMs: 300, sentMs: nowMs }
      tick(6)
    }
    assert.equal(check.everySecond(), 'slow')
  })

  it('ends without a result when the quorum is lost', () => {
    holds(0)
    latest = undefined
    assert.deepEqual([tick(2), holds(1), check.everySecond()], [[0, 1], false, undefined])
  })
})
