/** A model of a node that sends a shard of 16 GiB with the default settings, second by second. */
import assert from 'node:assert/strict'
import { replicaId, shardId } from '../../../../src/base/ids.ts'
import { TransferLog } from '../../../../src/server/store/snapshot/transfer-log.ts'

const MIB = 2 ** 20
const GIB = 2 ** 30
const ALLOWANCE = 8 * GIB

/** Rates are in bytes per second. `sendRate` is what the transfer achieves. */
function transfer({ sendRate = 64 * MIB, writeRate = 0, followerRate = 0, diskBytes = Infinity }) {
  const catchUp = {
    shard: shardId(1),
    to: replicaId(2),
    index: 1,
    sentBytes: 0,
    totalBytes: 16 * GIB,
  }
  const catchUps = { all: [catchUp] }
  const raftLog = { bytesOverBudget: 0, liveBytes: () => 0 }
  let nowMs = 0
  const log = new TransferLog({
    raftLog: raftLog as never,
    catchUps,
    allowanceBytes: ALLOWANCE,
    bytesPerSecond: () => 64 * MIB,
    truncator: { enforceBudget: (needed) => [...needed.keys()] },
    clock: { monotonicMs: () => nowMs },
    spareBytes: () => diskBytes - raftLog.bytesOverBudget,
    abort: () => (catchUps.all = []),
    log: () => undefined,
  })
  let firstSlowed: { excess: number; pressure: number } | undefined
  while (catchUps.all.length > 0 && catchUp.sentBytes < catchUp.totalBytes) {
    for (let step = 0; step < 10; step++, nowMs += 100) {
      if (log.admits(writeRate / 10)) raftLog.bytesOverBudget += writeRate / 10
      else firstSlowed ??= { excess: raftLog.bytesOverBudget, pressure: log.pressure }
    }
    raftLog.bytesOverBudget += followerRate
    catchUp.sentBytes += sendRate
    log.tick()
  }
  const isAborted = catchUps.all.length === 0
  catchUps.all = []
  log.tick()
  assert(
    log.pressure === 0 && log.admits(GIB) && log.admits(GIB),
    'the limits end with the transfer',
  )
  return { isAborted, firstSlowed, excess: raftLog.bytesOverBudget }
}

describe('the log of a long transfer', () => {
  it('grows to half of its allowance without slowing writes', () => {
    const { isAborted, firstSlowed } = transfer({ writeRate: 15 * MIB })
    assert.deepEqual([isAborted, firstSlowed], [false, undefined])
  })

  it('stays within its allowance at any write rate, even if the transfer is slower than set', () => {
    for (const writeRate of [32 * MIB, 512 * MIB]) {
      for (const sendRate of [64 * MIB, 16 * MIB]) {
        const { isAborted, firstSlowed, excess } = transfer({ writeRate, sendRate })
        assert(!isAborted && excess < ALLOWANCE)
        assert(firstSlowed!.excess >= ALLOWANCE / 2)
        assert.equal(firstSlowed!.pressure, 1, 'the snapshot throttle is lifted first')
      }
    }
  })

  it('takes at most half of the spare disk space', () => {
    const { isAborted, excess } = transfer({ writeRate: 32 * MIB, diskBytes: 2 * GIB })
    assert(!isAborted && excess < GIB)
  })

  it('is given up when the writes of other leaders use up the allowance', () => {
    const { isAborted, excess } = transfer({ followerRate: 64 * MIB })
    assert.deepEqual([isAborted, excess], [true, ALLOWANCE])
  })
})
