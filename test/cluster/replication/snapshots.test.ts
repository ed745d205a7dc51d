/**
 * Raft snapshots for followers behind the truncated log: from the offer to a converged replica,
 * with crashes at every step.
 */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { PLACEMENT_SHARD, type ShardId } from '../../../src/base/ids.ts'
import type { Settings } from '../../../src/config/load.ts'
import { GcWorker } from '../../../src/server/store/maintenance/gc-worker.ts'
import { SnapshotReceiver } from '../../../src/server/store/snapshot/receiver.ts'
import {
  SEGMENT_OFFSET,
  shardTableBounds,
  stagedMetaKey,
  TABLE,
} from '../../../src/shard/rows/keys.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { splitShard } from '../rig/split-shard.ts'

/** Small enough that a second of writes exceeds the log's budget. */
const SMALL_LOG = {
  logFileSize: 2 ** 16,
  logMax: 2 ** 17,
  checkpointInterval: '500ms',
  initialShards: 1,
}

/** Time for a leader to abandon a stalled transfer and offer another. */
const PATIENCE_MS = 120_000

/** Keeps a follower down while the others write and truncate the log past its position. */
async function laggingCluster(seed: number, settings: Settings = {}) {
  const cluster = await RigCluster.started({
    nodes: 3,
    seed,
    settings: { ...SMALL_LOG, ...settings },
  })
  const [shard] = cluster.shards
  assert(shard !== undefined)
  const { node: leader } = cluster.leader(shard)
  const follower = cluster.running.find(({ id }) => id !== leader.id && id !== 1) ?? cluster.node(1)
  await cluster.waitFor(cluster.client(leader.id).put('first', 'of all'))
  const last = follower.directory.raftLog.shard(shard).lastIndex()
  cluster.crash(follower.id)
  await write(cluster, leader, 'while down')
  const log = leader.directory.raftLog.shard(shard)
  await cluster.time.until(() => log.firstIndex() > last + 1, 'the log is behind the follower')
  return { cluster, shard, leader, follower, last }
}

async function write(cluster: RigCluster, gateway: RigNode, what: string): Promise<void> {
  const client = cluster.client(gateway.id)
  const filler = what.padEnd(2_000, '.')
  for (let round = 0; round < 20; round++) {
    const puts = Array.from({ length: 10 }, (_, i) => client.put(`key-${i}`, `${round} ${filler}`))
    for (const put of puts) await cluster.waitFor(put)
  }
}

/** Segments under which the node stores version rows. */
async function segmentsOf({ directory }: RigNode): Promise<Set<number>> {
  const rows = await directory.engine.iterate({
    gte: Buffer.from([TABLE.heads]),
    lt: Buffer.from([TABLE.heads + 1]),
  })
  return new Set(rows.map(({ key }) => key.readUInt32BE(SEGMENT_OFFSET)))
}

