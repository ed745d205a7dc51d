/** The forms of ordered reads and replies that a node may receive, but never sends. */
import assert from 'node:assert/strict'
import { ByteReader, MalformedBytes } from '../../../src/base/bytes.ts'
import { timestamp } from '../../../src/base/ids.ts'
import { readOrderedRead, readOrderedReply } from '../../../src/shard/messages/ordered-codec.ts'

const AT = timestamp(1)

describe('an ordered read', () => {
  it('is refused if it queries an index of the retired format', () => {
    const read = (form: number) => {
      const [bounds, query] = [[1, 0, 0, 1, 1], Array<number>(8).fill(0)]
      const bytes = Buffer.from([...bounds, form, 0, 0, 0, ...query])
      return readOrderedRead(new ByteReader(bytes), AT, false)
    }
    for (const form of [2, 3]) assert.throws(() => read(form), MalformedBytes)
    for (const form of [4, 5]) assert.deepEqual(read(form).query?.fields, [])
  })

  it('gets the progress of a build under either number', () => {
    for (const form of [2, 4]) {
      const reply = readOrderedReply(new ByteReader(Buffer.from([form, 0, 0, 100])), [], AT)
      assert.deepEqual([reply.isIndexed, reply.progress], [false, 0.1])
    }
  })
})
