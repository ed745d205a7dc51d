/** Cluster identity checks and accurate outcome reporting in the SDK. */
import type { MutantGroup } from '../mutant.ts'

const IDENTITY = 'test/client/cluster-identity.test.ts'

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
  ],
}
