import assert from 'node:assert/strict'
import sinon from 'sinon'
import type { ApplyPump } from '../../../../src/server/store/multiraft/apply-pump.ts'
import type { FakeTime } from '../../../client/fake-time.ts'
import { promisesSettle } from '../../promises.ts'
import { DELAY_MS, entries, PumpRig, Target } from './pump-rig.ts'

describe('the writer of engine batches', () => {
  let rig: PumpRig
  let pump: ApplyPump
  let time: FakeTime
  let slow: PumpRig['slow']
  let one: Target
  let two: Target

  beforeEach(() => {
    rig = new PumpRig()
    ;({ pump, time, slow, one, two } = rig)
  })

  afterEach(() => sinon.assert.notCalled(rig.fatal))

  /** Applies an entry with `versionsPerEntry` versions to each of three shards. */
  const applyToThree = (versionsPerEntry: number): void => {
    const three = new Target('three')
    pump.add(three)
    for (const target of [one, two, three]) {
      target.state.versionsPerEntry = versionsPerEntry
      pump.enqueue(target, entries(1, 'a'), [])
    }
    pump.run()
  }

  it('writes one batch at a time, each with the whole entries of all shards since the last', async () => {
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    await rig.passWriteDelay()
    pump.enqueue(one, entries(2, 'b', 'c'), [])
    pump.enqueue(two, entries(1, 'a', 'needs x'), [])
    pump.run()
    await rig.passWriteDelay()
    assert.deepEqual(
      slow.writes.map(({ rows }) => rows),
      [['one=1']],
    )
    await rig.written(0)
    assert.deepEqual(
      slow.writes.map(({ rows }) => rows),
      [['one=1'], ['one=3', 'two=1']],
    )
    sinon.assert.calledOnceWithExactly(one.state.writtenUpTo, 1)
    sinon.assert.notCalled(two.state.writtenUpTo)
  })

  it('counts the large values that small entries move to the history table', () => {
    for (const target of [one, two]) target.state.bytesPerVersion = 4 * 2 ** 20
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    assert.deepEqual(slow.writes[0]?.rows, ['one=1'], 'they do not gather')
    pump.enqueue(two, entries(1, 'a', 'b', 'c'), [])
    pump.run()
    assert.equal(two.state.appliedIndex, 1, 'apply waits for the engine')
  })

  it('ends a batch that has many bytes in few rows', () => {
    one.state.bytesPerVersion = two.state.bytesPerVersion = 2 ** 20
    applyToThree(1)
    assert.deepEqual(slow.writes[0]?.rows, ['one=1', 'two=1'])
  })

  it('delays the write of a shard until a size limit is reached or a caller waits', async () => {
    for (const index of [1, 2, 3]) {
      pump.enqueue(one, entries(index, 'b'), [])
      pump.run()
      await promisesSettle()
    }
    assert.equal(slow.writes.length, 0)
    await rig.passWriteDelay()
    assert.deepEqual(slow.writes[0]?.rows, ['one=3'])
    slow.writes[0].done.resolve()
    await promisesSettle()
    pump.enqueue(one, entries(4, 'c'.repeat(50)), [])
    pump.run()
    assert.deepEqual(slow.writes[1]?.rows, ['one=4'], 'much has gathered')
    slow.writes[1].done.resolve()
    await promisesSettle()
    pump.enqueue(one, entries(5, 'd'), [])
    pump.run()
    assert.equal(slow.writes.length, 2)
    void pump.caughtUp()
    assert.deepEqual(slow.writes[2]?.rows, ['one=5'], 'a caller waits')
  })

  it('writes each shard when its own delay ends, not all shards at once', async () => {
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    await time.pass(DELAY_MS / 2)
    pump.enqueue(two, entries(1, 'a'), [])
    pump.run()
    await time.pass(DELAY_MS / 2)
    assert.deepEqual(
      slow.writes.map(({ rows }) => rows),
      [['one=1']],
    )
    slow.writes[0]!.done.resolve()
    await time.pass(DELAY_MS / 2)
    assert.deepEqual(
      slow.writes.map(({ rows }) => rows),
      [['one=1'], ['two=1']],
    )
  })

  it('keeps counting the pending bytes of a shard when another shard is written', async () => {
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    await time.pass(DELAY_MS / 2)
    pump.enqueue(two, entries(1, 'b'.repeat(48)), [])
    pump.run()
    await time.pass(DELAY_MS / 2)
    assert.deepEqual(slow.writes[0]?.rows, ['one=1'])
    slow.writes[0].done.resolve()
    await promisesSettle()
    pump.enqueue(two, entries(2, 'cc'), [])
    pump.run()
    assert.deepEqual(slow.writes[1]?.rows, ['two=2'], 'fifty bytes are much')
  })

  it('splits the shards that are due into bounded batches, written back to back', async () => {
    applyToThree(300)
    const caughtUp = sinon.fake()
    void pump.caughtUp().then(caughtUp)
    assert.deepEqual(slow.writes[0]?.rows, ['one=1', 'two=1'])
    // The shard becomes dirty again, after the point that the caller waits for.
    pump.enqueue(one, entries(2, 'b'), [])
    pump.run()
    slow.writes[0].done.resolve()
    await promisesSettle()
    sinon.assert.notCalled(caughtUp)
    assert.deepEqual(slow.writes[1]?.rows, ['three=1', 'one=2'])
    slow.writes[1].done.resolve()
    await promisesSettle()
    sinon.assert.called(caughtUp)
  })

  it('writes a shard with very many rows early, but not the others', async () => {
    one.state.versionsPerEntry = 2000
    pump.enqueue(two, entries(1, 'a'), [])
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    assert.equal(slow.writes.length, 0)
    pump.enqueue(one, entries(2, 'b'), [])
    pump.run()
    assert.deepEqual(slow.writes[0]?.rows, ['one=2'])
    slow.writes[0].done.resolve()
    await promisesSettle()
    assert.equal(slow.writes.length, 1)
    await rig.passWriteDelay()
    assert.deepEqual(slow.writes[1]?.rows, ['two=1'])
  })

  it('writes a shard with many rows after a few steps, so that its batches follow the load', async () => {
    one.state.versionsPerEntry = 300
    for (const target of [one, two]) pump.enqueue(target, entries(1, 'a'), [])
    pump.run()
    await time.pass(DELAY_MS / 8)
    assert.deepEqual(
      slow.writes.map(({ rows }) => rows),
      [['one=1']],
    )
  })

  it('counts as durable only what was written before the flush was called', async () => {
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    await rig.passWriteDelay()
    const checkpoint = pump.checkpoint()
    sinon.assert.calledOnce(one.state.beforeCheckpoint)
    assert.equal(slow.flushes.length, 0, 'batches are on their way')
    await rig.written(0)
    await rig.written(1)
    assert.equal(slow.flushes.length, 1)
    // This is written during the flush, so the flush may or may not include it.
    pump.enqueue(one, entries(2, 'b'), [])
    pump.run()
    await rig.passWriteDelay()
    await rig.written(2)
    sinon.assert.notCalled(one.durablyApplied)
    slow.flushes[0]!.resolve()
    await checkpoint
    sinon.assert.calledOnceWithExactly(one.durablyApplied, 1)
  })

  it('stages nothing for a checkpoint if nothing was applied since the last, but notifies the owner', async () => {
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    const first = pump.checkpoint()
    await rig.passWriteDelay()
    await rig.written(0)
    slow.flushes[0]!.resolve()
    await first
    one.state.beforeCheckpoint.resetHistory()
    one.durablyApplied.resetHistory()
    const second = pump.checkpoint()
    await promisesSettle()
    slow.flushes[1]!.resolve()
    await second
    sinon.assert.notCalled(one.state.beforeCheckpoint)
    assert.equal(slow.writes.length, 1)
    sinon.assert.calledOnceWithExactly(one.durablyApplied, 1)
  })

  it('does not expedite writes for a checkpoint, until the pump is closed', async () => {
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    const checkpoint = pump.checkpoint()
    await time.pass(DELAY_MS / 2)
    assert.equal(slow.writes.length, 0)
    const closed = pump.close()
    assert.deepEqual(slow.writes[0]?.rows, ['one=1', 'two=0'])
    slow.writes[0].done.resolve()
    await promisesSettle()
    slow.flushes[0]!.resolve()
    await Promise.all([checkpoint, closed])
    sinon.assert.calledOnceWithExactly(one.durablyApplied, 1)
  })

  it('closes after its last write, which starts no checkpoint on the closed engine', async () => {
    ;({ pump, slow, one } = rig = new PumpRig({ checkpointBytes: 1 }))
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    const onClosed = sinon.fake()
    void pump.close().then(onClosed)
    await promisesSettle()
    sinon.assert.notCalled(onClosed)
    await rig.written(0)
    sinon.assert.calledOnce(onClosed)
    assert.deepEqual([slow.writes.length, slow.flushes.length], [1, 0])
  })

  it('paces the batches when many shards are due at once and no caller waits', async () => {
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    await rig.passWriteDelay()
    // All shards become due during that write.
    one.state.versionsPerEntry = two.state.versionsPerEntry = 1800
    pump.enqueue(one, entries(2, 'b'), [])
    pump.enqueue(two, entries(1, 'a'), [])
    pump.run()
    await rig.passWriteDelay()
    await rig.written(0)
    assert.deepEqual(slow.writes[1]?.rows, ['one=2'])
    slow.writes[1].done.resolve()
    await promisesSettle()
    assert.equal(slow.writes.length, 2, 'the next one waits for its step')
    await rig.passWriteDelay()
    assert.deepEqual(slow.writes[2]?.rows, ['two=1'])
  })

  it('writes shards in rotation when more than one batch is pending', async () => {
    applyToThree(1800)
    assert.equal(slow.writes.length, 0)
    await time.pass(DELAY_MS / 2)
    assert.deepEqual(slow.writes[0]?.rows, ['one=1'], 'the oldest goes before its time')
    slow.writes[0].done.resolve()
    await promisesSettle()
    assert.equal(slow.writes.length, 1)
    await time.pass(DELAY_MS / 2)
    assert.deepEqual(slow.writes[1]?.rows, ['two=1'])
  })

  for (const [shards, rows] of [
    [12, 100],
    [12, 1],
    [64, 20],
  ] as const) {
    it(`writes each of ${shards} busy shards once per delay, with ${rows} rows per step`, async () => {
      const [steps, delays] = [32, 6]
      rig = new PumpRig({ writeDelayMs: steps, writeBytes: Infinity, maxPendingBytes: Infinity })
      ;({ pump, time, slow } = rig)
      const targets = Array.from({ length: shards }, (_, i) => new Target(`shard-${i}`))
      for (const target of targets) {
        target.state.versionsPerEntry = rows
        pump.add(target)
      }
      let written = 0
      for (let index = 1; index <= steps * delays; index++) {
        for (const target of targets) pump.enqueue(target, entries(index, ''), [])
        pump.run()
        await time.pass(1)
        while (written < slow.writes.length) {
          slow.writes[written++]!.done.resolve()
          await promisesSettle()
        }
      }
      for (const { state } of targets) {
        const { callCount } = state.writtenUpTo
        assert(Math.abs(callCount - delays) <= 1, `${state.shard} was written ${callCount} times`)
      }
    })
  }

  it('counts the bytes that a checkpoint writes toward that checkpoint, not the next', async () => {
    const rowBytes = 'one=1'.length - 1
    rig = new PumpRig({ checkpointBytes: 2 * rowBytes })
    ;({ pump, slow, one } = rig)
    for (const index of [1, 2]) {
      pump.enqueue(one, entries(index, ''), [])
      pump.run()
      await rig.passWriteDelay()
      await rig.written(index - 1)
    }
    assert.deepEqual(slow.writes[2]?.rows, ['one=2', 'two=0'], 'the checkpoint writes, too')
    await rig.written(2)
    slow.flushes[0]!.resolve()
    await promisesSettle()
    pump.enqueue(one, entries(3, ''), [])
    pump.run()
    await rig.passWriteDelay()
    await rig.written(3)
    assert.equal(slow.writes.length, 4, 'half of what makes a checkpoint')
  })

  it('starts a checkpoint when enough bytes were written, one at a time', async () => {
    rig = new PumpRig({ checkpointBytes: 1 })
    ;({ pump, slow, one } = rig)
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    await rig.passWriteDelay()
    await rig.written(0)
    sinon.assert.calledOnce(one.state.beforeCheckpoint)
    const running = pump.checkpoint()
    assert.equal(pump.checkpoint(), running)
    await rig.written(1)
    slow.flushes[0]!.resolve()
    await running
  })
})
