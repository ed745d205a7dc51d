import assert from 'node:assert/strict'
import { MovingCluster } from '../rig/moving-cluster.ts'
import { rigKvctl } from '../rig/rig-kvctl.ts'

describe('a command just after the placement leader has died', () => {
  let cluster: MovingCluster

  beforeEach(async () => {
    cluster = await MovingCluster.started({ nodes: 3, settings: { initialShards: 4 } }, 1)
    await cluster.set('balance', 0)
    for (const id of [4, 5]) await cluster.join(id)
    await cluster.rig.time.pass(2_000)
    cluster.rig.crash(cluster.rig.running.find(({ node }) => node.store.placement?.serving)!.id)
  })

  for (const line of [
    'node drain 4',
    'node remove 4',
    'node remove 4 5 --plan',
    'node replace 4 --with 127.0.0.1:7409',
    'node safe-to-remove 4',
    'cluster replicas 3 --plan',
    'rebalance --now',
  ]) {
    it(`waits for the next leader: ${line}`, async () => {
      assert.notEqual(await rigKvctl(cluster, line), '')
    })
  }

  it('plans with the sizes of the shards', async () => {
    const line = `node drain ${cluster.member.id} --plan`
    assert(JSON.parse(await rigKvctl(cluster, line, 'json')).bytes > 0)
  })

  it('fails with NO_QUORUM if no leader can be elected', async () => {
    for (const { id } of cluster.rig.running.slice(1)) cluster.rig.crash(id)
    await assert.rejects(rigKvctl(cluster, 'node drain 4'), { code: 'NO_QUORUM' })
  })

  it('does not wait if it is status', async () => {
    const { problems } = await cluster.call('Status')
    assert(problems.some(({ kind }) => kind === 'no-reports'))
  })
})
