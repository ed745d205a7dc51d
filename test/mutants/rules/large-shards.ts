/** Long snapshot transfers and replica checks finish, within bounds on the log and the disk. */
import type { MutantGroup } from '../mutant.ts'

const SENDER = 'test/server/store/snapshot/sender.test.ts'
const TRANSFER_LOG = 'test/server/store/snapshot/transfer-log.test.ts'
const TRUNCATOR = 'test/server/store/multiraft/log-truncator.test.ts'
const SCHEDULER = 'test/placement/scheduler/large-clusters.test.ts'
const RESUME = 'test/cluster/recovery/replica-check-resume.test.ts'

export const LARGE_SHARDS: MutantGroup = {
  title: 'Large shards',
  mutants: [
    {
      name: 'log-truncated-during-transfer',
      rule: 'the entries after a snapshot in transfer are kept beyond the budget of the log',
      where: 'src/server/store/multiraft/log-truncator.ts',
      find: 'of neededAfter) this.truncate(shard, index)',
      put: 'of neededAfter) this.truncate(shard, index + Infinity)',
      caughtBy: { tests: [TRUNCATOR] },
    },
    {
      name: 'log-truncated-to-snapshot-index',
      rule: 'a transfer never lets the log be truncated beyond the durably applied index',
      where: 'src/server/store/multiraft/log-truncator.ts',
      find: 'Math.min(index, limit))',
      put: 'limit === Infinity ? index : limit)',
      caughtBy: { tests: [TRUNCATOR] },
    },
    {
      name: 'writes-outrun-transfer',
      rule: 'writes are slowed so that a transfer ends within the allowance of the log',
      where: 'src/server/store/replica/proposals.ts',
      find: ' ?? this.slowdownOf(call)',
      put: '',
      caughtBy: { tests: ['test/cluster/replication/long-transfers.test.ts'] },
    },
    {
      name: 'retries-outrun-transfer',
      rule: 'a retry is slowed like the write that it repeats',
      where: 'src/server/store/replica/proposals.ts',
      find: ' ?? this.slowdownOf(call)',
      put: ' ?? (call.mustLog ? undefined : this.slowdownOf(call))',
      caughtBy: { tests: ['test/cluster/replication/long-transfers.test.ts'] },
    },
    {
      name: 'transfer-log-unbounded',
      rule: 'a transfer is aborted when the log has used up its allowance',
      where: 'src/server/store/snapshot/transfer-log.ts',
      find: '      abort(catchUp)\n',
      put: '      void abort\n',
      caughtBy: { tests: [TRANSFER_LOG] },
    },
    {
      name: 'stalled-follower-holds-log',
      rule: 'the log is not kept for a follower that makes no progress',
      where: 'src/server/store/snapshot/catch-ups.ts',
      find: 'return nowMs - catchUp.progressMs <= STALL_TIMEOUT_MS',
      put: 'return true',
      caughtBy: { tests: [SENDER] },
    },
    {
      name: 'snapshot-exceeds-free-space',
      rule: 'a snapshot that does not fit on the disk of the follower is not sent',
      where: 'src/server/store/snapshot/sender.ts',
      find: 'bytes > roomBytes ?',
      put: 'bytes < 0 ?',
      caughtBy: { tests: [SENDER] },
    },
    {
      name: 'stale-refusal-replaces-voter',
      rule: 'only a voter that is still being refused is reported as having no room',
      where: 'src/server/store/snapshot/refusals.ts',
      find: 'latestMs <= VALID_MS',
      put: 'latestMs <= VALID_MS + Infinity',
      caughtBy: { tests: [SENDER] },
    },
    {
      name: 'voter-without-room-dropped',
      rule: 'a voter without room for its snapshot is never rebuilt in place',
      where: 'src/placement/scheduler/schedule-fix.ts',
      find: 'isBroken && observations.withoutRoom',
      put: 'shard < 0 && isBroken && observations.withoutRoom',
      caughtBy: { tests: [SCHEDULER] },
    },
    {
      name: 'quorum-left-to-voter-without-room',
      rule: 'no replica is removed if the quorum would then need a voter without room',
      where: 'src/placement/scheduler/schedule-fix.ts',
      find: 'able.length * 2 <= staying.length',
      put: 'able.length * 2 < staying.length',
      caughtBy: { tests: [SCHEDULER] },
    },
    {
      name: 'resumed-transfer-skips-rows',
      rule: 'a transfer resumes at the first row that the follower lacks',
      where: 'src/server/store/snapshot/transfer.ts',
      find: 'this.starts.set(++count, next)',
      put: 'this.starts.set(Math.max(1, count++), next)',
      caughtBy: { tests: [SENDER] },
    },
    {
      name: 'resumed-check-forgets-differences',
      rule: 'a resumed replica check keeps the differences that earlier leaders found',
      where: 'src/server/store/check/shard-check.ts',
      find: '    this.differences.push(...report.differences)\n',
      put: '',
      caughtBy: { tests: [RESUME] },
    },
    {
      name: 'resumed-check-skips-new-voter',
      rule: 'a replica check starts over if the voters have changed',
      where: 'src/server/store/check/shard-check.ts',
      find: ' || voters.join() !== this.voters.join()',
      put: '',
      caughtBy: { tests: [RESUME] },
    },
  ],
}
