/** Nodes that restart at different addresses: some, all, or swapped with each other. */
import assert from 'node:assert/strict'
import { membersOf, RigCluster } from '../rig/rig-cluster.ts'

const INITIAL_ADDRESSES = 7400
const MOVED_TO = 8400

/** Asserts that every running node knows the registered address of every other. */
async function assertRegistered(
  cluster: RigCluster,
  members: ReadonlyMap<number, string>,
): Promise<void> {
  const isCorrect = (): boolean =>
    cluster.running.every(({ node }) =>
      cluster.running.every(
        ({ id }) => node.cluster.view.node(id)?.addresses.rpc === members.get(id),
      ),
    )
  await cluster.time.until(isCorrect, 'the new addresses at every node', 15_000)
}

for (const count of [3, 5]) {
  const ids = Array.from({ length: count }, (_, i) => i + 1)
  const before = membersOf(ids, INITIAL_ADDRESSES)

  describe(`in a cluster of ${count}`, () => {
    let cluster: RigCluster

    beforeEach(async () => {
      cluster = await RigCluster.started({ nodes: count })
      await cluster.waitFor(cluster.client(1).put('k', 'v'))
    })

    async function isWhole(members: ReadonlyMap<number, string>): Promise<void> {
      await cluster.ready()
      await assertRegistered(cluster, members)
      for (const { id } of cluster.running) {
        const client = cluster.client(id)
        assert.equal(await cluster.waitFor(client.get('k')), 'v')
        await cluster.waitFor(client.put(`by ${id}`, 'w'))
      }
      for (const { node } of cluster.running)
        assert.equal(node.membership.registration.rejection, undefined)
      cluster.assertHealthy()
    }

    it('all nodes can restart at new addresses', async () => {
      for (const id of ids) cluster.crash(id)
      const after = membersOf(ids, MOVED_TO)
      for (const id of ids) await cluster.restartAt(id, after)
      await isWhole(after)
    })

    it('all nodes can restart at the former addresses of their neighbors', async () => {
      for (const id of ids) cluster.crash(id)
      const after = membersOf(ids, INITIAL_ADDRESSES + 1)
      for (const id of ids) await cluster.restartAt(id, after)
      await isWhole(after)
    })

    it('one node can restart at a new address without reconfiguring the others', async () => {
      cluster.crash(2)
      await cluster.waitFor(cluster.client(1).put('meanwhile', 'w'))
      const after = new Map(before).set(2, '127.0.0.1:9999')
      await cluster.restartAt(2, after)
      await isWhole(after)
      // The others restart with settings that name the old address.
      for (const id of [1, 3]) {
        cluster.crash(id)
        await cluster.start(id)
      }
      await isWhole(after)
    })

    it('two nodes can swap addresses while the others run', async () => {
      for (const id of [1, 2]) cluster.crash(id)
      const after = new Map(before).set(1, before.get(2)!).set(2, before.get(1)!)
      for (const id of [1, 2]) await cluster.restartAt(id, after)
      await isWhole(after)
    })

    it('a node at the address of another is rejected with an error that names it', async () => {
      cluster.crash(3)
      // Its settings have the two addresses swapped.
      const taken = new Map(before).set(3, before.get(2)!).set(2, before.get(3)!)
      await cluster.restartAt(3, taken)
      const { node } = cluster.node(3)
      await cluster.time.until(
        () => node.membership.registration.rejection !== undefined,
        'a rejection',
        10_000,
      )
      assert.match(
        node.membership.registration.rejection!,
        /^node 2 already uses 127\.0\.0\.1:7402: give this node/,
      )
      assert.equal(
        cluster.node(1).node.cluster.view.node(cluster.node(3).id)?.addresses.rpc,
        before.get(3),
      )
      cluster.crash(3)
      cluster.node(3).failures.length = 0
      await cluster.restartAt(3, before)
      await isWhole(before)
    })
  })
}
