import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, keyOfText, timestamp } from '../../../../../src/base/ids.ts'
import { validInterval } from '../../../../../src/server/store/replica/read/valid-interval.ts'
import type { ReadRow } from '../../../../../src/shard/messages/request.ts'

describe('the interval in which rows are valid', () => {
  const machine = { readBound: timestamp(50), gcPoint: () => timestamp(20) }
  const rules = { id: DEFAULT_KEYSPACE }
  const row = (written: number, expiry = 0): ReadRow => ({
    key: keyOfText('k'),
    timestamp: timestamp(written),
    expiry: timestamp(expiry),
    value: undefined,
    author: '',
    context: new Uint8Array(),
  })

  it('ends at the bound or at the read timestamp, whichever is less', () => {
    assert.deepEqual(
      [40, 60].map((at) => validInterval(machine, rules, [row(5)], at).until),
      [40, 50],
    )
  })

  it('starts at the last write or expiry, or at the GC point for a key without a version', () => {
    const reads = [[row(7), row(5)], [row(5, 30)], [row(0)]]
    assert.deepEqual(
      reads.map((rows) => validInterval(machine, rules, rows, 60).from),
      [7, 30, 20],
    )
  })

  it('starts no earlier than the publication of a restored keyspace', () => {
    assert.equal(
      validInterval(machine, { ...rules, readableFrom: timestamp(55) }, [row(5)], 60).from,
      55,
    )
  })
})
