import assert from 'node:assert/strict'
import { Ticker } from '../../../../src/server/common/context/ticker.ts'
import { FakeTime } from '../../../client/fake-time.ts'

const TICK_MS = 50

describe('the ticker', () => {
  let time: FakeTime
  let isIdle: boolean
  /** The number of ticks delivered at each wakeup. */
  let counts: number[]
  let late: number[]
  let ticker: Ticker

  beforeEach(() => {
    time = new FakeTime()
    isIdle = true
    counts = []
    late = []
    ticker = new Ticker({
      clock: time,
      scheduler: time,
      tickMs: TICK_MS,
      ticksPerWakeup: () => (isIdle ? 6 : 1),
      onLag: (lateMs) => late.push(lateMs),
    })
    ticker.start((count) => counts.push(count))
  })

  afterEach(() => ticker.stop())

  it('delivers ticks one at a time while the node is active', async () => {
    isIdle = false
    await time.pass(4 * TICK_MS)
    assert.deepEqual(counts, [1, 1, 1, 1])
  })

  it('coalesces ticks while the node is idle', async () => {
    await time.pass(13 * TICK_MS)
    assert.deepEqual(counts, [1, 6, 6])
    assert.deepEqual(late, [0, 0, 0])
  })

  it('delivers the ticks that are due before an external event', async () => {
    await time.pass(TICK_MS)
    await time.pass(2.5 * TICK_MS)
    ticker.catchUp()
    assert.deepEqual(counts, [1, 2], 'the third is not due')
    ticker.catchUp()
    assert.deepEqual(counts, [1, 2])
    await time.pass(5.5 * TICK_MS)
    assert.deepEqual(counts, [1, 2, 6], 'the next ones count from the last tick on')
  })

  it('stops coalescing as soon as the node becomes active', async () => {
    await time.pass(2 * TICK_MS)
    ticker.catchUp()
    isIdle = false
    ticker.expedite()
    await time.pass(2 * TICK_MS)
    assert.deepEqual(counts, [1, 1, 1, 1])
  })

  it('extends the wait as soon as the node becomes idle', async () => {
    isIdle = false
    await time.pass(2.5 * TICK_MS)
    isIdle = true
    ticker.extendWait()
    await time.pass(6 * TICK_MS)
    assert.deepEqual(counts, [1, 1, 6])
  })

  it('loses no ticks when a long wait is cut short', async () => {
    await time.pass(TICK_MS)
    await time.pass(3.5 * TICK_MS)
    isIdle = false
    ticker.expedite()
    await time.pass(1.5 * TICK_MS)
    assert.deepEqual(counts, [1, 4, 1])
  })

  it('stops coalescing if a tick itself makes the node active', async () => {
    ticker.stop()
    ticker.start((count) => {
      counts.push(count)
      ticker.expedite()
      ticker.catchUp()
      isIdle = false
    })
    await time.pass(3 * TICK_MS)
    assert.deepEqual(counts, [1, 1, 1])
  })

  it('counts only a few ticks for a pause of the process', async () => {
    await time.pass(TICK_MS)
    time.stall(30_000)
    ticker.catchUp()
    ticker.catchUp()
    assert.deepEqual(counts, [1, 6])
  })

  it('reports the event loop lag', async () => {
    time.stall(TICK_MS + 20)
    await time.pass(0)
    assert.deepEqual(late, [20])
  })

  it('delivers no ticks after stop, even if stopped during a tick', async () => {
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
    ticker.expedite()
    await time.pass(10 * TICK_MS)
    assert.deepEqual(counts, [])
  })
})
