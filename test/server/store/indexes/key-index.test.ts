/** The key index of each node: its build, its maintenance, and its repair. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import {
  DEFAULT_KEYSPACE,
  keyOfText,
  nodeId,
  segment,
  type Segment,
} from '../../../../src/base/ids.ts'
import { RELEASE } from '../../../../src/base/release.ts'
import { tokenOf } from '../../../../src/model/token.ts'
import { decodeReport } from '../../../../src/net/peer/check-codec.ts'
import { wire } from '../../../../src/net/wire/protobuf.ts'
import { KeyIndex } from '../../../../src/server/store/indexes/key-index.ts'
import { createKeyspace, dropKeyspace } from '../../../../src/server/services/admin/keyspaces.ts'
import { checkShard } from '../../../../src/server/services/admin/shard-checks.ts'
import { decodeIndexRow } from '../../../../src/shard/rows/index-rows.ts'
import { INDEX_STALE_KEY } from '../../../../src/shard/rows/keys.ts'
import { WriteBatch } from '../../../../src/storage/write-batch.ts'
import { KEY_TABLE, keysFrom, OrderedData } from '../../../cluster/rig/ordered-data.ts'
import type { RigNode } from '../../../cluster/rig/rig-node.ts'
import { RigOperator } from '../../../cluster/rig/rig-operator.ts'
import { splitShard } from '../../../cluster/rig/split-shard.ts'

/** A cluster whose nodes maintain no key index until the stub is removed. */
async function startedWithoutIndex(...options: Parameters<typeof OrderedData.started>) {
  sinon.stub(KeyIndex.prototype, 'enable')
  return OrderedData.started(...options)
}

const progressOf = ({ node }: RigNode): number => node.maintenance.index.progress

function indexRows(data: OrderedData, { directory }: RigNode) {
  return data.run(directory.engine.iterate(KEY_TABLE.bounds))
}

describe('the build of the key index', () => {
  afterEach(() => sinon.restore())

  it('pauses on a full disk, and reports its progress', async () => {
    const diskReserve = 2 ** 20
    const data = await startedWithoutIndex({ settings: { diskReserve } })
    const { cluster } = data
    await data.put(keysFrom('old:', 1500))
    await cluster.time.pass(10_000)
    assert.deepEqual(await indexRows(data, cluster.node(1)), [])
    const short = cluster.node(1)
    short.leaveFree(1.4 * diskReserve)
    await cluster.time.pass(5_000)
    sinon.restore()
    for (const { node } of cluster.running) node.store.keyIndex.enable()
    await cluster.time.until(() => progressOf(cluster.node(2)) === 1, 'the index of node 2')
    await cluster.time.pass(20_000)
    assert.equal(progressOf(short), 0)
    const { notices, problems } = await new RigOperator(cluster).status()
    assert.match(
      notices.map(({ text }) => text).join(),
      /node 1 is building its key index: 0% done, paused/,
    )
    assert.doesNotMatch(JSON.stringify(problems), /key index/)
    assert(cluster.shards.some((shard) => cluster.leader(shard).node === short))
    await data.assertScans('old:001', 30)
    await data.assertScans('', 700)
    short.capacityBytes = Infinity
    await data.assertExactIndexes()
    await data.assertScans('old:001', 30)
    cluster.assertHealthy()
  })

  it('misses no key after a power failure at any of its steps, while keys are created', async () => {
    for (let step = 1, isDone = false; !isDone; step++) {
      const data = await startedWithoutIndex({ nodes: 1, seed: step })
      const { cluster } = data
      const node = cluster.node(1)
      await data.put(keysFrom('old:', 2100))
      await cluster.time.pass(3_000)
      await data.run(node.directory.engine.flush())
      await data.put(keysFrom('unflushed:', 20))
      let steps = 0
      node.engineTap = (operation) => {
        const isEnabled = node.isUp && node.node.maintenance.index.alarms().length > 0
        if (!isEnabled || operation === 'multiGet') return
        if (++steps === step) node.crash()
        else
          void cluster
            .client(1)
            .put(`during:${steps}`, 'v')
            .catch(() => undefined)
      }
      cluster.crash(1)
      sinon.restore()
      void node.start()
      await cluster.time.until(() => steps >= step || (node.isUp && progressOf(node) === 1), 'it')
      isDone = steps < step
      assert(!isDone || step > 6, `the build has only ${steps} steps`)
      node.engineTap = () => undefined
      // The rows of a completed build need not be durable either.
      if (node.isUp) node.crash()
      await cluster.start(1)
      await data.put(keysFrom('new:', 20))
      await data.assertExactIndexes()
      for (const prefix of ['old:020', 'unflushed:', 'new:']) await data.assertScans(prefix)
      cluster.assertHealthy()
    }
  })
})

