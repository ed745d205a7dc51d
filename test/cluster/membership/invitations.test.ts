/** Invitations and certificate revocation under node crashes and delayed updates. */
import assert from 'node:assert/strict'
import type { RingKvError } from '../../../src/base/errors.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { Invitations } from '../../../src/server/services/admin/invitations.ts'
import { addUser, login } from '../../../src/server/services/admin/users.ts'
import { listRevoked, revokeCertificates } from '../../../src/server/services/admin/revocation.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

const SETTINGS = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key' }
const SECRET_HASH = Buffer.alloc(32, 7)
const ENCRYPTED = Buffer.from('sealed')
const HOUR_MS = 3_600_000

async function secureCluster(): Promise<RigCluster> {
  const cluster = await RigCluster.started({ nodes: 3, settings: SETTINGS })
  await cluster.time.until(
    () => cluster.running.every(({ node }) => node.requests.access.isReady),
    'the first user',
  )
  return cluster
}

const invitation = (ttlMs = HOUR_MS) =>
  new wire.InviteNodeRequest({
    hosts: ['db4.example'],
    secretHash: SECRET_HASH,
    sealed: ENCRYPTED,
    lifeMs: ttlMs,
  })

/** Redeems the invitation for a directory at a node. Returns the packet or the error code. */
async function take(cluster: RigCluster, id: number, directory: string): Promise<string> {
  const request = new wire.TakeInvitationRequest({ secretHash: SECRET_HASH, directory })
  try {
    const taken = new Invitations(cluster.node(id).node).redeem(request)
    return Buffer.from((await cluster.waitFor(taken)).sealed!).toString()
  } catch (error) {
    return (error as RingKvError).code
  }
}

describe('an invitation', () => {
  it('is redeemed once, even if the placement leader crashes before responding', async () => {
    const cluster = await secureCluster()
    await cluster.waitFor(new Invitations(cluster.node(1).node).invite(invitation()))
    await cluster.time.pass(1_000)
    const leader = cluster.node(1).node.membership.placement.leader!
    const [other, third] = [1, 2, 3].filter((id) => id !== leader)
    const request = { secretHash: SECRET_HASH, directory: 'aaaaaaaa' }
    const lost = new Invitations(cluster.node(other!).node)
      .redeem(new wire.TakeInvitationRequest(request))
      .catch(() => undefined)
    cluster.crash(leader)
    await cluster.waitFor(lost)
    assert.equal(await take(cluster, third!, 'aaaaaaaa'), 'sealed')
    assert.equal(await take(cluster, other!, 'bbbbbbbb'), 'CONFLICT')
    assert.equal(await take(cluster, other!, 'aaaaaaaa'), 'sealed', 'the response may get lost')
    await cluster.start(leader)
    await cluster.time.pass(5_000)
    assert.equal(await take(cluster, leader, 'bbbbbbbb'), 'CONFLICT')
  })

  it('goes to only one of two concurrent machines', async () => {
    const cluster = await secureCluster()
    await cluster.waitFor(new Invitations(cluster.node(1).node).invite(invitation()))
    await cluster.time.pass(1_000)
    const both = [take(cluster, 2, 'aaaaaaaa'), take(cluster, 3, 'bbbbbbbb')]
    assert.deepEqual((await Promise.all(both)).sort(), ['CONFLICT', 'sealed'])
  })

  it('adds nothing to the placement log if the token is unknown', async () => {
    const cluster = await secureCluster()
    const index = () => cluster.node(1).node.store.placement!.machine.appliedIndex
    await cluster.time.pass(1_000)
    const before = index()
    assert.equal(await take(cluster, 1, 'aaaaaaaa'), 'NOT_FOUND')
    assert.equal(index(), before)
  })

  it('is forgotten when it has expired', async () => {
    const cluster = await secureCluster()
    const invitations = new Invitations(cluster.node(1).node)
    await cluster.waitFor(invitations.invite(invitation(2_000)))
    assert.equal(invitations.list().length, 1)
    await cluster.time.pass(10_000)
    assert.equal(await take(cluster, 2, 'aaaaaaaa'), 'NOT_FOUND')
    assert.deepEqual(cluster.node(3).node.cluster.view.access!.invitations, [])
  })
})

describe('a revoked certificate', () => {
  it('of a node invalidates all tokens, since its holder could read the signing keys', async () => {
    const cluster = await secureCluster()
    const { node } = cluster.node(1)
    const password = 'correct horse'
    const ada = new wire.AddUserRequest({ name: 'ada', roles: ['root'], password })
    await cluster.waitFor(addUser(node, ada))
    const logIn = async () => {
      const request = new wire.LoginRequest({ user: 'ada', password })
      return (await cluster.waitFor(login(node, request))).token!
    }
    const stands = (token: string) => {
      const { access } = cluster.node(3).node.requests
      return access.isStillValid(access.identify({ certificate: undefined, untilMs: 0, token }))
    }
    const token = await logIn()
    const identity = node.requests.access.identify({ certificate: undefined, untilMs: 0, token })
    const revoke = async (serial: string, ofUser: boolean) => {
      const request = { certificates: [{ serial, ofUser }] }
      await cluster.waitFor(revokeCertificates(node, new wire.RevokeCertificatesRequest(request)))
      await cluster.time.pass(5_000)
    }
    await revoke('AB01', true)
    assert.equal(stands(token), true)
    await revoke('AB02', false)
    assert.equal(stands(token), false)
    assert.equal(node.requests.access.isStillValid(identity), false, 'its open connections end too')
    // A node that presents the certificate could still receive the next key.
    assert.deepEqual(cluster.node(3).node.cluster.view.access!.tokenKeys, [])
    await assert.rejects(logIn(), { code: 'OVERLOADED' })
    await cluster.time.pass(10_000)
    assert.equal(stands(await logIn()), true)
  })

  it('is rejected by every node within 5 s, and its open connections end', async () => {
    const cluster = await secureCluster()
    const shown = { certificate: 'admin', untilMs: Infinity, token: '' }
    const sessions = [1, 2, 3].flatMap((id) =>
      ['AB01', 'AB02'].map((serial) => {
        const client = cluster.client(id)
        const { node } = cluster.node(id)
        client.identity = node.requests.access.identify({ ...shown, certificateId: { serial } })
        node.requests.gateway.opened(client)
        return client
      }),
    )
    const request = { certificates: [{ serial: 'ab:01', name: 'client admin' }] }
    const { node } = cluster.node(1)
    await cluster.waitFor(revokeCertificates(node, new wire.RevokeCertificatesRequest(request)))
    await cluster.time.pass(5_000)
    const ended = sessions.map(({ dismissals }) => dismissals > 0)
    assert.deepEqual(ended, [true, false, true, false, true, false])
    for (const each of cluster.running) {
      const { identify } = each.node.requests.access
      assert.match(
        identify({ ...shown, certificateId: { serial: 'AB01' } }).problem!.message,
        /has been revoked/,
      )
      assert.equal(identify({ ...shown, certificateId: { serial: 'AB02' } }).problem, undefined)
      assert.deepEqual(
        listRevoked(each.node).map(({ serial }) => serial),
        ['AB01'],
      )
    }
  })
})
