/** The diagnostics calls of the Admin service: merging, partial results and permissions. */
import assert from 'node:assert/strict'
import { Bundle } from '../../../src/cli/kvctl/diagnostics/bundle.ts'
import { type Lists } from '../../../src/client/api/admin/admin-client.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { readMap } from '../../../src/console/server/cluster/snapshot.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { addRole, addUser, login } from '../../../src/server/services/admin/users.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const nameOf = (key: wire.ObservedKey.$Properties | null | undefined): string =>
  key?.hidden === true
    ? `hidden${Buffer.from(key.key!).toString()}`
    : Buffer.from(key!.key!).toString()

describe('diagnostics calls', () => {
  let cluster: RigCluster
  let admin: RigAdmin
  let kv: Client

  beforeEach(async () => {
    // The participants of a transaction must be on different nodes.
    cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true })
    admin = new RigAdmin(cluster)
    kv = await new RigSdk(cluster).connect('ada')
  })

  afterEach(() => cluster.assertHealthy())

  it('add up the history of all nodes, with percentiles over all their requests', async () => {
    await cluster.time.pass(10_000)
    for (const node of [1, 2, 3]) {
      const client = cluster.client(node)
      for (let i = 0; i < 10 * node; i++) await cluster.waitFor(client.put(`key-${i}`, 'value'))
    }
    await cluster.time.pass(25_000)
    const total = async (nodes: number[]) => {
      const request = { nodes, names: ['writes', 'p99Ms'], seconds: 60 }
      const { series, stepMs } = await cluster.waitFor(admin.call('ShowHistory', request))
      const [writes, p99] = series.map(({ values }) => values!) as [number[], number[]]
      assert.equal(writes.length, 6)
      assert.deepEqual(
        p99.map((ms) => ms > 0),
        writes.map((rate) => rate > 0),
      )
      return Math.round(writes.reduce((sum, rate) => sum + (rate || 0), 0) * (stepMs / 1000))
    }
    assert.deepEqual([await total([]), await total([2])], [60, 20])
    const { nodes } = await cluster.waitFor(admin.call('ListNodeMetrics'))
    assert.deepEqual(
      nodes.map(({ node, values }) => [node, values!['replicas']]),
      [
        [1, 4],
        [2, 4],
        [3, 4],
      ],
    )
  })

  it('summarize the same shards that they list', async () => {
    await cluster.time.pass(2_000)
    const mainFields = (shards: Lists['shards']) =>
      shards.map(({ shard, start, end, leader, replicas }) => {
        return [shard, start, end, leader, replicas!.map(({ node }) => node)]
      })
    const { shards: summaries } = await cluster.waitFor(readMap(admin))
    assert.deepEqual(mainFields(summaries), mainFields(await cluster.waitFor(admin.list('shards'))))
    assert.equal(summaries[0]!.configEpoch, undefined)
  })

  it('rank keys by requests, lock waits and conflicts, and list conflicts long after', async () => {
    const [locked, other] = [...keysOfShards(cluster).values()] as [string, string]
    const client = cluster.client(1)
    const { node, replica } = cluster.leader(cluster.node(1).shardOf(locked))
    void client.putAll({ [locked]: 'a', [other]: 'b' })
    await cluster.time.until(() => replica.machine.locks.size > 0, 'a lock')
    await cluster.waitFor(cluster.client(node.id).put(locked, 'later'))
    await cluster.waitFor(kv.put('contested', 'one'))
    const { context } = (await cluster.waitFor(kv.get('contested')))!
    const bob = await new RigSdk(cluster, 4).connect('bob')
    await cluster.waitFor(bob.put('contested', 'two', { context }))
    await cluster.waitFor(kv.put('contested', 'three', { context }).catch(() => undefined))
    for (let i = 0; i < 100; i++) await cluster.waitFor(kv.get('popular'))

    const top = async (order: string) =>
      (await cluster.waitFor(admin.call('ListHotKeys', { order }))).keys.map(({ key }) =>
        nameOf(key),
      )
    assert.equal((await top('requests'))[0], 'popular')
    assert.deepEqual(await top('conflicts'), ['contested'])
    assert.deepEqual(await top('lock-waits'), [locked])
    const { shards, requests } = await cluster.waitFor(admin.call('ListShardLoads'))
    assert.equal(
      shards[requests.indexOf(Math.max(...requests))],
      cluster.node(1).shardOf('popular'),
    )

    await cluster.time.pass(30_000)
    assert.deepEqual(await top('requests'), [])
    const { keys } = await cluster.waitFor(admin.call('ListConflicts'))
    assert.deepEqual(
      keys.map(({ key, count }) => [nameOf(key), count]),
      [['contested', 1]],
    )
  })

  it("show a replica's lag, and the locks of a prepared transaction", async () => {
    const [[shard, key], [, other]] = [...keysOfShards(cluster)] as [
      [never, string],
      [never, string],
    ]
    const leader = cluster.leader(shard)
    const slow = cluster.running.find((node) => node !== leader.node)!
    slow.diskLatencyMs = () => 5_000
    const client = cluster.client(leader.node.id)
    await cluster.waitFor(client.put(key, 'value'))
    void client.putAll({ [key]: 'a', [other]: 'b' })
    await cluster.time.until(() => leader.replica.machine.locks.size > 0, 'a lock')
    const shown = await cluster.waitFor(
      new RigAdmin(cluster, leader.node).call('ShowShard', { shard }),
    )
    assert.deepEqual(
      shown.locks.map((lock) => [nameOf(lock.key), lock.writes]),
      [[key, 1]],
    )
    const stateOf = (id: number) => shown.replicas.find(({ node }) => node === id)!
    assert.deepEqual([stateOf(leader.node.id).role, stateOf(leader.node.id).lag], ['leader', 0])
    assert.ok(stateOf(slow.id).lag! > 0, JSON.stringify(shown.replicas))
  })

  it('name the nodes that are dead or frozen, and need no placement leader', async () => {
    cluster.crash(2)
    cluster.node(3).time.pause()
    const { nodes, missing } = await cluster.waitFor(admin.call('ListNodeMetrics'), 2_500)
    assert.deepEqual(
      nodes.map(({ node }) => node),
      [1],
    )
    assert.deepEqual(
      missing.map(({ node }) => node),
      [2, 3],
    )
    await assert.rejects(
      cluster.waitFor(admin.call('ShowConfig', { node: 2 }).then(({ settings }) => settings)),
      { code: 'NO_QUORUM' },
    )
    assert.equal(
      (
        await cluster.waitFor(
          admin.call('ShowConfig', { node: 0 }).then(({ settings }) => settings),
        )
      )['nodeId'],
      '1',
    )
  })

  it('give the bundle a node that only kvctl can reach, and reject an unknown one', async () => {
    cluster.network.isolate(cluster.node(3).id)
    await cluster.time.pass(10_000)
    const connectTo = (at: string) =>
      new RigAdmin(
        cluster,
        cluster.all.find(({ address }) => address === at),
      )
    const bundleOf = (nodes: number[]) =>
      new Bundle({ admin, connectTo, nodes, profile: undefined }, () => Promise.resolve())
    const bundle = bundleOf([3])
    await cluster.waitFor(bundle.collect())
    assert.deepEqual(bundle.gaps, [])
    assert.equal(bundle.files.filter((name) => name.startsWith('nodes/3/')).length, 3)
    await assert.rejects(cluster.waitFor(bundleOf([99]).collect()), { code: 'NOT_FOUND' })
  })

  it('reject unknown nodes, shards, series and orders, and excessive limits', async () => {
    const codeOf = (call: Promise<unknown>) =>
      cluster.waitFor(call.catch((error: unknown) => (error as { code: string }).code))
    assert.equal(await codeOf(admin.call('ListNodeMetrics', { nodes: [9] })), 'NOT_FOUND')
    assert.equal(
      await codeOf(admin.call('ListLogLines', { node: 9 }).then(({ lines }) => lines)),
      'NOT_FOUND',
    )
    assert.equal(await codeOf(admin.call('ShowShard', { shard: 99 })), 'NOT_FOUND')
    assert.equal(
      await codeOf(admin.call('ShowHistory', { names: ['constructor'] })),
      'INVALID_ARGUMENT',
    )
    assert.equal(await codeOf(admin.call('ListHotKeys', { order: 'size' })), 'INVALID_ARGUMENT')
    assert.equal(await codeOf(admin.call('ListHotKeys', { limit: 101 })), 'INVALID_ARGUMENT')
    assert.equal(
      await codeOf(
        admin.call('ShowProfile', { node: 1, seconds: 21 }).then(({ profile }) => profile),
      ),
      'INVALID_ARGUMENT',
    )
  })
})

