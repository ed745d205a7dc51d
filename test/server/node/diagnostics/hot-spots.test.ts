import assert from 'node:assert/strict'
import { combined } from '../../../../src/server/node/diagnostics/hot-spots.ts'

describe('the hot spots of several nodes', () => {
  const none = { lockWaits: 0, conflicts: 0 }

  it('list a shard once after a leader change, with the sum and the busier node', () => {
    const spots = [
      { shard: 1, node: 1, requests: 3, conflicts: 1 },
      { shard: 2, node: 1, requests: 5 },
      { shard: 1, node: 2, requests: 1, conflicts: 1 },
    ]
    assert.deepEqual(combined(spots), [
      { ...none, shard: 1, node: 1, requests: 4, conflicts: 2 },
      { ...none, shard: 2, node: 1, requests: 5 },
    ])
  })

  it('keep other keys and keyspaces apart', () => {
    const spot = (keyspace: string, byte: number) => {
      return { ...none, shard: 1, node: 1, requests: 1, key: { keyspace, key: Buffer.of(byte) } }
    }
    const spots = [spot('a', 254), spot('a', 255), spot('b', 255)]
    assert.deepEqual(combined(spots), spots)
  })
})
