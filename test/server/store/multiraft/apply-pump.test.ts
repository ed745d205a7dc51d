import assert from 'node:assert/strict'
import sinon from 'sinon'
import type { Entry } from '../../../../src/raft/messages.ts'
import { ApplyPump } from '../../../../src/server/store/multiraft/apply-pump.ts'
import { MemoryStore } from '../../../storage/memory/memory-engine.ts'
import { FakeTime } from '../../../client/fake-time.ts'
import { promisesSettle } from '../../promises.ts'
import { DELAY_MS, entries, PumpRig, RowState, Target, unlimited } from './pump-rig.ts'

describe('the apply pump', () => {
  let rig: PumpRig
  let pump: ApplyPump
  let time: FakeTime
  let slow: PumpRig['slow']
  let wake: PumpRig['wake']
  let one: Target
  let two: Target

  beforeEach(() => {
    rig = new PumpRig()
    ;({ pump, time, slow, wake, one, two } = rig)
  })

  afterEach(() => sinon.assert.notCalled(rig.fatal))

  it('applies at once, and replies before the engine is written', async () => {
    pump.enqueue(one, entries(1, 'a', 'b'), [])
    pump.run()
    assert.deepEqual(one.state.applied, ['1', '2'])
    sinon.assert.callOrder(one.entryApplied, one.batchApplied)
    assert.equal(slow.writes.length, 0)
    await rig.passWriteDelay()
    assert.equal(slow.writes.length, 1)
  })

  it('blocks a shard that lacks rows, in order, while the others continue', async () => {
    pump.enqueue(one, entries(1, 'a', 'needs x', 'c'), [])
    pump.enqueue(two, entries(1, 'a'), [])
    pump.run()
    pump.enqueue(one, entries(4, 'd'), [])
    pump.enqueue(two, entries(2, 'b'), [])
    pump.run()
    assert.deepEqual(one.state.applied, ['1'])
    assert.deepEqual(two.state.applied, ['1', '2'])
    sinon.assert.notCalled(one.batchApplied)
    slow.gets[0]!.done.resolve()
    await promisesSettle()
    sinon.assert.called(wake)
    pump.run()
    assert.deepEqual(one.state.applied, ['1', '2', '3', '4'])
    sinon.assert.calledTwice(one.batchApplied)
  })

  it('reads the missing rows of several shards in one batch, and later requests in the next', async () => {
    pump.enqueue(one, entries(1, 'needs x'), [])
    pump.run()
    pump.enqueue(two, entries(1, 'needs y'), [])
    pump.prefetch(one, entries(2, 'needs z'))
    pump.run()
    assert.deepEqual(
      slow.gets.map(({ keys }) => keys),
      [['needs x']],
    )
    slow.gets[0]!.done.resolve()
    await promisesSettle()
    assert.deepEqual(slow.gets[1]?.keys.sort(), ['needs y', 'needs z'])
  })

  it('does not read rows again that are already being prefetched', async () => {
    const needy = entries(1, 'needs x')
    pump.prefetch(one, needy)
    pump.enqueue(one, needy, [])
    pump.run()
    slow.gets[0]!.done.resolve()
    await promisesSettle()
    pump.run()
    assert.deepEqual(one.state.applied, ['1'])
    assert.equal(slow.gets.length, 1)
  })

  describe('when no caller waits', () => {
    const APPLY_DELAY_MS = 50

    beforeEach(() => {
      one.state.mayDeferApply = true
      two.state.mayDeferApply = true
    })

    it('defers entries, and then applies those of all shards in order', async () => {
      pump.enqueue(one, entries(1, 'a'), [])
      pump.enqueue(two, entries(1, 'a'), [])
      pump.enqueue(one, entries(2, 'b'), [])
      pump.run()
      assert.deepEqual(one.state.applied, [])
      sinon.assert.notCalled(wake)
      await time.pass(APPLY_DELAY_MS)
      sinon.assert.calledOnce(wake)
      pump.run()
      assert.deepEqual(one.state.applied, ['1', '2'])
      assert.deepEqual(two.state.applied, ['1'])
      sinon.assert.calledTwice(one.batchApplied)
      pump.enqueue(one, entries(3, 'c'), [])
      pump.run()
      assert.deepEqual(one.state.applied, ['1', '2'])
      await time.pass(APPLY_DELAY_MS)
      pump.run()
      assert.deepEqual(one.state.applied, ['1', '2', '3'])
    })

    it('applies deferred entries at once after a membership change, or when a caller starts to wait', () => {
      const [change] = entries(2, 'b')
      pump.enqueue(one, entries(1, 'a'), [])
      pump.enqueue(two, entries(1, 'a'), [])
      pump.enqueue(one, [{ ...change!, type: 'conf-change' }], [])
      pump.run()
      assert.deepEqual(one.state.applied, ['1'])
      sinon.assert.calledOnce(one.applyConfChange)
      // The replica becomes leader.
      two.state.mayDeferApply = false
      pump.enqueue(two, entries(2, 'b'), [])
      pump.run()
      assert.deepEqual(two.state.applied, ['1', '2'])
    })

    it('applies deferred entries when expedited, and those that arrive in the same turn', () => {
      pump.expedite()
      sinon.assert.notCalled(wake)
      pump.enqueue(two, entries(1, 'a'), [])
      pump.run()
      assert.deepEqual(two.state.applied, ['1'])
      pump.enqueue(one, entries(1, 'a'), [])
      pump.expedite()
      sinon.assert.calledOnce(wake)
      pump.run()
      assert.deepEqual(one.state.applied, ['1'])
      assert.equal(time.planned, 1, 'only the timer of the engine batch runs')
      pump.enqueue(one, entries(2, 'b'), [])
      pump.run()
      assert.deepEqual(one.state.applied, ['1'])
    })

    it('applies a large backlog at once, as on a follower that is catching up', () => {
      const much = 'v'.repeat(80_000)
      pump.enqueue(one, entries(1, much), [])
      pump.run()
      assert.deepEqual(one.state.applied, [])
      pump.enqueue(one, entries(2, much), [])
      pump.run()
      assert.deepEqual(one.state.applied, ['1', '2'])
      pump.enqueue(one, entries(3, much), [])
      pump.run()
      assert.deepEqual(one.state.applied, ['1', '2'])
    })

    it('leaves part of a large deferred set to the next turn', async () => {
      pump.enqueue(one, entries(1, 'v'.repeat(80_000)), [])
      pump.enqueue(two, entries(1, 'a'), [])
      await time.pass(APPLY_DELAY_MS)
      wake.resetHistory()
      pump.run()
      assert.deepEqual([one.state.applied, two.state.applied], [['1'], []])
      await rig.written(0)
      sinon.assert.called(wake)
      pump.run()
      assert.deepEqual(two.state.applied, ['1'])
    })

    it('applies no deferred entries of a state that a snapshot replaces', async () => {
      pump.enqueue(one, entries(1, 'a'), [])
      pump.pause(one)
      sinon.assert.calledOnce(one.batchApplied)
      await time.pass(APPLY_DELAY_MS)
      pump.run()
      assert.deepEqual(one.state.applied, [])
      sinon.assert.calledOnce(one.batchApplied)
      one.state.appliedIndex = 7
      pump.resume(one)
      pump.enqueue(one, entries(8, 'h'), [])
      await time.pass(APPLY_DELAY_MS)
      pump.run()
      assert.deepEqual(one.state.applied, ['8'])
    })

    it('prefetches the missing rows of all deferred entries together', async () => {
      pump.enqueue(one, entries(1, 'a', 'needs x', 'b', 'needs y'), [])
      // The replica becomes leader.
      one.state.mayDeferApply = false
      pump.enqueue(one, entries(5, 'needs z'), [])
      pump.run()
      assert.deepEqual(
        slow.gets.map(({ keys }) => keys),
        [['needs x', 'needs y', 'needs z']],
      )
      slow.gets[0]!.done.resolve()
      await promisesSettle()
      pump.run()
      assert.deepEqual(one.state.applied, ['1', '2', '3', '4', '5'])
      assert.equal(slow.gets.length, 1)
    })

    it('leaves no timer behind', async () => {
      pump.enqueue(one, entries(1, 'a'), [])
      await pump.close()
      assert.equal(time.planned, 0)
    })
  })

  it('pauses while too many bytes wait for a slow engine, and then resumes', async () => {
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    await rig.passWriteDelay()
    pump.enqueue(one, entries(2, 'b'.repeat(101), 'c'), [])
    pump.run()
    assert.deepEqual(one.state.applied, ['1', '2'])
    wake.resetHistory()
    await rig.written(0)
    sinon.assert.called(wake)
    pump.run()
    assert.deepEqual(one.state.applied, ['1', '2', '3'])
  })

  it('applies and writes nothing of a replica that was removed', async () => {
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    await rig.passWriteDelay()
    pump.enqueue(one, entries(2, 'b'), [])
    pump.run()
    pump.enqueue(one, entries(3, 'c'), [])
    pump.remove(one)
    pump.run()
    await rig.written(0)
    assert.deepEqual(one.state.applied, ['1', '2'])
    assert.deepEqual(
      slow.writes.slice(1).flatMap(({ rows }) => rows),
      [],
    )
    sinon.assert.notCalled(one.state.writtenUpTo)
  })

  it('passes a configuration change to the owner instead of the state machine', () => {
    const change: Entry = { term: 1, index: 1, type: 'conf-change-v2', data: Buffer.alloc(0) }
    pump.enqueue(one, [change], [])
    pump.run()
    sinon.assert.calledOnceWithExactly(one.applyConfChange, change)
    assert.deepEqual(one.state.applied, [])
  })

  describe('while a snapshot replaces a state', () => {
    it('applies nothing, and acknowledges the dropped entries to the Raft core', async () => {
      pump.enqueue(one, entries(1, 'needs x'), [])
      pump.run()
      pump.pause(one)
      sinon.assert.calledOnce(one.batchApplied)
      pump.enqueue(one, entries(11, 'k'), [])
      pump.run()
      assert.deepEqual(one.state.applied, [])
      one.state = new RowState('one')
      one.state.appliedIndex = one.state.stagedIndex = 10
      pump.resume(one)
      slow.gets[0]!.done.resolve()
      await promisesSettle()
      pump.run()
      assert.deepEqual(one.state.applied, ['11'])
    })

    it('writes nothing of the old state, whose rows would overwrite the new ones', async () => {
      pump.enqueue(two, entries(1, 'a'), [])
      pump.run()
      await rig.passWriteDelay()
      pump.enqueue(one, entries(1, 'a'), [])
      pump.run()
      pump.pause(one)
      await rig.written(0)
      assert.deepEqual(
        slow.writes.slice(1).flatMap(({ rows }) => rows),
        [],
      )
    })

    it('still writes the old state if it has rows for the right-hand shard of a split', async () => {
      pump.enqueue(two, entries(1, 'a'), [])
      pump.run()
      await rig.passWriteDelay()
      pump.enqueue(one, entries(1, 'a'), [])
      pump.run()
      one.state.hasChildRows = true
      pump.pause(one)
      const caughtUp = sinon.fake()
      void pump.caughtUp().then(caughtUp)
      await rig.written(0)
      sinon.assert.notCalled(caughtUp)
      await rig.written(1)
      sinon.assert.called(caughtUp)
      assert.equal(slow.writes[1]!.rows.length, 1)
    })

    it('is caught up only when no batch with the old state is in flight', async () => {
      pump.enqueue(one, entries(1, 'a'), [])
      pump.run()
      await rig.passWriteDelay()
      pump.pause(one)
      const caughtUp = sinon.fake()
      void pump.caughtUp().then(caughtUp)
      await promisesSettle()
      sinon.assert.notCalled(caughtUp)
      await rig.written(0)
      sinon.assert.called(caughtUp)
    })
  })
})

describe('the apply pump with a failing engine', () => {
  it('treats a failed engine write, read or flush as fatal', async () => {
    for (const operation of ['write', 'get', 'flush'] as const) {
      const fatal = sinon.fake<[unknown], unknown>()
      const failure = (at: string) => (at === operation ? 'the disk is gone' : undefined)
      const time = new FakeTime()
      const pump = new ApplyPump(new MemoryStore().open({ failure }), {
        scheduler: time,
        writeDelayMs: DELAY_MS,
        writeBytes: 50,
        maxPendingBytes: 100,
        checkpointBytes: 1,
        fatal,
        wake: () => undefined,
        ...unlimited(),
      })
      const target = new Target('one')
      pump.add(target)
      pump.enqueue(target, entries(1, 'a', 'needs x'), [])
      pump.run()
      await time.pass(DELAY_MS)
      await promisesSettle()
      // The checkpoint writes a batch of its own before it flushes.
      await time.pass(DELAY_MS)
      await promisesSettle()
      sinon.assert.called(fatal)
      sinon.assert.notCalled(target.durablyApplied)
    }
  })
})
