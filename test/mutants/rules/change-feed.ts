/** The change index that watches and backups catch up from, watch options, and revert. */
import type { MutantGroup } from '../mutant.ts'

const SEARCH = 'test/shard/reads/changes.test.ts'
const LISTS = 'test/cluster/changes/change-lists.test.ts'
const REVERT = 'test/cluster/admin/revert.test.ts'

export const CHANGE_FEED: MutantGroup = {
  title: 'Change feed and revert',
  mutants: [
    {
      name: 'created-keys-not-listed',
      rule: 'a head that superseded nothing is listed',
      where: 'src/shard/state/stage-rows.ts',
      find: 'if (isCreated)',
      put: 'if (isCreated && superseded.length > 0)',
      caughtBy: { tests: [SEARCH] },
    },
    {
      name: 'recreated-key-not-listed',
      rule: 'a head is listed if its predecessor was collected within the same batch',
      where: 'src/shard/state/stage-rows.ts',
      find: ' || superseded.at(-1)!.successor !== head',
      put: '',
      caughtBy: { tests: [SEARCH] },
    },
    {
      name: 'lists-trusted-before-listing',
      rule: 'a search that starts before the listing began scans the heads',
      where: 'src/shard/reads/change-lists.ts',
      find: 'listedSince <= since && ',
      put: '',
      caughtBy: { tests: [SEARCH] },
    },
    {
      name: 'lists-trusted-before-copy',
      rule: 'a right-hand shard scans the heads until it has copied its lists',
      where: 'src/shard/reads/change-lists.ts',
      find: ' && inherits.length === 0',
      put: '',
      caughtBy: { tests: [SEARCH] },
    },
    {
      name: 'lost-lists-trusted',
      rule: 'a right-hand shard does not rely on lists that its parent may have deleted',
      where: 'src/server/store/maintenance/gc-worker.ts',
      find: '      if (!hasAllLists(source, machine)) machine.garbage.listsLost()\n',
      put: '',
      caughtBy: { tests: [LISTS] },
    },
    {
      name: 'snapshot-claims-uncopied-lists',
      rule: 'a snapshot claims complete lists only if its sender had copied them',
      where: 'src/shard/snapshot.ts',
      find: 'sent.inherits.length === 0 ? sent.listedSince : newest',
      put: 'sent.listedSince',
      caughtBy: { tests: [SEARCH] },
    },
    {
      name: 'lists-covered-past-open-prepare',
      rule: 'the next page rereads the lists above the resolved timestamp',
      where: 'src/shard/reads/change-lists.ts',
      find: 'listed.coveredUpTo = resolved',
      put: 'listed.coveredUpTo = timestamp(Math.max(resolved, this.newest))',
      caughtBy: { tests: [SEARCH] },
    },
    {
      name: 'dirty-history-not-sought',
      rule: 'a search seeks the history of a key whose superseded versions are not listed yet',
      where: 'src/shard/reads/change-lists.ts',
      find: "changed.history.length === 0 ? 'none' : 'unknown'",
      put: "'none'",
      caughtBy: { tests: [SEARCH] },
    },
    {
      name: 'one-history-row-assumed',
      rule: 'a key with several listed history rows has all of them read',
      where: 'src/shard/reads/listed-keys.ts',
      find: "history !== known.history) known.history = 'unknown'",
      put: 'history !== known.history) known.history = history',
      caughtBy: { tests: [SEARCH] },
    },
    {
      name: 'lists-not-reread-past-horizon',
      rule: 'the lists are read again for the keys that did not fit in memory',
      where: 'src/shard/reads/listed-keys.ts',
      find: '    this.horizon = undefined\n    this.coveredUpTo = timestamp(0)\n',
      put: '    this.horizon = undefined\n',
      caughtBy: { tests: [SEARCH] },
    },
    {
      name: 'restarted-search-keeps-keys',
      rule: 'a new search lists its keys again',
      where: 'src/server/store/replica/watch/search-memory.ts',
      find: '    this.forget(watcher)\n',
      put: '',
      caughtBy: { tests: ['test/server/store/replica/watch/search-memory.test.ts'] },
    },
    {
      name: 'partition-watch-by-token-only',
      rule: 'a watch of a partition omits other partitions with the same token',
      where: 'src/server/gateway/watch/client-watch.ts',
      find: 'isOfPartition?.(key) ?? true',
      put: 'key.length > 0',
      caughtBy: { tests: ['test/server/gateway/watch/watch-options.test.ts'] },
    },
    {
      name: 'revert-overwrites-newer-write',
      rule: 'a revert skips a key that changed after the plan',
      where: 'src/revert/revert-writer.ts',
      find: 'this.scope.plannedAt + 1',
      put: 'Number.MAX_SAFE_INTEGER',
      caughtBy: { tests: [REVERT] },
    },
    {
      name: 'revert-revives-expired-value',
      rule: 'a revert does not bring back a value that has expired',
      where: 'src/revert/revert-plan.ts',
      find: 'hasExpired ? undefined : then',
      put: 'then',
      caughtBy: { tests: [REVERT] },
    },
  ],
}
