import type { MutantGroup } from '../mutant.ts'

const SCHEDULER = { tests: ['test/server/common/scheduling/work-scheduler.test.ts'] }
const LARGE = { tests: ['test/cluster/requests/large-commands.test.ts'] }

export const SCHEDULING: MutantGroup = {
  title: 'Scheduling',
  mutants: [
    {
      name: 'raft-starves-waiting-work',
      rule: 'every class of work keeps a share while Raft runs in every turn',
      where: 'src/server/common/scheduling/work-scheduler.ts',
      find: 'this.skippedTurns++',
      put: 'this.skippedTurns = 0',
      caughtBy: SCHEDULER,
    },
    {
      name: 'connections-starve-callers',
      rule: 'a connection with many callers is not starved by many connections',
      where: 'src/server/common/scheduling/fair-queue.ts',
      find: 'this.long.add(backlog)',
      put: 'this.long.clear()',
      caughtBy: SCHEDULER,
    },
    {
      name: 'snapshot-closed-before-reads',
      rule: 'an engine snapshot stays open for the reads that wait for a thread',
      where: 'src/server/common/scheduling/engine-threads.ts',
      find: 'reader.idle().then(() => frozen.close())',
      put: 'frozen.close()',
      caughtBy: { tests: ['test/server/common/scheduling/engine-threads.test.ts'] },
    },
    {
      name: 'small-write-overtakes-its-key',
      rule: 'a small write overtakes no large one of its connection or its key',
      where: 'src/server/store/replica/large-commands.ts',
      find: 'this.names.has(name)',
      put: "name === ''",
      caughtBy: LARGE,
    },
  ],
}
