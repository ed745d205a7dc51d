/** Replicas with the same logical state must compute the same digest. */
import type { MutantGroup } from '../mutant.ts'

const MODEL = 'test/shard/model.test.ts'
const DIGESTS = 'test/shard/range-digest.test.ts'

export const REPLICA_CHECKS: MutantGroup = {
  title: 'Replica consistency check',
  mutants: [
    {
      name: 'digest-includes-prepared-writes',
      rule: 'a digest excludes timestamps at which a prepared transaction may still write',
      where: 'src/shard/range-digest.ts',
      find: `  for (const prepared of machine.preparedRecords())
    settledAt = Math.min(settledAt, prepared.prepareTimestamp - 1)
`,
      put: '',
      caughtBy: { tests: [DIGESTS] },
    },
    {
      name: 'digest-of-a-lagging-replica',
      rule: 'a replica computes its digest only when its engine has reached the requested index',
      where: 'src/shard/range-digest.ts',
      find: "  if (meta.appliedIndex < request.index) return 'behind'\n",
      put: '',
      caughtBy: { tests: [MODEL] },
    },
    {
      name: 'digest-after-collection',
      rule: 'a replica that has collected versions within the checked interval returns no digest',
      where: 'src/shard/range-digest.ts',
      find: "return gcPoint > request.collectedUpTo ? 'collected' : undefined",
      put: 'return undefined',
      caughtBy: { tests: [MODEL] },
    },
    {
      name: 'digest-counts-collected-heads',
      rule: 'a digest excludes a collected tombstone, even if its row still exists',
      where: 'src/shard/range-digest.ts',
      find: 'version.timestamp > settledAt || isCollected(version, collectedUpTo)',
      put: 'version.timestamp > settledAt',
      caughtBy: { tests: [MODEL] },
    },
    {
      name: 'digest-counts-collected-history',
      rule: 'a digest excludes collected history, even if its row still exists',
      where: 'src/shard/range-digest.ts',
      find: 'else if (supersededAt > collectedUpTo) this.add(',
      put: 'else this.add(',
      caughtBy: { tests: [MODEL] },
    },
    {
      name: 'digest-distinguishes-heads-from-history',
      rule: 'a version that was superseded after the checked timestamp is hashed as a head',
      where: 'src/shard/range-digest.ts',
      find: 'if (supersededAt > settledAt) this.addAsHead(place, version)',
      put: 'if (supersededAt > settledAt) this.add(place, version, supersededAt)',
      caughtBy: { tests: [MODEL] },
    },
    {
      name: 'digest-of-half-a-shard',
      rule: 'a replica that has split since the request returns no digest',
      where: 'src/shard/range-digest.ts',
      find: "  if (meta.descriptor.epoch.range !== request.rangeEpoch) return 'gone'\n",
      put: '',
      caughtBy: { tests: [DIGESTS] },
    },
  ],
}
