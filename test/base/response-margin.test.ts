import assert from 'node:assert/strict'
import { responseMarginMs } from '../../src/base/response-margin.ts'

describe('response margin', () => {
  it('is 5% of the remaining time, clamped to 20 to 250 ms', () => {
    assert.equal(responseMarginMs(1_000), 50)
    assert.equal(responseMarginMs(100), 20)
    assert.equal(responseMarginMs(400), 20)
    assert.equal(responseMarginMs(10_000), 250)
    assert.equal(responseMarginMs(3_600_000), 250)
  })

  it('leaves at least half of a very short timeout for the work', () => {
    assert.equal(responseMarginMs(5), 2.5)
    assert.equal(responseMarginMs(30), 15)
    assert.equal(responseMarginMs(0), 0)
    assert.equal(responseMarginMs(-100), 0)
  })

  it('can be subtracted by each node on the request path', () => {
    const gateway = 1_000 - responseMarginMs(1_000)
    const leader = gateway - responseMarginMs(gateway)
    assert.ok(leader <= gateway - 20 && gateway <= 1_000 - 20)
  })
})
