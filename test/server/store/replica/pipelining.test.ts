import assert from 'node:assert/strict'
import { maxSkewMicros } from '../../../../src/base/clock-skew.ts'
import { nodeId } from '../../../../src/base/ids.ts'
import { RoundTrips } from '../../../../src/server/flow/signals/round-trips.ts'
import { Pipelining } from '../../../../src/server/store/replica/pipelining.ts'
import { operationId, put, write } from '../../../shard/replica.ts'
import { TestLeader } from './test-leader.ts'

const [NEAR, FAR] = [300, 80_000]

/** Submits six writes in separate turns, after these seconds of round trips. */
function leaderAfter(seconds: readonly number[][], idleShare: number): TestLeader {
  const pipelining = new Pipelining()
  const roundTrips = new RoundTrips({ monotonicMs: () => 1_000 })
  for (const second of seconds) {
    for (const [i, micros] of second.entries())
      roundTrips.record(nodeId(i + 1), { echoMicros: 1_000_001 - micros, heldMicros: 0 })
    roundTrips.everySecond()
    pipelining.everySecond(roundTrips.typicalMs, idleShare)
  }
  const led = new TestLeader({ conditions: { pipelining } })
  for (let sequence = 2; sequence < 8; sequence++) {
    led.submit(write(operationId(sequence), put('k', 'new')))
    led.turn()
  }
  return led
}

describe('a leader', () => {
  const cases: [string, number[][], number, number][] = [
    ['on a slow link', [[FAR, FAR]], 0.9, 4],
    ['once a link has stayed slow', [[NEAR], ...Array<number[]>(8).fill([FAR])], 0.9, 4],
    ['while it is short of processor time', [[FAR, FAR]], 0.2, 1],
    ['if a near follower completes the quorum', [[FAR, NEAR]], 0.9, 1],
    ['if busy peers delay most samples', [[FAR], [NEAR], [FAR], [FAR]], 0.9, 1],
    ['without peers', [[]], 0.9, 1],
  ]
  for (const [condition, seconds, idleShare, entries] of cases) {
    it(`keeps ${entries} in flight ${condition}, and batches the rest`, () => {
      const led = leaderAfter(seconds, idleShare)
      assert.equal(led.raft.entries.length, entries)
      led.commit(1)
      led.turn()
      assert.equal(led.raft.entries.at(-1)!.batch.commands.length, 6 - entries)
    })
  }

  it('adds a slow round trip to the read-timestamp bound, within the margin of the skew', () => {
    const leadAt = (roundTrip: number): number => {
      const { batch } = leaderAfter([[roundTrip]], 0).raft.entries[0]!
      return batch.readBound - batch.writeTimestamp
    }
    assert.equal(leadAt(FAR) - leadAt(NEAR), FAR)
    assert(leadAt(500_000) < maxSkewMicros({ clockMaxAheadMicros: 0 }))
  })
})
