/** One leader for the shards of a replica set: at bootstrap, under load and after failures. */
import assert from 'node:assert/strict'
import { RigAdmin } from '../rig/rig-admin.ts'
import { keysOfShards, RigCluster, type RigOptions } from '../rig/rig-cluster.ts'
import { RigOperator } from '../rig/rig-operator.ts'

const SHARDS = 12

describe('the shards of three nodes', () => {
  let cluster: RigCluster

  async function start(options: Partial<RigOptions> = {}): Promise<void> {
    const settings = { initialShards: SHARDS, memory: '2GiB' }
    cluster = await RigCluster.started({ nodes: 3, settings, spreadLeaders: false, ...options })
  }

  function ledBy(id: number): number {
    const { isUp } = cluster.node(id)
    const replicas = isUp ? [...cluster.node(id).node.store.replicas()] : []
    return replicas.filter(({ serving }) => serving).length
  }

  /** The number of shards that each node leads, in descending order. */
  const counts = (): string =>
    cluster.all
      .map(({ id }) => ledBy(id))
      .sort((a, b) => b - a)
      .join()
  const reach = (wanted: string, withinMs: number) =>
    cluster.time.until(() => counts() === wanted, `leaders ${wanted}`, withinMs)
  const home = () => cluster.leader(cluster.shards[0]!).node
  const terms = () => cluster.shards.map((shard) => cluster.leader(shard).replica.raft.term)

  async function assertNoTransfers(forMs: number): Promise<void> {
    const before = terms()
    await cluster.time.pass(forMs)
    assert.deepEqual(terms(), before)
  }

  /** Writes to every shard, which also keeps it from hibernating. */
  async function writeAll(via: number): Promise<void> {
    const client = cluster.client(via)
    const keys = [...keysOfShards(cluster).values()]
    await cluster.waitFor(Promise.all(keys.map((key) => client.put(key, 'v'))))
  }

  it('start with one leader, which neither balancing nor doctor objects to', async () => {
    await start()
    assert.equal(counts(), '12,0,0')
    await assertNoTransfers(20_000)
    assert.deepEqual(await new RigOperator(cluster).doctor(), [])
  })

  it('spread while their leader is short of CPU, and gather again', async () => {
    await start()
    let shardCost = 0.15
    for (const node of cluster.all) {
      node.cpuLoad = () => {
        const busy = Math.min(1, shardCost * ledBy(node.id))
        return { busy, spare: 1 - busy }
      }
    }
    await reach('4,4,4', 20_000)
    await assertNoTransfers(70_000)
    shardCost = 0.01
    await reach('12,0,0', 60_000)
  })

  it('spread with the setting spreadLeaders, and gather without it', async () => {
    await start()
    const set = (value: number) => {
      const settings = [{ name: 'spreadLeaders', value }]
      return cluster.waitFor(new RigAdmin(cluster).call('ChangeSettings', { settings }))
    }
    await set(1)
    await reach('4,4,4', 15_000)
    await set(0)
    await reach('12,0,0', 15_000)
  })

  it('keep a leader that an administrator chose, unless it was declared movable', async () => {
    await start()
    const to = (home().id % 3) + 1
    const [, pinned, movable] = cluster.shards
    const admin = new RigAdmin(cluster)
    await cluster.waitFor(admin.call('TransferLeader', { shard: pinned!, to }))
    await cluster.waitFor(admin.call('TransferLeader', { shard: movable!, to, movable: true }))
    assert.equal(counts(), '10,2,0')
    await reach('11,1,0', 15_000)
    await assertNoTransfers(70_000)
    assert.equal(cluster.leader(pinned!).node.id, to)
    assert.ok(cluster.leader(pinned!).node.node.driver.awakeCount <= 1, 'balancing wakes it')
  })

  // Randomized election timeouts take up to 1,000 ms. Idle nodes send fewer heartbeats.
  for (const [state, withinMs] of [
    ['busy', 650],
    ['hibernating', 1_750],
  ] as const) {
    it(`elect one successor for a leader that dies while they are ${state}`, async () => {
      await start()
      for (let failure = 0; failure < 6; failure++) {
        await cluster.time.pass(7_000 + 17 * failure)
        const { id } = home()
        if (state === 'busy') await writeAll(id)
        await cluster.time.pass(10 + 30 * failure)
        cluster.crash(id)
        await cluster.ready(withinMs)
        assert.equal(counts(), '12,0,0')
        await cluster.start(id)
      }
    })
  }

  it('do not wait for a successor that should not lead', async () => {
    for (const offset of [0, 1]) {
      await start()
      const { id } = home()
      const resting = ((id + offset) % 3) + 1
      await cluster.waitFor(
        new RigAdmin(cluster).call('RestNode', { node: resting, forMs: 60_000 }),
      )
      await cluster.time.pass(1_000)
      await writeAll(id)
      await cluster.time.pass(10)
      cluster.crash(id)
      await cluster.ready(650)
      assert.deepEqual([counts(), ledBy(resting)], ['12,0,0', 0])
    }
  })

  it('elect another node if the successor dies just after the leader', async () => {
    for (const offset of [0, 1, 2, 3]) {
      await start({ nodes: 5, settings: { initialShards: SHARDS, replicas: 5 } })
      const { id } = home()
      await cluster.time.pass(7_000)
      await writeAll(id)
      cluster.crash(id)
      await cluster.time.pass(120)
      cluster.crash(((id + offset) % 5) + 1)
      await cluster.ready(1_600)
    }
  })

  it('pass to one node when their leader shuts down', async () => {
    await start()
    await cluster.time.pass(1_000)
    await cluster.waitFor(home().shutDown())
    await cluster.ready()
    assert.equal(counts(), '12,0,0')
  })
})
