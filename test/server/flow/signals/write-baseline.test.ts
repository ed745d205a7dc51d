import assert from 'node:assert/strict'
import { Meters } from '../../../../src/metrics/meters.ts'
import { WriteBaseline } from '../../../../src/server/flow/signals/write-baseline.ts'

describe('log write latency', () => {
  let times: WriteBaseline
  let meters: Meters

  beforeEach(() => {
    meters = new Meters()
    times = new WriteBaseline(meters.logWrites)
  })

  function second(...writesMs: number[]): number {
    for (const ms of writesMs) meters.logWrites.observe(ms)
    return times.takeSlowness()
  }

  const minute = (ms: number) => Array.from({ length: 60 }, () => second(ms))

  it('is compared with that of the last hour', () => {
    minute(2)
    assert.equal(second(2, 4), 1.5)
    assert.equal(second(20), 10)
  })

  it('shows no slowdown before there is a baseline', () => {
    assert.equal(second(100), 1)
    assert.equal(second(), 1)
  })

  it('becomes the baseline if it lasts, but not after a few slow minutes', () => {
    for (let i = 0; i < 5; i++) minute(2)
    minute(50)
    assert.equal(second(2), 1)
    for (let i = 0; i < 60; i++) minute(50)
    assert.equal(second(50), 1)
  })
})