describe('a follower far behind', () => {
  it('gets a snapshot, and then equals the others', async () => {
    const { cluster, shard, leader, follower, last } = await laggingCluster(1)
    await cluster.start(follower.id)
    await cluster.assertEqualReplicas(shard)
    assert(follower.directory.raftLog.shard(shard).firstIndex() > last + 1, 'it came by a snapshot')
    const [sender, receiver] = [leader.node.stats.meters, follower.node.stats.meters]
    assert.deepEqual([sender.snapshots.sent, receiver.snapshots.received], [1, 1])
    assert.equal(receiver.snapshotBytes.received, sender.snapshotBytes.sent)
    assert(sender.snapshotBytes.sent > 20_000, 'its bytes are counted')
    // It continues from the log, and can lead.
    await cluster.waitFor(cluster.client(leader.id).put('later', 'by log'))
    cluster.crash(leader.id)
    await cluster.ready()
    assert.equal(await cluster.waitFor(cluster.client(follower.id).get('later')), 'by log')
    assert.equal(await cluster.waitFor(cluster.client(follower.id).get('first')), 'of all')
    cluster.assertHealthy()
  })

  it('is offered another snapshot if the first transfer was interrupted', async () => {
    const { cluster, shard, follower } = await laggingCluster(2)
    let dropped = 0
    cluster.network.tap = ({ kind }) => {
      if (kind !== 'snapshot-chunk' || dropped > 0) return 'pass'
      dropped++
      return 'drop'
    }
    await cluster.start(follower.id)
    await cluster.assertEqualReplicas(shard, PATIENCE_MS)
    assert.equal(dropped, 1)
    cluster.assertHealthy()
  })

  it('is offered another snapshot if it crashed between the offer and the first row', async () => {
    const { cluster, shard, follower } = await laggingCluster(3)
    let offered = false
    cluster.network.tap = ({ kind }) => {
      if (kind !== 'snapshot-chunk') return 'pass'
      offered = true
      return 'hold'
    }
    await cluster.start(follower.id)
    await cluster.time.until(() => offered, 'a snapshot on its way')
    cluster.crash(follower.id)
    cluster.network.tap = () => 'pass'
    await cluster.start(follower.id)
    await cluster.assertEqualReplicas(shard, PATIENCE_MS)
    cluster.assertHealthy()
  })

  it('in many shards retries promptly while the sender is busy with its other shards', async () => {
    const { cluster, follower } = await laggingCluster(4, { initialShards: 8 })
    // One transfer takes longer than the retry interval.
    cluster.network.latencyMs = ({ kind }) => (kind === 'snapshot-chunk' ? 300 : 1)
    await cluster.start(follower.id)
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard, 8_000)
    cluster.assertHealthy()
  })

  it('is a problem in the status from its return until it has the snapshot', async () => {
    const { cluster, shard, leader, follower } = await laggingCluster(9, { snapshotRate: 2 ** 16 })
    const admin = new RigAdmin(cluster, leader)
    const status = () => cluster.waitFor(admin.call('Status'))
    const lagging = async () =>
      (await status()).problems.filter(({ kind }) => kind === 'catching-up').map(({ node }) => node)
    await cluster.time.pass(10_000)
    assert.deepEqual(await lagging(), [])
    await cluster.start(follower.id)
    while ((await status()).nodesUp < 3) await cluster.time.pass(50)
    assert.deepEqual(await lagging(), [follower.id])
    await cluster.time.pass(3_000)
    assert.deepEqual(await lagging(), [follower.id])
    assert.deepEqual(await cluster.waitFor(admin.list('operators')), [])
    await cluster.assertEqualReplicas(shard, PATIENCE_MS)
    await cluster.time.pass(2_000)
    assert.deepEqual(await lagging(), [])
    cluster.assertHealthy()
  })

  it('has an alarm while it needs a snapshot of the placement group', async () => {
    const { cluster, leader, follower } = await laggingCluster(9)
    const { placement } = leader.node.membership
    const alarms = async () => {
      await cluster.time.pass(5_000)
      const { nodes } = await cluster.waitFor(placement.reports())
      return nodes.flatMap((node) => node.alarms.map(({ text }) => text)).join()
    }
    await cluster.waitFor(placement.propose({ kind: 'set-settings', changes: { keyBytes: 100 } }))
    await write(cluster, leader, 'to truncate the log of placement')
    assert.match(await alarms(), /waits for a snapshot of .*the placement group/)
    await cluster.start(follower.id)
    assert.equal(await alarms(), '')
  })

  for (const crashes of [false, true]) {
    it(`keeps no copy of a duplicate snapshot${crashes ? ' after a crash' : ''}`, async () => {
      const { cluster, leader, follower } = await laggingCluster(9)
      const change = { kind: 'set-settings', changes: { keyBytes: 100 } } as const
      await cluster.waitFor(leader.node.membership.placement.propose(change))
      await write(cluster, leader, 'to truncate the log of placement')
      await cluster.time.pass(5_000)
      const offered = sinon.spy(SnapshotReceiver.prototype, 'offered')
      try {
        await cluster.start(follower.id)
        await cluster.time.pass(5_000)
      } finally {
        offered.restore()
      }
      const offer = offered.getCalls().find(({ args }) => args[1].shard === PLACEMENT_SHARD)
      assert(offer !== undefined, 'the placement group sent a snapshot')
      const [from, , message] = offer.args
      const receiver = offer.thisValue as SnapshotReceiver
      if (crashes) {
        // The copy is durable by the time that it is passed to the Raft core.
        sinon.stub(follower.node.driver, 'step').callsFake((_shard, { type }) => {
          if (type === 'MsgSnap') follower.crash()
        })
      }
      receiver.offered(from, follower.node.driver.replica(PLACEMENT_SHARD)!, message)
      assert(receiver.isBusy(PLACEMENT_SHARD))
      await cluster.time.pass(1_000)
      if (crashes) await cluster.start(follower.id)
      const staged = follower.directory.engine.get(stagedMetaKey(PLACEMENT_SHARD))
      assert.equal(await cluster.waitFor(staged), undefined)
      cluster.assertHealthy()
    })
  }

  it('receives its snapshot no faster than the rate limit of the sender', async () => {
    const { cluster, shard, follower } = await laggingCluster(9, { snapshotRate: 100_000 })
    let begun: number | undefined
    cluster.network.tap = ({ kind }) => {
      if (kind === 'snapshot-chunk') begun ??= cluster.time.nowMs
      return 'pass'
    }
    await cluster.start(follower.id)
    await cluster.assertEqualReplicas(shard, PATIENCE_MS)
    // 200 versions of 2000 bytes; the last chunk adds no delay.
    assert.ok(cluster.time.nowMs - begun! > 2_000, `${cluster.time.nowMs - begun!} ms`)
    cluster.assertHealthy()
  })

  describe('whose transfer was interrupted', () => {
    /** Starts a transfer that stalls after `chunks` chunks. */
    async function broken(seed: number, chunks: number) {
      const lagging = await laggingCluster(seed)
      const { cluster, leader, follower } = lagging
      const asked = sinon.spy(leader.node.store.snapshots, 'send')
      let requests = 0
      cluster.network.tap = ({ kind, from }) =>
        kind === 'snapshot-chunk' && from === follower.id && ++requests === chunks + 1
          ? 'drop'
          : 'pass'
      await cluster.start(follower.id)
      await cluster.time.until(() => requests > chunks, 'the break')
      return { ...lagging, asked }
    }

    it('resumes with the missing chunks', async () => {
      const { cluster, shard, asked } = await broken(5, 2)
      await cluster.assertEqualReplicas(shard, PATIENCE_MS)
      assert.equal(asked.callCount, 2)
      const [first, second] = asked.args.map(([request]) => request)
      assert.equal(first!.resume, undefined)
      assert.equal(second!.resume?.chunks, 2)
      const { header } = await asked.lastCall.returnValue
      assert.deepEqual([header.index, header.firstChunk], [second!.resume.index, 2])
      cluster.assertHealthy()
    })

    it('starts over if the log no longer reaches back to the snapshot', async () => {
      const { cluster, shard, leader, asked } = await broken(6, 2)
      await write(cluster, leader, 'meanwhile')
      // The log is kept for a transfer only while the disk has room to spare.
      leader.leaveFree(2 ** 17)
      await cluster.time.pass(3_000)
      leader.capacityBytes = Infinity
      await cluster.assertEqualReplicas(shard, PATIENCE_MS)
      const { header } = await asked.lastCall.returnValue
      assert.ok(asked.lastCall.args[0].resume !== undefined)
      assert.equal(header.firstChunk, 0)
      cluster.assertHealthy()
    })

    it('starts over after a power failure, and leaves no rows of the first attempt', async () => {
      const { cluster, shard, follower, asked } = await broken(7, 2)
      await cluster.time.pass(10)
      cluster.crash(follower.id)
      await cluster.start(follower.id)
      await cluster.assertEqualReplicas(shard, PATIENCE_MS)
      const { header } = await asked.lastCall.returnValue
      assert.equal(header.firstChunk, 0)
      assert.equal((await cluster.waitFor(segmentsOf(follower))).size, 1)
      cluster.assertHealthy()
    })

    it('discards the chunks of a crashed leader, and takes the snapshot of the next', async () => {
      const { cluster, shard, follower, leader } = await broken(8, 2)
      cluster.crash(leader.id)
      await cluster.ready()
      await cluster.assertEqualReplicas(shard, PATIENCE_MS)
      assert.equal((await cluster.waitFor(segmentsOf(follower))).size, 1)
    })
  })

  // Every disk and engine operation between the offer and the running replica is a crash point.
  for (const [medium, steps] of [
    ['engine', [1, 2, 3, 4, 5, 6, 8, 10]],
    ['disk', [1, 2]],
  ] as const) {
    for (const step of steps) {
      it(`converges after a power failure at ${medium} operation ${step} of the install`, async () => {
        const { cluster, shard, leader, follower } = await laggingCluster(100 + step)
        let chunks = 0
        cluster.network.tap = ({ kind, to }) => {
          if (kind === 'snapshot-chunk' && to !== follower.id) chunks++
          return 'pass'
        }
        let operations = 0
        let crashed = false
        const dieAt = (operation: string): void => {
          if (chunks === 0 || crashed || (operation !== 'write' && operation !== 'flush')) return
          if (++operations < step) return
          crashed = true
          follower.crash()
        }
        if (medium === 'engine') follower.engineTap = dieAt
        else {
          follower.diskFault = (operation) => {
            dieAt(operation)
            return undefined
          }
        }
        await cluster.start(follower.id)
        await cluster.time.until(() => chunks > 0, 'a snapshot on its way')
        // Entries after the snapshot arrive too.
        await cluster.waitFor(cluster.client(leader.id).put('later', 'by log'))
        await cluster.time.until(() => crashed, 'the crash')
        await cluster.start(follower.id)
        await cluster.assertEqualReplicas(shard)
        // Restart again, so that startup also sees any leftovers.
        cluster.crash(follower.id)
        await cluster.start(follower.id)
        await cluster.assertEqualReplicas(shard)
        cluster.assertHealthy()
      })
    }
  }
})

