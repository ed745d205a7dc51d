import assert from 'node:assert/strict'
import { ResponsePool } from '../../../../src/server/flow/memory/response-pool.ts'
import { manualTime, waitOptions } from '../../../flow/waiting.ts'

const MIB = 2 ** 20

describe('the pool of responses', () => {
  let pool: ResponsePool
  let time: ReturnType<typeof manualTime>
  let events: string[]

  beforeEach(() => {
    time = manualTime()
    pool = new ResponsePool(waitOptions(time), 120 * MIB)
    events = []
  })

  function unsent(peer: string, size: number) {
    const holder = { peer, evict: () => void events.push(`evicted ${peer}`) }
    pool.hold(holder, size * MIB)
    return holder
  }

  function wait(reader: { readonly peer: string }, size: number, deadlineMs = Infinity): void {
    assert(!pool.hasRoom(reader))
    const done = (refusal?: Error): void => {
      if (refusal !== undefined) return
      events.push(reader.peer)
      pool.holdRows(reader, size * MIB)
    }
    pool.wait(reader, { call: { deadlineMs }, done })
  }

  it('keeps room for other connections beside one that hoards', () => {
    unsent('hoarder', 80)
    assert.deepEqual(
      ['hoarder', 'other'].map((peer) => pool.hasRoom({ peer })),
      [false, true],
    )
  })

  it('lets one response at a time exceed it, unless that one stalls', () => {
    function popped(peer: string) {
      const holder = { peer, evict: () => void events.push(`evicted ${peer}`) }
      pool.holdResponse(holder, 129 * MIB, 129 * MIB)
      return holder
    }
    unsent('other', 1)
    pool.hold(popped('first'), 0)
    popped('second')
    assert.deepEqual([events, pool.usedBytes], [[], 130 * MIB])
    popped('third')
    assert.deepEqual(events, ['evicted third'])
    for (let check = 0; check < 3; check++) pool.evictStalled(2)
    assert.deepEqual(events.at(-1), 'evicted second')
  })

  it('gives its turn to a connection that holds a little, among many that hold nothing', () => {
    unsent('many callers', 1)
    const [sent] = ['a', 'b', 'c', 'd', 'e'].map((peer) => unsent(peer, 20))
    for (const peer of ['many callers', 'f', 'g']) wait({ peer }, 20)
    pool.hold(sent!, 0)
    time.pass(0)
    assert.deepEqual(events, ['many callers'])
  })

  it('starts the waiting reads of the connections in turns, and skips those that have ended', () => {
    const full = unsent('full', 100)
    for (const peer of ['a', 'a', 'a', 'b', 'b']) wait({ peer }, 20)
    wait({ peer: 'c' }, 20, 8)
    time.pass(4)
    pool.hold(full, 0)
    time.pass(0)
    assert.deepEqual([events, pool.usedBytes], [['a', 'b', 'a', 'b'], 80 * MIB])
  })

  it('does not keep the gets of a connection behind its scans', () => {
    const full = unsent('full', 100)
    for (const body of ['scan', 'scan', 'scan', 'get'])
      pool.wait({ peer: 'a', body }, { done: () => events.push(body) })
    pool.hold(full, 0)
    time.pass(0)
    assert.deepEqual(events, ['scan', 'get', 'scan', 'scan'])
  })

  it('lets the oldest request grow, when all hold some rows and need more', () => {
    const [oldest, later] = [{ peer: 'oldest' }, { peer: 'later' }]
    for (const reader of [oldest, later]) pool.holdRows(reader, 40 * MIB)
    wait(later, 10)
    assert(pool.hasRoom(oldest))
    pool.holdRows(oldest, 0)
    time.pass(0)
    assert.deepEqual(events, ['later'])
  })

  it('does not keep the further reads of a request behind one that waits for its rows', () => {
    const full = unsent('full', 100)
    const [first, second] = [{ peer: 'a' }, { peer: 'a' }]
    wait(first, 90)
    wait(second, 20)
    wait(first, 100)
    pool.hold(full, 0)
    time.pass(0)
    assert.equal(pool.usedBytes, 100 * MIB)
    pool.holdRows(first, 0)
    time.pass(0)
    assert.equal(pool.usedBytes, 20 * MIB)
  })

  it('evicts no response for the rows of a large read', () => {
    unsent('reading', 70)
    assert(pool.hasRoom({ peer: 'large' }))
    pool.holdRows({ peer: 'large' }, 60 * MIB)
    unsent('reading', 1)
    assert.deepEqual(events, [])
  })

  it('evicts a stalled response only for a read that waits', () => {
    unsent('stalled', 100)
    wait({ peer: 'gone' }, 10, 8)
    time.pass(4)
    for (let i = 0; i < 5; i++) pool.evictStalled(2)
    assert.deepEqual(events, [])
    wait({ peer: 'reader' }, 10)
    pool.evictStalled(2)
    time.pass(0)
    assert.deepEqual(events, ['evicted stalled', 'reader'])
  })
})
