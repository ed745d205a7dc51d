import assert from 'node:assert/strict'
import type { SessionRequester } from '../../../src/net/session/request-handler.ts'
import { CheckedLoad } from '../rig/checked-load.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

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
    await cluster.time.pass(3_000)
    assert.equal(coordinators().length, 0)
    for (const leader of leaders) leader.cpuLoad = () => ({ busy: 1, spare: 0 })
    await cluster.time.until(() => coordinators().length === 2, 'two followers coordinate', 60_000)
    const [coordinator] = coordinators()
    await cluster.time.until(
      () => coordinator!.node.requests.transactions.committing > 0,
      'a commit',
    )
    coordinator!.crash()
    await cluster.time.pass(3_000)
    await cluster.waitFor(coordinator!.start())
    await load.finish()
  })
})
