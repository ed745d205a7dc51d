/** Both ends of a snapshot stream release it, wherever the transfer stops. */
import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import { withCleanup } from '../../../src/base/iterators.ts'
import {
  decodeSnapshotRequest,
  encodeSnapshotRequest,
  receiveSnapshot,
  sendSnapshot,
  type SnapshotServerCall,
} from '../../../src/net/peer/snapshot-stream.ts'
import type { SnapshotSource } from '../../../src/net/peer/transport.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { FakeTime } from '../../client/fake-time.ts'

/** A stream on which a header has arrived, and nothing follows. */
async function stalled(): Promise<{ source: SnapshotSource; call: PassThrough }> {
  const call = new PassThrough({ objectMode: true })
  Object.assign(call, { cancel: () => call.destroy() })
  call.write({ header: { index: 1, term: 1 } })
  const asCall = call as unknown as Parameters<typeof receiveSnapshot>[0]
  return { source: await receiveSnapshot(asCall, new FakeTime()), call }
}

describe('a snapshot stream', () => {
  it('is cancelled when the receiver closes it before the first chunk', async () => {
    const { source, call } = await stalled()
    await source.chunks[Symbol.asyncIterator]().return?.()
    assert(call.destroyed)
  })

  it('is cancelled when the receiver closes it while it waits for a chunk', async () => {
    const { source, call } = await stalled()
    const chunks = source.chunks[Symbol.asyncIterator]()
    await Promise.all([assert.rejects(chunks.next()), chunks.return?.()])
    assert(call.destroyed)
  })

  it('closes its source when the receiver disconnects before the header', async () => {
    const { header } = (await stalled()).source
    const ends: boolean[] = []
    async function* rows(): AsyncGenerator<Uint8Array> {
      yield await Promise.resolve(Buffer.of(1))
    }
    const chunks = withCleanup(rows(), (isComplete) => void ends.push(isComplete))
    const call = Object.assign(new PassThrough(), { cancelled: true })
    await sendSnapshot(call as unknown as SnapshotServerCall, { header, chunks })
    assert.deepEqual(ends, [false])
  })

  it('outlasts its stall timeout on keepalives, which the receiver does not see', async () => {
    const { header } = (await stalled()).source
    const time = new FakeTime()
    async function* rows(): AsyncGenerator<Uint8Array> {
      for (let count = 0; count < 5; count++) {
        await new Promise<void>((resolve) => void time.after(20_000, resolve))
        yield count < 4 ? new Uint8Array() : Buffer.of(7)
      }
    }
    const call = new PassThrough({
      objectMode: true,
      transform: (message, _, done) => done(null, new wire.SnapshotChunk(message)),
    })
    Object.assign(call, { cancel: () => call.destroy() })
    const received: Uint8Array[] = []
    const receive = async () => {
      for await (const chunk of (await receiveSnapshot(call as never, time)).chunks)
        received.push(chunk)
    }
    const done = Promise.all([sendSnapshot(call as never, { header, chunks: rows() }), receive()])
    for (let step = 0; step < 12; step++) {
      await new Promise((resolve) => setImmediate(resolve))
      await time.pass(10_000)
    }
    await done
    assert.deepEqual(received, [Buffer.of(7)])
  })

  it('is requested with the room on the disk, where none differs from unknown', () => {
    const sent = (roomBytes?: number) => {
      const request = { shard: 1, replica: 1, resume: undefined, roomBytes } as never
      const bytes = wire.SnapshotRequest.encode(encodeSnapshotRequest('c', 1, 2, request)).finish()
      return decodeSnapshotRequest(wire.SnapshotRequest.decode(bytes)).roomBytes
    }
    assert.deepEqual([sent(), sent(0), sent(2 ** 40)], [undefined, 1, 2 ** 40])
  })
})
