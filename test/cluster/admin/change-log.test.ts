/** What the nodes log when leaders and members change. */
import assert from 'node:assert/strict'
import { nodeId } from '../../../src/base/ids.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

type Line = Readonly<Record<string, unknown>> & { readonly message: string }

describe('the logs of a cluster', () => {
  let cluster: RigCluster
  let lines: Line[]

  beforeEach(async () => {
    cluster = new RigCluster({ nodes: 4, settings: { initialShards: 8, nodeDownAfter: '10s' } })
    lines = []
    for (const node of cluster.all) {
      node.log = (level, message, fields) => lines.push({ by: node.id, level, message, ...fields })
      await cluster.start(node.id)
    }
    await cluster.ready()
  })

  afterEach(() => cluster.assertHealthy())

  const logged = (pattern: RegExp): Line[] => lines.filter(({ message }) => pattern.test(message))
  const until = (pattern: RegExp): Promise<void> =>
    cluster.time.until(() => logged(pattern).length > 0, `${pattern.source} is logged`, 120_000)

  for (const cause of ['timeout', 'transfer'] as const) {
    it(`name the new leader, the previous one, and the cause ${cause}`, async () => {
      const shard = cluster.shards[0]!
      const previous = cluster.leader(shard).node
      lines = []
      if (cause === 'timeout') cluster.crash(previous.id)
      else await cluster.waitFor(previous.shutDown())
      await until(/^node \d is suspect/)
      const { node, replica } = cluster.leader(shard)
      const elections = logged(/^elected/).filter((line) => line.shard === shard)
      assert.deepEqual(
        elections.map((line) => [line.by, line.term, line.cause, line.previousLeader]),
        [[node.id, replica.raft.term, cause, previous.id]],
      )
    })
  }

  it('show only transfers during a rolling restart', async () => {
    lines = []
    for (const node of cluster.all) {
      await cluster.waitFor(node.shutDown())
      await cluster.start(node.id)
      await cluster.ready()
      await cluster.time.pass(3000)
    }
    assert.deepEqual([...new Set(logged(/^elected/).map(({ cause }) => cause))], ['transfer'])
  })

  it('tell the elections of new shards from those after a restart of all nodes', async () => {
    const causes = (): unknown[] => [...new Set(logged(/^elected/).map(({ cause }) => cause))]
    assert(causes().includes('new-shard'), causes().join())
    for (const { id } of cluster.all) cluster.crash(id)
    lines = []
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    assert.deepEqual(causes(), ['startup'])
  })

  it('warn of a dead node, and report its repair and its return as information', async () => {
    lines = []
    cluster.crash(4)
    await until(/^the replicas of a shard changed/)
    await cluster.start(4)
    await until(/^node 4 is up/)
    assert.deepEqual(
      logged(/^node 4 is/).map(({ level, peerNode, to }) => [level, peerNode, to]),
      [
        ['warn', 4, 'suspect'],
        ['warn', 4, 'down'],
        ['info', 4, 'up'],
      ],
    )
    const { nodes } = logged(/^the replicas of a shard changed/)[0]!
    assert.deepEqual([...(nodes as number[])].sort(), [1, 2, 3])
    assert.deepEqual(
      lines.filter((line) => 'node' in line),
      [],
    )
  })

  it('report a change of membership once on every node', async () => {
    const { placement } = cluster.node(1).node.membership
    lines = []
    await cluster.waitFor(
      placement.propose({ kind: 'set-node-intent', node: nodeId(4), to: 'draining' }),
    )
    await cluster.time.pass(3000)
    assert.deepEqual(
      logged(/^node 4 is draining/)
        .map(({ by }) => by)
        .sort(),
      [1, 2, 3, 4],
    )
  })
})
