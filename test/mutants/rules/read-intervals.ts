/** The reads of interactive transactions, and the intervals in which their rows are valid. */
import type { MutantGroup } from '../mutant.ts'

const SNAPSHOT = 'src/client/api/transactions/snapshot.ts'
const POINTS = 'src/client/api/transactions/interval-snapshot.ts'
const INTERVAL = 'src/server/store/replica/read/valid-interval.ts'
const MODEL = 'test/client/api/transactions/snapshot.test.ts'
const ROWS = 'test/server/store/replica/read/valid-interval.test.ts'
const CLUSTER = 'test/server/gateway/read/transaction-read.test.ts'
const DEPOSED = {
  workloads: ['intervals'],
  faults: ['depose', 'isolate', 'pause'],
  nodes: 3,
  shards: 6,
}

export const READ_INTERVALS: MutantGroup = {
  title: 'Read intervals',
  mutants: [
    {
      name: 'interval-before-own-write',
      rule: "rows must be valid up to the client's last write of their keys",
      where: POINTS,
      find: 'Math.max(at, ownWrites.lastOf(key))',
      put: 'at',
      caughtBy: { tests: ['test/cluster/clocks/recent-timestamps.test.ts'] },
    },
    {
      name: 'own-write-lowered',
      rule: 'a late response or a colliding key never lowers the timestamp of a write',
      where: 'src/client/dispatch/own-writes.ts',
      find: 'Math.max(this.slots[slot]!, at)',
      put: 'at',
      caughtBy: { tests: ['test/client/dispatch/own-writes.test.ts'] },
    },
    {
      name: 'interval-beyond-read-bound',
      rule: 'rows are valid only up to the applied read-timestamp bound',
      where: INTERVAL,
      find: 'Math.min(at, machine.readBound)',
      put: 'at',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'interval-ignores-collected-key',
      rule: 'a key without a version is absent only from the GC point on',
      where: INTERVAL,
      find: 'machine.gcPoint(rules.id)',
      put: '0',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'interval-ignores-expiry',
      rule: 'an expired row is absent only from its expiry on',
      where: INTERVAL,
      find: 'lastChangeOf(row)',
      put: 'row.timestamp',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'interval-before-restore',
      rule: 'restored rows are valid only from their publication on',
      where: INTERVAL,
      find: 'rules.readableFrom ?? 0',
      put: '0',
      caughtBy: { tests: [ROWS] },
    },
    {
      name: 'interval-from-cut-off-leader',
      rule: 'a leader without a live majority returns no outdated rows',
      where: INTERVAL,
      find: 'live > voters.length / 2',
      put: 'true',
      caughtBy: { tests: ['test/cluster/clocks/recent-timestamps.test.ts'] },
    },
    {
      name: 'snapshot-transaction-after-begin',
      rule: 'a transaction that is not validated takes its timestamp from a checked clock',
      where: SNAPSHOT,
      find: ' && this.source.isValidatedLater',
      put: '',
      caughtBy: { tests: ['test/cluster/clocks/recent-timestamps.test.ts'] },
    },
    {
      name: 'interval-of-one-shard',
      rule: 'the interval of a request holds on all its shards',
      where: 'src/server/gateway/read/read-keys.ts',
      find: 'intersection(reply.valid, valid ?? reply.valid)',
      put: 'reply.valid',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'new-rows-end-too-early',
      rule: 'new rows whose interval ends before the others start are read again',
      where: POINTS,
      find: 'parts.filter(({ until }) => until < from)',
      put: 'parts.slice(0, 0)',
      caughtBy: { tests: [MODEL], sim: { ...DEPOSED, seeds: 300, rare: true } },
    },
    {
      name: 'seen-rows-end-too-early',
      rule: 'a newer row waits until the earlier rows are known to be valid with it',
      where: POINTS,
      find: ' && this.until >= from',
      put: '',
      caughtBy: { tests: [MODEL] },
    },
    {
      name: 'seen-rows-not-compared',
      rule: 'an attempt ends if a row that it has seen differs at the read timestamp',
      where: POINTS,
      find: 'isSameVersion(row, part.rows[i]!)',
      put: 'true',
      caughtBy: { tests: [MODEL] },
    },
    {
      name: 'range-beside-outdated-rows',
      rule: 'a range is returned only with rows that are final at the read timestamp',
      where: SNAPSHOT,
      find: '[reading, this.finalize()]',
      put: '[reading]',
      caughtBy: { tests: [MODEL] },
    },
    {
      name: 'grant-beside-outdated-rows',
      rule: 'a granted row is returned only with rows that are final at the read timestamp',
      where: 'src/client/api/transactions/transaction-reads.ts',
      find: 'this.snapshot.finalize()',
      put: 'undefined',
      caughtBy: { tests: [MODEL] },
    },
    {
      name: 'snapshot-transaction-not-final',
      rule: 'a transaction that is not validated reads final rows',
      where: 'src/client/api/transactions/attempt-mode.ts',
      find: 'isValidatedLater: false }, true',
      put: 'isValidatedLater: false }, false',
      caughtBy: { tests: [MODEL] },
    },
    {
      name: 'error-on-unconfirmed-rows',
      rule: 'an error of the function is not rethrown on the word of a deposed leader',
      where: 'src/client/api/transactions/transact.ts',
      find: 'snapshot.finalize()',
      put: 'Promise.resolve()',
      caughtBy: { tests: [MODEL] },
    },
    {
      name: 'old-commit-timestamp-returned',
      rule: 'the timestamp of a read-only transaction is not that of an idle shard',
      where: 'src/client/api/transactions/transact.ts',
      find: ' && !context.returnsTimestamp',
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
  ],
}
