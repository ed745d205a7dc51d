import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import type { SessionRequester } from '../../../src/net/session/request-handler.ts'
import { CheckedLoad } from '../rig/checked-load.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

/** The checked workloads have too few commits in each client to use both followers of a shard. */
async function transferDuring(load: CheckedLoad): Promise<void> {
  const [kv, random] = [await load.newClient(), new SeededRandom(1)]
  const balances = new Map<string, bigint>()
  while (load.active) {
    const changes = [
      [`from/${random.integer(1, 30)}`, -1n],
      [`to/${random.integer(1, 30)}`, 1n],
    ] as const
    await kv.transact(async (tx) => {
      for (const [key, by] of changes) tx.put(key, ((await tx.getInt(key)) ?? 0n) + by)
    })
    for (const [key, by] of changes) balances.set(key, (balances.get(key) ?? 0n) + by)
    await load.pause(100)
  }
  for (const [key, balance] of balances) assert.equal(await kv.getInt(key), balance)
}

describe('transactions whose leaders are short of CPU', () => {
  it('have their routes before the CPU state opens the session', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    const pushed: string[] = []
    cluster.node(1).node.requests.gateway.opened({
      wantsRoutes: true,
      wantsCpuState: true,
      pushRoutes: () => pushed.push('routes'),
      notifyCpuState: () => pushed.push('state'),
    } as unknown as SessionRequester)
    assert.deepEqual(pushed, ['routes', 'state'])
  })

  it('go through followers, and stay serializable when those crash', async () => {
    const cluster = await RigCluster.started({ nodes: 6, settings: { initialShards: 'default' } })
    await cluster.time.pass(10_000)
    const leaders = new Set(cluster.shards.map((shard) => cluster.leader(shard).node))
    const followers = cluster.all.filter((node) => !leaders.has(node))
    const coordinators = () =>
      followers.filter(({ node }) => node.stats.meters.requests.kinds.commit.succeeded > 5)
    const load = new CheckedLoad(cluster, 1, ['bank', 'lists', 'pairs'], 4)
    const transfers = transferDuring(load)
    await cluster.time.pass(3_000)
    assert.equal(coordinators().length, 0)
    for (const leader of leaders) leader.cpuLoad = () => ({ busy: 1, spare: 0 })
    await cluster.time.until(() => coordinators().length === 4, 'all followers commit', 60_000)
    const committing = () => followers.find(({ node }) => node.requests.transactions.committing > 0)
    await cluster.time.until(() => committing() !== undefined, 'a commit')
    const coordinator = committing()
    coordinator!.crash()
    await cluster.time.pass(3_000)
    await cluster.waitFor(coordinator!.start())
    load.active = false
    await cluster.waitFor(transfers)
    await load.finish()
  })
})
