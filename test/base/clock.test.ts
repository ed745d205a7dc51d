import assert from 'node:assert/strict'
import sinon from 'sinon'
import { systemScheduler, EndOfTurnQueue } from '../../src/base/clock.ts'

describe('end-of-turn queue', () => {
  let turns: (() => void)[]
  let end: EndOfTurnQueue
  let ran: string[]

  beforeEach(() => {
    turns = []
    ran = []
    end = new EndOfTurnQueue((run) => turns.push(run))
  })

  const record = (name: string) => () => void ran.push(name)

  function nextTurn(): string[] {
    for (const step of turns.splice(0, 2)) step()
    return ran.splice(0)
  }

  it('runs work before flushes, regardless of scheduling order', () => {
    end.addFlush(record('flush'))
    end.addWork(record('one'))
    end.addWork(record('two'))
    assert.deepEqual(nextTurn(), ['one', 'two', 'flush'])
    assert.deepEqual(turns, [], 'nothing is left')
  })

  it('runs a flush in the same turn as the work that scheduled it', () => {
    end.addWork(() => {
      ran.push('work')
      end.addFlush(record('flush'))
    })
    assert.deepEqual(nextTurn(), ['work', 'flush'])
  })

  it('defers work scheduled by other work to the next turn', () => {
    end.addWork(() => end.addWork(record('later')))
    end.addFlush(record('flush'))
    assert.deepEqual(nextTurn(), ['flush'])
    assert.deepEqual(nextTurn(), ['later'])
  })

  it('defers callbacks scheduled by a flush to the next turn', () => {
    end.addFlush(() => {
      end.addWork(record('work'))
      end.addFlush(record('flush'))
    })
    assert.deepEqual(nextTurn(), [])
    assert.deepEqual(nextTurn(), ['work', 'flush'])
  })

  it('runs the remaining callbacks in the next turn if one throws', () => {
    end.addWork(() => assert.fail('broken'))
    end.addWork(record('work'))
    end.addFlush(record('flush'))
    assert.throws(turns.shift()!, /broken/)
    turns.shift()!()
    assert.deepEqual(nextTurn(), ['flush', 'work'])
    assert.deepEqual(turns, [])
  })

  it('flushes in the same turn what the promises that its work settles have added', async () => {
    const promise = new Promise<void>((resolve) => systemScheduler.endOfTurn(resolve))
    void promise.then(() => systemScheduler.afterTurn(record('flush')))
    await new Promise((done) => setImmediate(done))
    assert.deepEqual(ran, ['flush'])
  })

  it('runs after pending events with the system scheduler', async () => {
    systemScheduler.afterTurn(record('flush'))
    systemScheduler.endOfTurn(record('work'))
    await Promise.resolve().then(record('event'))
    assert.deepEqual(ran, ['event'])
    await new Promise((resolve) => setImmediate(resolve))
    assert.deepEqual(ran, ['event', 'work', 'flush'])
  })
})

describe('a timer that is already overdue', () => {
  afterEach(() => sinon.restore())

  it('does not pass a negative delay to Node.js', () => {
    const spy = sinon.spy(globalThis, 'setTimeout')
    systemScheduler.after(-12, () => undefined).cancel()
    assert.equal(spy.firstCall.args[1], 0)
  })
})

describe('periodic timers', () => {
  let time: sinon.SinonFakeTimers

  beforeEach(() => {
    time = sinon.useFakeTimers({ now: 0, toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  })

  afterEach(() => {
    time.restore()
  })

  it('fire together if they have the same interval, regardless of start time', () => {
    const runs: string[] = []
    const record = (name: string) => () => runs.push(`${name} ${performance.now()}`)
    const early = systemScheduler.every(1000, record('early'))
    time.tick(400)
    const late = systemScheduler.every(1000, record('late'))
    time.tick(1700)
    assert.deepEqual(runs, ['early 1000', 'late 1000', 'early 2000', 'late 2000'])
    early.cancel()
    time.tick(1000)
    late.cancel()
    time.tick(1000)
    assert.deepEqual(runs.slice(4), ['late 3000'])
  })

  it('stop when canceled from their own callback', () => {
    const run = sinon.fake(() => timer.cancel())
    const timer = systemScheduler.every(1000, run)
    time.tick(5000)
    assert.equal(run.callCount, 1)
  })
})
