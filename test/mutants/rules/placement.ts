/** Which replicas move (docs/design/06-placement.md "Who decides"). */
import type { MutantGroup } from '../mutant.ts'

const DECIDING = 'test/placement/decide/deciding.test.ts'
const NODES = 'test/placement/apply-nodes.test.ts'
const SHARDS = 'test/placement/apply-shards.test.ts'

export const PLACEMENT: MutantGroup = {
  title: 'Placement',
  mutants: [
    {
      name: 'placement-member-removed',
      rule: 'no node is removed that holds the placement group',
      where: 'src/placement/apply-nodes.ts',
      find: '    shards.push(PLACEMENT_SHARD)\n',
      put: '',
      caughtBy: { tests: [NODES] },
    },
    {
      name: 'missed-replica-removed',
      rule: 'a replica that nothing replaces goes only if enough voters live without it',
      where: 'src/placement/apply-shards.ts',
      find: '  return left < wanted\n',
      put: '  return left < wanted - 3\n',
      caughtBy: { tests: [SHARDS] },
    },
    {
      name: 'wrong-replica-leads-on',
      rule: 'no replica is made anew from one that holds something wrong',
      where: 'src/placement/decide/urgent.ts',
      find: 'if (leading !== undefined && observations',
      put: 'if (leading !== undefined && shard < 0 && observations',
      caughtBy: { tests: [DECIDING] },
    },
    {
      name: 'alarm-outlives-replica',
      rule: 'a replica is not held to be wrong for what an earlier one on its node held',
      where: 'src/server/check/replica-checks.ts',
      find: 'node === 0 || this.isHere(check, node)',
      put: 'node >= 0',
      caughtBy: { tests: ['test/cluster/replica-check.test.ts'] },
    },
    {
      name: 'old-era-goes-on',
      rule: 'a placement replica of an earlier era takes part in nothing',
      where: 'src/server/store/placement-host.ts',
      find: 'if (placement === undefined || era <= eraOf(placement.descriptor)) return',
      put: 'if (placement === undefined || era >= 0) return',
      caughtBy: { tests: ['test/cluster/placement-recovery.test.ts'] },
    },
    {
      name: 'ids-come-again',
      rule: 'no id is allotted twice, also if the majority that allotted it is lost',
      where: 'src/placement/era.ts',
      find: 'next[name] += jump',
      put: 'next[name] += 0',
      caughtBy: { tests: ['test/placement/era.test.ts'] },
    },
  ],
}
