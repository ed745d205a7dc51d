import assert from 'node:assert/strict'
import { EndOfTurnQueue } from '../../../src/base/clock.ts'
import { contiguous } from '../../../src/base/gather-list.ts'
import { FrameQueue } from '../../../src/net/grpc/frame-queue.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'

const FIELD = 1

describe('a frame queue', () => {
  let turns: (() => void)[]
  let end: EndOfTurnQueue
  let frames: string[]
  let taken: (() => void)[]
  let queue: FrameQueue

  function endTurn(): void {
    for (const step of turns.splice(0)) step()
  }

  beforeEach(() => {
    turns = []
    frames = []
    taken = []
    end = new EndOfTurnQueue((run) => turns.push(run))
    queue = new FrameQueue(
      {
        write: (frame, callback) => {
          const { messages } = wire.RaftFrame.decode(contiguous(frame))
          frames.push(messages.map(({ index }) => index).join())
          taken.push(callback)
          return true
        },
      },
      {
        scheduler: {
          after: () => assert.fail('no timers'),
          every: () => assert.fail('no timers'),
          endOfTurn: (run) => end.addWork(run),
          afterTurn: (run) => end.addFlush(run),
        },
        frameBytes: 1 << 10,
      },
    )
  })

  const add = (index: number, bytes = 0): void =>
    queue.add(FIELD, wire.RaftMessage, { index, entries: [{ data: Buffer.alloc(bytes) }] })

  it('sends the messages added by events and by the work of a turn in one frame, in that turn', () => {
    add(1)
    end.addWork(() => add(2))
    end.addWork(() => add(3))
    assert.deepEqual(frames, [])
    endTurn()
    assert.deepEqual(frames, ['1,2,3'])
    assert.deepEqual(turns, [])
  })

  it('sends a message first added by the work of a turn in that same turn', () => {
    end.addWork(() => add(1))
    endTurn()
    assert.deepEqual(frames, ['1'])
  })

  it('closes a frame at the size limit', () => {
    for (const index of [1, 2, 3]) add(index, 600)
    endTurn()
    assert.deepEqual(frames, ['1,2', '3'])
  })

  it('batches while the reader is slow, and resumes when it accepts a frame', () => {
    for (let index = 1; index <= 6; index++) add(index, 1 << 10)
    endTurn()
    assert.deepEqual(frames, ['1', '2', '3', '4'], 'the limit of frames in flight')
    assert.ok(queue.unsentBytes > 2 << 10)
    taken.shift()!()
    assert.deepEqual(frames.slice(4), ['5'])
    queue.stop()
    taken.shift()!()
    assert.deepEqual(frames.slice(5), [], 'nothing leaves a stopped queue')
    assert.equal(queue.unsentBytes, 0)
  })
})
