import assert from 'node:assert/strict'
import sinon from 'sinon'
import { FatalError } from '../../../../src/base/errors.ts'
import { nodeId, replicaId, shardId } from '../../../../src/base/ids.ts'
import { APPLY_THREAD, message } from '../../../../src/raft/messages.ts'
import { DriverRig, SELF, PEER, toPeer, toSelf, entries, append, applied } from './driver-rig.ts'

describe('the Raft driver', () => {
  let shard: DriverRig['shard']
  let time: DriverRig['time']
  let core: DriverRig['core']
  let replica: DriverRig['replica']
  let driver: DriverRig['driver']
  let sent: DriverRig['sent']
  let appends: DriverRig['appends']
  let unknownReplica: DriverRig['unknownReplica']
  let snapshotOffered: DriverRig['snapshotOffered']
  let fatal: DriverRig['fatal']

  beforeEach(() => {
    ;({
      shard,
      time,
      core,
      replica,
      driver,
      sent,
      appends,
      unknownReplica,
      snapshotOffered,
      fatal,
    } = new DriverRig())
  })

  it('applies committed entries in the turn in which they arrive, and acknowledges them to the core', async () => {
    const done = message('MsgStorageApplyResp', { from: APPLY_THREAD, to: SELF })
    core.work(
      message('MsgStorageApply', {
        from: SELF,
        to: APPLY_THREAD,
        entries: entries(2, 2),
        responses: [done],
      }),
    )
    driver.touch(shard)
    await time.settle()
    assert.equal(replica.state.appliedIndex, 3)
    assert.deepEqual(core.stepped, [done])
    sinon.assert.callCount(replica.applied, 2)
  })

  it('passes messages for missing replicas to the owner', async () => {
    const strange = message('MsgHeartbeat', { from: PEER, to: replicaId(7), term: 1 })
    const elsewhere = message('MsgHeartbeat', { from: PEER, to: SELF, term: 1 })
    driver.receive(nodeId(2), [
      { shard, message: strange },
      { shard: shardId(77), message: elsewhere },
    ])
    await time.settle()
    sinon.assert.calledTwice(unknownReplica)
    assert.deepEqual(core.stepped, [])
  })

  it('applies deferred entries when a message arrives for a replica that a split may create', async () => {
    replica.state.mayDeferApply = true
    core.work(applied(2))
    driver.touch(shard)
    await time.settle()
    assert.equal(replica.state.appliedIndex, 1)
    const vote = message('MsgPreVote', { from: PEER, to: SELF, term: 1 })
    driver.receive(nodeId(2), [{ shard: shardId(77), message: vote }])
    await time.settle()
    assert.equal(replica.state.appliedIndex, 2)
    core.work(applied(3))
    driver.touch(shard)
    driver.receive(nodeId(2), [{ shard: shardId(77), message: vote }])
    await time.settle()
    assert.equal(replica.state.appliedIndex, 3)
  })

  it('does not step a snapshot offer before its rows have arrived', () => {
    const offer = message('MsgSnap', { from: PEER, to: SELF, term: 1 })
    driver.receive(nodeId(2), [{ shard, message: offer }])
    sinon.assert.calledOnceWithExactly(snapshotOffered, nodeId(2), replica, offer)
    assert.deepEqual(core.stepped, [])
    driver.step(shard, offer)
    assert.deepEqual(core.stepped, [offer])
  })

  it('fails fatally if a buffered heartbeat commits entries that the new replica lacks', () => {
    const early = message('MsgHeartbeat', { from: PEER, to: SELF, term: 1, commit: 6 })
    driver.step(shard, early)
    const [error] = fatal.firstCall.args
    assert(error instanceof FatalError)
    assert.equal(error.kind, 'data-directory-copied')
    assert.deepEqual(core.stepped, [])
  })

  it('sends and steps nothing for a replica that has been removed', async () => {
    core.work(append({ entries: entries(2, 1) }, toPeer('MsgAppResp', 2), toSelf(2)))
    driver.touch(shard)
    await time.settle()
    driver.remove(shard)
    appends[0]!.done.resolve()
    await time.settle()
    assert.deepEqual(sent, [])
    assert.deepEqual(core.stepped, [])
    sinon.assert.calledOnce(replica.close)
  })

  it('continues recurring work in later turns, and then becomes idle', async () => {
    let left = 9
    replica.closeBatch = sinon.fake(() => {
      if (--left > 0) driver.touch(shard)
    })
    driver.touch(shard)
    await time.settle()
    assert.equal(left, 0)
  })

  it('runs no turn after it was stopped', async () => {
    core.work(append({ entries: entries(2, 1) }, toPeer('MsgAppResp', 2)))
    driver.touch(shard)
    await time.settle()
    const stopped = driver.stop()
    core.work(toPeer('MsgApp', 3))
    driver.touch(shard)
    appends[0]!.done.resolve()
    await time.settle()
    await stopped
    assert.deepEqual(sent, [])
    sinon.assert.calledOnce(replica.close)
  })
})
