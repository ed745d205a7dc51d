import assert from 'node:assert/strict'
import { xxh64 } from '@node-rs/xxhash'
import { ByteWriter, MalformedBytes } from '../../src/base/bytes.ts'
import { timestamp, type Key } from '../../src/base/ids.ts'
import { RowCursor, RowTally, writeRow } from '../../src/versions/row-block.ts'
import type { Version } from '../../src/versions/version.ts'

const edited = (incarnation: string): Version => ({
  timestamp: timestamp(6),
  clock: { actors: [`@${incarnation}`, 'ada'], counters: [4, 5], dropped: 1 },
  dot: { actor: 'ada', counter: 5 },
  author: 'ada',
  expiry: timestamp(9),
  value: { type: 'string', value: 'v' },
})

/** Repositories contain these encodings, so they must never change. */
const EDITED = Buffer.from(
  '016b1c' + '06000000000000000609' + '03616461' + '0200040361646105' + '010205' + '010176',
  'hex',
)
const DELETED = Buffer.from('016c09' + '090000000000000007', 'hex')

describe('a row block', () => {
  it('has the same bytes in every cluster', () => {
    for (const incarnation of ['one', 'other']) {
      const writer = new ByteWriter()
      writeRow(writer, 'k' as Key, edited(incarnation), incarnation)
      assert.deepEqual(writer.finish(), EDITED)
    }
  })

  it('shows keys, timestamps, expiry and deletes without decoding', () => {
    const row = new RowCursor(Buffer.concat([EDITED, DELETED]))
    const next = () => row.next() && [row.key, row.timestamp, row.isLiveAt(8), row.isLiveAt(9)]
    assert.deepEqual(next(), ['k', 6, true, false])
    assert.deepEqual([row.version('third'), row.valueBytes()], [edited('third'), 3])
    assert.deepEqual([next(), next()], [['l', 7, false, false], false])
  })

  it('is rejected if it ends inside a row', () => {
    for (let end = 1; end < EDITED.length; end++) {
      assert.throws(() => new RowCursor(EDITED.subarray(0, end)).next(), MalformedBytes)
    }
  })

  it('has totals that depend on neither order nor grouping', () => {
    const sum = BigInt.asUintN(64, xxh64(EDITED) + xxh64(DELETED))
    const totals = { rows: 2, bytes: 43, checksum: sum.toString(16).padStart(16, '0') }
    assert.deepEqual(new RowTally().addBlock(Buffer.concat([EDITED, DELETED])).totals, totals)
    const part = new RowTally().addRow(DELETED).totals
    assert.deepEqual(new RowTally().addTotals(part).addBlock(EDITED).totals, totals)
  })
})
