/** Watches: resolved timestamps, catch-up from history, and resume tokens. */
import type { MutantGroup } from '../mutant.ts'

const WATCH = 'test/server/gateway/watch/watch.test.ts'
const CHANGES = 'test/cluster/changes.test.ts'
const DUPLICATES = 'test/server/gateway/watch/watch-duplicates.test.ts'
const MANY = 'test/server/gateway/watch/watch-many.test.ts'
const WATCHER = 'test/server/replica/shard-watcher.test.ts'

export const WATCHES_GROUP: MutantGroup = {
  title: 'Watches',
  mutants: [
    {
      name: 'resolved-above-an-open-prepare',
      rule: 'the resolved timestamp stays below the timestamp of every open prepare',
      where: 'src/shard/reads/changes.ts',
      find: 'resolved = Math.min(resolved, prepareTimestamp - 1)',
      put: 'resolved = Math.max(resolved, prepareTimestamp)',
      caughtBy: { tests: [WATCH] },
    },
    {
      name: 'resolved-above-unsent-events',
      rule: 'a watcher receives a resolved timestamp only with all events at or below it',
      where: 'src/server/replica/shard-watcher.ts',
      find: 'limit = Math.min(limit, version.timestamp - 1)',
      put: 'limit = Math.max(limit, version.timestamp)',
      caughtBy: { tests: [WATCHER] },
    },
    {
      name: 'buffer-overflow-forgets',
      rule: 'a watcher whose buffer overflows catches up from history',
      where: 'src/server/replica/shard-watcher.ts',
      find: `    this.live = false
    this.position = undefined
    this.searchGeneration++`,
      put: '    this.searchGeneration++',
      caughtBy: { tests: [WATCHER, WATCH] },
    },
    {
      name: 'seam-between-history-and-live',
      rule: 'changes that are applied while a page of history is being read are buffered',
      where: 'src/server/replica/shard-watcher.ts',
      find: 'if (!live && !reading && !passed) return false',
      put: 'if (!live && !passed) return false',
      caughtBy: { tests: [WATCHER] },
    },
    {
      name: 'changes-found-twice-out-of-order',
      rule: 'changes ahead of the catch-up scan are left to the scan, not buffered',
      where: 'src/server/replica/shard-watcher.ts',
      find: 'const kept = this.buffer.filter(({ token, key }) => isBefore(token, key, next))',
      put: 'const kept = this.buffer.filter(() => next.key.length >= 0)',
      caughtBy: { tests: [WATCHER, CHANGES] },
    },
    {
      name: 'only-heads-are-caught-up',
      rule: 'catch-up delivers every version after the resume token, not only the newest',
      where: 'src/shard/reads/changes.ts',
      find: 'for (const packed of [...history, head]) {',
      put: 'for (const packed of [head]) {',
      caughtBy: { tests: [WATCH, CHANGES] },
    },
    {
      name: 'changes-of-memory-only',
      rule: 'catch-up also reads the history that is stored in the engine',
      where: 'src/shard/reads/changes.ts',
      find: 'for (const { value } of [...around, ...above]) {',
      put: 'for (const { value } of above.slice(0, 0)) {',
      caughtBy: { tests: [CHANGES] },
    },
    {
      name: 'changes-of-whole-rows-only',
      rule: 'catch-up also reads the history row that starts before the resume token',
      where: 'src/shard/reads/changes.ts',
      find: 'for (const { value } of [...around, ...above]) {',
      put: 'for (const { value } of above) {',
      caughtBy: { tests: [CHANGES] },
    },
    {
      name: 'watch-below-the-gc-point',
      rule: 'a watch that starts below the GC point is rejected',
      where: 'src/shard/reads/changes.ts',
      find: "  if (since < gcPoint) return { kind: 'too-old', gcPoint }\n",
      put: '',
      caughtBy: { tests: [WATCH] },
    },
    {
      name: 'lost-response-not-repeated',
      rule: 'a response that a watcher did not receive is sent again',
      where: 'src/server/replica/shard-watches.ts',
      find: 'if (watcher.lastResponseNumber === received && watcher.resolved === at) return watcher',
      put: 'if (watcher.resolved === at || watcher.lastResponseNumber > received) return watcher',
      caughtBy: { tests: [CHANGES] },
    },
    {
      name: 'response-numbers-reused',
      rule: 'a leader never gives two responses the same number, even after a watcher restarts',
      where: 'src/server/replica/shard-watches.ts',
      find: 'watcher.lastResponseNumber = ++this.sent',
      put: 'watcher.lastResponseNumber = (watcher.lastResponseNumber || this.lastResponseNumber) + 1',
      caughtBy: { tests: [DUPLICATES] },
    },
    {
      name: 'reusable-number-trusted',
      rule: 'after a duplicated request, a watcher at a leader of an earlier release is replaced',
      where: 'src/server/gateway/watch/shard-poller.ts',
      find: '    if (this.mayBeDuplicated && !isUniqueResponseNumber(sent)) this.restartUnderNewName()\n',
      put: '',
      caughtBy: { tests: [DUPLICATES] },
    },
    {
      name: 'token-unchanged-by-events',
      rule: 'a response with events has a new token, even if no timestamp has advanced',
      where: 'src/server/gateway/watch/client-watch.ts',
      find: '    if (rows.length > 0) this.mark = host.newMark()\n',
      put: '',
      caughtBy: { tests: [DUPLICATES] },
    },
    {
      name: 'feed-min-timestamp-not-advanced',
      rule: 'a watch joins a feed only if the log still has every event after its position',
      where: 'src/server/gateway/watch/watch-feed.ts',
      find: '      if (row.timestamp > evictedUpTo.resolved) evictedUpTo.resolved = row.timestamp\n',
      put: '',
      caughtBy: { tests: [MANY] },
    },
    {
      name: 'start-timestamp-chosen-again',
      rule: 'a watch from the current time picks its start timestamp once, even if a shard has no leader',
      where: 'src/server/gateway/watch/shard-poller.ts',
      find: 'if (isStarting) this.at = this.takenUpTo = fallbackStart',
      put: 'if (isStarting) this.takenUpTo = fallbackStart',
      caughtBy: { tests: ['test/server/gateway/watch/watch-start.test.ts'] },
    },
    {
      name: 'token-before-all-ranges-started',
      rule: 'no resume token is issued until every range of the ring is being watched',
      where: 'src/server/gateway/watch/client-watch.ts',
      find: '    if (!source.hasStarted) return\n',
      put: '',
      caughtBy: { tests: [WATCH] },
    },
    {
      name: 'watch-starts-by-local-clock',
      rule: "a watch starts at cluster time, not at its gateway's wall clock time",
      where: 'src/server/node/request-path.ts',
      find: 'monotonic: time,',
      put: 'monotonic: clock,',
      caughtBy: { tests: ['test/server/gateway/watch/watch-start.test.ts'] },
    },
  ],
}
