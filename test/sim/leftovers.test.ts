import assert from 'node:assert/strict'
import { timestamp } from '../../src/base/ids.ts'
import { RigCluster } from '../cluster/rig/rig-cluster.ts'
import { leftInEngine, leftInMemory, leftInTables } from './leftovers.ts'

describe('the search for what a load has left', () => {
  it('finds outcomes, waiting requests and garbage, but not live keys', async () => {
    const cluster = await RigCluster.started({
      nodes: 1,
      settings: { initialShards: 1, replicas: 1 },
    })
    const node = cluster.node(1)
    const client = cluster.client(1)
    const inEngine = async () => {
      await cluster.waitFor(node.node.driver.pump.caughtUp())
      const left = await cluster.waitFor(leftInEngine(node, timestamp(node.node.clock.peek())))
      return left.map((text) => /^(\d+) rows of the table (\w+)/.exec(text)!.slice(1).join(' '))
    }
    await cluster.time.pass(1_000)
    assert.deepEqual([leftInTables(node), leftInMemory(node), await inEngine()], [[], [], []])

    const waiting = client.put('live', 'old')
    assert.match(leftInMemory(node).join(), /1 items in \S*proposals/)
    await cluster.waitFor(waiting)
    await cluster.waitFor(client.put('live', 'new'))
    await cluster.waitFor(client.put('deleted', 'x'))
    await cluster.waitFor(
      client.ask({ delete: { header: client.header(), key: Buffer.from('deleted') } }),
    )
    assert.match(leftInTables(node).join(), /bytes of outcomes in shard 1/)
    assert.deepEqual(await inEngine(), [
      '1 heads',
      '2 history',
      '4 outcomes',
      '1 marks',
      '2 garbage',
      '1 index',
    ])
  })
})
