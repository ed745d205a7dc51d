/** What `status` and `node list` report about nodes whose liveness is uncertain. */
import assert from 'node:assert/strict'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import { adminService } from '../../../src/server/services/admin/admin-service.ts'
import { listNodes } from '../../../src/server/services/admin/cluster-status.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { KEYSPACES } from '../../../src/cli/kvctl/layouts/keyspace.ts'
import { LOADS, loadsOf } from '../../../src/cli/kvctl/layouts/load.ts'
import { SHARDS } from '../../../src/cli/kvctl/layouts/shard.ts'
import type { Layout } from '../../../src/cli/kvctl/output/output.ts'
import { nodeRowsOf } from '../../../src/console/server/cluster/nodes.ts'
import { overviewOf } from '../../../src/console/server/cluster/overview.ts'
import { healthOf, readMap, snapshotOf } from '../../../src/console/server/cluster/snapshot.ts'
import { readConflictedKeys } from '../../../src/console/server/keys/conflicts.ts'
import { CallFailed } from '../../../src/net/peer/transport.ts'
import { RigAdmin } from '../rig/rig-admin.ts'

describe('the status of a cluster', () => {
  it('counts only responsive nodes if placement has no leader', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    cluster.crash(1)
    cluster.crash(2)
    await cluster.time.pass(10_000)
    const { node, time } = cluster.node(3)
    const service = adminService(node, { clock: time, scheduler: time })
    const call = { request: {}, getDeadline: () => Infinity } as never
    const nodes = new Promise<wire.NodeInfo.$Properties[]>((resolve) => {
      const responded = (_: unknown, response: wire.ListNodesResponse.$Properties): void =>
        resolve(response.nodes ?? [])
      service.ListNodes(call, responded as never)
    })
    const states = (await cluster.waitFor(nodes)).map(({ id, liveness }) => [id, liveness])
    assert.deepEqual(states, [
      [1, 'unknown'],
      [2, 'unknown'],
      [3, 'up'],
    ])
    const status = new Promise<wire.StatusResponse.$Properties>((resolve) => {
      service.Status(call, ((_: unknown, response: never) => resolve(response)) as never)
    })
    assert.equal((await cluster.waitFor(status)).nodesUp, 1)
    cluster.assertHealthy()
  })

  it('names the error of a placement leader instead of calling it missing', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    const follower = cluster.running.find(({ node }) => !node.store.placement?.serving)!
    const { transport } = follower.node
    const call = transport.call.bind(transport)
    transport.call = (to, name, ...request) =>
      name === 'statusReport' ? call(to, name, ...request) : Promise.reject(new CallFailed('a bug'))
    const admin = new RigAdmin(cluster, follower)
    const { problems } = await cluster.waitFor(admin.call('Status'))
    assert.deepEqual(
      problems.map(({ kind }) => kind),
      ['reports-failed'],
    )
    assert.match(problems[0]!.text!, /the placement leader, responded with an error: a bug$/)
    for (const [name, request, code] of [
      ['DrainNode', { node: 1, plan: true }, 'INTERNAL'],
      ['FinalizeVersion', { plan: true }, 'INTERNAL'],
      ['ListTasks', {}, 'INTERNAL'],
      ['CreateKeyspace', { name: 'new' }, 'OUTCOME_UNKNOWN'],
    ] as const) {
      await assert.rejects(cluster.waitFor(admin.call(name, request)), { code, message: /a bug/ })
    }
  })

  it('does not count a hibernating leader that has lost its quorum', async () => {
    const cluster = await RigCluster.started({
      nodes: 3,
      settings: { initialShards: 1, raftHibernateAfter: 1_000 },
    })
    await cluster.time.pass(10_000)
    const survivor = cluster.leader(cluster.shards[0]!).node
    for (const { id } of cluster.all) if (id !== survivor.id) cluster.crash(id)
    await cluster.time.pass(25_000)
    const status = await cluster.waitFor(new RigAdmin(cluster, survivor).call('Status'))
    assert.equal(status.shardsWithLeader, 0)
  })

  for (const dead of [
    [1, 2],
    [2, 4],
    [4, 5],
    [1, 2, 3],
  ]) {
    it(`shows the shards without a quorum through every node, with ${dead.join(', ')} of 5 dead`, async () => {
      const cluster = await RigCluster.started({
        nodes: 5,
        settings: { initialShards: 10, raftHibernateAfter: 1_000 },
      })
      await cluster.time.pass(10_000)
      for (const id of dead) cluster.crash(id)
      await cluster.time.pass(8_000)
      // The survivors of three failures cannot tell them from their own isolation.
      const word = dead.length === 2 ? 'unavailable' : 'unknown'
      for (const survivor of cluster.running) {
        const admin = new RigAdmin(cluster, survivor)
        const { map, shards } = snapshotOf(await cluster.waitFor(readMap(admin)))
        const lost = shards.filter(
          ({ replicas }) => replicas.filter(({ node }) => dead.includes(node!)).length >= 2,
        )
        assert.ok(lost.length > 0)
        assert.equal(healthOf(map.status, []), word)
        assert.deepEqual(
          shards.filter(({ leader }) => leader === 0),
          lost,
        )
        assert.deepEqual(
          shards.filter(({ state }) => state === word),
          lost,
        )
        const { missingShards } = await cluster.waitFor(readConflictedKeys(admin, shards))
        assert.equal(missingShards, lost.length)
      }
    })
  }

  describe('with five nodes and hibernating shards', () => {
    let cluster: RigCluster
    beforeEach(async () => {
      cluster = await RigCluster.started({
        nodes: 5,
        settings: { initialShards: 10, raftHibernateAfter: 1_000 },
      })
      await cluster.time.pass(10_000)
    })

    const placementLeader = (): number =>
      cluster.running.find(({ node }) => node.store.placement?.serving)!.id

    /** What the node says about the shards of which it has no replica. */
    function verdictsOf(id: number): string[] {
      const { stats, cluster: state } = cluster.node(id).node
      return [...state.view.shards.descriptors()]
        .filter(({ replicas }) => replicas.every(({ node }) => node !== id))
        .map((descriptor) => stats.leadership(descriptor).kind)
    }

    async function assertAvailable(id: number, forMs: number): Promise<void> {
      for (let ms = 0; ms < forMs; ms += 50) {
        await cluster.time.pass(50)
        assert.ok(!verdictsOf(id).includes('none'), `after ${ms} ms`)
      }
    }

    /** Cuts a node off from two voters of a shard, and returns it. Placement still reaches all. */
    function cutTwoLinks(): number {
      const leader = placementLeader()
      const { view } = cluster.node(leader).node.cluster
      for (const { replicas } of view.shards.descriptors()) {
        const voters = replicas.map(({ node }) => node)
        const id = cluster.all.find((each) => each.id !== leader && !voters.includes(each.id))?.id
        const lost = voters.filter((node) => node !== leader).slice(-2)
        const left = view.placementNodes.filter((node) => !lost.includes(node))
        if (id === undefined || 2 * left.length <= view.placementNodes.length) continue
        for (const other of lost) {
          cluster.network.cut(id, other)
          cluster.network.cut(other, id)
        }
        return id
      }
      assert.fail('no shard fits')
    }

    it('calls no shard unavailable through a node that is cut off', async () => {
      cluster.network.isolate(cluster.node(5).id)
      await assertAvailable(5, 15_000)
      assert.deepEqual(new Set(verdictsOf(5)), new Set(['unknown']))
    })

    it('calls no shard unavailable whose voters still report to placement', async () => {
      const id = cutTwoLinks()
      await assertAvailable(id, 1_000)
      await cluster.time.pass(10_000)
      await assertAvailable(id, 5_000)
    })

    it('calls no shard unavailable whose voters a starting node has yet to reach', async () => {
      const id = cutTwoLinks()
      cluster.crash(id)
      await cluster.start(id)
      await assertAvailable(id, 15_000)
    })

    it('calls shards unavailable through a node that starts during an outage', async () => {
      for (const id of [1, 2, 5]) cluster.crash(id)
      await cluster.start(5)
      await cluster.time.pass(12_000)
      const status = await cluster.waitFor(new RigAdmin(cluster, cluster.node(5)).call('Status'))
      assert.equal(healthOf(status, []), 'unavailable')
    })

    it('does not list a dead placement leader as up again when another is elected', async () => {
      const dead = placementLeader()
      // The election must last long enough to be seen.
      cluster.network.latencyMs = () => 60
      cluster.crash(dead)
      const states = cluster.running.map(({ node }) => {
        const seen: boolean[] = []
        // A dead process refuses connections at once.
        const call = node.transport.call.bind(node.transport)
        node.transport.call = (to, name, ...request) =>
          to === dead ? Promise.reject(new Error('refused')) : call(to, name, ...request)
        return { node, seen }
      })
      const poll = async ({ node, seen }: (typeof states)[number]): Promise<void> => {
        const isUp = (await listNodes(node)).find(({ id }) => id === dead)!.liveness === 'up'
        if (isUp !== seen.at(-1)) seen.push(isUp)
      }
      const polls: Promise<void>[] = []
      for (let ms = 0; ms < 4_000; ms += 50) {
        polls.push(...states.map(poll))
        await cluster.time.pass(50)
      }
      await cluster.waitFor(Promise.all(polls))
      for (const { seen } of states) assert.deepEqual(seen, [true, false])
    })
  })

  it('shows sizes as unknown without placement, and as 0 in an empty cluster', async () => {
    const cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 1 } })
    const admin = new RigAdmin(cluster, cluster.node(3))
    const sizeIn = <Row>({ columns }: Layout<Row>, rows: readonly Row[]) =>
      columns.find(({ title }) => title === 'size')!.text(rows[0]!)
    const shown = async () => {
      await cluster.time.pass(10_000)
      const map = await cluster.waitFor(readMap(admin))
      const snapshot = snapshotOf(map)
      const { bytes, replicationFactor } = overviewOf(snapshot, [])
      return {
        kvctl: [
          sizeIn(SHARDS, map.shards),
          sizeIn(LOADS, loadsOf(map.nodes, map.shards)),
          sizeIn(KEYSPACES, await cluster.waitFor(admin.list('keyspaces'))),
        ],
        console: [bytes, replicationFactor],
        knowsDisk: nodeRowsOf(snapshot, [])[2]!.diskFreeBytes !== null,
      }
    }
    assert.deepEqual(await shown(), {
      kvctl: ['0 B', '0 B', '0 B'],
      console: [0, 3],
      knowsDisk: true,
    })
    cluster.crash(1)
    cluster.crash(2)
    assert.deepEqual(await shown(), {
      kvctl: ['?', '?', '?'],
      console: [null, null],
      knowsDisk: false,
    })
  })

  it('does not show a size of 0 for data that is too small to be measured', async () => {
    const cluster = await RigCluster.started({ nodes: 1, settings: { initialShards: 1 } })
    await cluster.time.pass(3_000)
    await cluster.waitFor(cluster.client(1).put('key', 'x'.repeat(1000)))
    await cluster.time.pass(3_000)
    const map = await cluster.waitFor(readMap(new RigAdmin(cluster, cluster.node(1))))
    assert(overviewOf(snapshotOf(map), []).bytes! >= 1000)
  })

  it('does not report a node as up after two seconds of silence, through any node', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    await cluster.time.pass(3_000)
    const upAs = async (id: number): Promise<number | null | undefined> => {
      const { node, time } = cluster.node(id)
      const service = adminService(node, { clock: time, scheduler: time })
      const call = { request: {}, getDeadline: () => Infinity } as never
      const status = new Promise<wire.StatusResponse.$Properties>((resolve) => {
        service.Status(call, ((_: unknown, response: never) => resolve(response)) as never)
      })
      return (await cluster.waitFor(status)).nodesUp
    }
    assert.deepEqual([await upAs(1), await upAs(2), await upAs(3)], [3, 3, 3])
    cluster.crash(3)
    await cluster.time.pass(2_200)
    assert.deepEqual([await upAs(1), await upAs(2)], [2, 2])
  })
})
