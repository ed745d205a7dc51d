/** Iterations and counts during which the collection changes. */
import type { MutantGroup } from '../mutant.ts'

const ITERATION = { tests: ['test/client/api/reads/query-iteration.test.ts'] }
const HTTP = { tests: ['test/server/services/http/query-snapshots.test.ts'] }
const PAGES = { ...ITERATION, sim: { workloads: ['pages'], faults: ['delay'] } }
const ROUNDS = { tests: ['test/server/store/replica/read/count-rounds.test.ts'] }

export const LONG_QUERIES: MutantGroup = {
  title: 'Long queries',
  mutants: [
    {
      name: 'iteration-revisits',
      rule: 'an iteration returns a document at most once',
      where: 'src/client/api/reads/query-iteration.ts',
      find: 'page.rows.filter(({ keyBytes }) => this.seen.add(keyBytes))',
      put: 'page.rows.filter(({ keyBytes }) => this.seen.add(keyBytes) || true)',
      caughtBy: ITERATION,
    },
    {
      name: 'iteration-skips-moved',
      rule: 'an iteration returns the documents that have moved behind its cursor',
      where: 'src/client/api/reads/query-iteration.ts',
      find: 'this.readAt !== this.startedAt',
      put: 'this.readAt < 0',
      caughtBy: PAGES,
    },
    {
      name: 'listing-of-several-snapshots',
      rule: 'the listing that ends an iteration is one snapshot',
      where: 'src/client/api/reads/query-iteration.ts',
      find: 'time = { at: page.readAt }',
      put: 'time = { floor: page.readAt }',
      caughtBy: ITERATION,
    },
    {
      name: 'late-rows-end-with-history',
      rule: 'late documents are listed again once their snapshot has expired',
      where: 'src/client/api/reads/query-iteration.ts',
      find: 'return yield* this.lateRows()',
      put: 'return',
      caughtBy: ITERATION,
    },
    {
      name: 'page-of-several-snapshots',
      rule: "all responses of a query's page read one snapshot",
      where: 'src/client/api/reads/query.ts',
      find: 'sameSnapshot: !isFirst',
      put: 'sameSnapshot: false',
      caughtBy: PAGES,
    },
    {
      name: 'page-follows-own-write',
      rule: "a client's write does not raise the timestamp of a page that it is reading",
      where: 'src/client/api/reads/query.ts',
      find: 'time.floor ?? 0) : 0',
      put: 'time.floor ?? 0) : (time.floor ?? 0)',
      caughtBy: ITERATION,
    },
    {
      name: 'http-page-of-several-snapshots',
      rule: "all responses of a query's page over HTTP read one snapshot",
      where: 'src/server/services/http/page-reply.ts',
      find: "kind !== 'scan' && readAt !== 0",
      put: 'readAt < 0',
      caughtBy: HTTP,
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
