/**
 * The keyspace lifecycle as clients and administrators see it: create, use through any node, alter,
 * drop.
 */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import {
  alterKeyspace,
  createKeyspace,
  dropKeyspace,
  showKeyspace,
} from '../../../src/server/services/admin/keyspaces.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

function create(cluster: RigCluster, node: number, name: string, more = {}) {
  const request = wire.CreateKeyspaceRequest.decode(
    wire.CreateKeyspaceRequest.encode({ name, ...more }).finish(),
  )
  return cluster.waitFor(createKeyspace(cluster.node(node).node, request))
}

function alter(cluster: RigCluster, node: number, name: string, more = {}) {
  const request = wire.AlterKeyspaceRequest.decode(
    wire.AlterKeyspaceRequest.encode({ name, ...more }).finish(),
  )
  return cluster.waitFor(alterKeyspace(cluster.node(node).node, request))
}

function drop(cluster: RigCluster, node: number, name: string, id = 0) {
  const request = wire.DropKeyspaceRequest.decode(
    wire.DropKeyspaceRequest.encode({ name, id }).finish(),
  )
  return cluster.waitFor(dropKeyspace(cluster.node(node).node, request))
}

async function put(client: RigClient, keyspace: string, key: string): Promise<void> {
  const header = client.header()
  await client.ask({
    put: { header, keyspace, key: Buffer.from(key), value: { string: 'value' } },
  })
}

async function get(client: RigClient, keyspace: string, key: string): Promise<unknown> {
  const response = await client.ask({ get: { keyspace, key: Buffer.from(key) } })
  return response.get!.row?.value?.string ?? undefined
}

async function rejectionOf(promise: Promise<unknown>): Promise<RingKvError> {
  try {
    await promise
  } catch (error) {
    if (error instanceof RingKvError) return error
    throw error
  }
  return assert.fail('it was not rejected')
}

/** Size of the value that `put` writes. */
const VALUE_BYTES = 7

