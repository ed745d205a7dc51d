import assert from 'node:assert/strict'
import { keyBytes, type Key } from '../../../src/base/ids.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import { OwnWrites } from '../../../src/client/dispatch/own-writes.ts'

const keyOf = (n: number) => `{tag}${'\xff'.repeat(n % 40)}${n}` as Key
const put = (key: Key) => ({ request: {}, key, keys: undefined })

describe('OwnWrites', () => {
  it('covers every write, with more keys than slots and responses in any order', () => {
    const random = new SeededRandom(1)
    const writes = new OwnWrites()
    const written: [Key, number][] = []
    for (let i = 0; i < 10_000; i++) {
      const [one, other] = [0, 1].map(() => keyOf(random.integer(0, 9_999))) as [Key, Key]
      const at = Number.MAX_SAFE_INTEGER - random.integer(0, 1e9)
      const keys = [one, other].map((key) => ({ keyspace: '', key: keyBytes(key) }))
      writes.add(i % 2 === 0 ? put(other) : { ...put(one), keys }, at)
      written.push([other, at])
    }
    for (const [key, at] of written) assert(writes.lastOf(key) >= at, key)
  })

  it('raises few other keys for a put, and all for a range deletion or a lookup', () => {
    const writes = new OwnWrites()
    const others = Array.from({ length: 1_000 }, (_, n) => keyOf(100 + n))
    const raisedTo = (at: number) => others.filter((key) => writes.lastOf(key) === at).length
    for (let n = 0; n < 100; n++) writes.add(put(keyOf(n)), 1)
    assert(raisedTo(1) < 50)
    writes.add({ ...put(keyOf(0)), request: { deleteRange: {} } }, 2)
    assert.equal(raisedTo(2), 1_000)
    writes.add({ ...put(keyOf(0)), request: { resolve: {} } }, 3)
    assert.equal(raisedTo(3), 1_000)
  })
})
