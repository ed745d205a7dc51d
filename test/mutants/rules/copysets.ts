/** Copysets, the split size, and placement's part in moving large shards. */
import type { Mutant } from '../mutant.ts'

const SCHEDULER = { tests: ['test/placement/scheduler/large-clusters.test.ts'] }
const COPYSETS = { tests: ['test/placement/balance/copysets.test.ts'] }

export const COPYSET_MUTANTS: readonly Mutant[] = [
  {
    name: 'old-command-creates-copysets',
    rule: 'replaying create-initial-shards gives the shards that it gave in earlier releases',
    where: 'src/placement/machine.ts',
    find: 'state.cluster, initialPlacement)',
    put: 'state.cluster, initialCopysets)',
    caughtBy: { tests: ['test/placement/commands/initial-shards.test.ts'] },
  },
  {
    name: 'initial-shards-before-version',
    rule: 'a new cluster that needs copysets creates its shards only once its version has risen',
    where: 'src/server/control/cluster-bootstrap.ts',
    find: '(isDefault || needsCopysets)',
    put: 'isDefault',
    caughtBy: { tests: ['test/cluster/placement/copysets.test.ts'] },
  },
  {
    name: 'copysets-ignore-domains',
    rule: 'copysets obey the failure-domain rule',
    where: 'src/placement/balance/failure-domains.ts',
    find: 'this.capacities.keys()).sort(differ)',
    put: 'this.capacities.keys())',
    caughtBy: COPYSETS,
  },
  {
    name: 'incoming-replicas-take-no-space',
    rule: 'a move starts only if it fits beside the replicas that its target is receiving',
    where: 'src/placement/scheduler/target-selector.ts',
    find: 'this.hosts.freeBytes(node) - (this.incoming.get(node) ?? 0)',
    put: 'this.hosts.freeBytes(node)',
    caughtBy: SCHEDULER,
  },
  {
    name: 'flowing-transfer-times-out',
    rule: 'a move does not time out while its snapshot makes progress',
    where: 'src/server/control/transfer-progress.ts',
    find: 'progress.restarts <= RESTARTS_MAX',
    put: 'progress.restarts > RESTARTS_MAX',
    caughtBy: { tests: ['test/server/control/transfer-progress.test.ts'] },
  },
]