describe('a keyspace', () => {
  it('accepts writes immediately through any node, even if a leader does not know it yet', async () => {
    const settings = { initialShards: 8 }
    const cluster = await RigCluster.started({ nodes: 4, seed: 3, settings })
    const led = cluster.shards.filter((shard) => cluster.leader(shard).node.id === 4)
    assert(led.length > 0, 'node 4 should lead something')
    cluster.network.tap = ({ kind, to }) => (kind === 'map-update' && to === 4 ? 'hold' : 'pass')
    await create(cluster, 1, 'users')
    const client = cluster.client(1)
    const keys = Array.from({ length: 32 }, (_, i) => `key-${i}`)
    const writes = Promise.all(keys.map((key) => put(client, 'users', key)))
    await cluster.time.pass(500)
    const isUpdate = cluster.node(4).node.cluster.view.keyspaceNamed('users') === undefined
    assert(isUpdate, 'node 4 knows it already')
    cluster.network.tap = () => 'pass'
    cluster.network.release(() => true)
    await cluster.waitFor(writes)
    assert.equal(await cluster.waitFor(get(cluster.client(2), 'users', 'key-7')), 'value')
    cluster.assertHealthy()
  })

  it('accepts a batch immediately through a node that does not know it yet', async () => {
    const cluster = await RigCluster.started({ nodes: 4, seed: 3 })
    cluster.network.tap = ({ kind, to }) => (kind === 'map-update' && to === 4 ? 'hold' : 'pass')
    await create(cluster, 1, 'users')
    const client = cluster.client(4)
    const puts = ['default', 'users', 'misspelled'].map((keyspace) => {
      return {
        header: client.header(),
        keyspace,
        key: Buffer.from('k'),
        value: { string: 'v' },
      }
    })
    const response = client.ask({ batchPut: { puts } })
    await cluster.time.pass(100)
    assert.equal(cluster.node(4).node.cluster.view.keyspaceNamed('users'), undefined)
    cluster.network.tap = () => 'pass'
    cluster.network.release(() => true)
    const { results } = (await cluster.waitFor(response)).batchPut!
    assert.deepEqual(
      results!.map(({ written }) => Boolean(written)),
      [true, true, false],
    )
    cluster.assertHealthy()
  })

  it('is created idempotently if the rules are the same', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 4 })
    const rules = { quotaBytes: 1000, retentionMs: 120_000 }
    const first = await create(cluster, 1, 'users', rules)
    const again = await create(cluster, 2, 'users', rules)
    assert.deepEqual([first.existed, again.existed], [false, true])
    assert.equal(again.id, first.id)
    const error = await rejectionOf(create(cluster, 3, 'users'))
    assert.equal(error.code, 'ALREADY_EXISTS')
    assert.match(error.message, /retention in milliseconds is 120000, not 3600000/)
  })

  it('reports its usage when it is altered, or created again', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 4 })
    await create(cluster, 1, 'users')
    await cluster.waitFor(put(cluster.client(1), 'users', 'ada'))
    await cluster.time.pass(3_000)
    const again = await create(cluster, 2, 'users')
    const altered = await alter(cluster, 3, 'users', { retentionMs: 90_000 })
    assert.deepEqual([again.keys, altered.keys, altered.usageUnknown], [1, 1, false])
  })

  it('is altered only in the given fields', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 5 })
    await create(cluster, 1, 'users', { quotaBytes: 1000 })
    await alter(cluster, 2, 'users', { retentionMs: 90_000 })
    await alter(cluster, 2, 'users', { quotaBytes: 0 })
    const { keyspace } = await cluster.waitFor(
      showKeyspace(cluster.node(2).node, new wire.ShowKeyspaceRequest({ name: 'users' })),
    )
    assert.deepEqual([keyspace?.retentionMs, keyspace?.quotaBytes], [90_000, 0])
    const short = await rejectionOf(alter(cluster, 1, 'users', { retentionMs: 1 }))
    assert.equal(short.code, 'INVALID_ARGUMENT')
    assert.match(short.message, /60000 ms \(the transaction lifetime\)/)
  })

  it('that was dropped is reported as dropped, and its name can be reused', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 6 })
    const { id } = await create(cluster, 1, 'users')
    const client = cluster.client(2)
    await cluster.waitFor(put(client, 'users', 'ada'))
    await drop(cluster, 2, 'users')
    for (const request of [put(client, 'users', 'bob'), get(client, 'users', 'ada')]) {
      const error = await rejectionOf(cluster.waitFor(request))
      assert.equal(error.code, 'KEYSPACE_UNKNOWN')
      assert.match(error.message, /"users" was dropped/)
    }
    const made = await create(cluster, 3, 'users')
    assert.notEqual(made.id, id)
    const stale = await rejectionOf(drop(cluster, 3, 'users', id ?? 0))
    assert.match(stale.message, /dropped and recreated/)
    assert.equal(await cluster.waitFor(get(cluster.client(3), 'users', 'ada')), undefined)
    cluster.assertHealthy()
  })

  it('has the same usage counts on all replicas, also after power failures', async () => {
    const settings = { initialShards: 4 }
    const cluster = await RigCluster.started({ nodes: 3, seed: 7, settings })
    await create(cluster, 1, 'users')
    const client = cluster.client(1)
    const keys = Array.from({ length: 20 }, (_, i) => `key-${i}`)
    await cluster.waitFor(Promise.all(keys.map((key) => put(client, 'users', key))))
    const counted = async (): Promise<unknown[]> => {
      const request = new wire.ShowKeyspaceRequest({ name: 'users' })
      const shown = await cluster.waitFor(showKeyspace(cluster.node(2).node, request))
      return [shown.keyspace!.keys, shown.keyspace!.bytes, shown.keyspace!.historyBytes]
    }
    const bytes = keys.reduce((sum, key) => sum + key.length + VALUE_BYTES, 0)
    await cluster.time.pass(2_500)
    assert.deepEqual(await counted(), [20, bytes, 0])
    for (const id of [1, 2, 3]) cluster.crash(id)
    for (const id of [1, 2, 3]) await cluster.start(id)
    await cluster.ready()
    await cluster.waitFor(put(cluster.client(3), 'users', 'key-1'))
    await cluster.time.pass(2_500)
    assert.deepEqual(await counted(), [20, bytes, 'key-1'.length + VALUE_BYTES])
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
    cluster.assertHealthy()
  })

  it('that was dropped leaves no data, and its contexts are invalid if the name is reused', async () => {
    const settings = { initialShards: 4 }
    const cluster = await RigCluster.started({ nodes: 3, seed: 8, settings })
    const { id } = await create(cluster, 1, 'users')
    const client = cluster.client(1)
    const keys = Array.from({ length: 12 }, (_, i) => `key-${i}`)
    await cluster.waitFor(Promise.all(keys.map((key) => put(client, 'users', key))))
    const read = await cluster.waitFor(
      client.ask({ get: { keyspace: 'users', key: Buffer.from('key-1') } }),
    )
    const context = read.get!.row!.context ?? null
    await drop(cluster, 2, 'users')
    await create(cluster, 3, 'users')
    cluster.crash(2)
    await cluster.time.pass(15_000)
    await cluster.start(2)
    await cluster.ready()
    const isClean = (): boolean =>
      cluster.running.every(({ node }) =>
        [...node.store.replicas()].every(
          ({ machine }) => ![...machine.keyspaces()].some((it) => it === id),
        ),
      )
    await cluster.time.until(isClean, 'nothing left of the dropped keyspace', 30_000)
    const body = { keyspace: 'users', key: Buffer.from('key-1'), context, value: { string: 'v' } }
    const error = await rejectionOf(
      cluster.waitFor(client.ask({ put: { ...body, header: client.header() } })),
    )
    assert.equal(error.code, 'CONFLICT')
    assert.equal(await cluster.waitFor(get(client, 'users', 'key-1')), undefined)
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
    cluster.assertHealthy()
  })

  it('has capacity again when its values have expired, without another write', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 9, settings: { initialShards: 4 } })
    await create(cluster, 1, 'sessions', { quotaBytes: 1000 })
    const sdk = new RigSdk(cluster)
    const kv = await sdk.connect('ada')
    const options = { keyspace: 'sessions' }
    const entries = Array.from({ length: 20 }, (_, index) => ({
      key: `s${index}`,
      value: 'x'.repeat(100),
      ttlMs: 40_000,
    }))
    await cluster.waitFor(kv.batchPut(entries, options))
    await cluster.time.pass(35_000)
    const full = await sdk.errorOf(kv.put('new', 'x', options))
    assert.match(
      full.message,
      /is full: .* expired values stop counting toward the quota automatically/,
    )
    await cluster.time.pass(10_000)
    assert.equal((await cluster.waitFor(kv.put('new', 'x', options))).outcome, 'APPLIED')
  })

  it('enforces its quota, and accepts writes again when space is freed', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 9, settings: { initialShards: 4 } })
    await create(cluster, 1, 'users', { quotaBytes: 100 })
    const client = cluster.client(1)
    const writer = cluster.client(2)
    const remove = (key: string) =>
      writer.ask({ delete: { header: writer.header(), keyspace: 'users', key: Buffer.from(key) } })
    const fill = async (): Promise<RingKvError> => {
      for (let i = 0; ; i++) {
        await cluster.time.pass(200)
        assert(i < 200, 'it was never full')
        try {
          await cluster.waitFor(put(client, 'users', `key-${i}`))
        } catch (error) {
          return error as RingKvError
        }
      }
    }
    const full = await fill()
    assert.equal(full.code, 'QUOTA_EXCEEDED')
    assert.match(full.message, /"users" is full: \d+ of 100 bytes/)
    // It stays full across a placement leader change, although the new leader must recount.
    const leader = cluster.running.find(({ node }) => node.store.placement?.serving === true)!
    cluster.crash(leader.id)
    await cluster.time.pass(10_000)
    await cluster.start(leader.id)
    await cluster.ready()
    const late = await rejectionOf(cluster.waitFor(put(writer, 'users', 'key-late')))
    assert.equal(late.code, 'QUOTA_EXCEEDED')
    await cluster.waitFor(put(writer, 'users', 'key-1'))
    for (let i = 0; i < 30; i++) await cluster.waitFor(remove(`key-${i}`))
    await cluster.time.pass(5_000)
    await cluster.waitFor(put(writer, 'users', 'key-late'))
    cluster.assertHealthy()
  })
})
