/** Live queries in the SDK. */
import type { MutantGroup } from '../mutant.ts'

const tests = ['test/client/api/live/watch-query.test.ts']
const QUERY = 'src/client/api/live/live-query.ts'

export const LIVE_QUERIES: MutantGroup = {
  title: 'Live queries',
  mutants: [
    {
      name: 'live-query-keeps-leaving-row',
      rule: 'a change of a row affects the result, even if its new version does not match',
      where: QUERY,
      find: ' || this.keys.has(key)',
      put: '',
      caughtBy: { sim: { workloads: ['live'] }, tests },
    },
    {
      name: 'live-query-keeps-expired-row',
      rule: 'a live query runs again when a row expires',
      where: QUERY,
      find: 'Math.min(first, expiry || Infinity)',
      put: 'Math.max(first, expiry)',
      caughtBy: { sim: { workloads: ['live'] }, tests },
    },
    {
      name: 'live-query-forgets-changes-during-run',
      rule: 'a change that arrives during a run is compared with the result of that run',
      where: QUERY,
      find: 'pending.some((change) => this.isAffectedBy(change))',
      put: 'pending.length < 0',
      caughtBy: { tests },
    },
    {
      name: 'live-query-reads-below-changes',
      rule: 'a live query reads at or above every change that the watch has delivered',
      where: QUERY,
      find: 'Math.max(feed.floor, ',
      put: 'Math.max(',
      caughtBy: { tests },
    },
    {
      name: 'live-query-ignores-gap',
      rule: 'every live query runs again when the watch has skipped changes',
      where: 'src/client/api/live/collection-feed.ts',
      find: 'for (const listener of listeners) listener.invalidate()',
      put: '',
      caughtBy: { tests },
    },
    {
      name: 'live-query-found-only-by-position',
      rule: 'a change reaches the live queries that have its key among their rows',
      where: 'src/client/api/live/interests.ts',
      find: '.keys.has(key))',
      put: '.keys.size < 0)',
      caughtBy: { tests },
    },
  ],
}
