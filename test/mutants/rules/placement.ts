/**
 * Placement decisions: which replicas are removed or repaired, and recovery of the placement group.
 */
import type { MutantGroup } from '../mutant.ts'
import { COPYSET_MUTANTS } from './copysets.ts'

const DECIDING = 'test/placement/scheduler/placement-scheduler.test.ts'
const NODES = 'test/placement/commands/apply-nodes.test.ts'
const SHARDS = 'test/placement/commands/apply-shards.test.ts'

export const PLACEMENT: MutantGroup = {
  title: 'Placement',
  mutants: [
    {
      name: 'placement-member-removed',
      rule: 'a node is not removed while it is a member of the placement group',
      where: 'src/placement/commands/apply-nodes.ts',
      find: '    shards.push(PLACEMENT_SHARD)\n',
      put: '',
      caughtBy: { tests: [NODES] },
    },
    {
      name: 'unreplaced-replica-removed',
      rule: 'a replica without a replacement is removed only if enough live voters remain',
      where: 'src/placement/commands/apply-shards.ts',
      find: '  return left < wanted\n',
      put: '  return left < wanted - 3\n',
      caughtBy: { tests: [SHARDS] },
    },
    {
      name: 'divergent-replica-keeps-leading',
      rule: 'a replica is never rebuilt from a divergent one',
      where: 'src/placement/scheduler/schedule-fix.ts',
      find: 'if (leading !== undefined && observations',
      put: 'if (leading !== undefined && shard < 0 && observations',
      caughtBy: { tests: [DECIDING] },
    },
    {
      name: 'alarm-outlives-replica',
      rule: 'a replica is not marked as divergent because of an earlier replica on the same node',
      where: 'src/server/store/check/replica-checks.ts',
      find: 'node === 0 || this.hasSameReplica(check, node)',
      put: 'node >= 0',
      caughtBy: { tests: ['test/cluster/recovery/replica-check.test.ts'] },
    },
    {
      name: 'old-recovery-epoch-continues',
      rule: 'a placement replica from an earlier recovery epoch stops participating',
      where: 'src/server/store/lifecycle/placement-lifecycle.ts',
      find: 'if (placement === undefined || recoveryEpoch <= recoveryEpochOf(placement.descriptor)) return',
      put: 'if (placement === undefined || recoveryEpoch >= 0) return',
      caughtBy: { tests: ['test/cluster/recovery/placement-recovery.test.ts'] },
    },
    {
      name: 'ids-reused-after-recovery',
      rule: 'no id is allocated twice, even if the quorum that allocated it is lost',
      where: 'src/placement/state/recovery-epoch.ts',
      find: 'next[name] += jump',
      put: 'next[name] += 0',
      caughtBy: { tests: ['test/placement/state/recovery-epoch.test.ts'] },
    },
    ...COPYSET_MUTANTS,
  ],
}