describe('the key index', () => {
  it('has a row for each head through overwrites, collection, expiry and a split', async () => {
    const data = await OrderedData.started()
    const { cluster } = data
    await data.retain(2_000)
    const keys = keysFrom('key:', 200)
    await data.put(keys)
    await data.put(keys, 'overwritten before the flush')
    await data.run(data.kv.put('key:brief', 'v', { ttlMs: 1_000 }))
    await data.delete(keys.slice(50))
    await splitShard(cluster, cluster.shards[0]!)
    await cluster.time.pass(120_000)
    for (const node of cluster.running) assert.equal((await indexRows(data, node)).length, 50)
    await data.put(keys.slice(100))
    await cluster.time.pass(5_000)
    await data.assertExactIndexes()
    await data.assertScans('key:', 40)
    cluster.assertHealthy()
  })

  it('follows a replica to another node and back, and drops the rows that stay behind', async () => {
    const data = await OrderedData.started({ nodes: 2, settings: { replicas: 1 } })
    const { cluster } = data
    const { placement } = cluster.node(1).node.membership
    await data.run(placement.propose({ kind: 'set-settings', changes: { balance: 0 } }))
    await data.put(keysFrom('key:', 1200))
    const shard = cluster.shards[0]!
    for (let move = 0; move < 2; move++) {
      await cluster.time.pass(3_000)
      const { node } = cluster.node(1)
      const [from] = node.cluster.view.shards.byShard(shard)!.replicas
      const request = {
        kind: 'replace',
        add: nodeId(3 - from!.node),
        remove: from!.replica,
      } as const
      const reply = await data.run(
        node.membership.placement.propose({
          kind: 'operator-add',
          at: node.clock.now(),
          shard,
          request,
          reason: 'asked',
          timeoutMs: 0,
        }),
      )
      assert.equal(reply.kind, 'operator', JSON.stringify(reply))
      const left = cluster.node(from!.node)
      await cluster.time.until(() => left.node.store.replica(shard) === undefined, 'the move')
      await data.assertScans('key:00', 300)
      // The sweep must also happen after a restart.
      if (move === 1) await cluster.install(left.id, RELEASE)
      await data.assertExactIndexes()
    }
    await data.assertScans()
    cluster.assertHealthy()
  })

  describe('with rows that a removed replica has left', () => {
    /** Leaves rows in this segment, as the deletion of a replica does. */
    async function leaveRows(data: OrderedData, node: RigNode, left: Segment): Promise<void> {
      const batch = new WriteBatch()
      for (const key of keysFrom('left:', 20).map(keyOfText)) {
        const token = tokenOf(DEFAULT_KEYSPACE, key, { kind: 'key' })
        KEY_TABLE.put(batch, left, { keyspace: DEFAULT_KEYSPACE, key, token })
      }
      await data.run(node.directory.engine.write(batch.put(INDEX_STALE_KEY, Buffer.alloc(0))))
      await data.run(node.directory.engine.flush())
    }

    async function started(): Promise<[OrderedData, RigNode]> {
      const settings = { initialShards: 1, replicaCheckEvery: '0ms' }
      const data = await OrderedData.started({ nodes: 1, settings })
      await data.put(keysFrom('key:', 20))
      await data.cluster.time.pass(5_000)
      return [data, data.cluster.node(1)]
    }

    async function assertSwept(data: OrderedData, node: RigNode): Promise<void> {
      await data.assertExactIndexes()
      await data.cluster.time.pass(5_000)
      assert.equal(await data.run(node.directory.engine.get(INDEX_STALE_KEY)), undefined)
      await data.assertScans()
      data.cluster.assertHealthy()
    }

    it('drops them although a restart has given their segment to another replica', async () => {
      const [data, node] = await started()
      await leaveRows(data, node, node.node.store.replica(data.cluster.shards[0]!)!.machine.segment)
      await data.cluster.install(1, RELEASE)
      await assertSwept(data, node)
    })

    it('drops them although their tokens had a new replica in creation at first', async () => {
      const [data, node] = await started()
      await leaveRows(data, node, segment(99))
      const { store } = node.node
      const rowOwners = store.rowOwners.bind(store)
      store.rowOwners = () => () => 'busy'
      node.node.store.keyIndex.staleMarks++
      await data.cluster.time.pass(5_000)
      assert.equal((await data.indexErrors(node)).extra.length, 20)
      store.rowOwners = rowOwners
      await assertSwept(data, node)
    })
  })

  it('loses the rows of a dropped keyspace, and has none under the rule "all"', async () => {
    const data = await OrderedData.started({ nodes: 1 })
    const node = data.cluster.node(1)
    const create = (request: wire.CreateKeyspaceRequest.$Properties) =>
      data.run(createKeyspace(node.node, new wire.CreateKeyspaceRequest(request)))
    await create({ name: 'dropped' })
    await create({ name: 'single', partition: { kind: wire.PartitionRule.Kind.KIND_ALL } })
    for (const keyspace of ['default', 'dropped', 'single'])
      for (const key of ['b', 'a']) await data.run(data.kv.put(key, 'v', { keyspace }))
    await data.cluster.time.pass(5_000)
    assert.equal((await indexRows(data, node)).length, 4)
    assert.deepEqual(await data.pages({ keyspace: 'single', limit: 1 }), ['a', 'b'])
    await data.run(dropKeyspace(node.node, new wire.DropKeyspaceRequest({ name: 'dropped' })))
    await data.cluster.time.pass(120_000)
    const left = (await indexRows(data, node)).map((row) => decodeIndexRow(row).keyspace)
    assert.deepEqual(left, [DEFAULT_KEYSPACE, DEFAULT_KEYSPACE])
  })
})

