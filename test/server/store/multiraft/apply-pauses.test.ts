import assert from 'node:assert/strict'
import sinon from 'sinon'
import { Pool } from '../../../../src/server/flow/memory/pool.ts'
import { PAUSED } from '../../../../src/shard/evaluation/apply-limits.ts'
import { entries, PumpRig, type Target } from './pump-rig.ts'

describe('the apply pump, with entries of much work', () => {
  it('yields after 1 MiB, and continues with the shards that have waited', async () => {
    const { pump, one, two, time, wake } = new PumpRig()
    for (const target of [one, two]) {
      Object.assign(target.state, { lastWork: 1 << 19 })
      pump.enqueue(target, entries(1, 'a', 'b', 'c'), [])
    }
    for (const expected of [
      [2, 0],
      [2, 2],
      [3, 3],
    ]) {
      wake.resetHistory()
      pump.run()
      assert.deepEqual([one.state.appliedIndex, two.state.appliedIndex], expected)
      await time.pass(0)
      sinon.assert.called(wake)
    }
  })

  /** Makes the next entries of the target pause for as long as `isEndless` is set. */
  function pausing({ state }: Target, heldBytes = 0) {
    const control = { isEndless: true, steps: 0 }
    const apply = state.apply.bind(state)
    sinon.replace(state, 'apply', (entry: Parameters<typeof apply>[0]) => {
      control.steps++
      const isMidEntry = control.isEndless
      Object.assign(state, { isMidEntry, heldBytes: isMidEntry ? heldBytes : 0 })
      return isMidEntry ? PAUSED : apply(entry)
    })
    return control
  }

  async function turns(rig: PumpRig, count = 4): Promise<void> {
    for (let i = 0; i < count; i++) {
      rig.pump.run()
      await rig.time.pass(0)
    }
  }

  it('writes other shards while an entry has paused, and its shard before the next entry', async () => {
    const rig = new PumpRig()
    const { pump, one, two, slow } = rig
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    const control = pausing(one)
    pump.enqueue(one, entries(2, 'b', 'c'), [])
    pump.enqueue(two, entries(1, 'a'), [])
    await turns(rig)
    await rig.passWriteDelay()
    await rig.passWriteDelay()
    await rig.written(0)
    assert.deepEqual(
      slow.writes.map(({ rows }) => rows),
      [['two=1']],
    )
    control.isEndless = false
    await turns(rig)
    assert.deepEqual(slow.writes[1]!.rows, ['one=2'])
    assert.equal(one.state.appliedIndex, 3)
  })

  it('closes without the shard of an entry that has paused', async () => {
    const rig = new PumpRig()
    const { pump, one, slow } = rig
    pump.enqueue(one, entries(1, 'a'), [])
    pump.run()
    pausing(one)
    pump.enqueue(one, entries(2, 'b'), [])
    await turns(rig)
    pump.abandonEntries()
    const closed = pump.close()
    await rig.written(0)
    await closed
    assert.deepEqual(slow.writes[0]!.rows, [])
  })

  it('continues only the oldest paused entry while the pool is full', async () => {
    const pool = new Pool(100)
    const rig = new PumpRig({ pool })
    const [first, second] = [pausing(rig.one, 200), pausing(rig.two, 200)]
    for (const target of [rig.one, rig.two]) rig.pump.enqueue(target, entries(1, 'a'), [])
    await turns(rig, 10)
    assert.deepEqual([first.steps > 5, second.steps], [true, 1])
    first.isEndless = second.isEndless = false
    await turns(rig)
    assert.deepEqual([rig.one.state.appliedIndex, rig.two.state.appliedIndex], [1, 1])
    assert.equal(pool.usedBytes, 0)
  })
})
