import assert from 'node:assert/strict'
import fc from 'fast-check'
import { contiguous, GatherList } from '../../../src/base/gather-list.ts'
import { FrameBuilder } from '../../../src/net/grpc/frame-builder.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { runs } from '../../properties.ts'

const MESSAGES = 1
const CLOCK = 2

const anyData = fc
  .tuple(fc.oneof(fc.nat(200), fc.integer({ min: 16_370, max: 16_390 }), fc.nat(30_000)), fc.nat())
  .map(([size, seed]) => Buffer.alloc(size, `${seed}`))
const anyMessage = fc.record({
  index: fc.maxSafeNat(),
  entries: fc.array(fc.record({ term: fc.nat(), data: anyData }), { maxLength: 3 }),
})
const anyStep = fc.tuple(anyMessage, fc.constantFrom('kept', 'kept', 'removed', 'invalid'))

describe('a frame builder that borrows fields', () => {
  it("builds the library's bytes, also around messages that were removed or invalid", () => {
    const builder = new FrameBuilder(true)
    fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 5 }), fc.boolean(), (steps, hasClock) => {
        for (const [message, fate] of steps) {
          if (fate === 'invalid') {
            const invalid = { entries: [...message.entries, { term: -1 }] }
            assert.throws(() => builder.add(MESSAGES, wire.RaftMessage, invalid), RangeError)
            continue
          }
          const size = builder.add(MESSAGES, wire.RaftMessage, message)
          if (fate === 'removed') builder.removeLast(size)
        }
        if (hasClock) builder.addUint64(CLOCK, 7)
        const messages = steps.filter(([, fate]) => fate === 'kept').map(([message]) => message)
        const expected = wire.RaftFrame.encode({ messages, clock: hasClock ? 7 : null }).finish()
        assert.equal(builder.size, expected.length)
        assert(contiguous<Buffer>(builder.take()).equals(expected))
      }),
      runs(200),
    )
  })

  it('refers to a large field only if it may, and if that retains little else', () => {
    const isBorrowed = (data: Buffer, borrows: boolean): boolean => {
      const builder = new FrameBuilder(borrows)
      builder.add(MESSAGES, wire.RaftMessage, { entries: [{ data }] })
      const frame = builder.take()
      return frame instanceof GatherList && frame.parts.includes(data)
    }
    const large = Buffer.alloc(100_000)
    assert(isBorrowed(large, true))
    assert(!isBorrowed(large, false))
    assert(!isBorrowed(large.subarray(0, 10_000), true))
  })
})
