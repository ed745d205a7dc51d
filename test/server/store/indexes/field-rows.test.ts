/** Every path that changes heads keeps the rows of the field indexes exact. */
import assert from 'node:assert/strict'
import { nodeId } from '../../../../src/base/ids.ts'
import { RELEASE } from '../../../../src/base/release.ts'
import { json } from '../../../../src/client/index.ts'
import { FIELD_ROWS, IndexedData, type Issue } from '../../../cluster/rig/indexed-data.ts'
import { keysFrom } from '../../../cluster/rig/ordered-data.ts'
import { splitShard } from '../../../cluster/rig/split-shard.ts'

const STATES = ['open', 'closed']
const issueOf = (at: number): Issue => {
  return { state: STATES[at % 2]!, rank: -at % 7, labels: ['all', `label${at % 3}`, 'all'] }
}

async function indexed(options: Parameters<typeof IndexedData.started>[0] = { nodes: 1 }) {
  const rig = await IndexedData.started(options)
  await rig.built('byState', 'byLabel')
  return rig
}

describe('the rows of a field index', () => {
  it('follow puts, patches, merges, deletes and other types, also through a split', async () => {
    const rig = await indexed({ nodes: 3 })
    const { data, cluster } = rig
    const keys = keysFrom('issue:', 60)
    await rig.put(keys, issueOf)
    await data.run(data.kv.put('other:1', json(issueOf(0))))
    await rig.assertExactRows()
    const { context } = (await data.run(data.kv.get(keys[0]!)))!
    await data.run(data.kv.patch(keys[0]!, [{ op: 'replace', path: '/rank', value: 9 }]))
    await data.run(data.kv.put(keys[0]!, json({ ...issueOf(0), state: 'closed' }), { context }))
    rig.issues.set(keys[0]!, { ...issueOf(0), state: 'closed', rank: 9 })
    // Twice within one batch, so that the stored head is not the last one superseded.
    for (const shift of [1, 2]) await rig.put(keys.slice(10, 30), (at) => issueOf(at + shift))
    await rig.delete(keys.slice(30, 40))
    await data.put([keys[40]!], 'not a document')
    rig.issues.delete(keys[40]!)
    await splitShard(cluster, cluster.shards[0]!)
    await rig.assertExactRows()
    await rig.assertFinds('byState', STATES, 7)
    await rig.assertFinds('byLabel', ['all', 'label1'], 7)
    await data.run(data.kv.deletePrefix('issue:'))
    await rig.written()
    assert.deepEqual(await data.run(cluster.node(1).directory.engine.iterate(FIELD_ROWS)), [])
  })

  it('are not written by an update of other fields, whether stored in full or as a delta', async () => {
    const rig = await indexed()
    const { table } = rig.indexOn(rig.cluster.node(1), 'byState')!
    const keys = keysFrom('issue:', 3)
    const sized = (end: string) => (at: number) => {
      return { ...issueOf(at), text: 'x'.repeat([1, 5_000, 70_000][at]!) + end }
    }
    await rig.put(keys, sized('a'))
    await rig.written()
    assert.equal(table.writtenRows, 3)
    await rig.put(keys, sized('b'))
    await rig.written()
    assert.equal(table.writtenRows, 3)
    await rig.put(keys, (at) => ({ ...sized('b')(at), rank: 50 }))
    await rig.assertExactRows()
    assert.equal(table.writtenRows, 9)
  })

  it('count toward the size of a pending batch if they are many, but not for long', async () => {
    const rig = await indexed({ nodes: 1, settings: { initialShards: 1 } })
    const { machine } = rig.cluster.leader(rig.cluster.shards[0]!).replica
    await rig.put(['issue:1'], (at) => ({ ...issueOf(at), labels: keysFrom('', 1000) }))
    const pending: number[] = []
    for (let batch = 0; batch < 12; batch++) {
      await rig.written()
      await rig.data.put([`other:${batch}`])
      pending.push(machine.pendingBytes)
    }
    assert(pending[0]! > 300_000 && pending.at(-1)! < 300, pending.join())
  })

  for (const isCached of [true, false]) {
    it(`go when an expired document is collected, ${isCached ? 'from' : 'without'} the cache`, async () => {
      const rig = await indexed()
      await rig.data.retain(2_000)
      // More rows than one sweep deletes.
      const labels = keysFrom('label', 1000)
      await rig.put(keysFrom('issue:', 23), (at) => ({ ...issueOf(at), labels }), 20_000)
      await rig.written()
      if (!isCached) await rig.cluster.install(1, RELEASE)
      await rig.cluster.time.pass(16_000)
      assert.deepEqual(await rig.find('byState', 'open'), [])
      await rig.cluster.time.pass(120_000)
      const rows = await rig.data.run(rig.cluster.node(1).directory.engine.iterate(FIELD_ROWS))
      // A diff of thousands of rows would exhaust the memory.
      assert.equal(rows.length, 0)
    })
  }

  it('are replaced when a collected document is overwritten before its head is deleted', async () => {
    const rig = await indexed({ nodes: 1, settings: { initialShards: 1 } })
    const { cluster } = rig
    await rig.data.retain(2_000)
    const keys = keysFrom('issue:', 4)
    await rig.put(keys, issueOf, 1_000)
    const { machine } = cluster.leader(cluster.shards[0]!).replica
    // This is what keeps the rows of collected heads in the engine after a split.
    machine.garbage.keepListsFor(machine.shard)
    const expiredAt = rig.now() + 1_000_000
    const [keyspace] = machine.keyspaces()
    await cluster.time.until(() => machine.gcPoint(keyspace!) > expiredAt, 'the GC point', 120_000)
    await rig.put(keys, (at) => ({ ...issueOf(at), state: 'open' }))
    await rig.assertExactRows()
  })

  it('follow a replica to another node, with large documents, and none stay behind', async () => {
    const rig = await indexed({ nodes: 2, settings: { replicas: 1, initialShards: 2 } })
    const { cluster, data } = rig
    const { node } = cluster.node(1)
    const { placement } = node.membership
    await data.run(placement.propose({ kind: 'set-settings', changes: { balance: 0 } }))
    await rig.put(keysFrom('issue:', 100), issueOf)
    await rig.put(keysFrom('issue:wide', 10), (at) => ({
      ...issueOf(at),
      labels: keysFrom('', 900),
    }))
    // A replica stores large values out of line only after its first batch.
    await rig.written()
    await rig.put(keysFrom('issue:large', 8), (at) => ({
      ...issueOf(at),
      text: 'x'.repeat(70_000),
    }))
    await rig.written()
    const shard = cluster.shards[0]!
    const [from] = node.cluster.view.shards.byShard(shard)!.replicas
    const request = { kind: 'replace', add: nodeId(3 - from!.node), remove: from!.replica } as const
    const operator = {
      at: node.clock.now(),
      shard,
      request,
      reason: 'asked',
      timeoutMs: 0,
    } as const
    await data.run(placement.propose({ kind: 'operator-add', ...operator }))
    const left = cluster.node(from!.node)
    await cluster.time.until(() => left.node.store.replica(shard) === undefined, 'the move')
    await rig.assertFinds('byState', STATES)
    await rig.assertExactRows()
  })

  it('survive a graceful stop, and a power failure whose log is replayed without a map', async () => {
    const rig = await indexed({ nodes: 3 })
    const { cluster } = rig
    const keys = keysFrom('issue:', 40)
    await rig.put(keys, issueOf)
    await cluster.install(1, RELEASE)
    await rig.put(keys, (at) => issueOf(at + 1))
    for (const id of [1, 2, 3]) cluster.crash(id)
    for (const id of [1, 2, 3]) await cluster.start(id)
    await cluster.ready()
    await rig.built('byState', 'byLabel')
    await rig.assertExactRows()
    await rig.assertFinds('byState', STATES)
  })
})
