/**
 * Nodes with less free disk space than the reserve: leader eviction, and which requests are served
 * or rejected.
 */
import assert from 'node:assert/strict'
import { RingKvError } from '../../../src/base/errors.ts'
import { Lock, WorkQueue } from '../../../src/client/index.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const RESERVE = 2 ** 20
const PROMPTLY_MS = 1_000
/** Time allowed for a full node to transfer all its leaderships. */
const MOVED_MS = 3_000

async function started(seed: number): Promise<RigCluster> {
  // The affected node must lead some shards, and follow others.
  return RigCluster.started({
    spreadLeaders: true,
    nodes: 3,
    seed,
    settings: { diskReserve: RESERVE, initialShards: 6 },
  })
}

function ledBy(cluster: RigCluster, id: number): number {
  return [...cluster.node(id).node.driver.replicas()].filter(({ raft }) => raft.isLeader).length
}

function fill(cluster: RigCluster, ...ids: number[]): void {
  for (const id of ids) cluster.node(id).leaveFree(RESERVE * 0.9)
}

async function rejectionOf(cluster: RigCluster, request: Promise<unknown>): Promise<string> {
  const sinceMs = cluster.time.nowMs
  try {
    await cluster.waitFor(request)
  } catch (error) {
    assert(error instanceof RingKvError)
    const tookMs = cluster.time.nowMs - sinceMs
    assert(tookMs < PROMPTLY_MS, `${error.code} came after ${tookMs} ms`)
    return error.code
  }
  return 'none'
}

describe('one node whose disk is nearly full', () => {
  it('transfers its leaderships, including placement, without failing client requests', async () => {
    const cluster = await started(1)
    const placementLeader = cluster.running.find(({ node }) => node.store.placement?.serving)!.id
    const keys = [...keysOfShards(cluster).values()]
    fill(cluster, placementLeader)
    const puts = cluster.running.flatMap(({ id }) =>
      keys.map((key) => cluster.client(id).put(key, `through ${id}`)),
    )
    await cluster.waitFor(Promise.all(puts), MOVED_MS)
    await cluster.time.until(
      () => ledBy(cluster, placementLeader) === 0,
      'everything led by others',
      MOVED_MS,
    )
    await cluster.time.pass(20_000)
    assert.equal(ledBy(cluster, placementLeader), 0, 'it was given something back')
    for (const key of keys) await cluster.waitFor(cluster.client(placementLeader).put(key, 'late'))
    cluster.node(placementLeader).leaveFree(RESERVE * 2)
    await cluster.time.until(
      () => ledBy(cluster, placementLeader) > 0,
      'a leadership after space is freed',
      30_000,
    )
    cluster.assertHealthy()
  })

  it('also transfers hibernating shards', async () => {
    const cluster = await started(2)
    await cluster.time.until(
      () => cluster.running.every(({ node }) => node.driver.awakeCount <= 1),
      'all shards to hibernate',
      30_000,
    )
    fill(cluster, 2)
    await cluster.time.until(() => ledBy(cluster, 2) === 0, 'everything led by others', MOVED_MS)
    cluster.assertHealthy()
  })

  it('is not elected while another node can lead', async () => {
    const cluster = await started(3)
    fill(cluster, 1)
    await cluster.time.until(() => ledBy(cluster, 1) === 0, 'everything led by others', MOVED_MS)
    cluster.crash(2)
    await cluster.ready()
    assert.equal(ledBy(cluster, 1), 0)
    cluster.assertHealthy()
  })
})

