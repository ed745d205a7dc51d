/** The errors of transactions, each of which some serial order must give. */
import type { MutantGroup } from '../mutant.ts'

const CALL = 'src/server/gateway/txn/transaction-call.ts'
const TWO_PHASE = 'src/server/gateway/txn/two-phase-commit.ts'
const TRANSACT = 'src/client/api/transactions/transact.ts'
const CLUSTER = { tests: ['test/cluster/transactions/refusals.test.ts'] }
const VOTES = { tests: ['test/txn/coordinator.test.ts'] }

export const REFUSALS: MutantGroup = {
  title: 'Refusals',
  mutants: [
    {
      name: 'refusal-on-changed-reads',
      rule: 'a refusal is reported only if the reads on all shards hold',
      where: CALL,
      find: 'isFinalRejection(error) && reads.length + ranges.length > 0',
      put: 'reads.length < 0',
      caughtBy: { ...CLUSTER, sim: { workloads: ['refusals'], faults: ['pause'], shards: 6 } },
    },
    {
      name: 'resent-refusal-on-changed-reads',
      rule: 'a refusal from an abort record is validated too',
      where: CALL,
      find: '[this.transaction]',
      put: '[]',
      caughtBy: CLUSTER,
    },
    {
      name: 'refusal-after-expiry',
      rule: 'a yes vote does not vouch for a read that may have expired before the refusal',
      where: TWO_PHASE,
      find: 'readsHeldUntil <= latest',
      put: 'readsHeldUntil === 0',
      caughtBy: CLUSTER,
    },
    {
      name: 'refusal-starves',
      rule: 'reads that were locked at the refusal are not validated again',
      where: TWO_PHASE,
      find: 'results[i] === undefined',
      put: 'i >= 0',
      caughtBy: CLUSTER,
    },
    {
      name: 'refuser-starves',
      rule: 'reads that were validated with the refusal are not validated again',
      where: TWO_PHASE,
      find: ' && !validatedRejecters.includes(i)',
      put: '',
      caughtBy: CLUSTER,
    },
    {
      name: 'copied-refusal-vouches-for-reads',
      rule: 'a refusal that an Abort may have copied says nothing about the reads of its shard',
      where: 'src/txn/votes.ts',
      find: 'messages.indexOf(text) === messages.lastIndexOf(text)',
      put: 'messages.includes(text)',
      caughtBy: VOTES,
    },
    {
      name: 'early-refusal-vouches-for-reads',
      rule: 'a refusal that can precede validation says nothing about the reads of its shard',
      where: 'src/txn/votes.ts',
      find: ' || !FINAL_AFTER_READS.includes(code)',
      put: '',
      caughtBy: VOTES,
    },
    {
      name: 'refusal-copied-after-expiry',
      rule: 'with conditions, a refusal is not copied if a read may have expired before it',
      where: 'src/txn/recovery.ts',
      find: '> this.options.latestTimestamp()',
      put: '> 0',
      caughtBy: CLUSTER,
    },
    {
      name: 'refusal-of-another-plan',
      rule: "a coordinator's own reads do not confirm the refusal of another plan",
      where: 'src/txn/recovery.ts',
      find: ' && votes.areFor(this.options.plan)',
      put: '',
      caughtBy: VOTES,
    },
    {
      name: 'validated-refusal-starves',
      rule: 'the SDK does not validate a refusal that the gateway has validated',
      where: TRANSACT,
      find: '  if (isValidatedRefusal(error)) return false\n',
      put: '',
      caughtBy: CLUSTER,
    },
    {
      name: 'yes-vote-outlives-abort',
      rule: 'yes votes vouch for reads only if nothing but the refusal can have released them',
      where: 'src/txn/votes.ts',
      find: 'hasOneCode && !this.hasLost',
      put: 'true',
      caughtBy: VOTES,
    },
    {
      name: 'refusal-of-another-branch',
      rule: 'with conditions, a refusal is reported or copied only if all records support it',
      where: 'src/txn/recovery.ts',
      find: 'isFinalRejection(found) && !this.mayReportFinal',
      put: 'false',
      caughtBy: VOTES,
    },
    {
      name: 'invalid-request-from-changed-reads',
      rule: 'the SDK validates the reads of a first attempt whose request is refused',
      where: TRANSACT,
      find: 'attempt === 1 && hasCode(',
      put: 'attempt === 0 && hasCode(',
      caughtBy: CLUSTER,
    },
    {
      name: 'error-thrown-without-validation',
      rule: "a function's error is not thrown if the validation of its reads times out",
      where: TRANSACT,
      find: "error instanceof RingKvError && error.retry !== 'no'",
      put: "hasCode(error, 'RETRY')",
      caughtBy: CLUSTER,
    },
    {
      name: 'snapshot-run-drops-writes',
      rule: 'a snapshot transaction that writes runs again as a strict one',
      where: TRANSACT,
      find: '  if (transaction.intendsToWrite) return undefined\n',
      put: '',
      caughtBy: { tests: ['test/client/api/transactions/snapshot-consistency.test.ts'] },
    },
  ],
}
