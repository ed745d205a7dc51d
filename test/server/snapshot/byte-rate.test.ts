import assert from 'node:assert/strict'
import { ByteRateLimiter } from '../../../src/server/snapshot/byte-rate-limiter.ts'
import { FakeTime } from '../../client/fake-time.ts'

describe('a byte rate limiter', () => {
  let time: FakeTime
  let gone: number[]

  beforeEach(() => {
    time = new FakeTime()
    gone = []
  })

  const send = (rate: ByteRateLimiter, ...sizes: number[]): void => {
    const start = time.monotonicMs()
    for (const size of sizes) void rate.take(size).then(() => gone.push(time.monotonicMs() - start))
  }

  it('releases each request when the time for earlier bytes has elapsed', async () => {
    send(new ByteRateLimiter(time, time, 1_000), 500, 100, 1_000, 1)
    await time.pass(5_000)
    assert.deepEqual(gone, [0, 500, 600, 1_600])
  })

  it('accumulates no burst capacity while idle', async () => {
    const rate = new ByteRateLimiter(time, time, 1_000)
    send(rate, 10)
    await time.pass(60_000)
    gone = []
    send(rate, 1_000, 1_000)
    await time.pass(5_000)
    assert.deepEqual(gone, [0, 1_000])
  })

  it('is unlimited at a rate of 0', async () => {
    send(new ByteRateLimiter(time, time, 0), 1e9, 1e9)
    await time.settle()
    assert.deepEqual(gone, [0, 0])
  })
})
