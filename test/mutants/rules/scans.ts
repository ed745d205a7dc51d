/** Scans: the order and work budget of a page, and limited scans inside transactions. */
import type { MutantGroup } from '../mutant.ts'

const PAGE = 'src/shard/reads/scan.ts'
const IN_TRANSACTION = 'src/client/api/transaction-scan.ts'
const PAGE_TESTS = { tests: ['test/shard/reads/scan.test.ts'] }
const CLUSTER_TESTS = { tests: ['test/cluster/scans.test.ts'] }

export const SCANS: MutantGroup = {
  title: 'Scans',
  mutants: [
    {
      name: 'scan-ends-at-its-budget',
      rule: 'a page that has used up its work budget returns a position to continue from',
      where: PAGE,
      find: 'maxBytes <= 0) return this.endAt(this.last)',
      put: 'maxBytes <= 0) return this.endAt(this.isFull ? this.last : undefined)',
      caughtBy: PAGE_TESTS,
    },
    {
      name: 'reverse-scan-resumes-upward',
      rule: 'a reverse scan reads and waits for the keys below its cursor',
      where: PAGE,
      find: 'orderOf(read)(position, read.after) <= 0',
      put: 'ascending(position, read.after) <= 0',
      caughtBy: PAGE_TESTS,
    },
    {
      name: 'reverse-scan-before-its-version',
      rule: 'a reverse scan is rejected until every node supports it',
      where: 'src/server/gateway/reads.ts',
      find: '    if (page.reverse) checkReverseIsEnabled(context)\n',
      put: '',
      caughtBy: CLUSTER_TESTS,
    },
    {
      name: 'reverse-scan-not-confirmed',
      rule: 'the SDK rejects the response of a node that ignored the direction of a scan',
      where: 'src/client/api/scan.ts',
      find: 'if (request.reverse !== true || response?.reverse === true) return',
      put: 'if (request.reverse !== true || response?.reverse !== null) return',
      caughtBy: { tests: ['test/client/scan.test.ts'] },
    },
    {
      name: 'cursor-changes-direction',
      rule: 'a cursor continues a scan only in its own direction',
      where: 'src/net/wire/read-codec.ts',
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
  ],
}
