import assert from 'node:assert/strict'
import sinon from 'sinon'
import { DeletedRanges } from '../../../../src/server/store/lifecycle/deleted-ranges.ts'
import { FakeTime } from '../../../client/fake-time.ts'

const RANGE = { gte: Buffer.of(1), lt: Buffer.of(2) }
const LARGE = 2 ** 30

describe('deleted ranges', () => {
  function setUp() {
    const time = new FakeTime()
    const compact = sinon.stub().resolves(true)
    const oldestTransferMs = sinon.stub().returns(Infinity)
    const ranges = new DeletedRanges({
      engine: { compact },
      clock: time,
      oldestTransferMs,
      fatal: assert.ifError,
    })
    const callsAfter = async (seconds: number) => {
      for (let second = 0; second < seconds; second++) {
        ranges.tick()
        await time.pass(1000)
      }
      return compact.callCount
    }
    return { time, compact, oldestTransferMs, ranges, callsAfter }
  }

  it('are compacted once if they were large', async () => {
    const { compact, ranges, callsAfter } = setUp()
    ranges.add([RANGE], 2 ** 20)
    assert.equal(await callsAfter(20), 0)
    ranges.add([RANGE], LARGE)
    await callsAfter(20)
    assert.deepEqual(compact.args, [[RANGE.gte, RANGE.lt, 0]])
  })

  it('wait for earlier transfers only, and are tried again on a full disk', async () => {
    const { time, compact, oldestTransferMs, ranges, callsAfter } = setUp()
    oldestTransferMs.returns(time.monotonicMs())
    ranges.add([RANGE], LARGE)
    assert.equal(await callsAfter(20), 0)
    oldestTransferMs.returns(time.monotonicMs())
    compact.onFirstCall().resolves(false)
    assert.equal(await callsAfter(3), 1)
    oldestTransferMs.returns(Infinity)
    assert.equal(await callsAfter(20), 2)
  })
})
