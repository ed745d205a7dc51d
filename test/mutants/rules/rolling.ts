/** Rolling restarts and host drains: which nodes may be absent at the same time. */
import type { MutantGroup } from '../mutant.ts'

const STOP_AND_START = { tests: ['test/deploy/stop-and-start.test.ts'] }
const ROLLING = { tests: ['test/deploy/rolling.test.ts'] }

export const ROLLING_GROUP: MutantGroup = {
  title: 'Operations on hosts',
  mutants: [
    {
      name: 'host-step-ignores-shard-quorum',
      rule: 'nodes that together hold half of a shard are not restarted together',
      where: 'src/deploy/rolling/decide.ts',
      find: 'view.shards.filter(({ voters }) => isLost(voters))',
      put: 'view.shards.filter(({ voters }) => voters.length < 3 && isLost(voters))',
      caughtBy: ROLLING,
    },
    {
      name: 'host-step-ignores-placement-quorum',
      rule: 'nodes that together hold half of the placement group are not restarted together',
      where: 'src/deploy/rolling/decide.ts',
      find: 'isLost(view.placementNodes) ?',
      put: 'isLost([]) ?',
      caughtBy: ROLLING,
    },
    {
      name: 'host-step-checked-only-before-eviction',
      rule: 'a step is checked again after its leaders have moved',
      where: 'src/deploy/rolling/restart.ts',
      find: 'meantime.\n      await this.awaitSafety(nodes)',
      put: 'meantime.',
      caughtBy: ROLLING,
    },
    {
      name: 'host-step-awaits-one-node',
      rule: 'the next host waits until all nodes of the last one have caught up',
      where: 'src/deploy/rolling/restart.ts',
      find: 'let pending = nodes\n',
      put: 'let pending = nodes.slice(0, 1)\n',
      caughtBy: ROLLING,
    },
    {
      name: 'rollback-after-finalization',
      rule: 'no node is restarted with a release that does not support the cluster version',
      where: 'src/deploy/plan/versions.ts',
      find: 'newest.number > build.newest',
      put: 'newest.number > build.newest + 1',
      caughtBy: { tests: ['test/deploy/versions.test.ts'] },
    },
    {
      name: 'rolling-upgrade-of-old-cluster',
      rule: 'a cluster that the new release would migrate gets no rolling upgrade',
      where: 'src/deploy/plan/versions.ts',
      find: 'newest.number < build.oldest &&',
      put: 'newest.number < build.oldest - 1 &&',
      caughtBy: STOP_AND_START,
    },
    {
      name: 'stop-all-starts-while-switching',
      rule: 'no node starts with the new release until every host has switched to it',
      where: 'src/deploy/rolling/hosts.ts',
      find: "NO_START: 'yes'",
      put: "NO_START: ''",
      caughtBy: STOP_AND_START,
    },
    {
      name: 'stop-all-ignores-running-nodes',
      rule: 'no node starts with the new release while one on an excluded host runs the old',
      where: 'src/cli/deploy/stop-and-start.ts',
      find: 'if (old.length === 0) return',
      put: 'if (old.length >= 0) return',
      caughtBy: STOP_AND_START,
    },
    {
      name: 'idle-leader-unreported',
      rule: 'placement learns of an idle leader that begins to serve after a migration',
      where: 'src/server/store/replica/kv-replica.ts',
      find: 'if (this.serving) this.environment.wake(this.shard)',
      put: '',
      caughtBy: STOP_AND_START,
    },
    {
      name: 'host-drain-counts-on-siblings',
      rule: 'the nodes of a drained host do not count as targets for each other',
      where: 'src/cli/kvctl/nodes/drain.ts',
      find: 'nodes.filter((other) => other !== node)',
      put: 'nodes.slice(0, 0)',
      caughtBy: { tests: ['test/cluster/membership/host-drain.test.ts'] },
    },
  ],
}
