import assert from 'node:assert/strict'
import sinon from 'sinon'
import { replicaId, shardId } from '../../../../src/base/ids.ts'
import { MemoryDisk } from '../../../storage/memory/memory-files.ts'
import { hard, openLog, start } from '../../../storage/log-fixture.ts'
import { promisesSettle } from '../../promises.ts'
import {
  DriverRig,
  SELF,
  PEER,
  toPeer,
  toSelf,
  ScriptedCore,
  replicaOf,
  entries,
  append,
} from './driver-rig.ts'

describe('the log writer', () => {
  let rig: DriverRig
  let shard: DriverRig['shard']
  let time: DriverRig['time']
  let core: DriverRig['core']
  let replica: DriverRig['replica']
  let driver: DriverRig['driver']
  let sent: DriverRig['sent']
  let appends: DriverRig['appends']
  let fatal: DriverRig['fatal']

  beforeEach(() => {
    rig = new DriverRig()
    ;({ shard, time, core, replica, driver, sent, appends, fatal } = rig)
  })

  it('sends no vote or acknowledgment before its write is durable', async () => {
    core.work(
      toPeer('MsgApp', 2),
      append({ entries: entries(2, 1) }, toPeer('MsgAppResp', 2), toSelf(2)),
      append({ term: 2, vote: PEER, commit: 1 }, toPeer('MsgVoteResp')),
    )
    driver.touch(shard)
    await time.settle()
    assert.deepEqual(sent, ['MsgApp 2 to 2'], 'a leader’s append may leave at once')
    assert.deepEqual(core.stepped, [])
    assert.equal(appends.length, 1, 'one write a turn')
    appends[0]!.done.resolve()
    await time.settle()
    assert.deepEqual(sent.slice(1), ['MsgAppResp 2 to 2', 'MsgVoteResp 0 to 2'])
    assert.deepEqual(
      core.stepped.map(({ index }) => index),
      [2],
    )
  })

  it('writes the entries of all groups of a turn in one append', async () => {
    const other = new ScriptedCore()
    driver.add(replicaOf(shardId(2), other))
    core.work(append({ entries: entries(2, 1) }))
    other.work(append({ entries: entries(2, 3) }))
    driver.touch(shard)
    driver.touch(shardId(2))
    await time.settle()
    assert.deepEqual(
      appends.map(({ items }) => items.map((item) => item.entries?.length)),
      [[1, 3]],
    )
  })

  it('keeps acknowledgments in order across several appends in flight', async () => {
    for (const index of [2, 3, 4]) {
      core.work(append({ entries: entries(index, 1) }, toPeer('MsgAppResp', index)))
      driver.touch(shard)
      await time.settle()
    }
    assert.equal(appends.length, 3)
    for (const { done } of appends) done.resolve()
    await time.settle()
    assert.deepEqual(sent, ['MsgAppResp 2 to 2', 'MsgAppResp 3 to 2', 'MsgAppResp 4 to 2'])
  })

  it('delays an acknowledgment without a write of its own until earlier writes are durable', async () => {
    core.work(append({ entries: entries(2, 1) }, toPeer('MsgAppResp', 2)))
    driver.touch(shard)
    await time.settle()
    core.work(append({}, toPeer('MsgAppResp', 99)))
    driver.touch(shard)
    await time.settle()
    assert.deepEqual(sent, [])
    assert.equal(appends.length, 1)
    appends[0]!.done.resolve()
    await time.settle()
    assert.deepEqual(sent, ['MsgAppResp 2 to 2', 'MsgAppResp 99 to 2'])
  })

  it('writes nothing for a commit index alone, and acknowledges at once', async () => {
    core.work(append({ term: 1, vote: replicaId(0), commit: 7 }, toPeer('MsgAppResp', 7)))
    driver.touch(shard)
    await time.settle()
    assert.equal(appends.length, 0)
    assert.deepEqual(sent, ['MsgAppResp 7 to 2'])
  })

  it('writes a vote once, and again when it changes', async () => {
    for (const vote of [SELF, SELF, PEER]) core.work(append({ term: 2, vote, commit: 1 }))
    driver.touch(shard)
    await time.settle()
    assert.deepEqual(
      appends.flatMap(({ items }) => items.map((item) => item.hardState?.vote)),
      [SELF, PEER],
    )
  })

  it('treats a failed append as fatal, and acknowledges nothing that depended on it', async () => {
    core.work(append({ entries: entries(2, 1) }, toPeer('MsgAppResp', 2)))
    driver.touch(shard)
    await time.settle()
    core.work(append({}, toPeer('MsgAppResp', 2)))
    driver.touch(shard)
    await time.settle()
    appends[0]!.done.reject(new Error('EIO'))
    await time.settle()
    sinon.assert.called(fatal)
    assert.deepEqual(sent, [])
    assert.deepEqual(core.stepped, [])
  })

  it('acknowledges nothing more after a real log has failed', async () => {
    let broken = false
    const disk = new MemoryDisk({
      fault: (operation) => (broken && operation === 'write' ? 'EIO' : undefined),
    })
    const raftLog = await openLog(disk, { onFatal: fatal })
    await raftLog.append([start(shard, 1, 1), { shard, hardState: hard(1, 0, 1) }])
    driver = rig.driverOver(raftLog)
    driver.add(replica)
    broken = true
    for (const index of [2, 3]) {
      core.work(append({ entries: entries(index, 1) }, toPeer('MsgAppResp', index), toSelf(index)))
      driver.touch(shard)
    }
    await time.settle()
    broken = false
    core.work(append({ entries: entries(4, 1) }, toPeer('MsgAppResp', 4)))
    driver.touch(shard)
    await time.settle()
    await promisesSettle()
    sinon.assert.called(fatal)
    assert.deepEqual(sent, [])
    assert.deepEqual(core.stepped, [])
  })
})
