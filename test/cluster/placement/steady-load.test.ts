/** Placement in a closed loop: requests cause CPU load, which moves leaders and splits shards. */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { addressOf } from '../rig/moving-cluster.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const KEYS = 1_000
const BURSTS_PER_SECOND = 4
/** Longer than a shortage must last for a split, even after several splits. */
const REST_MS = 140_000
const ADAPTS_WITHIN_MS = 300_000

const REQUESTS = {
  gets: (client, key) => client.get(key()),
  'gets of one key': (client) => client.get('hot'),
  puts: (client, key) => client.put(key(), 1n),
  transfers: (client, key) =>
    client.transactOnce({
      then: [
        { op: 'increment', key: `from-${key()}`, by: -1n },
        { op: 'increment', key: `to-${key()}`, by: 1n },
      ],
    }),
} satisfies Record<string, (client: Client, key: () => string) => Promise<unknown>>

describe('a cluster with the default settings under a steady load', () => {
  let cluster: RigCluster
  let perSecond: number
  let errors: unknown[]

  async function start(
    nodes: number,
    cpuCapacity: number,
    rate: number,
    kind: keyof typeof REQUESTS,
  ): Promise<void> {
    cluster = await RigCluster.started({
      nodes,
      cpuCapacity,
      labels: (id) => `host=h${id}`,
      settings: { initialShards: 'default' },
    })
    const client = await new RigSdk(cluster).connect('ada')
    const random = new SeededRandom(1)
    const key = (): string => `key-${random.integer(1, KEYS)}`
    perSecond = rate
    errors = []
    const burst = (): void => {
      for (let sent = 0; sent < perSecond / BURSTS_PER_SECOND; sent++)
        REQUESTS[kind](client, key).catch((error: unknown) => errors.push(error))
      cluster.time.after(1000 / BURSTS_PER_SECOND, burst)
    }
    burst()
    await cluster.time.pass(6_000)
  }

  /** Changes with every election, split and move of a replica. */
  const layout = (): string =>
    JSON.stringify(
      cluster.all.map(({ node }) =>
        [...node.store.replicas()].map(({ shard, raft }) => `${shard}@${raft.term}`),
      ),
    )
  const leaders = () => new Set(cluster.shards.map((shard) => cluster.leader(shard).node)).size
  const busiest = () => Math.max(...cluster.all.map((node) => node.cpuLoad()!.busy))

  /** Waits until nothing has changed for `REST_MS`, and returns the changes until then. */
  async function comeToRest(): Promise<string[]> {
    const changes: string[] = []
    let [last, changedMs] = [layout(), 0]
    for (let ms = 0; ms < changedMs + REST_MS; ms += 1_000) {
      await cluster.time.pass(1_000)
      if (layout() === last) continue
      last = layout()
      changedMs = ms
      changes.push(`${ms} ms: ${last}`)
      assert(ms < ADAPTS_WITHIN_MS, `placement does not come to rest:\n${changes.join('\n')}`)
    }
    assert.deepEqual(errors, [])
    cluster.assertHealthy()
    return changes
  }

  it('changes nothing while its leader has CPU to spare', async () => {
    await start(3, 100, 60, 'gets')
    assert.deepEqual(await comeToRest(), [])
    assert(busiest() > 0.5 && busiest() < 0.7, `${busiest()}`)
  })

  it('changes nothing if one key saturates its leader', async () => {
    await start(3, 50, 60, 'gets of one key')
    assert.deepEqual(await comeToRest(), [])
    assert.equal(busiest(), 1)
  })

  it('splits and spreads for gets, and gathers when they subside', async () => {
    await start(3, 54, 60, 'gets')
    assert.deepEqual([busiest(), cluster.shards.length], [1, 1])
    await comeToRest()
    assert(busiest() < 0.85 && leaders() > 1)
    perSecond = 4
    await comeToRest()
    assert.equal(leaders(), 1)
  })

  it('splits only after a replacement that is stuck on a live successor has ended', async () => {
    await start(3, 54, 60, 'gets')
    const admin = new RigAdmin(cluster)
    await cluster.waitFor(admin.call('ReplaceNode', { node: 3, address: addressOf(4) }))
    const successor = cluster.addJoiningNode(addressOf(4), [addressOf(1)], { labels: 'host=h1' })
    await cluster.waitFor(successor.start())
    await comeToRest()
    const { tasks } = await cluster.waitFor(admin.call('ListTasks'))
    assert(tasks[0]!.waiting!.some(({ code }) => code === 'SHARED_DOMAIN'))
    assert.deepEqual([busiest(), cluster.shards.length], [1, 1])
    await cluster.waitFor(admin.call('DrainNode', { node: 4, remove: true }))
    await cluster.time.until(() => cluster.shards.length > 1, 'a split', REST_MS)
  })

  for (const [nodes, cpuCapacity, rate, kind] of [
    [3, 110, 60, 'puts'],
    [6, 70, 160, 'gets'],
  ] as const) {
    it(`comes to rest with no node saturated by ${kind} on ${nodes} nodes`, async () => {
      await start(nodes, cpuCapacity, rate, kind)
      const before = leaders()
      assert.equal(busiest(), 1)
      await comeToRest()
      assert(busiest() < 1 && leaders() > before)
    })
  }

  for (const [nodes, cpuCapacity, rate, kind] of [
    [3, 40, 200, 'gets'],
    [4, 4, 4, 'transfers'],
  ] as const) {
    it(`comes to rest under more ${kind} than ${nodes} nodes can carry`, async () => {
      await start(nodes, cpuCapacity, rate, kind)
      await comeToRest()
      assert.equal(busiest(), 1)
    })
  }
})
