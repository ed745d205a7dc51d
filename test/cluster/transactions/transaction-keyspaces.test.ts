/**
 * Transactions and scans in keyspaces that were just created, or are concurrently dropped and
 * recreated.
 */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import type { Transaction } from '../../../src/client/index.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { createKeyspace, dropKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const { KIND_KEY, KIND_FIRST, KIND_ALL } = wire.PartitionRule.Kind
const FIRST = { kind: KIND_FIRST, parts: 1, separator: ':' }
const keyspace = 'users'

describe('a transaction in a keyspace that changes', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 7 })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('somebody')
  })

  afterEach(async () => {
    await cluster.waitFor(kv.close())
    cluster.assertHealthy()
  })

  function create(partition: object): Promise<unknown> {
    const made = wire.CreateKeyspaceRequest.encode({ name: keyspace, partition }).finish()
    const request = wire.CreateKeyspaceRequest.decode(made)
    return cluster.waitFor(createKeyspace(cluster.node(1).node, request))
  }

  function drop(): Promise<unknown> {
    const request = new wire.DropKeyspaceRequest({ name: keyspace, id: 0 })
    return cluster.waitFor(dropKeyspace(cluster.node(1).node, request))
  }

  async function recreate(partition: object): Promise<void> {
    await drop()
    await create(partition)
    await cluster.time.pass(1_000)
  }

  /** Runs the transaction, and recreates the keyspace while the first attempt waits at `pause`. */
  async function meanwhile<Result>(
    body: (tx: Transaction, pause: () => Promise<void>) => Promise<Result>,
  ): Promise<Result> {
    const gate = { reached: false, open: (): void => undefined }
    const opened = new Promise<void>((resolve) => (gate.open = resolve))
    const pause = (): Promise<void> => {
      gate.reached = true
      return opened
    }
    const run = kv.transact((tx) => body(tx, pause), { timeoutMs: 30_000 })
    await cluster.time.until(() => gate.reached, 'the pause')
    await recreate({ kind: KIND_KEY })
    gate.open()
    return cluster.waitFor(run)
  }

  async function ownScan(tx: Transaction): Promise<string[]> {
    tx.put('u:a', '1', { keyspace })
    tx.put('u:b', '2', { keyspace })
    tx.put('v:a', '3', { keyspace })
    const rows = await tx.scan({ partitionOf: 'u:zzz', keyspace })
    return rows.map(({ key }) => key)
  }

  for (const [rule, partition, seen] of [
    ['first', FIRST, ['u:a', 'u:b']],
    ['all', { kind: KIND_ALL }, ['u:a', 'u:b', 'v:a']],
    ['key', { kind: KIND_KEY }, []],
  ] as const) {
    it(`scans its own writes in a just-created one with the partition rule ${rule}`, async () => {
      await create(partition)
      assert.deepEqual(await cluster.waitFor(kv.transact(ownScan)), seen)
    })
  }

  it('scans its own writes by the new rule when its name was used before', async () => {
    await create({ kind: KIND_KEY })
    await cluster.waitFor(kv.put('u:a', 'v', { keyspace }))
    await cluster.time.pass(1_000)
    // The client receives no further route updates.
    kv.core.dispatcher.routes.apply = () => undefined
    await recreate(FIRST)
    assert.deepEqual(await cluster.waitFor(kv.transact(ownScan)), ['u:a', 'u:b'])
  })

  it('commits on a scan only if it scanned the keyspace that it writes to', async () => {
    await create(FIRST)
    await cluster.waitFor(kv.put('u:old', 'v', { keyspace }))
    let runs = 0
    await meanwhile(async (tx, pause) => {
      const rows = await tx.scan({ partitionOf: 'u', keyspace })
      runs++
      await pause()
      tx.put('count', BigInt(rows.length))
    })
    assert.equal(runs, 2)
    assert.equal(await cluster.waitFor(kv.getInt('count')), 0n)
  })

  it('commits on a read only if it read the keyspace that it writes to', async () => {
    await create(FIRST)
    let runs = 0
    await meanwhile(async (tx, pause) => {
      const found = await tx.get('u:a', { keyspace })
      runs++
      await pause()
      tx.put('u:b', found?.value ?? 'nothing', { keyspace })
    })
    assert.equal(runs, 2)
  })

  it('restarts if it read two different keyspaces with the same name', async () => {
    await create(FIRST)
    let runs = 0
    await meanwhile(async (tx, pause) => {
      await tx.get('u:a', { keyspace })
      runs++
      await pause()
      await tx.get('u:b', { keyspace })
    })
    assert.equal(runs, 2)
  })

  it('gets the original response when resent after its commit, with or without the flag', async () => {
    await create(FIRST)
    const client = cluster.client(1)
    const at = (await cluster.waitFor(client.ask({ begin: {} }))).begin!.timestamp!
    const key = Buffer.from('u:a')
    const { get } = await cluster.waitFor(client.ask({ get: { keyspace, key, at } }))
    const reads = [{ keyspace, key, readAt: at, keyspaceId: get!.keyspaceId! }]
    const writes = [{ increment: { key: Buffer.from('count'), by: 1n } }]
    const commit = { header: client.header(), reads, writes }
    const first = await cluster.waitFor(client.ask({ commit }))
    await recreate(FIRST)
    const again = await cluster.waitFor(client.ask({ commit }))
    assert.deepEqual(again.transact, first.transact)
    const late = client.ask({ commit: { ...commit, header: client.header() } })
    assert.equal((await sdk.errorOf(late)).code, 'RETRY')
    assert.equal(await cluster.waitFor(kv.getInt('count')), 1n)
  })

  it('finds a just-recreated one through a node that knows only of the drop', async () => {
    await create(FIRST)
    await drop()
    await cluster.time.pass(1_000)
    const client = cluster.client(2)
    const header = client.header()
    const put = { header, keyspace, key: Buffer.from('u:a'), value: { int: 1n } }
    const written = client.ask({ put })
    await create(FIRST)
    assert.equal(
      (await cluster.waitFor(written)).written!.outcome,
      wire.WriteOutcome.WRITE_OUTCOME_APPLIED,
    )
  })

  it('ends a scan of a dropped one instead of continuing in its successor', async () => {
    await create({ kind: KIND_KEY })
    const keys = Array.from({ length: 20 }, (_, i) => `key-${i}`)
    for (const key of keys) await cluster.waitFor(kv.put(key, 'v', { keyspace }))
    const rows = kv.scan({ keyspace, pageRows: 1 })
    await cluster.waitFor(rows.next())
    await cluster.time.pass(100)
    await recreate({ kind: KIND_KEY })
    await cluster.waitFor(kv.put('other', 'v', { keyspace }))
    const rest: string[] = []
    const read = async (): Promise<void> => {
      for await (const { key } of rows) rest.push(key)
    }
    const error = await sdk.errorOf(read())
    assert.equal(error.code, 'KEYSPACE_UNKNOWN')
    // Some pages were prefetched.
    assert(rest.length < 10 && rest.every((key) => keys.includes(key)), rest.join(' '))
  })
})
