/** Both ends of a snapshot stream release it, wherever the transfer stops. */
import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import { withCleanup } from '../../../src/base/iterators.ts'
import {
  receiveSnapshot,
  sendSnapshot,
  type SnapshotServerCall,
} from '../../../src/net/peer/snapshot-stream.ts'
import type { SnapshotSource } from '../../../src/net/peer/transport.ts'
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
})
