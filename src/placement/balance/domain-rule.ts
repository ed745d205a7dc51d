/**
 * The failure-domain rule: the most replicas of one shard that placement may put in one domain.
 *
 * - A host has at most one.
 * - A zone or rack has the fewest that still allow full replication on distinct hosts: one with
 *   three replicas in three zones, two with three replicas in two zones.
 * - A node that lacks a label is not known to share that domain with any other, so it counts as a
 *   domain of its own, together with the nodes of its rack or host. It never lowers the limit for
 *   labeled nodes, or every shard would depend on it.
 *
 * The limits come from every node that has not been removed, so neither an outage nor a drain
 * relaxes them. Domains are nested, which makes the valid replica sets a matroid: adding any
 * permitted node, one at a time, reaches a largest valid set.
 */
import type { NodeId } from '../../base/ids.ts'

/** The labels that define failure domains, widest first. Other labels do not affect placement. */
export const FAILURE_DOMAIN_LABELS: readonly string[] = ['zone', 'rack', 'host']

export interface LabeledNode {
  readonly id: NodeId
  readonly labels: Readonly<Record<string, string>>
}

/** The domains that one label defines. */
export interface DomainLevel {
  readonly label: string
  /** Maximum replicas of one shard per domain. */
  limit: number
  /** The number of each node's domain. */
  readonly domains: ReadonlyMap<NodeId, number>
  /** The nodes that have the label. */
  readonly labeled: readonly NodeId[]
}

export class DomainRule {
  /** The levels in use, widest first. */
  readonly levels: readonly Readonly<DomainLevel>[]
  /** The replicas that a shard can have: the replication factor, or one per host if fewer. */
  readonly capacity: number
  /** The replication factor. */
  readonly wanted: number

  /** The rule for these nodes; undefined if they have no domain labels, or are all on one host. */
  static of(nodes: readonly LabeledNode[], replicas: number): DomainRule | undefined {
    const used = FAILURE_DOMAIN_LABELS.filter((name) => nodes.some(({ labels }) => name in labels))
    const levels = used.map((_, at) => levelOf(nodes, used, at))
    const narrowest = levels.at(-1)
    if (narrowest === undefined) return undefined
    if (narrowest.label === 'host' && new Set(narrowest.domains.values()).size === 1) {
      return undefined
    }
    return new DomainRule(
      nodes.map(({ id }) => id),
      levels,
      replicas,
    )
  }

  private constructor(nodes: readonly NodeId[], levels: readonly DomainLevel[], replicas: number) {
    this.levels = levels
    this.wanted = replicas
    this.capacity = this.spread(nodes)
    for (const level of levels) {
      const ofLabeled = this.spread(level.labeled)
      level.limit = 1
      while (this.spread(nodes) < this.capacity || this.spread(level.labeled) < ofLabeled) {
        level.limit++
      }
    }
  }

  /**
   * The widest level at which the other nodes of `members` already fill the domain of `node`;
   * undefined if the rule permits a replica there.
   */
  conflict(members: readonly NodeId[], node: NodeId): Readonly<DomainLevel> | undefined {
    return this.levels.find((level) => countBeside(level, members, node) >= level.limit)
  }

  /** The narrowest level at which replicas on these nodes violate the rule; undefined if none. */
  violation(members: readonly NodeId[]): Readonly<DomainLevel> | undefined {
    return this.levels.findLast((level) =>
      members.some((node) => countBeside(level, members, node) >= level.limit),
    )
  }

  /** The most replicas of one shard that these nodes can hold within the rule. */
  spread(nodes: readonly NodeId[]): number {
    const chosen: NodeId[] = []
    for (const node of nodes) {
      if (chosen.length === this.wanted) break
      if (this.conflict(chosen, node) === undefined) chosen.push(node)
    }
    return chosen.length
  }

  /** Whether the members are spread as widely without the one on `node`. */
  canSpare(members: readonly NodeId[], node: NodeId): boolean {
    return this.spread(members.filter((other) => other !== node)) === this.spread(members)
  }
}

/**
 * The nodes that could receive a replica, counted by domain. During the outage of a zone every
 * shard waits, so finding that a shard has no target must not take a pass over all nodes.
 */
export class DomainRoom {
  private readonly rule: DomainRule
  private readonly nodes: ReadonlySet<NodeId>
  /** By level: the number of nodes in each domain. */
  private readonly sizes: readonly (readonly number[])[]

  constructor(rule: DomainRule, nodes: readonly NodeId[]) {
    this.rule = rule
    this.nodes = new Set(nodes)
    this.sizes = rule.levels.map(({ domains }) => {
      const sizes = Array.from(domains, () => 0)
      for (const node of nodes) sizes[domains.get(node)!]!++
      return sizes
    })
  }

  /**
   * The label, such as `host`, that forbids every free node for a replica beside those on
   * `members`. Undefined if some node is permitted, or if none is free anyway.
   */
  blockingLabel(members: readonly NodeId[]): string | undefined {
    const { levels } = this.rule
    let taken = 0
    let forbidden = 0
    let widest = levels.length
    for (const [position, node] of members.entries()) {
      const isCandidate = this.nodes.has(node)
      if (isCandidate) taken++
      const at = levels.findIndex((level) => countBeside(level, members, node) + 1 >= level.limit)
      const domains = levels[at]?.domains
      const domain = domains?.get(node)
      if (domain === undefined) {
        if (isCandidate) forbidden++
      } else if (members.findIndex((other) => domains!.get(other) === domain) === position) {
        forbidden += this.sizes[at]![domain]!
        widest = Math.min(widest, at)
      }
    }
    const { size } = this.nodes
    return forbidden === size && taken < size ? levels[widest]?.label : undefined
  }
}

/** The number of `members`, other than `node`, in its domain. A removed node has no domain. */
function countBeside({ domains }: DomainLevel, members: readonly NodeId[], node: NodeId): number {
  const domain = domains.get(node)
  if (domain === undefined) return 0
  let count = 0
  for (const other of members) if (other !== node && domains.get(other) === domain) count++
  return count
}

/** @param used the labels in use, widest first; the level is that of `used[at]` */
function levelOf(nodes: readonly LabeledNode[], used: readonly string[], at: number): DomainLevel {
  const label = used[at]!
  const numbers = new Map<string, number>()
  const domains = new Map<NodeId, number>()
  for (const { id, labels } of nodes) {
    const known = used.findIndex((each, level) => level >= at && each in labels)
    const path = used.slice(0, known + 1).map((each) => labels[each] ?? '')
    const name = known < 0 ? `${id}` : JSON.stringify(path)
    if (!numbers.has(name)) numbers.set(name, numbers.size)
    domains.set(id, numbers.get(name)!)
  }
  const labeled = nodes.filter(({ labels }) => label in labels).map(({ id }) => id)
  return { label, limit: label === 'host' ? 1 : Infinity, domains, labeled }
}
