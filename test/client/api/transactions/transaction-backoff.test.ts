import assert from 'node:assert/strict'
import { SeededRandom } from '../../../../src/base/random.ts'
import { pauseAfterLossMs } from '../../../../src/client/api/transactions/transaction-backoff.ts'

describe('client: backoff after a transaction loses', () => {
  const random = new SeededRandom(1)

  /** The minimum and maximum of many samples. */
  function bounds(attempt: number, tookMs: number): [number, number] {
    const pauses = Array.from({ length: 500 }, () => pauseAfterLossMs(attempt, tookMs, random))
    return [Math.min(...pauses), Math.max(...pauses)]
  }

  it('starts near the duration of the lost attempt, is jittered, and doubles', () => {
    for (const attempt of [1, 2, 3]) {
      const full = 40 * 2 ** (attempt - 1)
      const [least, greatest] = bounds(attempt, 40)
      assert.ok(least >= full / 2 && greatest <= full, `${least} to ${greatest}`)
      assert.ok(greatest - least > full / 4)
    }
  })

  it('is short after a fast attempt, and capped after a slow one or many attempts', () => {
    assert.ok(bounds(1, 0)[1] <= 2)
    assert.ok(bounds(1, 60_000)[1] <= 100)
    assert.ok(bounds(40, 60_000)[1] <= 500)
  })
})
