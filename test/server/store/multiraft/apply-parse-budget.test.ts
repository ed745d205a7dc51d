import assert from 'node:assert/strict'
import sinon from 'sinon'
import { entries, PumpRig } from './pump-rig.ts'

describe('the apply pump, with entries that parse documents', () => {
  it('yields after 1 MiB, and continues with the shards that have waited', async () => {
    const { pump, one, two, time, wake } = new PumpRig()
    for (const target of [one, two]) {
      Object.assign(target.state, { parsedBytes: 1 << 19 })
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
})
