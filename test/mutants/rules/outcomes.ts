/** What an acknowledgment or a resolved outcome says about the write that the client asked for. */
import type { MutantGroup } from '../mutant.ts'

const CONDITIONAL = 'test/cluster/requests/conditional-outcomes.test.ts'
const REUSED = 'test/cluster/requests/reused-ids.test.ts'
const HTTP = 'test/server/services/http/operation-ids.test.ts'

export const OUTCOMES_GROUP: MutantGroup = {
  title: 'Reported outcomes',
  mutants: [
    {
      name: 'last-mark-passes-unknown-outcome',
      rule: 'the mark of an idle or closing client does not pass an unknown outcome',
      where: 'src/client/dispatch/last-marks.ts',
      find: 'lowWater: ids.lowWater(last)',
      put: 'lowWater: last.sequence + 1',
      caughtBy: { tests: ['test/cluster/requests/last-marks.test.ts'] },
    },
    {
      name: 'false-condition-resolves-committed',
      rule: 'a conditional write whose condition was false is resolved as aborted',
      where: 'src/server/gateway/txn/outcomes.ts',
      find: ' || outcome.wroteNothing === true',
      put: '',
      caughtBy: { tests: [HTTP], sim: { workloads: ['outcomes'] } },
    },
    {
      name: 'empty-branch-across-shards-resolves-committed',
      rule: 'the prepares of a branch without writes record that',
      where: 'src/server/gateway/txn/two-phase-commit.ts',
      find: '!plan.operations.some(isWrite)',
      put: 'plan.operations.some(isWrite) && false',
      caughtBy: { tests: [CONDITIONAL] },
    },
    {
      name: 'other-branch-resolves-committed',
      rule: 'an operation that names its branch has committed only if that branch ran',
      where: 'src/client/api/writes/resolve.ts',
      find: "succeeded !== (branch === 'then')",
      put: 'false',
      caughtBy: { tests: ['test/client/api/transactions/transact.test.ts'] },
    },
    {
      name: 'reused-id-taken-for-a-retry',
      rule: 'a request is refused if its operation id is recorded for another',
      where: 'src/server/gateway/shared/request-hash.ts',
      find: 'return own.requestHash !== recorded.requestHash',
      put: 'return false',
      caughtBy: { tests: [REUSED], sim: { workloads: ['outcomes'] } },
    },
    {
      name: 'retry-without-stored-hash-refused',
      rule: 'an outcome that was stored without a request hash answers its retry',
      where: 'src/server/gateway/shared/request-hash.ts',
      find: ' || recorded.requestHash === undefined',
      put: '',
      caughtBy: { tests: [REUSED] },
    },
    {
      name: 'votes-of-two-requests-combined',
      rule: 'the votes for different requests with one id never form a commit',
      where: 'src/txn/votes.ts',
      find: 'this.prepared > 0 && response.requestHash !== this.request.requestHash',
      put: 'this.prepared < 0',
      caughtBy: { tests: [REUSED] },
    },
    {
      name: 'range-delete-aborts-other-transaction',
      rule: 'the rejection of a range delete never drops a prepare record with the same id',
      where: 'src/server/gateway/write/range-deletion.ts',
      find: '[{ shard: PLACEMENT_SHARD, token }]',
      put: '[{ shard: PLACEMENT_SHARD, token }].slice(1)',
      caughtBy: { tests: [REUSED] },
    },
    {
      name: 'old-commit-meets-new-prepare',
      rule: 'the commit of an expired id does not apply to a transaction that reuses it',
      where: 'src/shard/commands/commit.ts',
      find: 'prepared.requestHash !== undefined && at < prepared.prepareTimestamp',
      put: 'at < 0',
      caughtBy: { tests: [REUSED] },
    },
    {
      name: 'batch-resolves-whole-deletion',
      rule: 'a deletion that stopped early is never resolved as committed',
      where: 'src/client/api/writes/resolve.ts',
      find: 'isDecided && operation.partial === true',
      put: 'isDecided && false',
      caughtBy: { tests: [CONDITIONAL] },
    },
    {
      name: 'request-hash-of-keyspace-id',
      rule: 'a retry has the hash of its first attempt after the name has passed to another keyspace',
      where: 'src/server/gateway/shared/request-hash.ts',
      find: 'sent, ANY_KEYSPACE)',
      put: 'sent)',
      caughtBy: { tests: [HTTP] },
    },
    {
      name: 'put-overtakes-transaction',
      rule: 'the requests of a session reach the router in their order',
      where: 'src/server/gateway/txn/transactions.ts',
      find: 'long.length > 0 && (await checkKeysExist(call, long))',
      put: 'await checkKeysExist(call, long)',
      caughtBy: { tests: ['test/cluster/requests/session-order.test.ts'] },
    },
  ],
}
