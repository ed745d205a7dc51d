/** Defining collections in a running cluster: faults, versions, permissions and build progress. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { addRole, addUser, login } from '../../../src/server/services/admin/users.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigCluster, type RigOptions } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const MINE = { name: 'mine', fields: ['/assignee'] }
const ISSUES = { name: 'issues', prefix: Buffer.from('issue:'), indexes: [MINE] }
const DEFINITION = { prefix: 'issue:', indexes: { mine: ['/assignee'] } }

let cluster: RigCluster

const run = <Value>(promise: Promise<Value>): Promise<Value> => cluster.waitFor(promise)
const adminOf = (node: number): RigAdmin => new RigAdmin(cluster, cluster.node(node))

async function start(options: Partial<RigOptions> = {}) {
  cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 2 }, ...options })
  return new RigSdk(cluster).connect('ada')
}

describe('defining a collection', () => {
  afterEach(() => cluster.assertHealthy())

  it('has one result when all nodes do it at once, and survives a power failure', async () => {
    const kv = await start()
    const calls = [1, 2, 3].map((node) =>
      adminOf(node).call('DefineCollection', {
        ...ISSUES,
        indexes: [MINE, { name: `own${node}`, fields: ['/a'] }],
      }),
    )
    await run(Promise.all(calls))
    for (const id of [1, 2, 3]) cluster.crash(id)
    for (const id of [1, 2, 3]) await cluster.start(id)
    await cluster.ready()
    const [only, ...others] = await run(kv.listCollections())
    assert.deepEqual(Object.keys(only!.indexes).sort(), ['mine', 'own1', 'own2', 'own3'])
    assert.deepEqual(others, [])
  })

  it('can be repeated while placement is down, but not changed', async () => {
    await start()
    await run(adminOf(1).call('DefineCollection', ISSUES))
    for (const id of [2, 3]) cluster.crash(id)
    assert.equal((await run(adminOf(1).call('DefineCollection', ISSUES))).changed, false)
    const other = { name: 'other', prefix: Buffer.from('other:') }
    await assert.rejects(run(adminOf(1).call('DefineCollection', other)), {
      code: /NO_QUORUM|OUTCOME_UNKNOWN/,
    })
  })

  it('makes the SDK warn once of superseded rules', async () => {
    const kv = await start({ nodes: 1 })
    const older = { ...DEFINITION, merge: { '/a': 'max' } } as const
    await run(kv.defineCollection('warned', older))
    await run(kv.defineCollection('warned', { ...older, merge: { '/a': 'counter' } }))
    const warn = sinon.stub(process, 'emitWarning')
    try {
      for (let round = 0; round < 2; round++) {
        await run(kv.defineCollection('warned', older))
      }
    } finally {
      warn.restore()
    }
    assert.deepEqual(
      warn.args.map(([, options]) => options),
      [{ code: 'RINGKV_DEFINITION' }],
    )
    await run(kv.defineCollection('warned', { ...older, replaceMerge: true }))
    assert.deepEqual((await run(kv.getCollection('warned'))).merge, older.merge)
  })

  it('refuses arguments of the wrong shape in the SDK', async () => {
    const kv = await start({ nodes: 1 })
    for (const bad of [
      undefined,
      {},
      { ...DEFINITION, index: {} },
      { ...DEFINITION, indexes: [['/a']] },
      { ...DEFINITION, indexes: { a: '/a' } },
      { ...DEFINITION, indexes: { a: ['/\ud800'] } },
      { ...DEFINITION, merge: ['counter'] },
      { ...DEFINITION, indexes: { a: [{ path: '/a', type: 'date' }] } },
      { ...DEFINITION, indexes: { a: [{ path: '/a', typ: 'time' }] } },
      { ...DEFINITION, wait: 'yes' },
    ]) {
      const call = kv.defineCollection('issues', bad as never)
      await assert.rejects(run(call), { code: 'INVALID_ARGUMENT' }, JSON.stringify(bad))
    }
    assert.deepEqual(await run(kv.listCollections()), [])
    await assert.rejects(run(kv.getCollection('issues')), { code: 'NOT_FOUND' })
  })

  it('waits for the build on every node that is up, and status shows its progress', async () => {
    const diskReserve = 50 << 20
    const kv = await start({ settings: { initialShards: 2, diskReserve } })
    await run(kv.put('issue:1', { assignee: 'ada' }))
    await cluster.time.pass(5_000)
    // A build pauses on a nearly full disk.
    cluster.node(3).leaveFree(diskReserve * 1.45)
    await cluster.time.pass(2_000)
    let isBuilt = false
    const waiting = kv.defineCollection('issues', { ...DEFINITION, wait: true })
    void waiting.then(() => (isBuilt = true))
    await cluster.time.pass(4_000)
    assert.equal(isBuilt, false)
    const { indexes } = await run(adminOf(1).call('ShowCollection', { name: 'issues' }))
    assert.deepEqual(
      indexes[0]!.building!.map(({ node }) => node),
      [3],
    )
    const { notices } = await run(adminOf(1).call('Status'))
    assert.equal(notices.length, 1)
    assert.match(
      notices[0]!.text!,
      /^node 3 is building the index default\/issues\/mine: 0% done, paused/,
    )
    cluster.crash(3)
    await run(waiting)
    assert.equal((await run(kv.getCollection('issues'))).indexes['mine']!.progress, 1)
  })
})

describe('the permissions on a collection', () => {
  const SETTINGS = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key', initialShards: 1 }
  const DENIED = { code: 'PERMISSION_DENIED' }
  const users: Record<string, RigAdmin> = {}
  const tokens: Record<string, string> = {}
  const onKeys = (name: string, prefix = '', keyspace = 'default') => ({
    name,
    keyspace,
    prefix: Buffer.from(prefix),
  })
  const RIGHTS = {
    owner: onKeys('admin'),
    tenant: onKeys('write', 'issue:acme:'),
    neighbor: onKeys('read', 'note:'),
    stranger: onKeys('admin', '', 'other'),
    observer: { name: 'observe' },
  }

  before(async () => {
    cluster = await RigCluster.started({ nodes: 1, settings: SETTINGS })
    const { node } = cluster.node(1)
    await cluster.time.until(() => node.cluster.view.access !== undefined, 'the first user')
    const password = 'correct horse'
    for (const [name, right] of Object.entries(RIGHTS)) {
      await run(addRole(node, new wire.AddRoleRequest({ name, rights: [right] })))
      await run(addUser(node, new wire.AddUserRequest({ name, roles: [name], password })))
      const { token } = await run(login(node, new wire.LoginRequest({ user: name, password })))
      users[name] = new RigAdmin(cluster, cluster.node(1), token!)
      tokens[name] = token!
    }
    await run(users['owner']!.call('DefineCollection', ISSUES))
  })

  it('let only an administrator of the keyspace change or drop it', async () => {
    const changes = [
      ['DefineCollection', { ...ISSUES, indexes: [{ name: 'new', fields: ['/a'] }] }],
      ['DefineCollection', { ...ISSUES, merge: { rules: [{ path: '/a', rule: 'max' }] } }],
      ['DefineCollection', { name: 'notes', prefix: Buffer.from('note:') }],
      ['DropIndex', { name: 'issues', index: 'mine' }],
      ['DropCollection', { name: 'issues' }],
    ] as const
    const { version } = cluster.node(1).node.cluster.view
    for (const user of ['tenant', 'neighbor', 'stranger', 'observer']) {
      for (const [method, request] of changes) {
        await assert.rejects(run(users[user]!.call(method, request)), DENIED)
      }
    }
    assert.equal(cluster.node(1).node.cluster.view.version, version)
  })

  it('let its users and observers read and repeat the definition, and nobody else', async () => {
    const listed = async (user: string) =>
      (await run(users[user]!.call('ListCollections', { allKeyspaces: true }))).collections.length
    for (const user of ['owner', 'tenant', 'observer']) {
      assert.equal((await run(users[user]!.call('DefineCollection', ISSUES))).changed, false)
      await run(users[user]!.call('ShowCollection', { name: 'issues' }))
      assert.equal(await listed(user), 1)
    }
    for (const user of ['neighbor', 'stranger']) {
      await assert.rejects(run(users[user]!.call('DefineCollection', ISSUES)), DENIED)
      await assert.rejects(run(users[user]!.call('ShowCollection', { name: 'issues' })), DENIED)
      assert.equal(await listed(user), 0)
    }
    await assert.rejects(run(users['stranger']!.call('ShowCollection', { name: 'none' })), DENIED)
    await assert.rejects(run(users['neighbor']!.call('ShowCollection', { name: 'none' })), {
      code: 'NOT_FOUND',
      message: /define it first$/,
    })
  })

  it('decide whether routes carry the digests of the collections of a keyspace', () => {
    const { access, gateway } = cluster.node(1).node.requests
    const digestsFor = (user: string): number => {
      const client = Object.assign(cluster.client(1), { wantsRoutes: true })
      const token = tokens[user]
      client.identity = access.identify({ certificate: undefined, untilMs: Infinity, token })
      const pushRoutes = sinon.spy<(routes: wire.Routes.$Properties) => void>(() => undefined)
      gateway.opened(Object.assign(client, { pushRoutes }))
      gateway.closed(client)
      return pushRoutes.firstCall.args[0].keyspaces!.flatMap((each) => each.collections!).length
    }
    // The neighbor may hold a handle from before the prefix changed.
    assert.deepEqual(['tenant', 'neighbor', 'stranger'].map(digestsFor), [1, 1, 0])
  })

  it('decide whether a query of an unknown collection suggests it', async () => {
    const { access } = cluster.node(1).node.requests
    const unknown = { collection: 'none', index: 'mine' }
    for (const body of [{ query: unknown }, { count: unknown }]) {
      const client = cluster.client(1)
      client.identity = access.identify({
        certificate: undefined,
        untilMs: Infinity,
        token: tokens['neighbor'],
      })
      await assert.rejects(run(client.ask(body)), {
        code: 'NOT_FOUND',
        message: /define it first$/,
      })
    }
  })
})
