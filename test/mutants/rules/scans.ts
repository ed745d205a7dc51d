/** Scans: the order and work budget of a page, and limited scans inside transactions. */
import type { MutantGroup } from '../mutant.ts'

const PAGE = 'src/shard/reads/scan.ts'
const IN_TRANSACTION = 'src/client/api/transactions/transaction-scan.ts'
const PAGE_TESTS = { tests: ['test/shard/reads/scan.test.ts'] }
const CLUSTER_TESTS = { tests: ['test/server/gateway/read/scans.test.ts'] }
const VALIDATION_TESTS = { tests: ['test/shard/reads/validation.test.ts'] }

export const SCANS: MutantGroup = {
  title: 'Scans',
  mutants: [
    {
      name: 'scan-ends-at-its-budget',
      rule: 'a page that has used up its work budget returns a position to continue from',
      where: PAGE,
      find: 'maxBytes <= 0) return this.endAt(found.last)',
      put: 'maxBytes <= 0) return this.endAt(found.isFull ? found.last : undefined)',
      caughtBy: PAGE_TESTS,
    },
    {
      name: 'reverse-scan-resumes-upward',
      rule: 'a reverse scan reads and waits for the keys below its cursor',
      where: PAGE,
      find: 'orderOf(read)(position, read.after) <= 0',
      put: 'byPosition(position, read.after) <= 0',
      caughtBy: PAGE_TESTS,
    },
    {
      name: 'cursor-changes-direction',
      rule: 'a cursor continues a scan only in its own direction',
      where: 'src/server/gateway/codec/read-codec.ts',
      find: 'if (reverse !== (version === CURSOR_VERSION_REVERSE)) {',
      put: 'if (!reverse && version === CURSOR_VERSION_REVERSE) {',
      caughtBy: CLUSTER_TESTS,
    },
    {
      name: 'short-scan-validates-too-little',
      rule: 'a scan in a transaction that finds fewer rows than its limit validates its whole range',
      where: IN_TRANSACTION,
      find: 'rows.length < limit ? range :',
      put: 'rows.length === 0 ? range :',
      caughtBy: CLUSTER_TESTS,
    },
    {
      name: 'reverse-scan-validates-wrong-end',
      rule: 'a limited reverse scan in a transaction validates the keys from its last row upward',
      where: IN_TRANSACTION,
      find: '{ ...range, start: last }',
      put: '{ ...range, end: last }',
      caughtBy: CLUSTER_TESTS,
    },
    {
      name: 'range-validates-other-partition',
      rule: 'a range with rows is validated against the keys of their partition only',
      where: 'src/shard/reads/validation.ts',
      find: '    if (!this.isScanned(key)) return true\n',
      put: '',
      caughtBy: VALIDATION_TESTS,
    },
    {
      name: 'filtered-range-ignores-matches',
      rule: 'a transaction runs again if a document expires that its query has returned',
      where: 'src/client/api/transactions/read-set.ts',
      find: 'read.matches?.add(key)',
      put: 'read.matches?.has(key)',
      caughtBy: { tests: ['test/client/api/collections/partitions.test.ts'] },
    },
    {
      name: 'empty-range-validates-nothing',
      rule: 'a range without rows is validated against every key with its token',
      where: 'src/shard/reads/validation.ts',
      find: 'rows.length === 0) return () => true',
      put: 'rows.length === 0) return () => rule === undefined',
      caughtBy: VALIDATION_TESTS,
    },
    {
      name: 'range-partition-in-old-entries',
      rule: 'an entry before evaluation version 3 validates a range against every key with its token',
      where: 'src/versions/evaluation-rules.ts',
      find: 'validatesByPartition: 3',
      put: 'validatesByPartition: 2',
      caughtBy: VALIDATION_TESTS,
    },
  ],
}
