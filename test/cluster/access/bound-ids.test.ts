/**
 * Operation ids are bound to users, so one user cannot replay, block or resolve another's
 * operations.
 */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { OLDEST_SERVED, RELEASE } from '../../../src/base/release.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { createKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import { addUser } from '../../../src/server/services/admin/users.ts'
import { VersionReconciler } from '../../../src/server/control/version-reconciler.ts'
import { releaseAt } from '../rig/releases.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

const SETTINGS = { tlsCa: 'ca.crt', tlsCert: 'node.crt', tlsKey: 'node.key' }
const PASSWORD = 'correct horse'
/** The last release that does not bind ids. */
const UNBOUND = releaseAt(3)
/** All sessions of these tests claim this client id. */
const CLIENT = 7
const MAX_TTL_MICROS = 599_000_000
const { OUTCOME_ABORTED, OUTCOME_COMMITTED } = wire.ResolveResponse.Outcome
const OTHER_SENDER = { code: 'PERMISSION_DENIED', message: /another user has sent/ }

type Header = wire.WriteHeader.$Properties
type Body = Parameters<RigClient['ask']>[0]

let cluster: RigCluster

async function start(nodes: number, release = RELEASE): Promise<void> {
  // Every gateway must forward some requests.
  const spreadLeaders = release === RELEASE
  cluster = await RigCluster.started({ nodes, spreadLeaders, settings: SETTINGS, release })
  const { node } = cluster.node(1)
  await cluster.time.until(() => node.requests.access.isReady, 'the first user')
  for (const name of ['ada', 'eve']) {
    const request = new wire.AddUserRequest({ name, roles: ['root'], password: PASSWORD })
    await cluster.waitFor(addUser(node, request))
  }
  await cluster.time.pass(1_000)
}

function sessionOf(user: string, gateway: number, token = ''): RigClient {
  const client = cluster.client(gateway, CLIENT)
  const certificate = token === '' ? user : undefined
  const { access } = cluster.node(gateway).node.requests
  client.identity = access.identify({ certificate, untilMs: Infinity, token })
  return client
}

/** A caller without a session: its ids name their client, or the gateway mints them. */
function unaryCallerOf(user: string, gateway: number): RigClient {
  return Object.assign(sessionOf(user, gateway), { client: '' })
}

const ask = (client: RigClient, body: Body) => cluster.waitFor(client.ask(body))
const increment = (key: string) => ({ key: Buffer.from(key), by: 1n })
const counterOf = async (key: string): Promise<number> => {
  const { get } = await ask(sessionOf('admin', 1), { get: { key: Buffer.from(key) } })
  return Number(get!.row?.value?.int ?? 0)
}
const resolve = async (client: RigClient, id: Header['id'], ...keys: readonly string[]) => {
  const named = keys.map((key) => ({ key: Buffer.from(key) }))
  return (await ask(client, { resolve: { id: id!, keys: named } })).resolve!.outcome
}
const hexOf = (id: Header['id']): string => Buffer.from(id!.client!).toString('hex')

