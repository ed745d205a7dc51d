import assert from 'node:assert/strict'
import sinon from 'sinon'
import { segment } from '../../../../src/base/ids.ts'
import { NO_MEMBERS, type Snapshot } from '../../../../src/raft/messages.ts'
import { DriverRig, toPeer, replicaOf, append } from './driver-rig.ts'

const snapshot: Snapshot = {
  index: 50,
  term: 1,
  confState: NO_MEMBERS,
  data: Buffer.alloc(0),
}

describe('the snapshot installer', () => {
  let shard: DriverRig['shard']
  let time: DriverRig['time']
  let core: DriverRig['core']
  let driver: DriverRig['driver']
  let sent: DriverRig['sent']
  let appends: DriverRig['appends']
  let installSnapshot: DriverRig['installSnapshot']

  beforeEach(() => {
    ;({ shard, time, core, driver, sent, appends, installSnapshot } = new DriverRig())
  })

  /** Makes the next installation wait until `installed` is resolved, and return `next`. */
  function slowInstall() {
    const next = replicaOf(shard, core)
    next.state.appliedIndex = next.state.stagedIndex = 50
    const installed: PromiseWithResolvers<void> = Promise.withResolvers()
    installSnapshot.callsFake(async () => {
      await installed.promise
      return next
    })
    return { next, installed }
  }

  it('installs a snapshot once its mark is durable, and responds afterward', async () => {
    const { next, installed } = slowInstall()
    core.work(append({ snapshot }, toPeer('MsgAppResp', 50)))
    driver.touch(shard)
    await time.settle()
    sinon.assert.notCalled(installSnapshot)
    const [item] = appends[0]!.items
    assert.deepEqual(item?.snapshotMark, { segment: segment(9), index: 50, term: 1 })
    assert.notEqual(item.hardState, undefined, 'they share a frame')
    appends[0]!.done.resolve()
    await time.settle()
    sinon.assert.calledOnce(installSnapshot)
    assert.deepEqual(sent, [])
    installed.resolve()
    await time.settle()
    assert.deepEqual(sent, ['MsgAppResp 50 to 2'])
    assert.equal(driver.replica(shard), next)
  })

  it('does not stop while a snapshot is being installed', async () => {
    const { installed } = slowInstall()
    core.work(append({ snapshot }))
    driver.touch(shard)
    await time.settle()
    appends[0]!.done.resolve()
    await time.settle()
    sinon.assert.calledOnce(installSnapshot)
    const over = sinon.fake()
    const stopped = driver.stop().then(over)
    await time.settle()
    sinon.assert.notCalled(over)
    installed.resolve()
    await stopped
  })
})
