/**
 * The procedures of docs/operations/recovery.md in simulated time, each until the cluster is
 * healthy at its former size. test/operations/runbook-recovery.test.ts runs them on real processes.
 */
import assert from 'node:assert/strict'
import { FatalError } from '../../../src/base/errors.ts'
import type { Settings } from '../../../src/config/load.ts'
import { recoveryEpochOf } from '../../../src/placement/state/recovery-epoch.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { RigOperator } from '../rig/rig-operator.ts'

const DOWN_AFTER_MS = 10_000
const CHECKPOINT_MS = 2_000
const SETTINGS: Settings = {
  initialShards: 2,
  nodeDownAfter: `${DOWN_AFTER_MS}ms`,
  checkpointInterval: `${CHECKPOINT_MS}ms`,
  // Simulated nodes report 1 GiB in use, which must not count as a problem.
  memory: '2GiB',
}

describe('recovery procedures', () => {
  let cluster: RigCluster
  let operator: RigOperator
  /** One key in each shard. */
  let keys: readonly string[]

  async function found(nodes: number, more: Settings = {}): Promise<void> {
    cluster = await RigCluster.started({ nodes, settings: { ...SETTINGS, ...more } })
    operator = new RigOperator(cluster)
    keys = [...keysOfShards(cluster).values()]
    for (const key of keys) await cluster.waitFor(cluster.client(1).put(key, 'kept'))
    await cluster.time.pass(500)
  }

  function lose(...ids: readonly number[]): RigNode[] {
    for (const id of ids) cluster.crash(id)
    return ids.map((id) => cluster.node(id))
  }

  async function assertServes(): Promise<void> {
    for (const key of keys) {
      const client = cluster.client(cluster.running.at(-1)!.id)
      assert.equal(await cluster.waitFor(client.get(key)), 'kept')
      await cluster.waitFor(client.put(key, 'kept'))
    }
  }

  /** After a checkpoint, so that placement starts from the engine and not from the log. */
  async function restartAll(): Promise<void> {
    await cluster.time.pass(2 * CHECKPOINT_MS + 1_000)
    const { running } = cluster
    for (const node of running) node.crash()
    for (const node of running) await cluster.time.waitFor(node.start(), 'a start')
  }

  async function recoverShards(): Promise<void> {
    const { shards } = await operator.advised('majority-lost', /kvctl shard recover \d+ --plan/)
    for (const shard of shards) await operator.recoverShard(shard)
  }

  async function growBack(lost: readonly RigNode[]): Promise<void> {
    for (const node of lost) await operator.replace(node)
    for (const node of lost) await operator.remove(node)
    await operator.healthy()
    await restartAll()
    await operator.healthy()
    await assertServes()
    cluster.assertHealthy()
  }

  it('replaces a lost disk in a cluster of three', async () => {
    await found(3)
    const lost = lose(1)
    await operator.advised(
      'node-down',
      /If the data is lost, add a node in its place first, then remove the node: "kvctl node remove 1 --lost"/,
    )
    await growBack(lost)
  })

  it('replaces a node with a corrupt log in a cluster of five', async () => {
    await found(5)
    const [node] = lose(2) as [RigNode]
    const [file] = node.media.list('/data/raft').filter((name) => name.endsWith('.wal'))
    node.media.flipBits(`/data/raft/${file!}`, 4096 + 20, 0x10)
    await assert.rejects(cluster.start(2), (error) => {
      return error instanceof FatalError && error.kind === 'log-corrupt'
    })
    await growBack([node])
  })

  it('recovers a shard that lost two replicas in a cluster of five', async () => {
    await found(5)
    const { replicas } = cluster.node(1).node.cluster.view.shards.byShard(cluster.shards[0]!)!
    const lost = lose(...replicas.slice(1).map(({ node }) => node))
    await recoverShards()
    await growBack(lost)
  })

  it('recovers from the only survivor of three, which restarts alone', async () => {
    await found(3)
    const lost = lose(1, 2)
    await operator.advised('no-placement-leader', /stop node 3 and run "kvd placement-recover"/)
    await operator.advised('majority-lost', /recover the placement group first/)
    await operator.advised('node-unknown', /recover the lost quorums first/)
    await operator.recoverPlacement(cluster.node(3))
    await recoverShards()
    await restartAll()
    await cluster.ready()
    await assertServes()
    await operator.advised('time-not-agreed', /remove those that are lost/)
    await growBack(lost)
  })

  it('counts a recovered shard as under-replicated until it has its replicas again', async () => {
    await found(3)
    const lost = lose(1, 2)
    await operator.recoverPlacement(cluster.node(3))
    await recoverShards()
    const { shards, underReplicated } = await operator.status()
    assert.equal(underReplicated, shards)
    await growBack(lost)
  })

  it('recovers from two survivors of five', async () => {
    await found(5, { replicas: 5 })
    const lost = lose(1, 2, 4)
    await operator.advised('no-placement-leader', /stop one of the nodes 3 5 and run "kvd place/)
    await operator.recoverPlacement(cluster.node(5))
    await recoverShards()
    await growBack(lost)
  })

  it('recovers from the placement node of two, which first waits for the other', async () => {
    await found(2)
    const lost = lose(2)
    await restartAll()
    await cluster.time.pass(DOWN_AFTER_MS / 2)
    assert.equal(cluster.node(1).node.peers.time.known, false)
    await recoverShards()
    await growBack(lost)
  })

  it('advises a backup when a cluster of two has lost its placement node', async () => {
    await found(2)
    lose(1)
    await operator.advised('no-placement-leader', /no placement replica remains/)
    const node = cluster.node(2)
    await assert.rejects(operator.recoverPlacement(node), /holds no placement state.*: 1$/)
  })

  it('advises a backup when a shard has lost all its replicas', async () => {
    await found(3, { replicas: 1 })
    const { replicas } = cluster.node(1).node.cluster.view.shards.byShard(cluster.shards[0]!)!
    lose(replicas[0]!.node)
    await operator.advised('majority-lost', /no replica remains to recover from/)
  })

  it('rejects placement-recover in a cluster of one, which then starts as before', async () => {
    await found(1)
    await assert.rejects(operator.recoverPlacement(cluster.node(1)), /no recovery is needed/)
    await cluster.start(1)
    await operator.healthy()
    await assertServes()
  })

  it('does not count removed initial members in the clock majority after a restart', async () => {
    await found(2, { replicas: 1 })
    await operator.remove(cluster.node(2))
    await restartAll()
    assert.deepEqual([...cluster.node(1).node.peers.nodes], [])
    await operator.healthy()
    await assertServes()
  })

  it('keeps the higher epoch when two survivors both recovered placement', async () => {
    await found(5, { replicas: 5 })
    const lost = lose(1, 2, 3)
    const [loser, winner] = [cluster.node(4), cluster.node(5)]
    cluster.network.isolate(loser.id)
    const lower = await operator.recoverPlacement(loser)
    const higher = await operator.recoverPlacement(winner)
    assert.ok(higher > lower)
    const leads = ({ node }: RigNode): boolean => node.store.placement?.serving === true
    await cluster.time.until(() => leads(loser) && leads(winner), 'two placement leaders')
    const change = { kind: 'set-settings', changes: { keyBytes: 2_000 } } as const
    assert.equal(
      (await cluster.waitFor(loser.node.membership.placement.propose(change))).kind,
      'done',
    )
    cluster.network.heal()
    await cluster.time.until(
      () => recoveryEpochOf(loser.node.cluster.view.placement) === higher,
      'one epoch',
    )
    assert.equal(leads(loser), false)
    assert.notEqual(loser.node.cluster.limits.keyBytes, 2_000)
    await recoverShards()
    await growBack(lost)
  })
})
