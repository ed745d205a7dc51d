/** Queries of one partition, and queries in transactions. */
import type { Mutant, MutantGroup } from '../mutant.ts'

const caughtBy = { tests: ['test/client/api/collections/partitions.test.ts'] }
const SELECTIONS = 'src/client/api/collections/transaction-selections.ts'

const MUTANTS: readonly Omit<Mutant, 'caughtBy'>[] = [
  {
    name: 'partition-query-of-shared-token',
    rule: 'a query of a partition omits other partitions with the same token',
    where: 'src/server/gateway/read/ordered-round.ts',
    find: '.filter(({ key }) => isOfPartition(key))',
    put: '',
  },
  {
    name: 'count-of-several-partitions',
    rule: 'a count in one walk omits other partitions with the same token',
    where: 'src/shard/reads/counted-matches.ts',
    find: ' || this.hasSeveralPartitions',
    put: '',
  },
  {
    name: 'partition-query-from-deposed-leader',
    rule: 'a leader that chooses the timestamp of a query confirms that it still leads',
    where: 'src/server/store/replica/read/shard-read.ts',
    find: 'read.at === 0 || (read.currentAt',
    put: '(read.currentAt',
  },
  {
    name: 'partition-query-below-floor',
    rule: "the timestamp that a leader chooses is not below the client's floor",
    where: 'src/server/gateway/read/page-reads.ts',
    find: 'readAt < floor',
    put: 'readAt < 0',
  },
  {
    name: 'cursor-of-another-partition',
    rule: 'the cursor of a query is valid for one partition',
    where: 'src/net/wire/key-cursor.ts',
    find: '[...partition, ...identityOf(query)]',
    put: 'identityOf(query)',
  },
  {
    name: 'cursor-shows-another-partition',
    rule: 'the cursor of a partition holds no document of another',
    where: 'src/shard/reads/query-page.ts',
    find: 'page.positions!.at(-1) ?? ',
    put: '',
  },
  {
    name: 'past-query-without-changes',
    rule: 'a query at a given timestamp uses no index that may lack its documents',
    where: 'src/shard/reads/query-page.ts',
    find: ' && !this.lacksChanges',
    put: '',
  },
  {
    name: 'transaction-query-not-validated',
    rule: 'a query in a strict transaction joins the read set',
    where: 'src/client/api/transactions/transaction.ts',
    find: 'this.rangeRowsMax === Infinity && ',
    put: '',
  },
  {
    name: 'transaction-query-shows-replaced-rows',
    rule: "a transaction's own write hides the stored document",
    where: SELECTIONS,
    find: 'unwritten.has(keyOfBytes(row.keyBytes))',
    put: 'true',
  },
  {
    name: 'own-write-on-every-page',
    rule: "a transaction's own write appears only on the page of its position",
    where: SELECTIONS,
    find: '{ ...withinBoundType(query), after }',
    put: 'withinBoundType(query)',
  },
]

export const PARTITION_QUERIES: MutantGroup = {
  title: 'Queries of partitions and in transactions',
  mutants: MUTANTS.map((mutant) => ({ ...mutant, caughtBy })),
}
