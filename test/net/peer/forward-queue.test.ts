import assert from 'node:assert/strict'
import { errorCodeOfWire } from '../../../src/base/errors.ts'
import { nodeId, shardId } from '../../../src/base/ids.ts'
import { ForwardQueue } from '../../../src/net/peer/forward-queue.ts'
import type { ForwardResponse } from '../../../src/net/peer/transport.ts'
import { FakeTime } from '../../client/fake-time.ts'

const MIB = 1 << 20
const REPLY: ForwardResponse = { kind: 'reply', reply: new Uint8Array(1), leaderTerm: 1 }

describe('the queue of forwarded requests', () => {
  let time: FakeTime
  let queue: ForwardQueue
  /** Frames that the stream still accepts. */
  let capacity: number
  /** The ids of each frame that was sent. */
  let frames: number[][]
  let timesLeftMs: number[]

  beforeEach(() => {
    time = new FakeTime()
    capacity = 0
    frames = []
    timesLeftMs = []
    queue = new ForwardQueue(
      nodeId(2),
      {
        hasCapacity: () => capacity > 0,
        send: (requests, nowMs) => {
          capacity--
          frames.push(requests.map(({ id }) => id))
          timesLeftMs.push(...requests.map(({ deadlineMs }) => deadlineMs - nowMs))
        },
      },
      { clock: time, scheduler: time },
    )
  })

  /** Returns the responses that the request gets, as text. */
  function add(timeoutMs: number, bytes = 10, kind: 'command' | 'read' = 'command'): string[] {
    const responses: string[] = []
    const request = {
      shard: shardId(1),
      rangeEpoch: 1,
      mapVersion: undefined,
      timeoutMs,
      log: false,
      relay: false,
      command: undefined,
      read: undefined,
      [kind]: new Uint8Array(bytes),
    }
    queue.add(request, (response) => {
      if (response.kind !== 'error') responses.push(response.kind)
      else responses.push(errorCodeOfWire(response.code) + (response.maybeLogged ? ' maybe' : ''))
    })
    return responses
  }

  async function passAndExpire(ms: number): Promise<void> {
    await time.pass(ms)
    queue.expire(time.monotonicMs())
  }

  it('sends the requests of one turn in one frame, and starts a new frame after a large one', async () => {
    capacity = 5
    for (const bytes of [10, 10, MIB, 10]) add(100, bytes)
    assert.deepEqual(frames, [])
    await time.pass(1)
    assert.deepEqual(frames, [[1, 2, 3], [4]])
  })

  it('withdraws a request that expires unsent, and sends the others with their remaining time', async () => {
    const [first, expired, last] = [add(1_000), add(100), add(500)]
    await passAndExpire(100)
    assert.deepEqual([first, expired, last], [[], ['DEADLINE'], []])
    capacity = 1
    queue.flush()
    assert.deepEqual(frames, [[1, 3]])
    assert.deepEqual(timesLeftMs, [900, 400])
  })

  it('reports an expired command as possibly logged once it is sent, and ignores a late response', async () => {
    capacity = 1
    const [command, read] = [add(100), add(100, 10, 'read')]
    await passAndExpire(100)
    queue.responded(1, REPLY)
    assert.deepEqual([command, read], [['DEADLINE maybe'], ['DEADLINE']])
    assert.equal(queue.size, 0)
  })

  it('distinguishes sent commands from unsent ones when the stream breaks', async () => {
    capacity = 1
    const [sent, unsent] = [add(100, MIB), add(100, MIB)]
    await time.pass(1)
    queue.close('reset')
    capacity = 1
    queue.flush()
    assert.deepEqual([sent, unsent], [['NO_QUORUM maybe'], ['NO_QUORUM']])
    assert.deepEqual(frames, [[1]])
  })

  it('rejects requests beyond its limit, and accepts them again after others were withdrawn', async () => {
    add(100, 32 * MIB)
    const rejected = add(1_000)
    assert.deepEqual(rejected, [])
    await passAndExpire(100)
    assert.deepEqual(rejected, ['NO_QUORUM'])
    capacity = 1
    const accepted = add(1_000)
    await time.pass(1)
    queue.responded(frames[0]![0]!, REPLY)
    assert.deepEqual(accepted, ['reply'])
  })
})
