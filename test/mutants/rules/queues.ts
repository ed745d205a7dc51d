/** Pops and waits of lists. */
import type { MutantGroup } from '../mutant.ts'

const POP = 'test/server/gateway/lists/list-pop.test.ts'
const WAIT = 'test/server/gateway/lists/list-wait.test.ts'
const APPLY = 'test/shard/pop.test.ts'

export const QUEUES: MutantGroup = {
  title: 'Queues',
  mutants: [
    {
      name: 'empty-pop-not-recorded',
      rule: 'a pop that found no element is recorded, so that its duplicate takes none either',
      where: 'src/shard/commands/write.ts',
      find: "record(context, command, { kind: 'applied', at, succeeded: true, outcomes: [outcome] })",
      put: '',
      caughtBy: { tests: [POP] },
    },
    {
      name: 'empty-pop-takes-no-lock',
      rule: 'a prepared pop that found no element keeps the list empty until the commit',
      where: 'src/shard/evaluation/transaction-work.ts',
      find: 'this.duplicates.push({ keyspace, key, timestamp: seen, readAt })',
      put: 'void [keyspace, key, seen]',
      caughtBy: { tests: [APPLY] },
    },
    {
      name: 'retried-pop-reads-its-own-version',
      rule: 'a retried pop is repeated on the list as it was before the pop',
      where: 'src/server/gateway/lists/recall-pop.ts',
      find: 'at: timestamp(at - 1)',
      put: 'at: timestamp(at)',
      caughtBy: { tests: [POP] },
    },
    {
      name: 'retried-pop-sees-expired-list',
      rule: "a retried pop takes nothing from a list that expired at the pop's timestamp",
      where: 'src/server/gateway/lists/recall-pop.ts',
      find: 'expiry <= at',
      put: 'expiry < at',
      caughtBy: { tests: [APPLY] },
    },
    {
      name: 'transactional-pop-not-validated',
      rule: 'a pop or range read in an interactive transaction adds its key to the read set',
      where: 'src/client/api/transactions/transaction-reads.ts',
      find: 'if (!isKnown) this.addKey',
      put: 'if (isKnown) this.addKey',
      caughtBy: { tests: [POP] },
    },
    {
      name: 'wait-misses-element-before-watch',
      rule: 'a wait reads the list again once its watch has started',
      where: 'src/server/gateway/lists/list-wait-queue.ts',
      find: 'if (startsNow) this.read()',
      put: 'void startsNow',
      caughtBy: { tests: [WAIT] },
    },
    {
      name: 'wait-wakes-everyone',
      rule: 'one element wakes one waiter',
      where: 'src/server/gateway/lists/list-wait-queue.ts',
      find: 'if (waiter.isConnected) this.promised++',
      put: '',
      caughtBy: { tests: [WAIT] },
    },
  ],
}
