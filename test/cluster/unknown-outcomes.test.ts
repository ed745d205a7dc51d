/** One write of a busy client ends without an answer. Its later ones must not fill the shards. */
import assert from 'node:assert/strict'
import type { RingKvError } from '../../src/base/errors.ts'
import type { Client } from '../../src/client/api/client.ts'
import { isOutcomeUnknown, type UnresolvedOperation } from '../../src/client/wire/errors.ts'
import { RigCluster } from './rig/rig-cluster.ts'
import { RigSdk } from './rig/rig-sdk.ts'

/** A shard remembers some hundred outcomes. */
const SETTINGS = { outcomesMax: '512KiB', initialShards: 2 }

describe('a busy client with an unknown outcome', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client

  async function abortedPut(key: string): Promise<UnresolvedOperation> {
    const caller = new AbortController()
    const put = kv.put(key, 'in doubt', { signal: caller.signal })
    caller.abort()
    const error: RingKvError = await sdk.errorOf(put)
    assert(isOutcomeUnknown(error))
    return error.details!
  }

  async function putMany(count: number): Promise<void> {
    for (let done = 0; done < count; done += 50) {
      const puts = Array.from({ length: 50 }, (_, at) => kv.put(`key ${at}`, 'v'))
      await cluster.settled(Promise.all(puts))
    }
  }

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 52, settings: SETTINGS })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('busy')
    await putMany(50)
  })

  afterEach(() => cluster.assertHealthy())

  it('writes on, and another client can still ask what became of each such write', async () => {
    const doubts: UnresolvedOperation[] = []
    for (const key of ['first', 'second']) {
      doubts.push(await abortedPut(key))
      await putMany(2_000)
    }
    const other = await sdk.connect('other')
    for (const doubt of doubts) {
      assert.equal((await cluster.settled(other.resolve(doubt))).outcome, 'committed')
    }
  })
})
