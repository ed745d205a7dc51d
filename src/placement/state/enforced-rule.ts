/**
 * Which failure-domain rule (domain-rule.ts) applies to a cluster, given its nodes and settings.
 */
import { hasRule } from './version-rules.ts'
import { DomainRule } from '../balance/domain-rule.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import type { NodeRecord } from './nodes.ts'

export type RuleInput = Pick<ClusterView, 'nodes' | 'settings' | 'clusterVersion'>

/**
 * The rules last computed for a view, by replication factor. Apply needs one for every operator.
 */
const CACHE = new WeakMap<RuleInput, CachedRules>()

interface CachedRules {
  readonly nodes: readonly NodeRecord[]
  readonly rules: Map<number, DomainRule | undefined>
}

/** The rule against which violations are reported, even if an administrator allows them. */
export function clusterRule(view: RuleInput, replicas: number): DomainRule | undefined {
  const nodes = view.nodes().filter(({ intent }) => intent !== 'removed')
  let cached = CACHE.get(view)
  if (
    cached?.nodes.length !== nodes.length ||
    cached.nodes.some((node, at) => node !== nodes[at])
  ) {
    cached = { nodes, rules: new Map() }
    CACHE.set(view, cached)
  }
  if (!cached.rules.has(replicas)) cached.rules.set(replicas, DomainRule.of(nodes, replicas))
  return cached.rules.get(replicas)
}

export function allowsSharing({ settings, clusterVersion }: RuleInput): boolean {
  return settings.allowSharedDomains === 1 || !hasRule(clusterVersion, 'enforcesDomains')
}

/** The rule that placement must obey; undefined = it only prefers distinct domains. */
export function enforcedRule(view: RuleInput, replicas: number): DomainRule | undefined {
  return allowsSharing(view) ? undefined : clusterRule(view, replicas)
}
