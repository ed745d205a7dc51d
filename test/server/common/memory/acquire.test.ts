import assert from 'node:assert/strict'
import sinon from 'sinon'
import { systemClock, systemScheduler } from '../../../../src/base/clock.ts'
import { runInScope, type MemoryQueue } from '../../../../src/base/request-scope.ts'
import { acquire } from '../../../../src/server/common/memory/acquire.ts'
import { WaitingPool } from '../../../../src/server/common/memory/pool.ts'

const TIME = { clock: systemClock, scheduler: systemScheduler }

describe('a wait for memory', () => {
  let clock: sinon.SinonFakeTimers
  let pool: WaitingPool
  let events: string[]

  beforeEach(() => {
    clock = sinon.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
    pool = new WaitingPool(1)
    pool.hold(pool, 1)
    events = []
  })

  afterEach(() => clock.restore())

  function wait(call: Parameters<typeof acquire>[2], queue: MemoryQueue = pool.queue): () => void {
    return acquire(queue, TIME, call, (refusal) => {
      events.push(`${refusal?.code ?? 'started'} at ${clock.now}`)
    })
  }

  it('ends in its turn, or with OVERLOADED after half of the time of its call', () => {
    clock.tick(200)
    for (const deadlineMs of [300, 1000, 2000, Infinity]) wait({ startMs: 0, deadlineMs })
    wait({ deadlineMs: 1000 })
    clock.tick(700)
    pool.release(pool)
    const refusals = [200, 500, 600].map((ms) => `OVERLOADED at ${ms}`)
    assert.deepEqual(events, [...refusals, 'started at 900', 'started at 900'])
    assert.equal(clock.countTimers(), 0)
  })

  it('leaves the queue once refused or canceled, and ignores a turn that is on its way', () => {
    const leave = sinon.spy()
    const queue = sinon.spy<MemoryQueue>(() => leave)
    wait({ deadlineMs: 100 }, queue)
    wait({ deadlineMs: 200 }, queue)()
    clock.tick(200)
    for (const [start] of queue.args) start()
    assert.deepEqual([events, leave.callCount], [['OVERLOADED at 50'], 2])
  })

  it('fails only its own request by an exception', () => {
    const scope = { commandSent: () => undefined, failed: () => void events.push('failed') }
    runInScope(scope, () => acquire(pool.queue, TIME, { deadlineMs: 100 }, () => assert.fail()))
    wait({ deadlineMs: 100 })
    pool.release(pool)
    assert.deepEqual(events, ['failed', 'started at 0'])
  })
})
