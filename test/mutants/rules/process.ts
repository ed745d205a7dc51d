/** Fault containment in the node process: exceptions, failed assertions and file descriptors. */
import type { MutantGroup } from '../mutant.ts'

export const PROCESS_GROUP: MutantGroup = {
  title: 'The node process',
  mutants: [
    {
      name: 'failed-write-is-internal',
      rule: 'a write that fails with an exception after it was sent has an unknown outcome',
      where: 'src/server/services/intake/ticket.ts',
      find: 'this.mayBeLogged = true',
      put: 'this.mayBeLogged = false',
      caughtBy: { tests: ['test/server/services/intake/request-failures.test.ts'] },
    },
    {
      name: 'replica-survives-failed-assertion',
      rule: 'a failed assertion in a replica terminates the node, even within a single request',
      where: 'src/server/store/replica/environment.ts',
      find: 'if (error instanceof AssertionError) environment.fatal(error)',
      put: '',
      caughtBy: { tests: ['test/cluster/requests/request-failures.test.ts'] },
    },
    {
      name: 'clients-take-every-descriptor',
      rule: 'client connections stay within their share of the limit on open files',
      where: 'src/server/services/intake/connection-slots.ts',
      find: 'if (this.freeClientSlots > 0 && this.pending.delete(connection))',
      put: 'if (this.pending.delete(connection))',
      caughtBy: { tests: ['test/server/process/open-files.test.ts'] },
    },
  ],
}
