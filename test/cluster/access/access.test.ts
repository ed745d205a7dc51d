/** RBAC in a secure cluster: which callers are denied, and how soon a change takes effect. */
import assert from 'node:assert/strict'
import type { RingKvError } from '../../../src/base/errors.ts'
import { RELEASE } from '../../../src/base/release.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { readToken } from '../../../src/security/access-token.ts'
import type { AccessDenial } from '../../../src/server/gateway/access/access-denials.ts'
import {
  addRole,
  addUser,
  changeRole,
  changeUser,
  dropUser,
  login,
  setPassword,
} from '../../../src/server/services/admin/users.ts'
import { releaseAt } from '../rig/releases.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

const SETTINGS = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key' }
const PASSWORD = 'correct horse'
/** A dropped or changed user must lose access within this time. */
const REVOKED_WITHIN_MS = 5_000

const GRANT = { name: 'read', keyspace: 'default', prefix: Buffer.from('a:') }
const WRITE = { ...GRANT, name: 'write' }

/** A secure cluster in which `ada` may read and write keys with the prefix `a:`. */
async function secureCluster(): Promise<RigCluster> {
  const cluster = await RigCluster.started({ nodes: 3, settings: SETTINGS })
  await cluster.time.until(
    () => cluster.running.every(({ node }) => node.requests.access.isReady),
    'the first user',
  )
  const { node } = cluster.node(1)
  const role = new wire.AddRoleRequest({ name: 'some', rights: [GRANT, WRITE] })
  await cluster.waitFor(addRole(node, role))
  const ada = new wire.AddUserRequest({ name: 'ada', roles: ['some'], password: PASSWORD })
  await cluster.waitFor(addUser(node, ada))
  await cluster.time.pass(1_000)
  return cluster
}

/** A long-lived session authenticated by this user's certificate. */
function sessionOf(cluster: RigCluster, id: number, user: string, token = ''): RigClient {
  const client = cluster.client(id)
  const { node } = cluster.node(id)
  const certificate = token === '' ? user : undefined
  client.identity = node.requests.access.identify({ certificate, untilMs: Infinity, token })
  node.requests.gateway.opened(client)
  return client
}

async function tokenOf(cluster: RigCluster, user: string, password = PASSWORD): Promise<string> {
  const request = new wire.LoginRequest({ user, password })
  return (await cluster.waitFor(login(cluster.node(1).node, request))).token!
}

const codeOf = async (asked: Promise<unknown>): Promise<string> => {
  try {
    await asked
    return 'ok'
  } catch (error) {
    return (error as RingKvError).code
  }
}

