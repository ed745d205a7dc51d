import assert from 'node:assert/strict'
import { nodeId } from '../../../../src/base/ids.ts'
import { RoundTrips } from '../../../../src/server/flow/signals/round-trips.ts'

describe('the round trips to a peer', () => {
  const PEER = nodeId(2)
  let trips: RoundTrips

  beforeEach(() => (trips = new RoundTrips({ monotonicMs: () => 10_000 })))

  function echo(sentMs: number, heldMs = 0): void {
    trips.record(PEER, { echoMicros: 1000 * sentMs + 1, heldMicros: 1000 * heldMs })
  }

  it('omit the time for which the peer held the echo, and include long ones', () => {
    for (const ms of [3, 2_000, 900]) echo(9_950 - ms, 50)
    assert.deepEqual(
      [trips.latestMs(PEER), trips.medianMs(PEER), trips.leastMs(PEER)],
      [900, 900, 3],
    )
  })

  it('ignore an echo of an earlier process, or from before a suspend', () => {
    echo(9_920)
    echo(500_000)
    echo(9_900, 60_000)
    assert.deepEqual([trips.latestMs(PEER), trips.leastMs(PEER)], [80, 80])
  })

  it('no longer count once the peer is silent', () => {
    echo(9_920)
    trips.everySecond()
    assert.deepEqual([trips.typicalMs, trips.farthestMs], [80, 80])
    for (let i = 0; i < 8; i++) trips.everySecond()
    assert.deepEqual([trips.typicalMs, trips.farthestMs, trips.latestMs(PEER)], [0, 0, undefined])
  })
})
