/** What an administrator is told about load, leaders and splits. */
import assert from 'node:assert/strict'
import { leaderText } from '../../../src/placement/scheduler/load-causes.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigCluster, type RigOptions } from '../rig/rig-cluster.ts'

describe('a shard whose leader is short of CPU', () => {
  let cluster: RigCluster
  let home: number

  async function start(options: Partial<RigOptions> = {}): Promise<void> {
    const settings = { initialShards: 1 }
    cluster = await RigCluster.started({ nodes: 3, settings, spreadLeaders: false, ...options })
    home = cluster.leader(cluster.shards[0]!).node.id
    for (const node of cluster.all) {
      node.cpuLoad = () =>
        node.id === home ? { busy: 1, spare: 0, quota: 0.25 } : { busy: 0.25, spare: 0.75 }
    }
  }

  const placementLeader = () =>
    cluster.running.find(({ node }) => node.store.placement?.serving)!.id
  const shards = () => cluster.waitFor(new RigAdmin(cluster).list('shards'))

  async function shardsAfter(seconds: number, getsPerSecond = 70) {
    const client = cluster.client((placementLeader() % 3) + 1)
    for (let step = 0; step < 5 * seconds; step++) {
      const gets = Array.from({ length: getsPerSecond / 5 }, (_, at) => client.get(`${step} ${at}`))
      await cluster.time.pass(200)
      await cluster.waitFor(Promise.all(gets))
    }
    return shards()
  }

  function limitReplicas(value: number): Promise<unknown> {
    const settings = [{ name: 'loadSplitReplicas', value }]
    return cluster.waitFor(new RigAdmin(cluster).call('ChangeSettings', { settings }))
  }

  it('says why it does not split, why it did, and why a leader moved', async () => {
    await start()
    await limitReplicas(0)
    assert.match((await shardsAfter(15, 0))[0]!.loadVerdict!, /too few of the requests/)
    const nodes = await cluster.waitFor(new RigAdmin(cluster).list('nodes'))
    assert.deepEqual(
      nodes.filter(({ cpuShort }) => cpuShort).map(({ id, cpuBusy }) => [id, cpuBusy]),
      [[home, 1]],
    )
    for (const { id, node } of cluster.all) {
      const { cpuBusy, cpuSpare, isShortOfCpu } = (await cluster.waitFor(node.stats.measure())).node
      assert.deepEqual(
        [cpuBusy, cpuSpare, isShortOfCpu],
        id === home ? [1, 0, true] : [0.25, 0.75, false],
      )
    }
    assert.match((await shardsAfter(10))[0]!.loadVerdict!, /splits if that lasts/)
    assert.match((await shardsAfter(60))[0]!.loadVerdict!, /is due.*reached loadSplitReplicas/)
    await limitReplicas(40)
    const moved = (await shardsAfter(20, 250)).find(({ leader }) => leader !== home)
    assert.equal(moved?.leaderCause, `moved from node ${home}, which was short of CPU`)

    cluster.crash(placementLeader())
    await cluster.time.pass(8_000)
    const cause = `node ${home} was short of CPU (100% more capacity for 0% more work)`
    assert.deepEqual(
      (await shards()).map(({ splitCause }) => splitCause),
      [cause, cause],
    )
  })

  it('tells a failover from the transfer of a leader that stops', async () => {
    await start()
    cluster.crash(home)
    await cluster.time.pass(8_000)
    const [elected] = await shards()
    assert.equal(elected!.leaderCause, 'elected after the previous leader was lost')
    await cluster.waitFor(cluster.node(home).start())
    await cluster.time.pass(3_000)
    await cluster.waitFor(cluster.node(elected!.leader!).shutDown())
    await cluster.time.pass(8_000)
    assert.equal((await shards())[0]!.leaderCause, 'the previous leader transferred its leadership')
  })

  it('names a requested transfer unless the leader reports another election', () => {
    const move = { from: 2, cause: 'balance' } as never
    for (const electionCause of ['', 'transfer', 'of a later release'])
      assert.match(leaderText({ electionCause }, move), /^moved from node 2/)
    assert.match(leaderText({ electionCause: 'timeout' }, move), /was lost$/)
    assert.equal(leaderText({}, undefined), '')
  })
})
