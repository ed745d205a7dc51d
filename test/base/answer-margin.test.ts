import assert from 'node:assert/strict'
import { answerMarginMs } from '../../src/base/answer-margin.ts'

describe('response margin', () => {
  it('is 5% of the remaining time, clamped to 20 to 250 ms', () => {
    assert.equal(answerMarginMs(1_000), 50)
    assert.equal(answerMarginMs(100), 20)
    assert.equal(answerMarginMs(400), 20)
    assert.equal(answerMarginMs(10_000), 250)
    assert.equal(answerMarginMs(3_600_000), 250)
  })

  it('leaves at least half of a very short timeout for the work', () => {
    assert.equal(answerMarginMs(5), 2.5)
    assert.equal(answerMarginMs(30), 15)
    assert.equal(answerMarginMs(0), 0)
    assert.equal(answerMarginMs(-100), 0)
  })

  it('can be subtracted by each node on the request path', () => {
    const gateway = 1_000 - answerMarginMs(1_000)
    const leader = gateway - answerMarginMs(gateway)
    assert.ok(leader <= gateway - 20 && gateway <= 1_000 - 20)
  })
})
