/** Pointers and the rows of large values (docs/decisions/0048). */
import type { MutantGroup } from '../mutant.ts'

const ROWS = 'test/shard/rows/large-rows.test.ts'
const JOINED = 'test/server/context/joined-engine.test.ts'

export const LARGE_VALUES_GROUP: MutantGroup = {
  title: 'Large values',
  mutants: [
    {
      name: 'pointer-to-an-older-head',
      rule: 'a head from before the rule has no large row to point to',
      where: 'src/shard/rows/large-rows.ts',
      find: 'at > rule.since',
      put: 'at >= rule.since',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'large-rule-changes',
      rule: 'the rule of a replica never changes',
      where: 'src/shard/machine.ts',
      find: 'state.large ??=',
      put: 'state.large =',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'pointer-to-an-unsealed-head',
      rule: 'a version that no batch had as a head has no large row',
      where: 'src/shard/state/shard-state.ts',
      find: 'if (entry.sequence !== UNSEALED) entry.replaced',
      put: 'entry.replaced',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'value-passes-for-a-pointer',
      rule: 'no value of a client is taken for a pointer',
      where: 'src/shard/rows/large-rows.ts',
      find: 'start !== firstVersionOffset(key, value)',
      put: 'false',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'large-row-outlives-history',
      rule: 'a large row goes with its row of history',
      where: 'src/shard/state/garbage.ts',
      find: "row.kind === 'pointer'",
      put: 'false',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'large-row-outlives-its-head',
      rule: 'a large row goes with a head that is swept',
      where: 'src/shard/state/garbage.ts',
      find: 'if (pointer !== undefined)',
      put: 'if (false)',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'large-row-of-a-collected-head',
      rule: 'a large row goes when its collected head is overwritten',
      where: 'src/shard/state/seal.ts',
      find: '    batch.delete(largeKeyFor(rowKey, replaced.at))\n',
      put: '',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'large-row-goes-under-a-get',
      rule: 'a get whose large row went meanwhile is made again',
      where: 'src/server/context/joined-engine.ts',
      find: 'isWhole || again === undefined',
      put: 'true',
      caughtBy: { tests: [JOINED] },
    },
    {
      name: 'large-row-goes-under-a-scan',
      rule: 'a scan whose large row went meanwhile is made again',
      where: 'src/server/context/joined-engine.ts',
      find: '!isWhole && again !== undefined',
      put: 'false',
      caughtBy: { tests: [JOINED] },
    },
    {
      name: 'unread-value-fills-a-page',
      rule: 'a page that is cut has its bytes, or a scan would take it for the last',
      where: 'src/server/context/joined-engine.ts',
      find: 'neededTarget(row, range)?.bytes',
      put: 'targetOf(row.key, row.value)?.bytes',
      caughtBy: { tests: [JOINED] },
    },
    {
      name: 'large-rows-before-their-version',
      rule: 'no pointer is written while some node could not read it',
      where: 'src/server/cluster/cluster-state.ts',
      find: 'step.largeBytes',
      put: 'stepAt(this.release, Infinity).largeBytes',
      caughtBy: { tests: ['test/cluster/large-values.test.ts'] },
    },
  ],
}
