import assert from 'node:assert/strict'
import { GrowthMeter } from '../../../src/server/control/growth-meter.ts'
import type { KeyspaceUse } from '../../../src/shard/state/usage.ts'
import { KEYSPACE } from '../../shard/replica.ts'

const MINUTE_MS = 60_000

function use(bytes: number, historyBytes: number): KeyspaceUse[] {
  return [{ keyspace: KEYSPACE, keys: 1, bytes, historyBytes }]
}

describe("a keyspace's write rate", () => {
  let meter: GrowthMeter

  beforeEach(() => {
    meter = new GrowthMeter(0)
  })

  it('counts new and overwritten keys, regardless of garbage collection in between', () => {
    meter.record([], use(100, 0), 1_000)
    meter.record(use(100, 0), use(100, 50), 2_000)
    meter.record(use(100, 50), use(100, 0), 3_000)
    meter.record(use(100, 0), use(120, 10), 4_000)
    assert.deepEqual(meter.growth(MINUTE_MS), [{ keyspace: KEYSPACE, bytes: 180, seconds: 60 }])
  })

  it('covers the last ten to twenty minutes', () => {
    meter.record([], use(1_000, 0), MINUTE_MS)
    meter.record(use(1_000, 0), use(1_010, 0), 11 * MINUTE_MS)
    const at = (minute: number) => meter.growth(minute * MINUTE_MS)[0]
    assert.deepEqual(at(19), { keyspace: KEYSPACE, bytes: 1_010, seconds: 19 * 60 })
    assert.equal(at(21)?.bytes, 10)
    assert.equal(at(21)?.seconds, 11 * 60)
    assert.equal(at(60), undefined)
  })
})
