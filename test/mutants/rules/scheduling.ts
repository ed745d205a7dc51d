import type { MutantGroup } from '../mutant.ts'

const SCHEDULER = { tests: ['test/server/flow/scheduling/work-scheduler.test.ts'] }
const LARGE = { tests: ['test/cluster/requests/large-commands.test.ts'] }
const DEFERRED = { tests: ['test/cluster/requests/deferred-edits.test.ts'] }

export const SCHEDULING: MutantGroup = {
  title: 'Scheduling',
  mutants: [
    {
      name: 'raft-starves-waiting-work',
      rule: 'every class of work keeps a share while Raft runs in every turn',
      where: 'src/server/flow/scheduling/work-scheduler.ts',
      find: 'this.skippedTurns++',
      put: 'this.skippedTurns = 0',
      caughtBy: SCHEDULER,
    },
    {
      name: 'connections-starve-callers',
      rule: 'a connection with many callers is not starved by many connections',
      where: 'src/flow/fair-queue.ts',
      find: 'this.long.add(backlog)',
      put: 'this.long.clear()',
      caughtBy: SCHEDULER,
    },
    {
      name: 'snapshot-closed-before-reads',
      rule: 'an engine snapshot stays open for the reads that wait for a thread',
      where: 'src/server/flow/scheduling/engine-threads.ts',
      find: 'calls.idle().then(() => frozen.close())',
      put: 'frozen.close()',
      caughtBy: { tests: ['test/server/flow/scheduling/engine-threads.test.ts'] },
    },
    {
      name: 'small-write-overtakes-its-key',
      rule: 'a small write overtakes no large one of its connection or its key',
      where: 'src/server/store/replica/limits/large-commands.ts',
      find: 'this.names.has(name)',
      put: "name === ''",
      caughtBy: LARGE,
    },
    {
      name: 'resolve-overtakes-large-command',
      rule: 'a command overtakes no large one of its operation',
      where: 'src/server/store/replica/limits/large-commands.ts',
      find: ' && !waiting.operations.has(name)',
      put: '',
      caughtBy: LARGE,
    },
    {
      name: 'queued-prepare-expires',
      rule: 'a large prepare stays in the queue while its coordinator asks for the vote',
      where: 'src/server/store/replica/limits/large-commands.ts',
      find: "if (call.command.kind !== 'prepare') return",
      put: 'return',
      caughtBy: LARGE,
    },
    {
      name: 'resolve-overtakes-deferred-command',
      rule: 'a resolve is not proposed while apply may defer a command of its operation',
      where: 'src/server/store/replica/proposals.ts',
      find: 'if (early?.has(call) === true) continue',
      put: '',
      caughtBy: DEFERRED,
    },
    {
      name: 'small-command-waits-for-large-edits',
      rule: 'the leader does not hold back a command on small values with the deferred ones',
      where: 'src/server/store/replica/proposals.ts',
      find: '!this.replica.machine.seemsSmall(call.command)',
      put: 'mayBeDeferred(call.command)',
      caughtBy: DEFERRED,
    },
  ],
}