describe('diagnostics calls in a secure cluster', () => {
  it('show only the keys that the caller may read, and none on request', async () => {
    const tls = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key' }
    const cluster = await RigCluster.started({ nodes: 3, settings: { ...tls, slowRequest: 1 } })
    const { node } = cluster.node(1)
    await cluster.time.until(() => node.requests.access.isReady, 'the first user')
    const read = { name: 'read', keyspace: 'default', prefix: Buffer.from('a:') }
    const rights = [{ name: 'observe' }, read, { name: 'write', keyspace: '*' }]
    await cluster.waitFor(addRole(node, new wire.AddRoleRequest({ name: 'some', rights })))
    const [user, password] = ['ada', 'correct horse']
    await cluster.waitFor(
      addUser(node, new wire.AddUserRequest({ name: user, roles: ['some'], password })),
    )
    const { token } = await cluster.waitFor(login(node, new wire.LoginRequest({ user, password })))
    const ada = new RigAdmin(cluster, cluster.node(1), token!)

    const root = cluster.client(1)
    root.identity = node.requests.access.identify({
      certificate: 'admin',
      untilMs: Infinity,
      token: '',
    })
    for (const each of cluster.running) each.diskLatencyMs = () => 5
    for (const name of ['a:1', 'b:1']) {
      const key = Buffer.from(name)
      await cluster.waitFor(root.put(name, 'one'))
      const { context } = (await cluster.waitFor(root.ask({ get: { key } }))).get!.row!
      await cluster.waitFor(root.put(name, 'two'))
      const put = { header: root.header(), key, value: { string: 'three' }, context: context! }
      await cluster.waitFor(root.exchange({ put }))
    }

    const names = (items: readonly { key?: wire.ObservedKey.$Properties | null }[]) =>
      [...new Set(items.map(({ key }) => nameOf(key)))].sort()
    for (const [hideKeys, expected] of [
      [false, ['a:1', 'hidden']],
      [true, ['hidden']],
    ] as const) {
      assert.deepEqual(
        names((await cluster.waitFor(ada.call('ListHotKeys', { hideKeys }))).keys),
        expected,
      )
      const { requests } = await cluster.waitFor(ada.call('ListSlowRequests', { hideKeys }))
      assert.deepEqual(names(requests), expected)
    }
    assert.deepEqual(names((await cluster.waitFor(ada.call('ListConflicts'))).keys), ['a:1'])
    await assert.rejects(
      cluster.waitFor(ada.call('ListLogLines', { node: 1 }).then(({ lines }) => lines)),
      { code: 'PERMISSION_DENIED' },
    )
  })
})
