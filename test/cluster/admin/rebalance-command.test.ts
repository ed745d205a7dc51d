import assert from 'node:assert/strict'
import sinon from 'sinon'
import { MovingCluster } from '../rig/moving-cluster.ts'
import { rigKvctl } from '../rig/rig-kvctl.ts'

describe('kvctl rebalance', () => {
  let cluster: MovingCluster
  let said: string[]

  beforeEach(async () => {
    cluster = await MovingCluster.started({ nodes: 3, settings: { initialShards: 4 } })
    await cluster.set('balance', 0)
    await cluster.join(4)
    said = []
  })
  afterEach(() => sinon.restore())

  /** Changes the cluster once the waiting command has written to standard error. */
  function whenItSpeaks(change: () => Promise<unknown>): void {
    sinon.stub(process.stderr, 'write').callsFake((text) => {
      if (said.push(String(text)) === 1) void change()
      return true
    })
  }

  it('says that the plan which it joins is paused, and prints the keys of a plan of its own', async () => {
    await cluster.set('rebalancePaused', 1)
    const own = JSON.parse(await rigKvctl(cluster, 'rebalance --now', 'json'))
    const settings = [{ name: 'rebalancePaused', value: 0 }]
    whenItSpeaks(() => cluster.admin.call('ChangeSettings', { settings }))
    const joined = JSON.parse(await rigKvctl(cluster, 'rebalance --now --wait', 'json'))
    assert.deepEqual(said, ['warning: task 1 is paused until "kvctl rebalance --resume"\n'])
    const optional = /^(shards|peers)(Before|After)$|^(splits|data)$/
    assert.deepEqual(
      Object.keys(joined),
      Object.keys(own).filter((key) => !optional.test(key)),
    )
    assert.deepEqual([joined.plan, joined.existed, joined.done], [own.plan, true, true])
  })

  it('says that a node is draining if --nodes waits for it', async () => {
    await rigKvctl(cluster, 'node drain 4')
    await cluster.tasksEnded()
    whenItSpeaks(() => cluster.admin.call('UndrainNode', { node: 4 }))
    await rigKvctl(cluster, 'rebalance --plan --nodes 4')
    assert.equal(said[0], '3 of 4 nodes can take replicas; node 4 is draining\n')
  })
})
