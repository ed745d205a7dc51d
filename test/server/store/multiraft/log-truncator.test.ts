import assert from 'node:assert/strict'
import sinon from 'sinon'
import { shardId } from '../../../../src/base/ids.ts'
import type { RawNode } from '../../../../src/raft/index.ts'
import { LogTruncator } from '../../../../src/server/store/multiraft/log-truncator.ts'
import { RaftLog } from '../../../../src/storage/raft-log.ts'

describe('the log truncator', () => {
  let raftLog: sinon.SinonStubbedInstance<RaftLog>
  let truncator: LogTruncator
  let overBudget: number

  beforeEach(() => {
    raftLog = sinon.createStubInstance(RaftLog)
    overBudget = 0
    sinon.stub(raftLog, 'bytesOverBudget').get(() => overBudget)
    truncator = new LogTruncator(raftLog)
  })

  /**
   * Reports a durable index for a leader whose followers have `matches`, or for a follower if there
   * are none.
   */
  function durable(shard: number, index: number, ...matches: number[]): void {
    const progress = new Map(matches.map((match, at) => [at, { match }]))
    const node = { isLeader: matches.length > 0, progress } as unknown as RawNode
    truncator.durablyApplied({ shard: shardId(shard), raft: node }, index)
  }

  const compacted = (): number[][] => raftLog.compact.args.map(([shard, index]) => [shard, index])

  it('retains the entries that any follower of a leader lacks', () => {
    durable(1, 100, 100, 60, 90)
    durable(1, 100, 100, 100, 100)
    assert.deepEqual(compacted(), [
      [1, 60],
      [1, 100],
    ])
  })

  it('never truncates beyond the durably applied index, whatever the followers have', () => {
    durable(1, 100, 500, 500)
    assert.deepEqual(compacted(), [[1, 100]])
  })

  it('retains some entries on a follower, which may become leader', () => {
    durable(1, 100)
    assert.deepEqual(compacted(), [])
    durable(1, 10_000)
    assert.deepEqual(compacted(), [[1, 10_000 - 4096]])
  })

  it('truncates the largest retainers while over budget, first those that pin the oldest file', () => {
    for (let shard = 1; shard <= 20; shard++) durable(shard, 100, 100, 50)
    durable(21, 100, 100, 100)
    raftLog.compact.resetHistory()
    const retainer = (shard: number, pinsOldest: boolean) => ({
      shard: shardId(shard),
      liveBytes: 1_000 - shard,
      pinsOldest,
    })
    raftLog.largestLogs.returns(Array.from({ length: 21 }, (_, i) => retainer(i + 1, i + 1 >= 17)))
    truncator.enforceBudget(new Map())
    assert.deepEqual(compacted(), [], 'it is within its budget')
    overBudget = 1
    truncator.enforceBudget(new Map())
    assert.deepEqual(
      compacted().map(([shard]) => shard),
      [17, 18, 19, 20, 1, 2, 3, 4],
    )
    assert.ok(compacted().every(([, index]) => index === 100))
    overBudget = 0
    truncator.enforceBudget(new Map())
    overBudget = 1
    truncator.enforceBudget(new Map())
    assert.deepEqual(
      compacted()
        .slice(8)
        .map(([shard]) => shard),
      [5, 6, 7, 8, 9, 10, 11, 12],
    )
  })

  describe('over budget during a snapshot transfer', () => {
    const NEEDED = new Map([[shardId(1), 70]])
    const pinning = (...shards: number[]) => {
      raftLog.compact.resetHistory()
      const logs = [1, 2, 3].map((shard) => {
        return { shard: shardId(shard), liveBytes: 1, pinsOldest: shards.includes(shard) }
      })
      raftLog.largestLogs.returns(logs)
    }

    beforeEach(() => {
      for (const shard of [1, 2, 3]) durable(shard, 100, 100, 0)
      overBudget = 1
    })

    it('keeps the entries after the snapshot, and spares other shards while that frees nothing', () => {
      pinning(1, 2)
      assert.deepEqual(truncator.enforceBudget(NEEDED), [1])
      assert.deepEqual(compacted(), [[1, 70]])
    })

    it('truncates only the shards that pin the oldest file', () => {
      pinning(2)
      assert.deepEqual(truncator.enforceBudget(NEEDED), [])
      assert.deepEqual(compacted(), [
        [1, 70],
        [2, 100],
      ])
    })

    it('does not truncate beyond the durably applied index for a newer snapshot', () => {
      pinning(1)
      truncator.enforceBudget(new Map([[shardId(1), 150]]))
      assert.deepEqual(compacted(), [[1, 100]])
    })
  })
})
