/** Cluster identity checks and accurate outcome reporting in the SDK. */
import type { MutantGroup } from '../mutant.ts'

const IDENTITY = 'test/client/cluster-identity.test.ts'

export const CLIENTS: MutantGroup = {
  title: 'The SDK',
  mutants: [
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