describe('an operation id in a new secure cluster', () => {
  let sequence = 0
  const newHeader = (): Header => {
    const expiry = cluster.node(1).node.clock.peek() + 60_000_000
    return { id: { sequence: ++sequence, expiry } }
  }

  before(() => start(3))
  afterEach(() => cluster.assertHealthy())

  const increments: Record<string, (header: Header, keys: readonly string[]) => Body> = {
    'a single write': (header, [key]) => ({ increment: { header, ...increment(key!) } }),
    'a transaction on one shard': (header, [key]) => ({
      transact: { header, then: [{ increment: increment(key!) }] },
    }),
    'a transaction on several shards': (header, keys) => ({
      transact: { header, then: keys.map((key) => ({ increment: increment(key) })) },
    }),
    'an interactive commit': (header, keys) => ({
      commit: { header, writes: keys.map((key) => ({ increment: increment(key) })) },
    }),
  }
  for (const [kind, bodyOf] of Object.entries(increments)) {
    it(`applies ${kind} once per user, through any gateway and credential`, async () => {
      const keys = [...keysOfShards(cluster, kind).values()]
      const body = bodyOf(newHeader(), keys)
      const login = cluster.node(1).node.requests.access.login('ada', PASSWORD, '10.0.0.1')
      const { token } = await cluster.waitFor(login)
      await ask(sessionOf('ada', 1), body)
      await ask(sessionOf('ada', 2, token), body)
      assert.equal(await counterOf(keys[0]!), 1)
      await ask(sessionOf('eve', 2), body)
      await ask(sessionOf('eve', 3), body)
      assert.equal(await counterOf(keys[0]!), 2)
    })

    it(`does not tell another user that ${kind} was aborted`, async () => {
      const keys = [...keysOfShards(cluster, `foreign ${kind}`).values()]
      const header = newHeader()
      await ask(sessionOf('ada', 1), bodyOf(header, keys))
      for (const gateway of [1, 2, 3])
        await assert.rejects(resolve(sessionOf('eve', gateway), header.id, ...keys), OTHER_SENDER)
      const own = { id: header.id!, keys: [{ key: Buffer.from(keys[0]!) }], user: 'eve' }
      const named = await ask(sessionOf('eve', 1), { resolve: own })
      assert.equal(named.resolve!.outcome, OUTCOME_ABORTED)
    })
  }

  it('stores the batch item and applies the range delete of a second user', async () => {
    const partition = { kind: wire.PartitionRule.Kind.KIND_ALL }
    const request = new wire.CreateKeyspaceRequest({ name: 'ordered', partition })
    await cluster.waitFor(createKeyspace(cluster.node(1).node, request))
    const [putHeader, deleteHeader] = [newHeader(), newHeader()]
    const [keyspace, key] = ['ordered', Buffer.from('k')]
    for (const user of ['eve', 'ada']) {
      const puts = [{ header: putHeader, keyspace, key, value: { string: user } }]
      await ask(sessionOf(user, 1), { batchPut: { puts } })
      const deleteRange = { header: deleteHeader, keyspace, partitionOf: key, prefix: key }
      const { rangeDeleted } = await ask(sessionOf(user, 1), { deleteRange })
      assert.equal(rangeDeleted!.deleted, 1, user)
    }
  })

  it("is not blocked by another user's low-water mark", async () => {
    const header = newHeader()
    const ahead = { id: { ...header.id, sequence: 1e9 }, lowWater: 1e9 }
    await ask(sessionOf('admin', 1), { increment: { header: ahead, ...increment('marked') } })
    await ask(sessionOf('ada', 1), { increment: { header, ...increment('marked') } })
    assert.equal(await counterOf('marked'), 2)
  })

  it("is not aborted by another user's Resolve", async () => {
    const [early, late] = [newHeader(), newHeader()]
    assert.equal(await resolve(sessionOf('eve', 1), early.id, 'resolved'), OUTCOME_ABORTED)
    for (const header of [early, late]) {
      await ask(sessionOf('ada', 2), { increment: { header, ...increment('resolved') } })
      await assert.rejects(resolve(sessionOf('eve', 1), header.id, 'resolved'), OTHER_SENDER)
      assert.equal(await resolve(sessionOf('ada', 3), header.id, 'resolved'), OUTCOME_COMMITTED)
    }
  })

  it("is reported as aborted despite another user's Resolve, or write with another expiry", async () => {
    const { id } = newHeader()
    const header = { id: { ...id, expiry: id!.expiry! + 1 } }
    await ask(sessionOf('admin', 1), { increment: { header, ...increment('unsent') } })
    for (const user of ['eve', 'ada'])
      assert.equal(await resolve(sessionOf(user, 2), id, 'unsent'), OUTCOME_ABORTED)
  })

  it('is resolved only by the sender that the Resolve names', async () => {
    const header = newHeader()
    await ask(sessionOf('ada', 2), { increment: { header, ...increment('named') } })
    const body = { resolve: { id: header.id!, keys: [{ key: Buffer.from('named') }], user: 'ada' } }
    await assert.rejects(ask(sessionOf('admin', 1), body), { code: 'PERMISSION_DENIED' })
    assert.equal((await ask(sessionOf('ada', 3), body)).resolve!.outcome, OUTCOME_COMMITTED)
  })

  it('is rejected by Resolve if its abort record would outlive any write', async () => {
    const id = { sequence: 1, expiry: Number.MAX_SAFE_INTEGER }
    await assert.rejects(resolve(sessionOf('eve', 1), id, 'k'), { code: 'CLOCK_AHEAD' })
  })

  it('belongs to the caller if a gateway has minted it', async () => {
    const body = { increment: increment('minted') }
    const { id } = (await ask(unaryCallerOf('ada', 1), body)).written!
    assert.equal(await resolve(unaryCallerOf('ada', 2), id, 'minted'), OUTCOME_COMMITTED)
    await assert.rejects(resolve(unaryCallerOf('eve', 2), id, 'minted'), OTHER_SENDER)
    const header = { id: { ...id, sequence: 1e9 }, lowWater: 1e9 }
    await ask(unaryCallerOf('eve', 1), { increment: { ...body.increment, header } })
    await ask(unaryCallerOf('ada', 1), body)
    assert.equal(await counterOf('minted'), 3)
  })

  it('appears in the conflict log as its client sent it, and explains only its own retry', async () => {
    const ada = sessionOf('ada', 1)
    await cluster.waitFor(ada.put('taken', 'secret', newHeader()))
    const put = { header: newHeader(), key: Buffer.from('taken'), value: { string: 'v' } }
    for (const gateway of [1, 2]) {
      const retry = sessionOf('ada', gateway).exchange({ put: { ...put, ifAbsent: true } })
      assert.equal((await cluster.waitFor(retry)).error!.conflicts!.length, 1)
    }
    const { conflicts } = await ask(ada, { conflicts: { key: put.key } })
    assert.equal(hexOf(conflicts!.conflicts![0]!.id), ada.client)
    assert.equal((await ask(sessionOf('eve', 2), { put })).written!.value ?? null, null)
    assert.equal(await cluster.waitFor(ada.get('taken')), 'v')
  })

  it('appears in OUTCOME_UNKNOWN as its client sent it, and survives a restart', async () => {
    const ada = sessionOf('ada', 1)
    const key = [...keysOfShards(cluster, 'lost')].find(
      ([shard]) => cluster.leader(shard).node.id !== 1,
    )![1]
    const body = { increment: { header: newHeader(), ...increment(key) } }
    cluster.network.tap = ({ kind }) => (kind === 'forward-answer' ? 'drop' : 'pass')
    const { error } = await cluster.waitFor(ada.exchange({ ...body, timeoutMs: 500 }))
    cluster.network.tap = () => 'pass'
    assert.equal(hexOf(error!.id), ada.client)
    await cluster.time.pass(5_000)
    for (const id of [1, 2, 3]) await cluster.install(id, RELEASE)
    await cluster.ready()
    assert.equal(await resolve(unaryCallerOf('ada', 2), error!.id, key), OUTCOME_COMMITTED)
    await ask(sessionOf('ada', 3), body)
    assert.equal(await counterOf(key), 1)
  })
})

