/** Which failure-domain rule (domain-rule.ts) applies to a cluster, given its nodes and settings. */
import { DomainRule } from '../balance/domain-rule.ts'
import type { ClusterView } from '../map/cluster-view.ts'

export type RuleInput = Pick<ClusterView, 'nodes' | 'settings'>

/** The rule against which violations are reported, even if an administrator allows them. */
export function clusterRule(view: RuleInput, replicas: number): DomainRule | undefined {
  const nodes = view.nodes().filter(({ intent }) => intent !== 'removed')
  return DomainRule.of(nodes, replicas)
}

/** The rule that placement must obey; undefined = it only prefers distinct domains. */
export function enforcedRule(view: RuleInput, replicas: number): DomainRule | undefined {
  return view.settings.allowSharedDomains === 1 ? undefined : clusterRule(view, replicas)
}