describe('the garbage lists that a snapshot leaves for a right-hand shard', () => {
  afterEach(() => sinon.restore())

  interface Copier {
    copyParentLists(replica: unknown): Promise<void>
  }

  /** Splits the shard, and keeps the follower's right-hand shard from copying the lists. */
  async function withUncopiedLists() {
    const { cluster, shard, leader, follower } = await laggingCluster(40)
    await cluster.start(follower.id)
    await cluster.assertEqualReplicas(shard)
    const { store, maintenance } = follower.node
    const worker = Object.values(maintenance).find((it) => it instanceof GcWorker)
    const copy = sinon.stub(worker as unknown as Copier, 'copyParentLists')
    const child = await splitShard(cluster, shard)
    await cluster.assertEqualReplicas(child)
    await cluster.ready()
    const { segment } = store.replica(child)!.machine
    const bounds = shardTableBounds('garbage', segment, shard)
    const lists = () => cluster.waitFor(follower.directory.engine.iterate(bounds))
    const forceSnapshot = async (one: ShardId): Promise<void> => {
      assert.notDeepEqual(await lists(), [])
      cluster.network.tap = ({ to, envelopes }) => {
        const kept = envelopes.filter((it) => to !== follower.id || it.shard !== one)
        ;(envelopes as unknown[]).splice(0, envelopes.length, ...kept)
        return 'pass'
      }
      const last = follower.directory.raftLog.shard(one).lastIndex()
      const firstIndex = () => cluster.leader(one).node.directory.raftLog.shard(one).firstIndex()
      while (firstIndex() <= last + 1) await write(cluster, leader, 'while cut off')
      cluster.network.tap = () => 'pass'
      await cluster.assertEqualReplicas(one)
      assert.notEqual(store.replica(one)!.machine.segment, segment, 'it came by a snapshot')
    }
    return { cluster, shard, child, follower, store, copy, lists, forceSnapshot }
  }

  it('are deleted when that shard gets a snapshot instead of copying them', async () => {
    const { cluster, shard, child, lists, forceSnapshot } = await withUncopiedLists()
    await forceSnapshot(shard)
    await forceSnapshot(child)
    assert.equal((await lists()).length, 0)
    cluster.assertHealthy()
  })

  for (const relative of ['child', 'sibling']) {
    it(`stay for that shard's ${relative}, which has not started yet`, async () => {
      const { cluster, shard, child, store, copy, lists, forceSnapshot } = await withUncopiedLists()
      const { lifecycle } = store as unknown as { lifecycle: { startLog(): Promise<void> } }
      const held = sinon.promise()
      const start = sinon.stub(lifecycle, 'startLog')
      start.callsFake((...args) => held.then(() => start.wrappedMethod.apply(lifecycle, args)))
      const late = await splitShard(cluster, relative === 'child' ? child : shard)
      await cluster.time.until(() => start.called, 'the follower has applied the split')
      await forceSnapshot(shard)
      await forceSnapshot(child)
      assert(store.isBeingCreated(late))
      assert.notDeepEqual(await lists(), [])
      copy.restore()
      await held.resolve(undefined)
      await cluster.time.until(() => store.replica(late)?.machine.inherits.length === 0, 'a copy')
      await cluster.time.pass(100)
      assert.equal((await lists()).length, 0)
      cluster.assertHealthy()
    })
  }

  it('stay until every right-hand shard has copied them', async () => {
    const { cluster, shard, child, store, copy, lists, forceSnapshot } = await withUncopiedLists()
    const sibling = await splitShard(cluster, shard)
    await cluster.assertEqualReplicas(sibling)
    await forceSnapshot(shard)
    for (const one of [child, sibling]) {
      assert.notDeepEqual(await lists(), [])
      copy.withArgs(sinon.match.same(store.replica(one))).callThrough()
      await cluster.time.until(() => store.replica(one)!.machine.inherits.length === 0, 'a copy')
      await cluster.time.pass(100)
    }
    assert.equal((await lists()).length, 0)
    cluster.assertHealthy()
  })

  it('are no longer copied for a shard whose rows have been deleted', async () => {
    const { cluster, child, follower, store, copy, forceSnapshot } = await withUncopiedLists()
    const before = store.replica(child)!
    await forceSnapshot(child)
    await cluster.waitFor(copy.wrappedMethod.call(copy.firstCall.thisValue, before))
    const bounds = shardTableBounds('garbage', before.machine.segment, child)
    assert.deepEqual(await cluster.waitFor(follower.directory.engine.iterate(bounds)), [])
  })
})