describe('a cluster that bootstraps while the placement log has unapplied entries', () => {
  afterEach(() => sinon.restore())

  it('binds ids from its first request', async () => {
    cluster = new RigCluster({ nodes: 3, settings: SETTINGS })
    // With unapplied entries, this method returns without proposing the version.
    const backlog = sinon.stub(VersionReconciler.prototype, 'tick')
    for (const id of [1, 2, 3]) await cluster.start(id)
    const registered = () =>
      cluster
        .node(1)
        .node.cluster.view.nodes()
        .filter((n) => n.identity)
    await cluster.time.until(() => registered().length === 3, 'all initial members')
    backlog.restore()
    await cluster.ready()
    const { idBinding } = cluster.node(1).node.cluster.view.clusterVersion
    assert.deepEqual(idBinding, { cutoff: 0, final: true })
  })
})

describe('an operation id in a secure cluster that is migrated', () => {
  /** It has no placement replica, so it gets the map over the network. */
  const OUTSIDER = 4
  let sequence = 0

  const bindingAt = (id: number) => cluster.node(id).node.cluster.view.clusterVersion.idBinding
  const longLivedIncrement = (key: string): Body => {
    const expiry = cluster.node(1).node.clock.peek() + MAX_TTL_MICROS
    return { increment: { header: { id: { sequence: ++sequence, expiry } }, ...increment(key) } }
  }
  const dropMapUpdates = (when: () => boolean): void => {
    cluster.network.tap = ({ kind, to }) =>
      kind === 'map-update' && to === OUTSIDER && when() ? 'drop' : 'pass'
  }

  const migrate = async (): Promise<void> => {
    for (const { id } of cluster.all) cluster.crash(id)
    for (const { id } of cluster.all) await cluster.install(id, RELEASE)
  }

  beforeEach(async () => {
    await start(4, UNBOUND)
    assert(!cluster.node(1).node.cluster.view.placementNodes.some((id) => id === OUTSIDER))
  })
  afterEach(() => cluster.assertHealthy())

  it('is applied once across the migration, and bound later', async () => {
    const early = longLivedIncrement('early')
    for (const gateway of [3, 1]) await ask(sessionOf('ada', gateway), early)
    await migrate()
    await cluster.time.until(
      () => cluster.running.every(({ id }) => bindingAt(id)?.final === true),
      'a final cutoff',
    )
    await cluster.time.pass(40_000)
    await ask(sessionOf('ada', 2), early)
    assert.equal(await counterOf('early'), 1)
    const late = longLivedIncrement('late')
    for (const user of ['ada', 'eve', 'ada']) await ask(sessionOf(user, 2), late)
    assert.equal(await counterOf('late'), 2)
  })

  it('stays unbound while one gateway has not received the cutoff', async () => {
    const isServed = (): boolean =>
      cluster.node(OUTSIDER).node.cluster.view.clusterVersion.number >= OLDEST_SERVED
    await migrate()
    dropMapUpdates(isServed)
    await cluster.time.until(() => bindingAt(1) !== undefined, 'a provisional cutoff')
    await cluster.time.pass(40_000)
    assert.equal(bindingAt(OUTSIDER), undefined)
    const body = longLivedIncrement('k')
    for (const gateway of [OUTSIDER, 1]) await ask(sessionOf('ada', gateway), body)
    dropMapUpdates(() => false)
    await cluster.time.until(() => bindingAt(OUTSIDER)?.final === true, 'a final cutoff')
    await ask(sessionOf('ada', OUTSIDER), body)
    assert.equal(await counterOf('k'), 1)
  })

  it('is rejected by a gateway that has missed the final cutoff', async () => {
    await migrate()
    dropMapUpdates(() => bindingAt(OUTSIDER) !== undefined)
    await cluster.time.until(() => bindingAt(1)?.final === true, 'a final cutoff')
    await cluster.time.pass(40_000)
    const body = longLivedIncrement('k')
    await ask(sessionOf('ada', 1), body)
    await assert.rejects(ask(sessionOf('ada', OUTSIDER), body), { code: 'NO_QUORUM' })
    await cluster.waitFor(unaryCallerOf('ada', OUTSIDER).ask({ increment: increment('short') }))
    assert.deepEqual([await counterOf('k'), await counterOf('short')], [1, 1])
  })
})
