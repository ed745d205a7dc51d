/** Keyspaces and partitions: drops, quotas, usage counts, scans and range deletes. */
import type { MutantGroup } from '../mutant.ts'

const DELETE_RANGE = 'test/shard/delete-range.test.ts'
const DROPPED = 'test/shard/state/dropped-keyspaces.test.ts'
const QUOTA = 'test/shard/quota.test.ts'
const USAGE = 'test/shard/state/usage.test.ts'

export const KEYSPACES: MutantGroup = {
  title: 'Keyspaces',
  mutants: [
    {
      name: 'dropped-keyspace-written',
      rule: 'a shard rejects writes to a keyspace that it has dropped, even if the proposing leader did not know of the drop',
      where: 'src/shard/reads/cached-rows.ts',
      find: 'return dropped.has(keyspace) ? undefined : rules',
      put: 'return rules',
      caughtBy: { tests: [DROPPED] },
    },
    {
      name: 'drop-under-a-prepared-transaction',
      rule: 'a keyspace is not dropped while a prepared transaction uses it',
      where: 'src/shard/commands/drop-keyspaces.ts',
      find: '    if (reads.some(isDropped) || ranges.some(isDropped) || intents.some(isDropped)) return DONE\n',
      put: '',
      caughtBy: { tests: [DROPPED] },
    },
    {
      name: 'dropped-row-enters-cache',
      rule: 'a read that is in flight when its keyspace is dropped does not fill the cache',
      where: 'src/shard/state/head-cache.ts',
      find: '    this.changes += 1\n    this.evictedChange = this.changes\n    if (entries',
      put: '    if (entries',
      caughtBy: { tests: [DROPPED] },
    },
    {
      name: 'full-keyspace-grows',
      rule: 'no write increases the size of a keyspace that is over its quota',
      where: 'src/shard/evaluation/quota.ts',
      find: '  return growth > 0 ? quotaRejection(context, entry.keyspace) : undefined\n',
      put: '  return undefined\n',
      caughtBy: { tests: [QUOTA] },
    },
    {
      name: 'collected-bytes-still-counted',
      rule: 'versions below the GC point are subtracted from the usage counts',
      where: 'src/shard/state/shard-state.ts',
      find: 'usage.collect(point)',
      put: '',
      caughtBy: { tests: [USAGE] },
    },
    {
      name: 'range-deleted-under-an-insert',
      rule: 'a range delete waits for prepared writes in the range, including inserts',
      where: 'src/shard/commands/delete-range.ts',
      find: '  if (inside !== undefined) return lockedReply(inside)\n',
      put: '',
      caughtBy: { tests: [DELETE_RANGE] },
    },
    {
      name: 'range-deleted-under-a-reader',
      rule: 'a range delete waits for prepared transactions that have read a key in the range',
      where: 'src/shard/commands/delete-range.ts',
      find: '    if (block !== undefined) return lockedReply(block)\n',
      put: '',
      caughtBy: { tests: [DELETE_RANGE] },
    },
    {
      name: 'scan-crosses-partition',
      rule: 'a scan of one partition excludes other partitions with the same token',
      where: 'src/server/gateway/scan-coordinator.ts',
      find: '      if (!this.page.isOfPartition(row.key)) continue\n',
      put: '',
      caughtBy: { tests: ['test/server/gateway/scan-coordinator.test.ts'] },
    },
    {
      name: 'scan-parts-overlap',
      rule: 'each part of a scan ends where the next one starts',
      where: 'src/server/gateway/scan-coordinator.ts',
      find: 'const coveredEnd = Math.min(shardEnd, this.until)',
      put: 'const coveredEnd = shardEnd',
      caughtBy: { tests: ['test/server/gateway/scan-coordinator.test.ts'] },
    },
    {
      name: 'range-delete-crosses-partition',
      rule: 'a range delete does not affect other partitions with the same token',
      where: 'src/shard/commands/delete-range.ts',
      find: '    if (partitionOf(key, rules.partition) !== command.partition) continue\n',
      put: '',
      caughtBy: { tests: [DELETE_RANGE] },
    },
    {
      name: 'commit-ignores-recreated-keyspace',
      rule: 'a commit fails validation if a keyspace that it read was dropped and recreated',
      where: 'src/net/wire/transaction-codec.ts',
      find: 'if (!keyspaceId || keyspaceOf(context, keyspace).id === keyspaceId) continue',
      put: 'if (keyspaceOf(context, keyspace).id >= 0) continue',
      caughtBy: { tests: ['test/cluster/transaction-keyspaces.test.ts'] },
    },
    {
      name: 'scan-continues-in-recreated-keyspace',
      rule: 'a scan does not continue in a recreated keyspace of the same name',
      where: 'src/net/wire/read-codec.ts',
      find: 'if (version !== CURSOR_VERSION_BARE && reader.varint() !== keyspace) {',
      put: 'if (version !== CURSOR_VERSION_BARE && reader.varint() < 0) {',
      caughtBy: { tests: ['test/cluster/transaction-keyspaces.test.ts'] },
    },
    {
      name: 'same-key-puts-run-concurrently',
      rule: 'puts of the same key in one batch run sequentially',
      where: 'src/server/gateway/writes.ts',
      find: 'if (queue === undefined) this.start(id, send)',
      put: 'if (queue === undefined || send !== undefined) this.start(id, send)',
      caughtBy: { tests: ['test/cluster/batch-puts.test.ts'] },
    },
  ],
}
