import assert from 'node:assert/strict'
import sinon from 'sinon'
import { systemClock } from '../../../src/base/clock.ts'
import { connect } from '../../../src/client/api/connection/connect.ts'
import { ElapsedClock } from '../../../src/client/dispatch/elapsed-clock.ts'
import { useGrpcNodes } from '../grpc-node.ts'

const HOUR_MS = 3_600_000

describe('client: cluster time across a suspend', () => {
  const { start, closing } = useGrpcNodes()
  afterEach(() => sinon.restore())

  it('includes every suspend, and no step of the wall clock', () => {
    const now = { monotonic: 5, wall: 1e12, uptime: 77_000 }
    const clock = new ElapsedClock(
      { monotonicMs: () => now.monotonic, wallMicros: () => now.wall * 1000 },
      () => now.uptime,
    )
    const gain = (ranMs: number, suspendedMs: number, stepMs: number): number => {
      const before = clock.monotonicMs()
      now.monotonic += ranMs
      now.uptime += ranMs + suspendedMs
      now.wall += ranMs + suspendedMs + stepMs
      return clock.monotonicMs() - before
    }
    assert.equal(gain(10, HOUR_MS, 0), HOUR_MS + 10)
    assert.equal(gain(10, 0, 9000 * HOUR_MS), 10)
    assert.equal(gain(10, 0, -HOUR_MS), 10)
    assert.equal(gain(10, HOUR_MS, HOUR_MS), HOUR_MS + 10)
    assert.equal(gain(0, 600, 0) + gain(0, 600, 0), 1200)
  })

  it('is correct before the next reading from a node', async () => {
    const node = await start('own')
    const monotonicMs = systemClock.monotonicMs.bind(systemClock)
    let suspendedMs = 0
    sinon.stub(systemClock, 'monotonicMs').callsFake(() => monotonicMs() - suspendedMs)
    const { clusterClock } = closing(await connect([node.address])).dispatcher
    const before = clusterClock.now()
    // As after a suspend, the monotonic clock is behind both the wall clock and the uptime.
    suspendedMs = HOUR_MS
    assert.ok(clusterClock.now() > before - (HOUR_MS / 2) * 1000)
  })
})
