import type { MutantGroup } from '../mutant.ts'

const SUCCESSORS = { tests: ['test/cluster/membership/successors.test.ts'] }
const BRAKE = { tests: ['test/cluster/placement/brake.test.ts'] }

export const REBALANCING: MutantGroup = {
  title: 'Replacing nodes and pausing moves',
  mutants: [
    {
      name: 'successor-ignored',
      rule: 'the replicas of a replaced node go only to its successor',
      where: 'src/placement/scheduler/schedule-fix.ts',
      find: 'if (moveToSuccessor(fix, descriptor, context)) return',
      put: 'void moveToSuccessor',
      caughtBy: SUCCESSORS,
    },
    {
      name: 'successor-holds-up-repair',
      rule: 'a repair does not wait for a successor',
      where: 'src/placement/scheduler/successor-target.ts',
      find: "reason === 'repair' ? undefined : obstacle",
      put: 'obstacle',
      caughtBy: SUCCESSORS,
    },
    {
      name: 'balancing-during-replacement',
      rule: 'nothing is balanced while a node is being replaced',
      where: 'src/placement/scheduler/placement-scheduler.ts',
      find: 'nodes.some(isBeingReplaced)',
      put: 'nodes.every(isBeingReplaced)',
      caughtBy: SUCCESSORS,
    },
    {
      name: 'successor-counts-as-growth',
      rule: 'a finished replacement causes no split',
      where: 'src/placement/scheduler/balance-scheduler.ts',
      find: '!successors.has(id)',
      put: 'successors.size > 0',
      caughtBy: SUCCESSORS,
    },
    {
      name: 'group-grows-in-replacement',
      rule: 'a replacement does not enlarge the placement group',
      where: 'src/placement/state/group-size.ts',
      find: '!mayGrow && voters <= THREE',
      put: '!mayGrow && voters < 0',
      caughtBy: SUCCESSORS,
    },
    {
      name: 'pause-stops-repairs',
      rule: 'repairs go on during a pause',
      where: 'src/placement/scheduler/pause.ts',
      find: "reason !== 'repair' && ",
      put: '',
      caughtBy: BRAKE,
    },
    {
      name: 'pause-spares-running-copies',
      rule: 'a pause stops the copies that are running',
      where: 'src/placement/scheduler/pause.ts',
      find: '&& isCopying(operator)',
      put: '&& !isCopying(operator)',
      caughtBy: BRAKE,
    },
    {
      name: 'copy-outlives-its-learner',
      rule: 'a snapshot transfer ends when its replica is removed',
      where: 'src/server/store/snapshot/sender.ts',
      find: '!raft.progress.has(to)',
      put: 'to < 0',
      caughtBy: BRAKE,
    },
    {
      name: 'stored-plan-ignored',
      rule: 'a new placement leader continues the splits of the stored plan',
      where: 'src/server/control/scheduling-loop.ts',
      find: 'storedPlan: machine.balancePlan',
      put: 'storedPlan: undefined',
      caughtBy: BRAKE,
    },
    {
      name: 'move-precedes-its-split',
      rule: 'a part of a shard moves only after it has been split off',
      where: 'src/placement/state/planned-splits.ts',
      find: '!splitting.has(shard)',
      put: 'splitting.get(shard) !== 0',
      caughtBy: { tests: ['test/placement/state/planned-splits.test.ts'] },
    },
  ],
}