describe('disks that are nearly full on most nodes', () => {
  for (const full of [
    [1, 2, 3],
    [1, 2],
  ]) {
    it(`reject growing writes immediately, and serve reads and deletes (${full.join()})`, async () => {
      const cluster = await started(4)
      const keys = [...keysOfShards(cluster).values()]
      for (const key of keys) await cluster.waitFor(cluster.client(1).put(key, 'before'))
      fill(cluster, ...full)
      await cluster.time.pass(MOVED_MS)
      for (const { id } of cluster.running) {
        const client = cluster.client(id)
        for (const key of keys) {
          assert.equal(await rejectionOf(cluster, client.put(key, 'no')), 'DISK_FULL')
          assert.equal(await cluster.waitFor(client.get(key)), 'before')
        }
        const [one = '', two = ''] = keys
        const both = client.putAll({ [one]: 'no', [two]: 'no' })
        assert.equal(await rejectionOf(cluster, both), 'DISK_FULL')
      }
      const kv = await new RigSdk(cluster).connect('writer')
      for (const key of keys)
        assert.equal(await rejectionOf(cluster, kv.put(key, 'no')), 'DISK_FULL')
      const deleted = cluster.client(3).ask({
        delete: { header: cluster.client(3).header(), key: Buffer.from(keys[0]!) },
      })
      assert.equal(await rejectionOf(cluster, deleted), 'none')
      for (const id of full) cluster.node(id).leaveFree(RESERVE * 2)
      await cluster.time.pass(MOVED_MS)
      await cluster.waitFor(cluster.client(1).put(keys[1]!, 'free space'))
      cluster.assertHealthy()
    })
  }

  it('admit every way to remove data, and no transaction that may add some', async () => {
    const cluster = await started(7)
    const run = <Value>(promise: Promise<Value>): Promise<Value> => cluster.waitFor(promise)
    const kv = await new RigSdk(cluster).connect('cleaner')
    const admin = new RigAdmin(cluster)
    const [a = '', b = '', c = '', d = '', e = '', f = ''] = keysOfShards(cluster).values()
    for (const key of [a, b, c, d, e, f, 'old:1', 'old:2', '{p}1']) await run(kv.put(key, 'x'))
    await run(kv.listAppend('list', ['a', 'b', 'c']))
    await run(admin.call('CreateKeyspace', { name: 'spare' }))
    await run(kv.put('k', 'x', { keyspace: 'spare' }))
    const queue = new WorkQueue(kv, 'mail')
    for (const payload of [1, 2]) await run(queue.enqueue(payload))
    const jobs = [await run(queue.receive()), await run(queue.receive())]
    const held = await run(new Lock(kv, 'lock', { ttlMs: 60_000 }).acquire())
    fill(cluster, 1, 2, 3)
    await cluster.time.pass(MOVED_MS)

    const remove = (key: string) => ({ op: 'delete', key }) as const
    const put = (key: string) => ({ op: 'put', key, value: 'y' }) as const
    const compare = [{ key: a, exists: true }]
    for (const adding of [
      { compare, then: [remove(a)], else: [put(a)] },
      { then: [remove(a), put(a)] },
      { then: [remove(a), put(b)] },
    ]) {
      assert.equal(await rejectionOf(cluster, kv.transactOnce(adding)), 'DISK_FULL')
    }
    assert((await run(kv.transactOnce({ compare, then: [remove(a)] }))).succeeded)
    await run(kv.transactOnce({ compare: [{ key: d, exists: true }], then: [b, c].map(remove) }))
    await run(
      kv.transact(async (tx) => {
        for (const key of [d, e, f]) if (await tx.get(key)) tx.delete(key)
      }),
    )
    await run(kv.deletePrefix('old:'))
    await run(kv.deleteRange({ partitionOf: '{p}' }))
    assert.equal(await run(kv.listPop('list')), 'a')
    await run(kv.listRemove('list', ['b']))
    assert.deepEqual(await run(kv.getList('list')), ['c'])
    await run(jobs[0]!.ack())
    await run(kv.transact((tx) => jobs[1]!.ack(tx)))
    await run(held.release())
    const { rows } = await run(kv.scanPage({}))
    const left = rows.map(({ key }) => key).filter((key) => !/cursor|floor|mark/.test(key))
    assert.deepEqual(left, ['list'])

    await run(admin.call('AlterKeyspace', { name: 'default', retentionMs: 60_000 }))
    await run(admin.call('DropKeyspace', { name: 'spare' }))
    const replicas = cluster.running.flatMap(({ node }) => [...node.store.replicas()])
    const isFreed = (): boolean =>
      replicas.every(({ machine }) =>
        [...machine.usage()].every((use) => use.keyspace === 1 && use.historyBytes === 0),
      )
    await cluster.time.until(isFreed, 'history and the dropped keyspace to be freed', 180_000)
    cluster.assertHealthy()
  })

  it('do not report a resend of an applied write as not applied', async () => {
    const cluster = await started(6)
    const [one = '', two = ''] = keysOfShards(cluster).values()
    const client = cluster.client(1)
    const headers = [client.header(), client.header(), client.header()]
    const send = async () => [
      await cluster.waitFor(client.put(one, 'v', headers[0])),
      await cluster.waitFor(client.putAll({ [one]: 'v' }, headers[1])),
      await cluster.waitFor(client.putAll({ [one]: 'v', [two]: 'v' }, headers[2])),
    ]
    const first = await send()
    fill(cluster, 1, 2, 3)
    await cluster.time.pass(MOVED_MS)
    assert.deepEqual(await send(), first)
    for (const { id } of cluster.running) cluster.node(id).leaveFree(RESERVE * 0.4)
    await cluster.time.pass(MOVED_MS)
    await assert.rejects(
      cluster.waitFor(client.put(one, 'v', headers[0]), 30_000),
      ({ code }: RingKvError) => code === 'OUTCOME_UNKNOWN',
    )
    cluster.assertHealthy()
  })

  it('still elect leaders if no other node is live', async () => {
    const cluster = await started(5)
    const keys = [...keysOfShards(cluster).values()]
    for (const key of keys) await cluster.waitFor(cluster.client(1).put(key, 'before'))
    fill(cluster, 1, 2)
    await cluster.time.pass(MOVED_MS)
    cluster.crash(3)
    await cluster.ready()
    for (const key of keys) {
      assert.equal(await cluster.waitFor(cluster.client(1).get(key)), 'before')
    }
    cluster.assertHealthy()
  })
})
