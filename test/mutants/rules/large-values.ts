/** Key-value separation: large values are stored in their own rows, and history points to them. */
import type { MutantGroup } from '../mutant.ts'

const ROWS = 'test/shard/rows/large-rows.test.ts'
const JOINED = 'test/server/store/engine/joined-engine.test.ts'

export const LARGE_VALUES_GROUP: MutantGroup = {
  title: 'Large values',
  mutants: [
    {
      name: 'pointer-to-an-older-head',
      rule: 'a head written before value separation was enabled has no large-value row to point to',
      where: 'src/shard/rows/large-rows.ts',
      find: 'at > rule.since',
      put: 'at >= rule.since',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'large-rule-changes',
      rule: "a replica's large-value rule never changes once it is set",
      where: 'src/shard/machine.ts',
      find: 'state.large ??=',
      put: 'state.large =',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'pointer-to-an-unstaged-head',
      rule: 'a version that was never staged as a head has no large-value row',
      where: 'src/shard/state/shard-state.ts',
      find: 'if (entry.sequence !== PENDING) entry.replaced',
      put: 'entry.replaced',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'value-mistaken-for-pointer',
      rule: "a client's value is never mistaken for a pointer",
      where: 'src/shard/rows/large-rows.ts',
      find: 'start !== firstVersionOffset(key, value)',
      put: 'false',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'large-row-outlives-history',
      rule: 'a large-value row is deleted with its history row',
      where: 'src/shard/state/garbage.ts',
      find: "row.kind === 'pointer'",
      put: 'false',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'large-row-outlives-its-head',
      rule: 'a large-value row is deleted when its head is swept',
      where: 'src/shard/state/garbage.ts',
      find: 'if (pointer !== undefined)',
      put: 'if (false)',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'large-row-of-a-collected-head',
      rule: 'a large-value row is deleted when its collected head is overwritten',
      where: 'src/shard/state/stage-rows.ts',
      find: '    batch.delete(largeKeyFor(rowKey, replaced.at))\n',
      put: '',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'large-row-deleted-during-get',
      rule: 'a get is retried if its large-value row was deleted concurrently',
      where: 'src/server/store/engine/joined-engine.ts',
      find: 'isComplete || retryInSnapshot === undefined',
      put: 'true',
      caughtBy: { tests: [JOINED] },
    },
    {
      name: 'large-row-deleted-during-scan',
      rule: 'a scan is retried if a large-value row was deleted concurrently',
      where: 'src/server/store/engine/joined-engine.ts',
      find: '!isComplete && retryInSnapshot !== undefined',
      put: 'false',
      caughtBy: { tests: [JOINED] },
    },
    {
      name: 'unread-value-fills-a-page',
      rule: 'a page is cut only by bytes that it contains, so that a scan does not mistake it for the last page',
      where: 'src/server/store/engine/joined-engine.ts',
      find: 'room -= rowBytes(page.at(-1)!)',
      put: 'room -= targetOf(rows[i]!.key, rows[i]!.value)?.bytes ?? rowBytes(page.at(-1)!)',
      caughtBy: { tests: [JOINED] },
    },
    {
      name: 'large-rows-before-their-version',
      rule: 'no pointer is written until every node can read it',
      where: 'src/server/common/cluster/cluster-state.ts',
      find: 'features.largeBytes',
      put: 'featuresAt(this.release, Infinity).largeBytes',
      caughtBy: { tests: ['test/cluster/data-model/large-values.test.ts'] },
    },
  ],
}
