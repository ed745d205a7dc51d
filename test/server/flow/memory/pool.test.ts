import assert from 'node:assert/strict'
import { partsOf } from '../../../../src/config/memory.ts'
import { EvictingPool, Pool, WaitingPool } from '../../../../src/server/flow/memory/pool.ts'
import {
  bytesInTransit,
  createPools,
  limitPools,
} from '../../../../src/server/flow/memory/pools.ts'
import { manualTime, poolOptions, waitOptions } from '../../../flow/waiting.ts'
import { testPools } from '../../services/intake/support.ts'

describe('a pool', () => {
  it('rejects reservations over the limit, and accepts them again after a release', () => {
    const budget = new Pool(100)
    assert(budget.take(60))
    assert(!budget.take(41))
    assert(budget.take(40))
    budget.release(60)
    assert(budget.take(60))
    assert.equal(budget.usedBytes, 100)
  })

  it('accepts an oversized reservation while nothing else is reserved', () => {
    const budget = new Pool(100)
    assert(budget.take(101))
    assert(!budget.take(1))
    budget.release(101)
    budget.limitTo(0.1)
    assert(budget.take(11))
  })
})

describe('the pools of a node', () => {
  it('borrow only what no other pool has borrowed, and always keep their own bytes', () => {
    const common = { bytes: 50, pools: [] }
    const [first, second] = [new Pool(50, 10, common), new Pool(100, 10, common)]
    assert.deepEqual([first.limit, second.limit], [50, 60])
    assert(first.take(50))
    assert.equal(second.limit, 20)
    first.release(50)
    assert(second.take(60))
    assert.equal(first.limit, 10)
  })

  it('have room for 65,536 watchers at any memory and load', () => {
    for (const memory of [256 << 20, 512 << 20]) {
      const pools = createPools({ memory, ...partsOf(memory) }, poolOptions())
      pools.reads.hold(pools, pools.reads.limit)
      limitPools(pools, 1 / 8)
      let count = 0
      while (pools.watchers.take(1024)) count++
      assert.equal(count, 65_536)
    }
  })

  it('hold at most 247 MiB of the default memory, and less when lowered', () => {
    const totals = [1, 1 / 8].map((share) => {
      const all = testPools()
      limitPools(all, share)
      // The quotas of long polls are parts of `requests`.
      const { watches, listWaits, watchers } = all
      const pools = [...new Set([watchers, ...Object.values(all)])].filter(
        (pool) => pool !== watches && pool !== listWaits,
      )
      for (const pool of pools) {
        if (pool instanceof Pool) pool.force(pool.limit)
        else pool.hold({ peer: '', evict: () => assert.fail() }, pool.limit)
      }
      return Math.round(pools.reduce((sum, pool) => sum + pool.usedBytes, 0) / 2 ** 20)
    })
    assert.deepEqual(totals, [247, 117])
  })

  it('count prepared values as in transit, because their commit copies them', () => {
    const pools = testPools()
    pools.intents.force(1000)
    assert.equal(bytesInTransit(pools), 1000)
  })

  it('admit requests beside idle watches, however much they are lowered', () => {
    const pools = testPools()
    for (const pool of [pools.watches, pools.requests]) pool.force(pools.watches.limit)
    limitPools(pools, 1 / 8)
    assert.equal(bytesInTransit(pools), 0)
    assert(pools.requests.take(4 << 20))
  })
})

describe('a waiting pool', () => {
  it('is empty again after estimates with fractions', () => {
    const pool = new WaitingPool(waitOptions(manualTime()), 100)
    const holders = [0.1, 0.2, 1 / 3].map((bytes) => ({ bytes }))
    for (const holder of holders) pool.hold(holder, holder.bytes)
    assert.equal(pool.used, 3)
    for (const holder of holders) pool.release(holder)
    assert.equal(pool.used, 0)
  })

  it('starts work in order while half of it is free, and skips work that has ended', () => {
    const time = manualTime()
    const pool = new WaitingPool(waitOptions(time), 100)
    const started: number[] = []
    const holders = [0, 1, 2, 3, 4].map((id) => ({ id }))
    for (const holder of holders) {
      const start = (): void => {
        started.push(holder.id)
        pool.hold(holder, 30, 1000 * holder.id)
      }
      if (pool.admits(holder, start)) start()
    }
    assert.deepEqual(started, [0, 1])
    pool.forget(holders[2]!)
    pool.release(holders[0]!)
    time.pass(0)
    assert.deepEqual(started, [0, 1, 3])
    pool.tick(1000)
    time.pass(0)
    assert.deepEqual([started, pool.usedBytes], [[0, 1, 3, 4], 60])
  })
})

describe('an evicting pool', () => {
  let gone: string[]
  let pool: EvictingPool
  const holder = (name: string) => ({ evict: () => void gone.push(name) })

  beforeEach(() => {
    gone = []
    pool = new EvictingPool(100)
  })

  it('evicts a greedy holder, and only when the total exceeds the limit', () => {
    const [modest, greedy, late] = [holder('modest'), holder('greedy'), holder('late')]
    pool.hold(modest, 10)
    pool.hold(greedy, 60)
    pool.hold(greedy, 80)
    assert.deepEqual(gone, [])
    pool.hold(late, 20)
    assert.deepEqual([gone, pool.usedBytes], [['greedy'], 30])
    pool.hold(late, 0)
    assert.equal(pool.usedBytes, 10)
  })

  it('evicts a stalled holder before a larger one that makes progress', () => {
    const active = holder('active')
    pool.hold(holder('stalled'), 20)
    for (const bytes of [80, 0, 80, 0, 80, 90]) pool.hold(active, bytes)
    assert.deepEqual(gone, ['stalled'])
  })

  it('evicts only stalled holders for a lowered limit', () => {
    const [large, stalled] = [holder('large'), holder('stalled')]
    pool.hold(large, 50)
    pool.hold(stalled, 20)
    for (let i = 0; i < 2; i++) pool.evictStalled(1)
    pool.limitTo(1 / 8)
    pool.hold(holder('small'), 1)
    assert.deepEqual(gone, [])
    pool.hold(large, 50, 1)
    pool.evictStalled(2)
    assert.deepEqual([gone, pool.usedBytes], [['stalled'], 51])
  })

  it('spares a holder whose connection makes progress, but not forever', () => {
    const slow = { ...holder('slow'), progress: 0 }
    pool.hold(slow, 50)
    pool.limitTo(1 / 8)
    for (; gone.length === 0; slow.progress++) pool.evictStalled(2)
    assert.equal(slow.progress, 31)
  })

  it('lets a lone holder exceed a lowered limit, but not the full one', () => {
    const lone = holder('lone')
    pool.limitTo(1 / 8)
    pool.hold(lone, 100)
    assert.deepEqual(gone, [])
    pool.hold(lone, 101)
    assert.deepEqual(gone, ['lone'])
  })
})
