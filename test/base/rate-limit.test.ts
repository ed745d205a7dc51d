import assert from 'node:assert/strict'
import { RateLimit } from '../../src/base/rate-limit.ts'
import { sleep } from '../../src/base/sleep.ts'
import { FakeTime } from '../client/fake-time.ts'

describe('a rate limit', () => {
  let time: FakeTime
  let gone: number[]

  beforeEach(() => {
    time = new FakeTime()
    gone = []
  })

  const limitOf = (perSecond) => new RateLimit(time, (ms) => sleep(time, ms), perSecond)
  const send = (rate: RateLimit, ...sizes: number[]): void => {
    const start = time.monotonicMs()
    for (const size of sizes) void rate.take(size).then(() => gone.push(time.monotonicMs() - start))
  }

  it('releases each request when the time for its own and earlier bytes has elapsed', async () => {
    send(limitOf(1_000), 500, 100, 1_000, 1)
    await time.pass(5_000)
    assert.deepEqual(gone, [500, 600, 1_600, 1_601])
  })

  it('accumulates no burst capacity while idle', async () => {
    const rate = limitOf(1_000)
    send(rate, 10)
    await time.pass(60_000)
    gone = []
    send(rate, 1_000, 1_000)
    await time.pass(5_000)
    assert.deepEqual(gone, [0, 1_000])
  })

  it('is unlimited at a rate of 0', async () => {
    send(limitOf(0), 1e9, 1e9)
    await time.settle()
    assert.deepEqual(gone, [0, 0])
  })
})
