import assert from 'node:assert/strict'
import { Slowness } from '../../../src/server/node/slowness.ts'

describe('the verdict on a latency', () => {
  let slowness: Slowness

  beforeEach(() => (slowness = new Slowness()))

  /** The seconds until the verdict changes; Infinity if it does not in ten minutes. */
  function secondsToChange(ownMs: (second: number) => number, peersMs = 1, excusedMs = 0): number {
    const wasSlow = slowness.verdict !== undefined
    for (let second = 1; second <= 600; second++) {
      slowness.record({ ownMs: ownMs(second), peersMs }, excusedMs)
      if ((slowness.verdict !== undefined) !== wasSlow) return second
    }
    return Infinity
  }
  const steady = (ms: number) => (): number => ms

  it('needs seven slow seconds of ten', () => {
    assert.equal(
      secondsToChange((second) => (second % 10 < 6 ? 400 : 1)),
      Infinity,
    )
    assert.equal(secondsToChange(steady(1)), Infinity)
    assert.equal(
      secondsToChange((second) => (second % 4 === 0 ? 1 : 400)),
      9,
    )
  })

  it("needs over 100 ms of its own, and ten times the peers' latency", () => {
    assert.equal(secondsToChange(steady(100)), Infinity)
    assert.equal(secondsToChange(steady(400), 41), Infinity)
    assert.equal(secondsToChange(steady(400), Infinity), Infinity)
    assert.equal(secondsToChange(steady(400), 1, 300), Infinity)
    assert.equal(secondsToChange(steady(101), 10), 7)
  })

  it('stays near the limit, while the peers are silent, and while slow seconds recur', () => {
    secondsToChange(steady(400))
    assert.equal(secondsToChange(steady(90)), Infinity)
    assert.equal(secondsToChange(steady(400), Infinity), Infinity)
    assert.equal(
      secondsToChange((second) => (second % 10 === 0 ? 400 : 1)),
      Infinity,
    )
    assert.equal(secondsToChange(steady(400), 400), 15)
  })

  it('ends later after each relapse, until the node has been well for long', () => {
    const recovery = (): number => {
      secondsToChange(steady(400))
      return secondsToChange(steady(1))
    }
    assert.deepEqual(Array.from({ length: 7 }, recovery), [15, 30, 60, 120, 240, 480, 480])
    secondsToChange(steady(1))
    assert.equal(recovery(), 15)
  })
})
