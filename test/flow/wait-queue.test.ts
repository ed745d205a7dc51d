import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { currentScope, runInScope } from '../../src/flow/request-scope.ts'
import { WaitQueue } from '../../src/flow/wait-queue.ts'
import type { TimedCall, Waiter } from '../../src/flow/waiter.ts'
import { runs } from '../properties.ts'
import { manualTime, waitOptions } from './waiting.ts'

describe('a wait queue', () => {
  let time: ReturnType<typeof manualTime>
  let options: ReturnType<typeof waitOptions>
  let queue: WaitQueue
  let room: number
  let events: string[]

  beforeEach(() => {
    time = manualTime()
    options = waitOptions(time)
    queue = new WaitQueue(options, () => room > 0)
    room = 0
    events = []
  })

  function wait(call: TimedCall): Waiter {
    const done = (refusal?: { code: string }): void => {
      if (refusal === undefined) room--
      events.push(`${refusal?.code ?? 'started'} at ${time.clock.monotonicMs()}`)
    }
    const waiter = { call, done }
    queue.add(waiter)
    return waiter
  }

  function free(count: number): void {
    room += count
    queue.wake()
  }

  it('ends a wait in its turn, or with OVERLOADED after half of the time of its call', () => {
    time.pass(200)
    for (const deadlineMs of [300, 1000, 2000, Infinity]) wait({ startMs: 0, deadlineMs })
    wait({ deadlineMs: 1000 })
    time.pass(700)
    free(5)
    time.pass(0)
    const refusals = [200, 500, 600].map((ms) => `OVERLOADED at ${ms}`)
    assert.deepEqual(events, [...refusals, 'started at 900', 'started at 900'])
    assert.deepEqual([time.tasks.size, options.limit.waits, options.limit.refusals], [0, 5, 3])
  })

  it('does not start a waiter that was refused or deleted, even if its turn is on its way', () => {
    wait({ deadlineMs: 200 })
    const deleted = wait({ deadlineMs: 1000 })
    time.pass(200)
    free(2)
    queue.delete(deleted)
    time.pass(1000)
    assert.deepEqual([events, queue.size], [['OVERLOADED at 100'], 0])
  })

  it('starts a waiter in its own scope after the turn, and fails only it by an exception', () => {
    const scopeOf = (name: string) => ({ commandSent() {}, failed: () => void events.push(name) })
    const [failing, releasing] = [scopeOf('failed'), scopeOf('the releasing request failed')]
    runInScope(failing, () => queue.add({ done: () => assert.notEqual(currentScope(), failing) }))
    wait({ deadlineMs: 100 })
    runInScope(releasing, () => free(1))
    assert.deepEqual(events, [])
    time.pass(0)
    assert.deepEqual(events, ['failed', 'started at 0'])
  })

  it('claims room for a waiter even if nothing has announced it', () => {
    wait({ deadlineMs: Infinity })
    assert.equal(queue.isClaimed(), false)
    room = 2
    assert.equal(queue.isClaimed(), true)
    time.pass(0)
    assert.deepEqual([events, queue.isClaimed()], [['started at 0'], false])
  })
})

describe('a wait queue under any sequence of events', () => {
  const CONNECTIONS = 4
  const step = fc.oneof(
    {
      weight: 5,
      arbitrary: fc.record({
        kind: fc.constant('arrive'),
        connection: fc.nat(CONNECTIONS - 1),
        size: fc.integer({ min: 0, max: 3 }),
        timeoutMs: fc.oneof(fc.integer({ min: -10, max: 400 }), fc.constant(Infinity)),
      }),
    },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('finish'), pick: fc.nat() }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('delete'), pick: fc.nat() }) },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('pass'), ms: fc.nat(60) }) },
  )

  interface Request extends Waiter {
    readonly connection: number
    readonly size: number
    readonly dueMs: number
    readonly ends: string[]
    seenMs?: number
  }

  /** A limit of three units, and requests that record what happens to them. */
  function rig() {
    const time = manualTime()
    const options = waitOptions(time)
    const all: Request[] = []
    const running: Request[] = []
    const fits = ({ size }: Request) => running.reduce((sum, each) => sum + each.size, size) <= 3
    const queue = new WaitQueue<Request>(options, fits)
    const waiting = () => all.filter(({ ends }) => ends.length === 0)
    const firstOf = (connection: number) => waiting().find((it) => it.connection === connection)
    const arrive = (connection: number, size: number, timeoutMs: number) => {
      const startMs = time.clock.monotonicMs()
      const request: Request = {
        connection,
        size,
        dueMs: startMs + timeoutMs / 2,
        call: { deadlineMs: startMs + timeoutMs },
        ends: [],
        done(refusal?: Error) {
          if (refusal === undefined) {
            assert.equal(firstOf(connection), request, 'it overtook an earlier one')
            assert(fits(request), 'it started without room')
            running.push(request)
          } else assert(time.clock.monotonicMs() >= request.dueMs, 'it was refused early')
          request.ends.push(refusal === undefined ? 'started' : 'refused')
        },
      }
      all.push(request)
      if (!queue.has(connection) && fits(request) && !queue.isClaimed()) request.done()
      else queue.add(request, connection)
      return request
    }
    const finish = (pick: number) => {
      running.splice(pick % Math.max(1, running.length), 1)
      queue.wake()
    }
    return { time, options, all, running, queue, fits, waiting, firstOf, arrive, finish }
  }

  it('ends each waiter once and in order, and leaves none waiting while it has room', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
        const { time, options, all, queue, fits, waiting, firstOf, arrive, finish } = rig()
        const pass = (ms: number) => {
          time.pass(ms)
          for (const each of waiting()) {
            assert(firstOf(each.connection) !== each || !fits(each), 'it waits beside room')
            // Deadlines are rounded up to 4 ms.
            assert(time.clock.monotonicMs() < Math.max(each.dueMs, each.seenMs ?? Infinity) + 8)
            each.seenMs ??= time.clock.monotonicMs()
          }
          assert.equal(queue.size, waiting().length)
        }
        for (const next of steps) {
          if (next.kind === 'arrive') arrive(next.connection, next.size, next.timeoutMs)
          else if (next.kind === 'finish') finish(next.pick)
          else if (next.kind === 'pass') pass(next.ms)
          else if (all.length > 0) {
            const request = all[next.pick % all.length]!
            if (request.ends.length === 0) request.ends.push('deleted')
            queue.delete(request)
          }
        }
        for (let left = all.length; left >= 0; left--) {
          finish(0)
          pass(0)
        }
        assert.deepEqual([queue.size, time.tasks.size], [0, 0])
        assert(all.every(({ ends }) => ends.length === 1))
        assert.equal(options.limit.refusals, all.filter(({ ends }) => ends[0] === 'refused').length)
      }),
      runs(300),
    )
  })

  it('starves no waiter, however many requests arrive later', async () => {
    const connections = fc.array(fc.nat(CONNECTIONS - 1), { minLength: 1, maxLength: 20 })
    await fc.assert(
      fc.property(connections, connections, (earlier, flood) => {
        const { time, arrive, finish, waiting } = rig()
        const early = earlier.map((connection) => arrive(connection, 3, Infinity))
        for (const request of early) {
          // Every second start is that of the next connection in a round robin.
          for (let starts = 0; request.ends.length === 0; starts++) {
            assert(starts < 2 * CONNECTIONS, `${waiting().length} wait`)
            finish(0)
            for (const connection of flood) arrive(connection, 3, Infinity)
            time.pass(0)
          }
        }
      }),
      runs(100),
    )
  })
})
