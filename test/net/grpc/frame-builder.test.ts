import assert from 'node:assert/strict'
import { contiguous, GatherList } from '../../../src/base/gather-list.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import { FrameBuilder } from '../../../src/net/grpc/frame-builder.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { ScalarRun } from '../../../src/net/wire/scalar-run.ts'

const RESPONSES = 1
const CLOCK = 2
/** Sizes near those at which a value is borrowed, or a length takes another byte. */
const SIZES = [0, 20, 110, 4090, 16_370, 70_000]

function partsOf(value: Uint8Array): readonly Uint8Array[] {
  const builder = new FrameBuilder()
  builder.add(RESPONSES, wire.Response, { get: { row: { value: { bytes: value } } } })
  const frame = builder.take()
  assert(frame instanceof GatherList)
  return frame.parts
}

describe('a frame builder', () => {
  it('holds a large list in parts that together have its size', () => {
    const elements = [300_000, 5, 4097, ...Array<number>(400).fill(1000), 600_000, 0].map(
      (size, i) => (i % 2 === 0 ? { bytes: Buffer.alloc(size, i) } : { string: 'é'.repeat(size) }),
    )
    const run = new ScalarRun()
    for (const element of elements) run.add(element)
    const responseOf = (list: wire.Scalar.$Properties[]) => ({
      written: { value: { list: { elements: list } }, timestamp: 1 },
    })
    const builder = new FrameBuilder()
    builder.removeLast(builder.add(RESPONSES, wire.Response, responseOf([run])))
    builder.add(RESPONSES, wire.Response, responseOf([run]))
    const frame = builder.take()
    const expected = wire.ServerFrame.encode({ responses: [responseOf(elements)] }).finish()
    assert(frame instanceof GatherList && frame.parts.every(({ length }) => length < 600_000))
    assert(contiguous(frame).equals(expected))
  })

  it("builds the bytes of the library's writer, without removed and failed messages", () => {
    const random = new SeededRandom(1)
    const size = (): number => SIZES[random.integer(0, SIZES.length - 1)]! + random.integer(0, 20)
    const bytes = (): Buffer => Buffer.alloc(size(), `${random.float()}`)
    const values = [
      () => ({ bytes: bytes() }),
      () => ({ bytes: bytes().subarray(size()) }),
      () => ({ string: `${'a'.repeat(size())}é😀` }),
      () => ({ list: { elements: [{ bytes: bytes() }, { int: 1n }, { bytes: bytes() }] } }),
    ]
    const row = () => ({ value: values[random.integer(0, 3)]!(), context: bytes() })
    let builder = new FrameBuilder()
    let checkPrevious = (): void => undefined
    for (let round = 0; round < 300; round++) {
      // The buffer of a new builder grows while it is written.
      if (random.integer(0, 1) === 0) builder = new FrameBuilder()
      const responses: wire.Response.$Properties[] = []
      for (let count = random.integer(1, 5); count > 0; count--) {
        const rows = Array.from({ length: random.integer(0, 3) }, row)
        const response = { id: count, batchGet: { rows } }
        const fate = random.integer(0, 4)
        if (fate === 0) {
          const invalid = { batchGet: { rows: [...rows, { timestamp: -1 }] } }
          assert.throws(() => builder.add(RESPONSES, wire.Response, invalid), RangeError)
          continue
        }
        const added = builder.add(RESPONSES, wire.Response, response)
        assert.equal(added, wire.ServerFrame.encode({ responses: [response] }).pos)
        if (fate === 1) builder.removeLast(added)
        else responses.push(response)
      }
      builder.addUint64(CLOCK, 7)
      const expected = wire.ServerFrame.encode({ responses, clock: 7 }).finish()
      assert.equal(builder.size, expected.length)
      const frame = builder.take()
      assert.equal(builder.size, 0)
      // A frame must survive the building of the next one.
      checkPrevious()
      checkPrevious = () => assert(contiguous(frame).equals(expected), `round ${round}`)
    }
    checkPrevious()
  })

  it('does not copy a large value', () => {
    const value = Buffer.alloc(16_000)
    assert(partsOf(value).includes(value))
  })

  it('does not retain the larger buffer that a value is a view of', () => {
    const whole = Buffer.alloc(30_000)
    assert(partsOf(whole.subarray(0, 16_000)).every(({ buffer }) => buffer !== whole.buffer))
  })
})
