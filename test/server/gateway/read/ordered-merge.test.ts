import assert from 'node:assert/strict'
import type { Key } from '../../../../src/base/ids.ts'
import { OrderedMerge } from '../../../../src/server/gateway/read/ordered-merge.ts'
import type { ReadRow } from '../../../../src/shard/messages/request.ts'

const rowsOf = (keys: string) =>
  keys.split('').map((key) => ({ key, author: '', context: new Uint8Array() }) as ReadRow)

describe('the merge of a scan in key order', () => {
  const replies = [
    { range: { start: 0, end: 10 }, keys: 'a', completeTo: 'c' },
    { range: { start: 10, end: 20 }, keys: 'bde', completeTo: 'f' },
    { range: { start: 20, end: 30 }, keys: 'c', completeTo: undefined },
  ]

  it('ends at the least key to which all replies are complete, whichever arrives first', () => {
    for (const order of [replies, replies.toReversed()]) {
      const merge = new OrderedMerge(false, 10, 1 << 20)
      for (const { range, keys, completeTo } of order)
        merge.add([range], rowsOf(keys), completeTo as Key | undefined)
      assert.equal(merge.rows.map(({ key }) => key).join(''), 'abc')
      assert.equal(merge.completeTo, 'c')
      assert.deepEqual(merge.unfinished(), [{ start: 0, end: 20 }])
    }
  })
})
