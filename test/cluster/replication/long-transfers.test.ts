/** A replica move whose snapshot takes long relative to the log's budget, or does not fit. */
import assert from 'node:assert/strict'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { checkRemoval, drainNode } from '../../../src/server/services/admin/node-tasks.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

const LOG_MAX = 2 ** 17
const SETTINGS = {
  initialShards: 1,
  logFileSize: 2 ** 16,
  logMax: LOG_MAX,
  checkpointInterval: '500ms',
  snapshotRate: 2 ** 17,
}
const VALUE = 'x'.repeat(2 ** 15)

/** A shard of 1 MiB, whose snapshot takes eight seconds, and a node that has no replica of it. */
async function loaded(seed: number) {
  const cluster = await RigCluster.started({ nodes: 4, seed, settings: SETTINGS })
  const shard = cluster.shards[0]!
  const { node: leader, replica } = cluster.leader(shard)
  const client = cluster.client(leader.id)
  for (let i = 0; i < 32; i++) await cluster.waitFor(client.put(`key-${i}`, VALUE))
  await cluster.time.pass(3_000)
  const holders = () => cluster.leader(shard).replica.descriptor.replicas
  const source = holders().find(({ node }) => node !== leader.id)!
  const target = cluster.running.find(({ id }) => holders().every(({ node }) => node !== id))!
  const admin = new RigAdmin(cluster, leader)
  const { meters } = leader.node.stats
  return {
    cluster,
    shard,
    leader,
    replica,
    source,
    target,
    client,
    meters,
    move: () =>
      cluster.waitFor(admin.call('MoveReplica', { shard, from: source.node, to: target.id })),
    isMoved: () => holders().some(({ node, role }) => node === target.id && role === 'voter'),
    tasks: async () => JSON.stringify(await cluster.waitFor(admin.list('tasks'))),
  }
}

/** Such a shard with a voter that is behind the leader's log and has no room for the snapshot. */
async function withFullVoter(seed: number) {
  const rig = await loaded(seed)
  const { cluster, shard, leader, source, client } = rig
  const voter = cluster.node(source.node)
  const last = voter.directory.raftLog.shard(shard).lastIndex()
  cluster.crash(voter.id)
  for (let i = 0; i < 16; i++) await cluster.waitFor(client.put('hot', VALUE))
  const log = leader.directory.raftLog.shard(shard)
  await cluster.time.until(() => log.firstIndex() > last + 1, 'the log is behind the voter')
  voter.leaveFree(2 ** 20)
  await cluster.start(voter.id)
  return { ...rig, voter }
}

describe('a long snapshot transfer', () => {
  it('finishes at the first attempt under writes, which are slowed to bound the log', async () => {
    const { cluster, shard, leader, client, meters, move, isMoved } = await loaded(1)
    const { raftLog } = leader.directory
    await move()
    await cluster.time.until(() => meters.snapshotBytes.sent > 0, 'a transfer')
    let excessMax = 0
    const rejectedAt: number[] = []
    for (let step = 0; !isMoved(); step++) {
      assert(step < 300, 'the move does not finish')
      await cluster.waitFor(client.put('hot', VALUE)).catch((error: unknown) => {
        assert.match(String(error), /writes are slowed/)
        rejectedAt.push(raftLog.bytesOverBudget)
      })
      excessMax = Math.max(excessMax, raftLog.bytesOverBudget)
      await cluster.time.pass(100)
    }
    assert.equal(meters.snapshots.sent, 1)
    assert(
      rejectedAt[0]! >= 8 * LOG_MAX && excessMax < 16 * LOG_MAX,
      `${rejectedAt[0]} ${excessMax}`,
    )
    await cluster.time.until(() => raftLog.bytesOverBudget === 0, 'the log within its budget')
    await cluster.time.pass(1_000)
    for (let i = 0; i < 5; i++) await cluster.waitFor(client.put('hot', VALUE))
    await cluster.assertEqualReplicas(shard)
    cluster.assertHealthy()
  })

  it('slows retries too, which wait in the gateway', async () => {
    const { cluster, leader, client, meters, move, isMoved } = await loaded(4)
    const warnings: string[] = []
    leader.log = (level, message) => {
      if (level === 'warn') warnings.push(message)
    }
    await move()
    await cluster.time.until(() => meters.snapshotBytes.sent > 0, 'a transfer')
    for (let step = 0; !isMoved(); step++) {
      assert(step < 300, 'the move does not finish')
      await cluster.waitFor(client.put('hot', VALUE, { ...client.header(), resent: true }))
      await cluster.time.pass(100)
    }
    assert.match(warnings.join(), /writes are slowed/)
    assert.doesNotMatch(warnings.join(), /aborted/)
  })

  it('reports its bytes, and keeps leader balancing from interrupting it', async () => {
    const { cluster, shard, leader, replica, source, target, meters, move } = await loaded(2)
    await move()
    await cluster.time.until(() => meters.snapshotBytes.sent > 2 ** 19, 'half of the transfer')
    const { epoch, replicas } = replica.descriptor
    const ask = (step: object) => leader.node.store.changeMembers({ shard, epoch, step } as never)
    const learner = replicas.find(({ node }) => node === target.id)!.replica
    const { transferring, entries, entriesTotal } = ask({ kind: 'catch-up', replica: learner })
    assert.deepEqual([transferring, entries], [true, meters.snapshotBytes.sent])
    assert(Math.abs(entriesTotal / 2 ** 20 - 1) < 0.01)
    const lead = { kind: 'lead', replica: source.replica }
    assert.match(ask({ ...lead, forBalance: true }).note, /catching up by snapshot/)
    ask({ ...lead, forBalance: false })
    await cluster.time.until(() => !replica.serving, 'the transfer of leadership')
  })

  it('is not started while it does not fit on the target, and says so', async () => {
    const { cluster, target, meters, move, isMoved, tasks } = await loaded(3)
    await move()
    await cluster.time.until(() => target.node.store.count > 0, 'a learner')
    target.leaveFree(2 ** 19)
    await cluster.time.pass(15_000)
    assert.equal(meters.snapshotBytes.sent, 0)
    assert.match(await tasks(), /the snapshot needs 2 MiB/)
    target.capacityBytes = Infinity
    await cluster.time.until(isMoved, 'the move', 60_000)
    cluster.assertHealthy()
  })

  it('that does not fit on a lagging voter makes placement replace the voter', async () => {
    const { cluster, shard, replica, voter, isMoved } = await withFullVoter(5)
    await cluster.time.pass(290_000)
    assert(!isMoved())
    await cluster.time.until(isMoved, 'the replacement', 90_000)
    const isGone = () => replica.descriptor.replicas.every(({ node }) => node !== voter.id)
    await cluster.time.until(isGone, 'the removal of the voter')
    await cluster.assertEqualReplicas(shard)
    cluster.assertHealthy()
  })

  it('that does not fit on a lagging voter prevents the removal of a draining voter', async () => {
    const { cluster, shard, leader, replica, voter, target } = await withFullVoter(5)
    target.leaveFree(2 ** 19)
    await cluster.time.pass(340_000)
    const { node } = replica.descriptor.replicas.find(
      ({ node }) => node !== leader.id && node !== voter.id,
    )!
    await cluster.waitFor(drainNode(leader.node, new wire.DrainNodeRequest({ node })))
    await cluster.time.pass(3_000)
    const request = new wire.CheckRemovalRequest({ nodes: [node] })
    const { problems } = await cluster.waitFor(checkRemoval(leader.node, request))
    assert.deepEqual(problems, [{ code: 'NO_QUORUM', shard, domain: '' }])
  })
})
