/** Cluster identity checks and accurate outcome reporting in the SDK. */
import type { MutantGroup } from '../mutant.ts'

const IDENTITY = 'test/client/cluster-identity.test.ts'
const CALLS = 'test/cluster/transaction-calls.test.ts'
const READ_BACK = 'test/cluster/transaction-read-back.test.ts'

export const CLIENTS: MutantGroup = {
  title: 'The SDK',
  mutants: [
    {
      name: 'redial-repeats-lookup',
      rule: 'a host name has at most one lookup in flight',
      where: 'src/net/grpc/host-lookups.ts',
      find: 'name.pending === undefined && (',
      put: '(',
      caughtBy: { tests: ['test/net/grpc/host-lookups.test.ts'] },
    },
    {
      name: 'tsv-quote-joins-rows',
      rule: 'a quotation mark does not join complete TSV rows',
      where: 'src/load/csv-records.ts',
      find: 'lines.length > 1',
      put: 'lines.length < 1',
      caughtBy: { tests: ['test/load/load-input.test.ts'] },
    },
    {
      name: 'client-accepts-any-cluster',
      rule: 'a client never uses a node of another cluster',
      where: 'src/client/dispatch/cluster-pin.ts',
      find: 'if (id !== undefined && id !== this.id) throw',
      put: "if (id === '' && id !== this.id) throw",
      caughtBy: { tests: [IDENTITY] },
    },
    {
      name: 'node-ignores-expected-cluster',
      rule: 'a node does not execute a call that names another cluster',
      where: 'src/net/grpc/cluster-id.ts',
      find: 'if (expected === own) listener',
      put: "if (expected !== '') listener",
      caughtBy: { tests: [IDENTITY] },
    },
    {
      name: 'abort-hides-sent-operation',
      rule: 'an abort does not report an operation that was sent as not executed',
      where: 'src/client/api/client-core.ts',
      find: 'signal?.aborted === true && invocation.sentBefore !== true',
      put: 'signal?.aborted === true',
      caughtBy: { tests: ['test/client/close-and-abort.test.ts'] },
    },
    {
      name: 'commit-ignores-reads-in-flight',
      rule: 'a commit waits for the reads in flight',
      where: 'src/client/api/transactions/transaction-calls.ts',
      find: 'this.open.read > 0 || this.hasEnded',
      put: 'this.hasEnded',
      caughtBy: { tests: [CALLS] },
    },
    {
      name: 'commit-ignores-late-failure',
      rule: 'a call that fails after the function has returned fails the commit',
      where: 'src/client/api/transactions/transaction-calls.ts',
      find: ' ?? this.held[0]',
      put: '',
      caughtBy: { tests: [CALLS] },
    },
    {
      name: 'commit-ignores-late-invalid-write',
      rule: 'a write that throws after the function has returned fails the commit',
      where: 'src/client/api/transactions/transaction-calls.ts',
      find: ' ?? this.failedWrite',
      put: '',
      caughtBy: { tests: [CALLS] },
    },
    {
      name: 'commit-ignores-early-failure',
      rule: 'a call that has failed without await fails the commit',
      where: 'src/client/api/transactions/transaction-calls.ts',
      find: 'if (onValue && onError) this.#call',
      put: 'if (onValue || onError) this.#call',
      caughtBy: { tests: [CALLS] },
    },
    {
      name: 'ended-transaction-buffers-write',
      rule: 'a write on a finished transaction fails',
      where: 'src/client/api/transactions/transaction.ts',
      find: '    if (this.calls.hasEnded) throw ended()\n',
      put: '',
      caughtBy: { tests: [CALLS] },
    },
    {
      name: 'read-back-ignores-merge',
      rule: 'reading back a write returns the result of its merge',
      where: 'src/client/api/transactions/overlay.ts',
      find: "return 'version' in evaluation ? evaluation.version : this.apply(operation, current)",
      put: 'return this.apply(operation, current)',
      caughtBy: { tests: [READ_BACK] },
    },
    {
      name: 'read-back-is-not-pinned',
      rule: 'a transaction commits the merge that it has read back, whatever rules the cluster has',
      where: 'src/client/api/transactions/transaction.ts',
      find: 'each.pinned ?? each.operation',
      put: 'each.operation',
      caughtBy: { tests: [READ_BACK] },
    },
    {
      name: 'reads-share-an-object',
      rule: 'each read in a transaction returns its own copy',
      where: 'src/client/api/transactions/transaction.ts',
      find: 'return entry && copyEntry(entry)',
      put: 'return entry',
      caughtBy: { tests: ['test/cluster/shared-objects.test.ts'] },
    },
  ],
}
