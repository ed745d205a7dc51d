/** Automatic replica repair and placement, without administrator commands. */
import assert from 'node:assert/strict'
import { nodeId, type NodeId } from '../../../src/base/ids.ts'
import type { PlacementCommand } from '../../../src/placement/commands/command.ts'
import type { Descriptor } from '../../../src/shard/descriptor.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

/** `node.down-after`. */
const DOWN_AFTER_MS = 300_000
const SOON_MS = 120_000

describe('a cluster that changes', () => {
  let cluster: RigCluster
  let keys: readonly string[]

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 4, settings: { initialShards: 8 }, seed: 6 })
    keys = [...keysOfShards(cluster).values()]
    for (const key of keys) await cluster.waitFor(cluster.client(1).put(key, key))
  })

  afterEach(() => cluster.assertHealthy())

  const shards = (): Descriptor[] => [...cluster.running[0]!.node.cluster.view.shards.descriptors()]
  const nodesOf = ({ replicas }: Descriptor): NodeId[] => replicas.map(({ node }) => node)
  const countOn = (id: number): number =>
    shards().filter((shard) => nodesOf(shard).includes(nodeId(id))).length
  const isWhole = (): boolean =>
    shards().every(({ replicas, settled: waitFor }) => {
      return waitFor && replicas.length === 3 && replicas.every(({ role }) => role === 'voter')
    })

  async function propose(command: PlacementCommand): Promise<void> {
    const reply = await cluster.waitFor(
      cluster.running[0]!.node.membership.placement.propose(command),
    )
    assert.ok(reply.kind !== 'error', JSON.stringify(reply))
  }

  async function readAll(): Promise<void> {
    for (const key of keys) {
      assert.equal(await cluster.waitFor(cluster.client(1).get(key)), key)
    }
  }

  it('moves nothing while it is healthy', async () => {
    const before = JSON.stringify(shards())
    await cluster.time.pass(SOON_MS)
    assert.equal(JSON.stringify(shards()), before)
  })

  it('replaces the replicas of a dead node after a delay', async () => {
    const held = countOn(4)
    assert.ok(held > 0)
    cluster.crash(4)
    await cluster.time.pass(DOWN_AFTER_MS - 30_000)
    assert.equal(countOn(4), held, 'it may come back')
    await cluster.time.until(() => countOn(4) === 0 && isWhole(), 'every shard is whole', SOON_MS)
    await readAll()
    // The replicas that it restarts with are obsolete.
    await cluster.start(4)
    const old = (): number => cluster.node(4).node.store.count
    await cluster.time.until(() => old() === countOn(4), 'old replicas are destroyed', SOON_MS)
  })

  it('empties a drained node, and gives it replicas again when the drain is undone', async () => {
    await propose({
      kind: 'task-add',
      at: cluster.running[0]!.node.clock.now(),
      by: 'a person',
      request: { kind: 'drain', node: nodeId(4) },
    })
    await cluster.time.until(() => countOn(4) === 0 && isWhole(), 'node 4 is empty', SOON_MS)
    await cluster.time.until(() => cluster.node(4).node.store.count === 0, 'its disk, too', SOON_MS)
    await readAll()
    await propose({ kind: 'set-node-intent', node: nodeId(4), to: 'member' })
    await cluster.time.until(() => countOn(4) >= 5 && isWhole(), 'it has its share', 4 * SOON_MS)
    await readAll()
  })
})
