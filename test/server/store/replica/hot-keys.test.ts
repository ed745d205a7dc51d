import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, keyOfText, shardId, timestamp } from '../../../../src/base/ids.ts'
import { crossingCost, loadMiddle } from '../../../../src/placement/scheduler/load-middle.ts'
import { HotKeys } from '../../../../src/server/store/replica/hot-keys.ts'
import { LoadMeter } from '../../../../src/server/store/replica/load-meter.ts'
import { SETTINGS } from './test-leader.ts'

/** The counted keys after this many reads, busiest first. */
function countsAfter(reads: number, keyOf: (i: number) => string) {
  const hotKeys = new HotKeys()
  const meter = new LoadMeter(shardId(1), () => SETTINGS, hotKeys)
  for (let i = 0; i < reads; i++) {
    const keys = [keyOfText(keyOf(i))]
    meter.read({ kind: 'get', keyspace: DEFAULT_KEYSPACE, keys, at: timestamp(0) })
  }
  return hotKeys.counts.sort((a, b) => b.requests - a.requests)
}

describe('hot key sampling', () => {
  it('counts a few requests exactly', () => {
    const counts = countsAfter(5, (i) => (i < 3 ? 'a' : 'b'))
    assert.deepEqual(
      counts.map(({ key, requests }) => [key, requests]),
      [
        ['a', 3],
        ['b', 2],
      ],
    )
  })

  it('finds a key with 5% of the requests among 200,000 others, in bounded memory', () => {
    const counts = countsAfter(200_000, (i) => (i % 20 === 0 ? 'hot' : `key-${i}`))
    const { key, requests } = counts[0]!
    assert.equal(key, 'hot')
    assert.ok(requests > 8_000 && requests < 12_000, `${requests} instead of 10,000`)
    assert.ok(counts.length <= 512, `${counts.length} keys`)
  })

  it('favors no key of a client that cycles through several', () => {
    for (const cycle of [2, 8, 32, 63]) {
      const { requests } = countsAfter(100_000, (i) => `key-${i % cycle}`)[0]!
      assert.ok(requests < (1.6 * 100_000) / cycle, `${requests} in a cycle of ${cycle}`)
    }
  })
})

describe('the sampled tokens of a shard', () => {
  it('include scans and queries of one partition, so that their load can be split', () => {
    const meter = new LoadMeter(shardId(1), () => SETTINGS, new HotKeys())
    meter.read({ kind: 'scan', token: 0 })
    meter.read({ kind: 'scan', token: undefined })
    meter.read({ kind: 'ordered', ranges: [{ start: 7, end: 8 }] })
    meter.read({ kind: 'ordered', ranges: [{ start: 9, end: 900 }] })
    assert.deepEqual(
      meter.samples.map(({ tokens }) => tokens),
      [[0], [], [7], []],
    )
  })

  it('show that a split doubles the work of transfers, unless their keys share a tag', () => {
    const [untagged, tagged] = [(i, side) => `${side}${i}`, (i, side) => `{${i}}${side}`].map(
      (keyOf) => {
        const meter = new LoadMeter(shardId(1), () => SETTINGS, new HotKeys())
        for (let i = 0; i < 5000; i++) {
          const keys = ['from', 'to'].map((side) => keyOfText(keyOf(i, side)))
          const reads = keys.map((key) => ({ keyspace: DEFAULT_KEYSPACE, key }))
          for (const key of keys)
            meter.read({ kind: 'get', keyspace: DEFAULT_KEYSPACE, keys: [key] })
          meter.command({
            kind: 'transact',
            reads,
            ranges: [],
            compares: [],
            then: reads,
            otherwise: [],
          })
        }
        return crossingCost(meter.samples, loadMiddle(meter.samples)!)
      },
    )
    assert.ok(untagged! > 1, `${untagged}`)
    assert.equal(tagged, 0)
  })
})