describe('a replica check of the key index', () => {
  async function damaged(change: (batch: WriteBatch, row: { key: Buffer; value: Buffer }) => void) {
    const settings = { initialShards: 1, replicaCheckEvery: '0ms' }
    const data = await OrderedData.started({ settings })
    const { cluster } = data
    await data.put(keysFrom('key:', 100))
    await cluster.time.pass(5_000)
    // The sweep trusts cached heads, so only an empty cache makes it read them.
    await cluster.install(2, RELEASE)
    await cluster.time.pass(5_000)
    const node = cluster.node(2)
    const batch = new WriteBatch()
    change(batch, (await indexRows(data, node))[50]!)
    await data.run(node.directory.engine.write(batch))
    const ask = async (check: number) => {
      const request = new wire.CheckShardRequest({ shard: cluster.shards[0]!, check })
      return decodeReport(new wire.CheckShardResponse(await checkShard(node.node, request)))
    }
    let report = await data.run(ask(0))
    while (report.state === 'running') {
      await cluster.time.pass(250)
      report = await data.run(ask(report.check))
    }
    assert.equal(report.state, 'done')
    assert.deepEqual(report.differences, [], 'it is not divergence')
    await cluster.time.pass(5_000)
    await data.assertExactIndexes()
    await data.assertScans()
    return node.failures.map(String)
  }

  it('rebuilds it if a row is missing, and logs an error', async () => {
    const errors = await damaged((batch, { key }) => batch.delete(key))
    assert.deepEqual(errors, ['Error: the key index lacks a key, and is rebuilt'])
  })

  it('removes a row without a head', async () => {
    const errors = await damaged((batch, row) => {
      const { segment, keyspace } = decodeIndexRow(row)
      const key = keyOfText('key:extra')
      KEY_TABLE.put(batch, segment, {
        keyspace,
        key,
        token: tokenOf(keyspace, key, { kind: 'key' }),
      })
    })
    assert.deepEqual(errors, [])
  })
})
