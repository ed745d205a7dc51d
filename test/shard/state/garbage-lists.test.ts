import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { keyOfText, timestamp, token } from '../../../src/base/ids.ts'
import {
  decodeGarbageList,
  ListWriter,
  partOfGarbageList,
} from '../../../src/shard/state/garbage-lists.ts'
import { HeadEntry } from '../../../src/shard/state/head-entry.ts'
import { holds } from '../../versions/support.ts'
import { KEYSPACE } from '../replica.ts'

const aRow = fc.record({
  kind: fc.constantFrom('history' as const, 'pointer' as const),
  token: fc.nat(9).map(token),
  key: fc.string({ unit: 'binary', minLength: 1, maxLength: 100, size: 'max' }).map(keyOfText),
  timestamp: fc.maxSafeNat().map(timestamp),
})

describe('the part of a garbage list', () => {
  it('has the rows whose tokens are in the range, and is undefined without any', async () => {
    const rowsAndRange = [fc.array(aRow, { minLength: 1 }), fc.nat(9), fc.nat(10)] as const
    await holds(
      fc.property(...rowsAndRange, (rows, start, end) => {
        const writer = new ListWriter()
        for (const row of rows) {
          const entry = new HeadEntry({ ...row, keyspace: KEYSPACE }, 'x')
          writer.history(row.kind, entry, row.timestamp, row.timestamp)
        }
        const [list] = writer.lists()
        const part = partOfGarbageList(list!.bytes, { start, end })
        const expected = rows.filter((row) => row.token >= start && row.token < end)
        assert.equal(part === undefined, expected.length === 0)
        assert.deepEqual(
          part ? decodeGarbageList(part) : [],
          expected.map((row) => ({ ...row })),
        )
      }),
      200,
    )
  })
})
