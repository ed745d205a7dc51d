import assert from 'node:assert/strict'
import { Meters } from '../../../../src/metrics/meters.ts'
import { NodeLoad, type LoadLevel } from '../../../../src/server/flow/signals/node-load.ts'
import { EventLoop } from '../../../../src/server/flow/signals/event-loop.ts'

describe('the load of a node', () => {
  let load: NodeLoad
  let loop: EventLoop
  let meters: Meters
  let nowMs: number
  let idleMs: number

  beforeEach(() => {
    nowMs = idleMs = 0
    meters = new Meters()
    const clock = { monotonicMs: () => nowMs }
    loop = new EventLoop(clock, () => idleMs)
    load = new NodeLoad({ clock, meters, loop, holdMs: 2000 })
  })

  function afterSecond(operations: number, lags: number[], slowness = 1): LoadLevel {
    meters.requests.kinds.get.succeeded += operations
    for (const lag of lags) loop.recordTick(lag)
    load.everySecond({ lag: loop.takeLag(), logSlowness: slowness })
    return load.level
  }

  function afterHalfSecond(busyShare: number, refusals: number): LoadLevel {
    nowMs += 500
    idleMs += 500 * (1 - busyShare)
    loop.recordTick(0)
    for (let i = 0; i < refusals; i++) load.recordRefusal()
    return load.level
  }

  it('reports the lag of every tick to its listeners', () => {
    const reported: number[] = []
    loop.onTick((lateMs) => reported.push(lateMs))
    afterSecond(0, [0, 32, 11])
    assert.deepEqual(reported, [0, 32, 11])
  })

  it('is idle with a few operations, however slow the node is, and serving at once', () => {
    assert.equal(afterSecond(5, [30, 30, 30], 10), 'idle')
    meters.requests.kinds.put.succeeded += 20
    assert.equal(load.level, 'serving')
    assert.deepEqual([afterSecond(0, []), afterSecond(0, [])], ['serving', 'idle'])
  })

  it('is strained by event loop lag or a slow disk, but not by a single pause per second', () => {
    assert.equal(afterSecond(1000, [30, 5, 30]), 'strained')
    assert.equal(afterSecond(1000, [5, 5], 4), 'strained')
    assert.equal(afterSecond(1000, [5, 300]), 'serving')
    assert.equal(afterSecond(1000, [300, 5]), 'serving')
  })

  it('is overloaded at once if it lags behind a backlog, but by neither alone', () => {
    load.recordBacklog(1 << 20, 1000)
    load.recordBacklog(100 << 20, 10)
    assert.equal(load.level, 'idle')
    load.recordBacklog(20 << 20, 100)
    assert.equal(load.level, 'overloaded')
  })

  it('is overloaded with many refusals and a busy event loop, and a while longer', () => {
    assert.equal(afterHalfSecond(0.5, 1000), 'idle')
    for (let i = 0; i < 4; i++) assert.equal(afterHalfSecond(1, 25), 'idle')
    assert.equal(afterHalfSecond(1, 40), 'overloaded')
    assert.deepEqual(
      [1, 2, 3, 4].map(() => afterHalfSecond(1, 0)),
      ['overloaded', 'overloaded', 'overloaded', 'idle'],
    )
  })
})
