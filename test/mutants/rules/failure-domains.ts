/** The failure-domain rule, and changes of the replication factor. */
import type { MutantGroup } from '../mutant.ts'

const caughtBy = { tests: ['test/placement/scheduler/failure-domains.test.ts'] }

export const FAILURE_DOMAINS: MutantGroup = {
  title: 'Failure domains and the replication factor',
  mutants: [
    {
      name: 'outage-relaxes-domains',
      rule: 'nodes that are down still count for the limits of failure domains',
      where: 'src/placement/state/enforced-rule.ts',
      find: "({ intent }) => intent !== 'removed'",
      put: "({ liveness }) => liveness !== 'down'",
      caughtBy,
    },
    {
      name: 'repair-shares-host',
      rule: 'two voters of a shard share a host only if an administrator allows it',
      where: 'src/placement/state/enforced-rule.ts',
      find: 'settings.allowSharedDomains === 1',
      put: 'settings.allowSharedDomains >= 0',
      caughtBy: { ...caughtBy, sim: { rare: true, faults: ['host-down'], nodes: 5, seconds: 15 } },
    },
    {
      name: 'sharing-operator-accepted',
      rule: 'placement rejects an operator that violates the failure-domain rule',
      where: 'src/placement/commands/apply-shards.ts',
      find: "if (request.kind !== 'replace' || request.add === 0) return undefined",
      put: "if (request.kind !== 'replace' || request.add >= 0) return undefined",
      caughtBy,
    },
    {
      name: 'sharing-operator-continues',
      rule: 'a running operator that violates the failure-domain rule is canceled',
      where: 'src/placement/scheduler/cancellation.ts',
      find: 'const shared = add === 0 ?',
      put: 'const shared = add >= 0 ?',
      caughtBy,
    },
    {
      name: 'surplus-empties-zone',
      rule: 'a lower replication factor never removes the only replica in a failure domain that it needs',
      where: 'src/placement/scheduler/replica-checker.ts',
      find: 'hosts.rule?.canSpare(nodes, node) !== false',
      put: 'nodes.includes(node)',
      caughtBy,
    },
    {
      name: 'stale-replication-factor-applied',
      rule: 'the replication factor changes only from the value for which the request was checked',
      where: 'src/placement/commands/apply-replicas.ts',
      find: 'cluster.replicas !== from',
      put: 'cluster.replicas < 0',
      caughtBy,
    },
  ],
}
