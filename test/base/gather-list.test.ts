import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { ByteWriter } from '../../src/base/bytes.ts'
import { contiguous, GatherList } from '../../src/base/gather-list.ts'
import { runs } from '../properties.ts'

const anyBytes = fc
  .tuple(fc.oneof(fc.nat(200), fc.integer({ min: 4090, max: 4100 }), fc.nat(40_000)), fc.nat(255))
  .map(([size, seed]) => Buffer.alloc(size, Buffer.of(seed, seed ^ 0x80, 7)))
const anyField = fc.tuple(fc.constantFrom('copied', 'immutable', 'text', 'nested'), anyBytes)
const anyEnd = fc.constantFrom('finish', 'parts', 'view', 'text', 'reset')

function delimited(bytes: Buffer): Buffer {
  const length = []
  let rest = bytes.length
  for (; rest > 127; rest >>= 7) length.push(128 + (rest % 128))
  return Buffer.concat([Buffer.of(...length, rest), bytes])
}

describe('a byte writer that borrows values', () => {
  it('yields the same bytes however a message ends, and never changes a finished one', async () => {
    const anyMessages = fc.array(fc.tuple(fc.array(anyField, { maxLength: 5 }), anyEnd))
    await fc.assert(
      fc.property(anyMessages, (messages) => {
        const writer = new ByteWriter()
        const finished: [Buffer | GatherList, Buffer][] = []
        for (const [fields, end] of messages) {
          const expected = fields.map(([kind, bytes]) => {
            if (kind === 'copied') writer.bytes(bytes)
            else if (kind === 'immutable') writer.immutableBytes(bytes)
            else if (kind === 'text') writer.latin1(bytes.toString('latin1'))
            else writer.immutableBytes(new ByteWriter().immutableBytes(bytes).finishInParts())
            return delimited(kind === 'nested' ? delimited(bytes) : bytes)
          })
          const all = Buffer.concat(expected)
          assert.equal(writer.size, all.length)
          if (end === 'view') assert(writer.view().equals(all))
          if (end === 'text') assert(writer.asLatin1() === all.toString('latin1'))
          if (end === 'reset') writer.reset()
          else finished.push([end === 'parts' ? writer.finishInParts() : writer.finish(), all])
        }
        for (const [bytes, all] of finished) assert(contiguous(bytes).equals(all))
      }),
      runs(100),
    )
  })

  it('does not copy a large value into a message in parts', () => {
    const value = Buffer.alloc(5000)
    const message = new ByteWriter().u8(1).immutableBytes(value).u8(2).finishInParts()
    assert(message instanceof GatherList)
    assert.equal(message.parts[1], value)
  })
})
