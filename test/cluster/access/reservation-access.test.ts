/** Reservations in a secure cluster. */
import assert from 'node:assert/strict'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { addRole, addUser } from '../../../src/server/services/admin/users.ts'
import { reservationOwners } from '../rig/reservations.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

const SETTINGS = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key' }
const keyOf = (name: string) => ({ key: Buffer.from(name) })

describe('reservations in a secure cluster', () => {
  let cluster: RigCluster
  /** `ada` may read keys that start with `r` or `both`, and write those with `w` or `both`. */
  let ada: RigClient
  let admin: RigClient

  function sessionOf(user: string): RigClient {
    const client = cluster.client(1, 7)
    const { requests } = cluster.node(1).node
    client.identity = requests.access.identify({ certificate: user, untilMs: Infinity, token: '' })
    return client
  }

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: SETTINGS })
    const isReady = () => cluster.running.every(({ node }) => node.requests.access.isReady)
    await cluster.time.until(isReady, 'the first user')
    const { node } = cluster.node(1)
    const rights = ['read r', 'write w', 'read both', 'write both'].map((text) => {
      const [name, prefix] = text.split(' ')
      return { name: name!, keyspace: 'default', prefix: Buffer.from(prefix!) }
    })
    await cluster.waitFor(addRole(node, new wire.AddRoleRequest({ name: 'some', rights })))
    const user = { name: 'ada', roles: ['some'], password: 'correct horse' }
    await cluster.waitFor(addUser(node, new wire.AddUserRequest(user)))
    await cluster.time.pass(1_000)
    ada = sessionOf('ada')
    admin = sessionOf('admin')
  })

  afterEach(() => cluster.time.pass(1_500))

  it('need the write permission, and return a row only with the read permission', async () => {
    const id = ada.header().id!
    const denied = ada.ask({ reserve: { id, keys: [keyOf('both'), keyOf('r')] } })
    await assert.rejects(cluster.waitFor(denied), { code: 'PERMISSION_DENIED' })
    assert.equal(reservationOwners(cluster).length, 0)
    const keys = ['both', 'w', 'r'].map((name) => ({ ...keyOf(name), optional: true }))
    const { reserve } = await cluster.waitFor(ada.ask({ reserve: { id, keys } }))
    assert.deepEqual(
      reserve!.keys!.map(({ reserved, row }) => [reserved, Boolean(row)]),
      [
        [true, true],
        [true, false],
        [false, false],
      ],
    )
  })

  it('of a range need the write permission on all of it', async () => {
    const id = ada.header().id!
    const rangeOf = (start: string, end: string) => {
      return { ...keyOf('{tag}'), range: { start: Buffer.from(start), end: Buffer.from(end) } }
    }
    const denied = ada.ask({ reserve: { id, keys: [rangeOf('both', 'c')] } })
    await assert.rejects(cluster.waitFor(denied), { code: 'PERMISSION_DENIED' })
    const keys = [rangeOf('both', 'boti'), rangeOf('r', 's')].map((it) => ({
      ...it,
      optional: true,
    }))
    const { reserve } = await cluster.waitFor(ada.ask({ reserve: { id, keys } }))
    assert.deepEqual(
      reserve!.keys!.map(({ reserved }) => reserved),
      [true, false],
    )
    await cluster.waitFor(ada.ask({ release: { id, keys } }))
    await cluster.time.pass(50)
    assert.equal(reservationOwners(cluster).length, 0)
  })

  it('of a one-shot transaction leave out the keys that it may only read', async () => {
    const read = [...keysOfShards(cluster, 'r').values()]
    const held = { id: { ...admin.header().id!, sequence: 900 }, keys: read.map(keyOf) }
    await cluster.waitFor(admin.ask({ reserve: held }))
    const then = read.map((name) => ({ get: keyOf(name) }))
    await cluster.waitFor(ada.ask({ transact: { header: ada.header(), then, reserve: true } }))
    const { reservation } = await cluster.waitFor(admin.ask({ renew: held }))
    assert.equal(reservation!.held, true)
  })

  it("cannot be released or renewed with another user's id", async () => {
    const held = { id: { ...admin.header().id!, sequence: 901 }, keys: [keyOf('both')] }
    await cluster.waitFor(admin.ask({ reserve: held }))
    const isHeld = async (client: RigClient) =>
      (await cluster.waitFor(client.ask({ renew: held }))).reservation!.held
    await cluster.waitFor(ada.ask({ release: held }))
    assert.deepEqual([await isHeld(ada), await isHeld(admin)], [false, true])
  })
})
