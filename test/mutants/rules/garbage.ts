/** MVCC garbage collection: which versions may be collected, and when their rows may be deleted. */
import type { MutantGroup } from '../mutant.ts'

const GARBAGE = 'test/shard/garbage.test.ts'
const MACHINE = 'test/shard/machine.test.ts'
const CLUSTER = 'test/cluster/garbage.test.ts'

export const GARBAGE_GROUP: MutantGroup = {
  title: 'MVCC garbage collection',
  mutants: [
    {
      name: 'gc-point-decreases',
      rule: 'a GC point never decreases',
      where: 'src/shard/state/shard-state.ts',
      find: '    if (point <= this.gcPoint(keyspace)) return\n',
      put: '',
      caughtBy: { tests: [MACHINE] },
    },
    {
      name: 'gc-past-a-prepared-write',
      rule: 'the GC point stays below the timestamp of every prepared transaction',
      where: 'src/shard/commands/collect.ts',
      find: `  for (const prepared of state.prepared.all())
      if (prepared.prepareTimestamp < least) least = prepared.prepareTimestamp
`,
      put: '',
      caughtBy: { tests: [GARBAGE] },
    },
    {
      name: 'collected-base-merges',
      rule: 'a version superseded at or below the GC point is not a merge base, even if its row still exists',
      where: 'src/shard/evaluation/entry-context.ts',
      find: 'found?.version.timestamp !== at || found.supersededAt <= gcPoint',
      put: 'found?.version.timestamp !== at',
      caughtBy: { tests: [MACHINE, GARBAGE] },
    },
    {
      name: 'collected-head-is-a-base',
      rule: 'a collected head is not a merge base, even if its row still exists',
      where: 'src/shard/evaluation/entry-context.ts',
      find: "return isCollected(head, gcPoint) ? 'gone' : head",
      put: 'return head',
      caughtBy: { tests: [MACHINE] },
    },
    {
      name: 'another-version-is-the-base',
      rule: 'a merge base is exactly the version that the context names',
      where: 'src/shard/evaluation/entry-context.ts',
      find: 'found?.version.timestamp !== at || found.supersededAt <= gcPoint',
      put: 'found === undefined || found.supersededAt <= gcPoint',
      caughtBy: { tests: [MACHINE] },
    },
    {
      name: 'history-row-deleted-early',
      rule: 'a history row is kept until its last version is collected',
      where: 'src/shard/state/stage-rows.ts',
      find: 'entry, at, versions[next - 1]!.supersededAt)',
      put: 'entry, at, versions[first]!.supersededAt)',
      caughtBy: { tests: [GARBAGE] },
    },
    {
      name: 'collected-head-kept-as-history',
      rule: 'a collected head leaves no history row',
      where: 'src/shard/state/shard-state.ts',
      find: 'entry.hasHead && !(nonSimple && isCollected(nonSimple, gcPoint))',
      put: 'entry.hasHead',
      caughtBy: { tests: [MACHINE, GARBAGE] },
    },
    {
      name: 'expiring-head-treated-as-simple',
      rule: 'only a head without an expiry is replaced or written without being decoded',
      where: 'src/versions/version-codec.ts',
      find: '(flags & ~FLAG_AUTHOR)',
      put: '(flags & ~FLAG_AUTHOR & ~FLAG_EXPIRY)',
      caughtBy: { tests: [GARBAGE] },
    },
    {
      name: 'another-head-removed',
      rule: 'a sweep removes a head only if it is still the listed version',
      where: 'src/shard/state/garbage.ts',
      find: '    if (version?.timestamp !== row.timestamp) return\n',
      put: '    if (version === undefined) return\n',
      caughtBy: { tests: [GARBAGE] },
    },
    {
      name: 'head-removed-without-recheck',
      rule: 'a head that may have changed since it was read is checked again before removal',
      where: 'src/shard/state/garbage.ts',
      find: 'if (entry === undefined && (!requested || state.heads.mayHaveChanged(requestedAt))) {',
      put: 'if (entry === undefined && !requested) {',
      caughtBy: { tests: [GARBAGE] },
    },
    {
      name: 'recent-lists-forgotten',
      rule: 'a garbage list that a concurrent read could not see is not treated as absent',
      where: 'src/shard/state/garbage.ts',
      find: '      this.recent.push({ sequence, keyspace, due })\n',
      put: '',
      caughtBy: { tests: [GARBAGE] },
    },
    {
      name: 'garbage-unknown-after-restart',
      rule: 'pending garbage is still collected after a restart',
      where: 'src/shard/state/garbage.ts',
      find: '    for (const keyspace of state.gcPoints.keys()) this.oldest.set(keyspace, UNKNOWN)\n',
      put: '',
      caughtBy: { tests: [GARBAGE] },
    },
    {
      name: 'snapshot-without-garbage-lists',
      rule: 'a snapshot includes the garbage lists',
      where: 'src/shard/snapshot.ts',
      find: "    shardTableBounds('garbage', segment, descriptor.shard),\n",
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'retention-ignored',
      rule: 'history is kept for the retention period of its keyspace',
      where: 'src/server/replica/gc-points.ts',
      find: 'Math.min(now, this.knownUpTo) - rules.retentionMicros',
      put: 'Math.min(now, this.knownUpTo)',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'protected-timestamps-ignored',
      rule: 'the GC point never passes a protected timestamp',
      where: 'src/server/replica/gc-points.ts',
      find: `      if (applies && protection.expiresAt + this.marginMicros > now)
        point = Math.min(point, protection.readAt)
`,
      put: '',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'unknown-protected-timestamps-ignored',
      rule: 'versions that may have been protected since the last contact with the placement group are not collected',
      where: 'src/server/replica/gc-points.ts',
      find: 'Math.min(now, this.knownUpTo) - rules.retentionMicros',
      put: 'now - rules.retentionMicros',
      caughtBy: { tests: [CLUSTER] },
    },
    {
      name: 'protected-timestamp-outside-retention',
      rule: 'a timestamp can be protected only while it is within retention',
      where: 'src/placement/commands/apply-protected-timestamps.ts',
      find: '  if (readAt < oldest) {',
      put: '  if (readAt < 0) {',
      caughtBy: { tests: ['test/placement/commands/apply-protected-timestamps.test.ts'] },
    },
    {
      name: 'collected-past-read',
      rule: 'a read below the GC point fails instead of returning incomplete history',
      where: 'src/shard/reads/reads.ts',
      find: "  if (at < gcPoint) return { kind: 'too-old', gcPoint }\n",
      put: '',
      caughtBy: { sim: { workloads: ['aging'], seconds: 25, faults: ['crash', 'depose'] } },
    },
    {
      name: 'live-value-removed',
      rule: 'a live head is never removed',
      where: 'src/shard/state/garbage.ts',
      find: '    if (state.isCollected(keyspace, version)) {',
      put: '    if (true as boolean) {',
      caughtBy: { tests: [GARBAGE] },
    },
  ],
}
