/** Iterations and counts during which the collection changes. */
import type { MutantGroup } from '../mutant.ts'

const ITERATION = { tests: ['test/client/api/reads/query-iteration.test.ts'] }
const ROUNDS = { tests: ['test/server/store/replica/read/count-rounds.test.ts'] }

export const LONG_QUERIES: MutantGroup = {
  title: 'Long queries',
  mutants: [
    {
      name: 'iteration-revisits',
      rule: 'an iteration returns a document at most once',
      where: 'src/client/api/reads/query-iteration.ts',
      find: 'this.seen.add(keyBytes)',
      put: '!this.seen.has(keyBytes)',
      caughtBy: ITERATION,
    },
    {
      name: 'count-uses-other-timestamp',
      rule: 'remembered positions hold only at their timestamp',
      where: 'src/shard/reads/known-positions.ts',
      find: '[keyspace, at, ',
      put: '[keyspace, at > 0, ',
      caughtBy: ROUNDS,
    },
    {
      name: 'count-skips-forgotten-changes',
      rule: 'a count reads the changes again that it had no room to remember',
      where: 'src/shard/reads/known-positions.ts',
      find: 'if (this.isFull) return',
      put: 'if (this.bytes < 0) return',
      caughtBy: ROUNDS,
    },
  ],
}
