import assert from 'node:assert/strict'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { retainsLittle } from '../../src/base/gather-list.ts'
import { CachedTail, TailCache } from '../../src/storage/tail-cache.ts'

const CACHE_BYTES = 2 ** 20

/** Total bytes of the buffers that are still referenced. */
async function heldBytes(buffers: readonly WeakRef<ArrayBufferLike>[]): Promise<number> {
  // A weak reference holds its target until the turn is over.
  await nextTurn()
  setFlagsFromString('--expose-gc')
  ;(runInNewContext('gc') as () => void)()
  const held = new Set(buffers.map((buffer) => buffer.deref()))
  return [...held].reduce((sum, buffer) => sum + (buffer?.byteLength ?? 0), 0)
}

describe('tail cache memory', () => {
  for (const bytes of [400, 4_000, 100_000]) {
    it(`retains no more than it accounts for with entries of ${bytes} bytes, however they are removed`, async () => {
      const cache = new TailCache(CACHE_BYTES)
      const tail = new CachedTail(cache)
      const buffers = Array.from({ length: 500 }, (_, index) => {
        tail.push({ term: 1, index, type: 'normal', data: Buffer.alloc(bytes) })
        return new WeakRef(tail.get(index)!.data.buffer)
      })
      assert.ok(cache.bytes <= CACHE_BYTES)
      assert.ok((await heldBytes(buffers)) <= cache.bytes, 'evicted')
      tail.compactTo(491)
      tail.truncateTo(495)
      assert.ok((await heldBytes(buffers)) <= cache.bytes, 'compacted and truncated')
      assert.equal(tail.get(495)?.data.length, bytes)
    })
  }

  it('copies an entry with a large value so that apply can keep a view of the value', () => {
    const tail = new CachedTail(new TailCache(32 * CACHE_BYTES))
    const frame = Buffer.alloc(50_000, 'entry')
    for (const [index, bytes] of [3_000, 16_000].entries()) {
      const data = frame.subarray(0, 100 + bytes)
      tail.push({ term: 1, index, type: 'normal', data })
      assert.deepEqual(tail.get(index)!.data, data)
      assert.ok(retainsLittle(tail.get(index)!.data.subarray(100)), `${bytes} bytes`)
    }
  })
})