describe('a secure cluster', () => {
  it('starts with one user who has all permissions, and rejects any other', async () => {
    const cluster = await RigCluster.started({ nodes: 3, settings: SETTINGS })
    const put = (user: string) => codeOf(cluster.waitFor(sessionOf(cluster, 2, user).put('k', 'v')))
    assert.equal(await put('admin'), 'ok')
    assert.equal(await put('ada'), 'UNAUTHENTICATED')
    assert.equal(await put(''), 'UNAUTHENTICATED')
  })

  it('gets its first user when it is migrated from a version without users', async () => {
    const release = releaseAt(1)
    const cluster = await RigCluster.started({ nodes: 3, settings: SETTINGS, release })
    assert.equal(cluster.node(1).node.cluster.view.access, undefined)
    for (const { id } of cluster.all) cluster.crash(id)
    for (const { id } of cluster.all) await cluster.install(id, RELEASE)
    const hasUsers = () => cluster.running.every(({ node }) => node.requests.access.isReady)
    await cluster.time.until(hasUsers, 'the first user', 30_000)
    const put = (user: string) => codeOf(cluster.waitFor(sessionOf(cluster, 2, user).put('k', 'v')))
    assert.equal(await put('admin'), 'ok')
    assert.equal(await put('ada'), 'UNAUTHENTICATED')
    cluster.assertHealthy()
  })

  it('denies requests that no role grants, and notifies listeners', async () => {
    const cluster = await secureCluster()
    const reported: AccessDenial[] = []
    cluster.node(2).node.requests.access.denials.listen((rejection) => reported.push(rejection))
    const ada = sessionOf(cluster, 2, 'ada')
    await cluster.waitFor(ada.put('a:1', 'v'))
    assert.equal(await codeOf(cluster.waitFor(ada.get('b:1'))), 'PERMISSION_DENIED')
    const scan = ada.ask({ scan: {} })
    assert.equal(await codeOf(cluster.waitFor(scan)), 'PERMISSION_DENIED')
    assert.deepEqual(
      reported.map(({ user, action, code }) => [user, action, code]),
      [
        ['ada', 'kv.get', 'PERMISSION_DENIED'],
        ['ada', 'kv.scan', 'PERMISSION_DENIED'],
      ],
    )
  })

  const changes = {
    'who is dropped': (cluster: RigCluster) =>
      dropUser(cluster.node(1).node, new wire.DropUserRequest({ name: 'ada' })),
    'who loses a role': (cluster: RigCluster) =>
      changeUser(
        cluster.node(1).node,
        new wire.ChangeUserRequest({ name: 'ada', revoke: ['some'] }),
      ),
    'whose role loses a permission': (cluster: RigCluster) =>
      changeRole(
        cluster.node(1).node,
        new wire.ChangeRoleRequest({ name: 'some', revoke: [GRANT] }),
      ),
  }
  for (const [who, change] of Object.entries(changes)) {
    it(`denies on every node a user ${who}, including open sessions and watches`, async () => {
      const cluster = await secureCluster()
      const sessions = [1, 2, 3].map((id) => sessionOf(cluster, id, 'ada'))
      const admin = sessionOf(cluster, 2, 'admin')
      // A gRPC streaming watch, which has no session.
      const stream = cluster.client(3)
      stream.identity = sessions[2]!.identity
      const prefix = Buffer.from('a:')
      const first = await cluster.waitFor(stream.ask({ watch: { prefix } }))
      const token = first.watch!.token ?? null
      const watching = codeOf(stream.ask({ watch: { prefix, token } }))
      await cluster.waitFor(change(cluster))
      await cluster.time.pass(REVOKED_WITHIN_MS)
      assert.deepEqual(
        sessions.map(({ dismissals }) => dismissals > 0),
        [true, true, true],
      )
      assert.equal(admin.dismissals, 0)
      assert.equal(await cluster.waitFor(watching), 'UNAUTHENTICATED')
      for (const id of [1, 2, 3]) {
        const again = sessionOf(cluster, id, 'ada')
        assert.notEqual(await codeOf(cluster.waitFor(again.get('a:1'))), 'ok')
      }
    })
  }

  it('accepts a token until it expires or the password changes', async () => {
    const cluster = await secureCluster()
    const token = await tokenOf(cluster, 'ada')
    const get = () => codeOf(cluster.waitFor(sessionOf(cluster, 3, '', token).get('a:1')))
    assert.equal(await get(), 'ok')
    const session = sessionOf(cluster, 3, '', token)
    const nowMs = cluster.node(3).time.wallMicros() / 1000
    assert.equal(Math.round((session.identity!.untilMs - nowMs) / 60_000), 15)
    session.identity = { ...session.identity!, untilMs: nowMs + 1_000 }
    await cluster.time.pass(3_000)
    assert.equal(session.dismissals > 0, true, 'its session ends with it')
    const next = await tokenOf(cluster, 'ada')
    const change = new wire.SetPasswordRequest({ name: 'ada', password: 'another one' })
    await cluster.waitFor(setPassword(cluster.node(2).node, change))
    await cluster.time.pass(REVOKED_WITHIN_MS)
    const late = sessionOf(cluster, 1, '', next)
    assert.equal(await codeOf(cluster.waitFor(late.get('a:1'))), 'UNAUTHENTICATED')
    assert.equal(await codeOf(tokenOf(cluster, 'ada')), 'UNAUTHENTICATED')
    assert.equal(await codeOf(tokenOf(cluster, 'nobody')), 'UNAUTHENTICATED')
  })

  it('grants permissions on a missing keyspace with a warning', async () => {
    const cluster = await secureCluster()
    const { node } = cluster.node(1)
    const grant = async (keyspace: string) => {
      const request = { name: 'some', grant: [{ ...GRANT, keyspace }] }
      return cluster.waitFor(changeRole(node, new wire.ChangeRoleRequest(request)))
    }
    const { rights, warnings } = await grant('defualt')
    assert.equal(rights!.length, 3)
    assert.deepEqual(warnings, ['there is no keyspace "defualt" yet; did you mean "default"?'])
    assert.deepEqual((await grant('orders')).warnings, ['there is no keyspace "orders" yet'])
    for (const known of ['default', '*']) assert.deepEqual((await grant(known)).warnings, [])
  })

  it('lets users change their own password only with the current one', async () => {
    const cluster = await secureCluster()
    const { node } = cluster.node(2)
    const was = node.requests.access.rules!.users.find(({ name }) => name === 'ada')!.password!
    const change = (oldPassword: string, password = 'another one') => {
      const request = new wire.SetPasswordRequest({ name: 'ada', password, oldPassword })
      return codeOf(cluster.waitFor(setPassword(node, request)))
    }
    assert.equal(await change('a guess'), 'PERMISSION_DENIED')
    assert.equal(await change(PASSWORD, 'short'), 'INVALID_ARGUMENT')
    assert.equal(await change(PASSWORD), 'ok')
    await cluster.time.pass(REVOKED_WITHIN_MS)
    assert.equal(await codeOf(tokenOf(cluster, 'ada')), 'UNAUTHENTICATED')
    assert.equal(await codeOf(tokenOf(cluster, 'ada', 'another one')), 'ok')

    // Placement checks the current password, because the node that verified it may be stale.
    const password = { salt: 'ab'.repeat(16), hash: 'cd'.repeat(32) }
    const propose = async (name: string, proven: object) => {
      const wanted = { kind: 'set-password', name, password, ...proven } as const
      const command = { kind: 'change-access', change: wanted, by: 'ada' } as const
      const reply = await cluster.waitFor(node.membership.placement.propose(command))
      return reply.kind === 'error' ? reply.error : 'ok'
    }
    const { users } = node.requests.access.rules!
    const now = users.find(({ name }) => name === 'ada')!.password!
    assert.equal(await propose('ada', { was }), 'CONFLICT')
    assert.equal(await propose('ada', {}), 'PERMISSION_DENIED')
    assert.equal(await propose('admin', { was: now }), 'PERMISSION_DENIED')
    assert.equal(await propose('ada', { was: now }), 'ok')
    assert.equal(await propose('ada', { was: now }), 'ok', 'the same command again')
  })

  it('ends a sessionless stream when its token expires', async () => {
    const cluster = await secureCluster()
    const stream = cluster.client(2)
    const { identity } = sessionOf(cluster, 2, '', await tokenOf(cluster, 'ada'))
    const nowMs = cluster.node(2).time.wallMicros() / 1000
    stream.identity = { ...identity!, untilMs: nowMs + 1_000 }
    const page = () => codeOf(cluster.waitFor(stream.ask({ scan: { prefix: Buffer.from('a:') } })))
    assert.equal(await page(), 'ok')
    await cluster.time.pass(2_000)
    assert.equal(await page(), 'UNAUTHENTICATED')
  })

  it('accepts tokens on nodes that have not yet received a new signing key', async () => {
    const cluster = await secureCluster()
    const { node } = cluster.node(1)
    const { identify } = cluster.node(3).node.requests.access
    const certificate = { certificate: undefined, untilMs: 0 }
    const [newest] = node.cluster.view.access!.tokenKeys
    const key = { id: 'ab'.repeat(8), secret: 'cd'.repeat(32), madeAt: node.clock.peek() }
    const change = { kind: 'new-key', after: newest!.id, key } as const
    // Node 3 still has the old rules, as if the update were in flight.
    const before = { ...cluster.node(3).node.cluster.view.access! }
    await cluster.waitFor(node.membership.placement.propose({ kind: 'change-access', change }))
    await cluster.time.until(
      () => node.cluster.view.access!.tokenKeys[0]!.id === key.id,
      'the new key',
    )
    const token = await tokenOf(cluster, 'ada')
    const nowMs = cluster.node(3).time.wallMicros() / 1000
    assert.equal(readToken(token, before.tokenKeys, node.config.clusterId, nowMs).user, 'ada')
    await cluster.time.pass(60_000)
    const later = await tokenOf(cluster, 'ada')
    assert.throws(() => readToken(later, before.tokenKeys, node.config.clusterId, nowMs))
    assert.equal(identify({ ...certificate, token: later }).user, 'ada')
  })

  it('admits its users after a restart of all nodes', async () => {
    const cluster = await secureCluster()
    for (const { id } of cluster.all) cluster.crash(id)
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    assert.equal(await codeOf(cluster.waitFor(sessionOf(cluster, 1, 'ada').get('a:1'))), 'ok')
  })
})
