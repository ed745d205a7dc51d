/** A replica check of several ranges, whose shard changes its leader before the check ends. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import {
  decodeCheckRequest,
  encodeCheckRequest,
  type CheckProgress,
} from '../../../src/net/peer/check-codec.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { CheckProgressTable } from '../../../src/server/store/check/check-progress.ts'
import { TABLE } from '../../../src/shard/rows/keys.ts'
import { WriteBatch } from '../../../src/storage/write-batch.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { splitShard } from '../rig/split-shard.ts'

/** Values of 256 KiB, which make four ranges. */
const KEYS = 56

async function loaded(seed: number) {
  const settings = { initialShards: 1, replicaCheckEvery: '0ms', logFileSize: 2 ** 21 }
  const cluster = await RigCluster.started({ nodes: 3, seed, settings })
  const shard = cluster.shards[0]!
  const { node: leader } = cluster.leader(shard)
  const client = cluster.client(leader.id)
  for (let i = 0; i < KEYS; i++) await cluster.waitFor(client.put(`key-${i}`, 'x'.repeat(2 ** 18)))
  await cluster.time.pass(3_000)
  const [next, third] = cluster.running.filter(({ id }) => id !== leader.id)
  const poll = (check: number) =>
    cluster.leader(shard).node.node.maintenance.checks.startOrPoll({ shard, check })
  /** Starts a check, and returns its id once it has compared two ranges. */
  const halfDone = async () => {
    const { check } = poll(0)
    await cluster.time.until(() => poll(check).ranges === 2, 'two ranges')
    await cluster.time.pass(50)
    return check
  }
  const transferTo = async ({ node }: typeof leader) => {
    const from = cluster.leader(shard)
    const successor = node.store.replica(shard)!
    from.replica.raft.transferLeader(successor.id)
    from.node.node.driver.touch(shard)
    await cluster.time.until(() => successor.serving, 'another leader')
  }
  const ended = async (check: number) => {
    await cluster.time.until(() => poll(check).state !== 'running', 'the end', 60_000)
    return poll(check)
  }
  return { cluster, shard, leader, next: next!, third: third!, poll, halfDone, transferTo, ended }
}

describe('a replica check whose leader changes', () => {
  afterEach(() => sinon.restore())

  it('continues after its last range, and compares every version once', async () => {
    const { cluster, shard, leader, next, third, halfDone, transferTo, ended } = await loaded(1)
    const check = await halfDone()
    const digests = sinon.spy(third.node.maintenance.digests, 'poll')
    const sent = sinon.spy(third.node.maintenance.checks, 'startOrPoll')
    await transferTo(next)
    const { state, ranges, versions, differences } = await ended(check)
    assert.deepEqual([state, ranges, versions, differences], ['done', 4, KEYS, []])
    assert(digests.args.every(([{ start }]) => start.key !== ''))

    // What the voters were sent survives the wire format.
    await cluster.time.pass(50)
    assert(sent.callCount >= 3)
    for (const [request] of sent.args) {
      const message = new wire.CheckReplicasRequest(encodeCheckRequest(request))
      const bytes = wire.CheckReplicasRequest.encode(message).finish()
      assert.deepEqual(decodeCheckRequest(wire.CheckReplicasRequest.decode(bytes)), request)
    }

    // Later leaders know the result, and do not resume the check again.
    digests.resetHistory()
    await transferTo(leader)
    await cluster.time.pass(3_000)
    assert.equal(leader.node.maintenance.checks.startOrPoll({ shard, check }).state, 'done')
    sinon.assert.notCalled(digests)
    cluster.assertHealthy()
  })

  it('is resumed without a request after a crash, and keeps the differences found', async () => {
    const { cluster, shard, leader, next, third, halfDone, ended } = await loaded(2)
    const { engine } = third.directory
    const heads = { gte: Buffer.of(TABLE.heads), lt: Buffer.of(TABLE.heads + 1), limit: 1 }
    const [first] = await cluster.waitFor(engine.iterate(heads))
    await cluster.waitFor(engine.write(new WriteBatch().delete(first!.key)))
    const check = await halfDone()
    cluster.crash(leader.id)
    const alarms = () => [next, third].flatMap(({ node }) => node.maintenance.checks.alarms())
    await cluster.time.until(() => alarms().length > 0, 'an alarm', 60_000)
    assert.deepEqual(
      alarms().map((alarm) => [alarm.shard, alarm.node]),
      [[shard, third.id]],
    )
    const { state, versions, replicas } = await ended(check)
    assert.deepEqual([state, versions], ['done', KEYS])
    assert.deepEqual(
      [leader, next, third].map(({ id }) => replicas.find(({ node }) => node === id)!.state),
      ['silent', 'equal', 'differs'],
    )
  })

  it('starts over if its progress is about other voters or another token range', async () => {
    const { cluster, shard, next, third, poll, halfDone, transferTo, ended } = await loaded(3)
    const sent = sinon.spy(third.node.maintenance.checks, 'startOrPoll')
    const check = await halfDone()
    const progress = sent.lastCall.args[0].progress!
    const voters = progress.voters.slice(1)
    next.node.maintenance.checks.startOrPoll({ shard, check, progress: { ...progress, voters } })
    await transferTo(next)
    assert.equal(poll(check).ranges, 0)

    await splitShard(cluster, shard)
    assert.equal((await ended(check)).state, 'given-up')
    const { term } = cluster.leader(shard).replica.raft
    const stale = { ...progress, term, report: { ...progress.report, check: check + 1 } }
    next.node.maintenance.checks.startOrPoll({ shard, check: check + 1, progress: stale })
    assert.deepEqual([poll(check + 1).state, poll(check + 1).ranges], ['running', 0])
  })
})

describe('the progress that a voter keeps', () => {
  const at = (term: number, check: number, ranges: number, state = 'running') =>
    ({ term, report: { shard: 1, check, ranges, state } }) as CheckProgress

  it('is the newest in any order of arrival, and expires', () => {
    const ordered = [at(1, 9, 0), at(1, 9, 5), at(2, 9, 3), at(2, 9, 3, 'done'), at(2, 10, 0)]
    let nowMs = 0
    for (const [i, older] of ordered.entries()) {
      for (const newer of ordered.slice(i + 1)) {
        for (const arrivals of [
          [older, newer],
          [newer, older],
        ]) {
          const table = new CheckProgressTable({ monotonicMs: () => nowMs })
          for (const progress of arrivals) table.record(progress)
          assert.equal(table.of(newer.report.shard), newer)
          assert.deepEqual(table.unfinished(), newer.report.state === 'running' ? [1] : [])
          nowMs += 600_001
          assert.deepEqual(table.unfinished(), [])
        }
      }
    }
  })
})
