/** Nodes whose entries pause after every operation, and keep no large value. */
import assert from 'node:assert/strict'
import type { ShardId } from '../../../src/base/ids.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { beginSplit } from '../rig/split-shard.ts'
import { Watching } from '../rig/watching.ts'

const KEYS = Array.from({ length: 30 }, (_, i) => `key-${String(i).padStart(2, '0')}`)
const large = (letter: string, i: number): string => letter.repeat(i % 2 === 0 ? 3000 : 70_000)

describe('an entry that pauses', () => {
  let cluster: RigCluster
  let shard: ShardId
  let kv: Client

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
    ;[shard] = cluster.shards as [ShardId]
    kv = await new RigSdk(cluster).connect('ada')
    for (const [i, key] of KEYS.entries()) await cluster.waitFor(kv.put(key, large('a', i)))
    await cluster.time.pass(3000)
    for (const node of cluster.all) {
      node.applyLimits = { stepWork: 1, keptBytes: 0, sliceBytes: 1 }
      // Otherwise the replay of the log would leave the values cached.
      await cluster.waitFor(node.node.driver.pump.checkpoint())
      cluster.crash(node.id)
      await cluster.start(node.id)
    }
    await cluster.ready()
    for (const node of cluster.all) node.engineLatencyMs = () => 5
  })

  afterEach(() => cluster.assertHealthy())

  /** Each condition loads a value, which takes a while. */
  async function overwriteUntilPaused(): Promise<{ readonly committed: Promise<unknown> }> {
    const committed = Promise.all([
      kv.put('first', 'x'),
      kv.transactOnce({
        compare: KEYS.map((key) => ({ key, value: 'Z', is: '>' })),
        then: KEYS.map((key) => ({ op: 'put', key, value: 'new' })),
      }),
    ])
    const { machine } = cluster.leader(shard).replica
    await cluster.time.until(() => machine.isMidEntry, 'a pause')
    return { committed }
  }

  it('is seen whole by gets, scans and watches', async () => {
    const before = cluster.leader(shard).replica.machine.lastTimestamp
    const { committed } = await overwriteUntilPaused()
    const watching = new Watching(cluster, 1, { from: before })
    const scanned = async (options = {}) => {
      const values = new Map<string, unknown>()
      for await (const row of kv.scan({ prefix: 'key-', order: 'ring', ...options }))
        values.set(row.key, row.value)
      return KEYS.map((key) => values.get(key))
    }
    const [one, past, newest] = await cluster.waitFor(
      Promise.all([kv.get(KEYS[0]!), scanned({ at: before }), scanned(), committed]),
    )
    assert.equal(one?.value, 'new')
    assert.deepEqual(
      past,
      KEYS.map((_, i) => large('a', i)),
    )
    assert.deepEqual(
      newest,
      KEYS.map(() => 'new'),
    )
    await watching.until(KEYS.length + 1)
    watching.stop()
    await cluster.assertEqualReplicas(shard)
    const { sliceBytesMax } = cluster.leader(shard).replica.environment.meters.apply
    assert(sliceBytesMax > 0 && sliceBytesMax < 100_000, `${sliceBytesMax} bytes in one read`)
  })

  it('does not begin before the rows of a split are staged', async () => {
    const { node, replica } = cluster.leader(shard)
    // A slow batch in flight delays the staging until the next entry is committed.
    await cluster.waitFor(kv.put('first', 'x'))
    node.engineLatencyMs = () => 2000
    void node.node.driver.pump.caughtUp()
    node.engineLatencyMs = () => 5
    await beginSplit(cluster, shard)
    await cluster.time.until(() => replica.hasChildRows, 'the split')
    const { appliedIndex } = replica
    await cluster.time.until(() => replica.appliedIndex > appliedIndex, 'the next entry')
    assert.equal(replica.hasChildRows, false)
  })

  it('is applied again after a crash', async () => {
    const { committed } = await overwriteUntilPaused()
    const { id } = cluster.leader(shard).node
    cluster.crash(id)
    await cluster.start(id)
    await cluster.waitFor(committed)
    await cluster.assertEqualReplicas(shard)
    assert.equal((await cluster.waitFor(kv.get(KEYS.at(-1)!)))?.value, 'new')
  })
})
