/**
 * Nodes with less free disk space than the reserve: leader eviction, and which requests are served
 * or rejected.
 */
import assert from 'node:assert/strict'
import { RingKvError } from '../../src/base/errors.ts'
import { keysOfShards, RigCluster } from './rig/rig-cluster.ts'

const RESERVE = 2 ** 20
const PROMPTLY_MS = 1_000
/** Time allowed for a full node to transfer all its leaderships. */
const MOVED_MS = 3_000

async function started(seed: number): Promise<RigCluster> {
  return RigCluster.started({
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
