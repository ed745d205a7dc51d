import assert from 'node:assert/strict'
import { Ticker } from '../../../src/server/context/ticker.ts'
import { FakeTime } from '../../client/fake-time.ts'

const TICK_MS = 50

describe('the ticks of a node', () => {
  let time: FakeTime
  let isCalm: boolean
  /** How many ticks each wake has counted. */
  let counts: number[]
  let late: number[]
  let ticker: Ticker

  beforeEach(() => {
    time = new FakeTime()
    isCalm = true
    counts = []
    late = []
    ticker = new Ticker({
      ...{ clock: time, scheduler: time, tickMs: TICK_MS },
      atOnce: () => (isCalm ? 6 : 1),
      late: (lateMs) => late.push(lateMs),
    })
    ticker.start((count) => counts.push(count))
  })

  afterEach(() => ticker.stop())

  it('come one by one while something goes on', async () => {
    isCalm = false
    await time.pass(4 * TICK_MS)
    assert.deepEqual(counts, [1, 1, 1, 1])
  })

  it('are counted some at a time while all is calm', async () => {
    await time.pass(13 * TICK_MS)
    assert.deepEqual(counts, [1, 6, 6])
    assert.deepEqual(late, [0, 0, 0])
  })

  it('are counted before what comes from outside, as far as they were due', async () => {
    await time.pass(TICK_MS)
    await time.pass(2.5 * TICK_MS)
    ticker.catchUp()
    assert.deepEqual(counts, [1, 2], 'the third is not due')
    ticker.catchUp()
    assert.deepEqual(counts, [1, 2])
    await time.pass(5.5 * TICK_MS)
    assert.deepEqual(counts, [1, 2, 6], 'the next ones count from the last tick on')
  })

  it('come one by one again as soon as something is awake', async () => {
    await time.pass(2 * TICK_MS)
    ticker.catchUp()
    isCalm = false
    ticker.hurry()
    await time.pass(2 * TICK_MS)
    assert.deepEqual(counts, [1, 1, 1, 1])
  })

  it('are awaited for longer as soon as all is calm', async () => {
    isCalm = false
    await time.pass(2.5 * TICK_MS)
    isCalm = true
    ticker.relax()
    await time.pass(6 * TICK_MS)
    assert.deepEqual(counts, [1, 1, 6])
  })

  it('are not lost when a long wait ends', async () => {
    await time.pass(TICK_MS)
    await time.pass(3.5 * TICK_MS)
    isCalm = false
    ticker.hurry()
    await time.pass(1.5 * TICK_MS)
    assert.deepEqual(counts, [1, 4, 1])
  })

  it('may say themselves that it is calm no more', async () => {
    ticker.stop()
    ticker.start((count) => {
      counts.push(count)
      ticker.hurry()
      ticker.catchUp()
      isCalm = false
    })
    await time.pass(3 * TICK_MS)
    assert.deepEqual(counts, [1, 1, 1])
  })

  it('in which the process stood still count little', async () => {
    await time.pass(TICK_MS)
    time.stall(30_000)
    ticker.catchUp()
    ticker.catchUp()
    assert.deepEqual(counts, [1, 6])
  })

  it('say how late they are', async () => {
    time.stall(TICK_MS + 20)
    await time.pass(0)
    assert.deepEqual(late, [20])
  })

  it('end with the node, also where it ends in one of them', async () => {
    ticker.stop()
    ticker.start((count) => {
      counts.push(count)
      ticker.stop()
    })
    await time.pass(TICK_MS)
    assert.equal(time.planned, 0)
    counts = []
    ticker.start((count) => counts.push(count))
    ticker.stop()
    ticker.catchUp()
    ticker.hurry()
    await time.pass(10 * TICK_MS)
    assert.deepEqual(counts, [])
  })
})
