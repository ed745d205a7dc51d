/**
 * Failure domains are sets of nodes that can fail together. Nodes carry labels (`zone`, `rack`,
 * `host`), and nodes whose labels are equal down to some level share a domain of that level. This
 * module computes two constraints from them:
 *
 * - **Limits.** At most `limit` replicas of a shard may be in one domain of a level. `limit` is the
 *   smallest number that still allows full replication: 1 if there are at least as many domains as
 *   replicas, 2 for three replicas in two zones, and unlimited if no node has the label. Where the
 *   failure-domain rule is enforced (domain-rule.ts), its limits apply instead.
 * - **Targets.** The number of replicas that each node should hold: proportional to capacity, as
 *   far as the limits allow. With equal domains that is the mean. With unequal ones (three zones,
 *   one of them a single node) the limits take precedence and the targets differ accordingly, so
 *   that balancing never pursues an impossible distribution.
 *
 * Nodes without a `host` label may still show by their addresses that they share a *machine*. The
 * machines are then one more level, the narrowest. It is only a preference, so its limit is the
 * smallest that costs no replica.
 */
import { hostOfAddress } from '../../base/address.ts'
import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import { addTo } from '../../base/maps.ts'
import { FAILURE_DOMAIN_LABELS, type DomainRule } from './domain-rule.ts'

/** The attributes of a node that determine replica placement. */
export interface PlacementNode {
  readonly id: NodeId
  readonly labels: Readonly<Record<string, string>>
  /** Relative weight, > 0; 1 is an ordinary node. */
  readonly capacity: number
  /** Absent = the node's machine is unknown. */
  readonly addresses?: { readonly rpc: string }
}

/** The failure domains of a list of nodes. Methods refer to a node by its index in that list. */
export class FailureDomains {
  /** Maximum replicas of one shard per domain, by level, widest first. */
  readonly limits: number[]
  /** The number of levels that labels define. A further one is that of the machines. */
  readonly labeledLevels: number
  /** By level: the domain number of each node. */
  private readonly domains: Int32Array[]
  private readonly capacities: readonly number[]
  /**
   * By node: the level from which the rule gives it domains of its own, for lack of labels. Its
   * machine is then wider than those. Empty without a rule, or without a level of machines.
   */
  private unlabeledFrom: readonly number[] = []

  /** @param replicas the replication factor; with fewer nodes, each node holds one replica */
  constructor(nodes: readonly PlacementNode[], replicas: number, rule?: DomainRule) {
    this.capacities = nodes.map(({ capacity }) => capacity)
    if (rule !== undefined) {
      const { levels } = rule
      this.domains = levels.map(({ domains }) =>
        Int32Array.from(nodes, ({ id }) => domains.get(id)!),
      )
      this.limits = levels.map(({ limit }) => limit)
    } else {
      const used = FAILURE_DOMAIN_LABELS.filter((label) =>
        nodes.some(({ labels }) => label in labels),
      )
      this.domains = used.map((_, level) =>
        domainNumbers(nodes, (node) => pathOf(node, used.slice(0, level + 1))),
      )
      const wanted = Math.min(replicas, nodes.length)
      this.limits = this.domains.map((numbers) => smallestLimit(numbers, wanted))
    }
    this.labeledLevels = this.limits.length
    this.addMachines(nodes, replicas, rule)
  }

  /**
   * Whether a shard with replicas on `members`, excluding the one at position `except`, may add one
   * on `candidate`.
   * @param levels number of levels to enforce, from the widest; fewer than all if they cannot all
   *   be satisfied
   */
  allows(
    members: readonly number[],
    except: number,
    candidate: number,
    levels = this.domains.length,
  ): boolean {
    for (let position = 0; position < members.length; position++) {
      if (position !== except && members[position] === candidate) return false
    }
    for (let level = 0; level < levels; level++) {
      const numbers = this.domains[level]!
      let free = this.limits[level]!
      for (let position = 0; position < members.length; position++) {
        if (position === except) continue
        if (numbers[members[position]!] === numbers[candidate]) free--
      }
      if (free <= 0) return false
    }
    return true
  }

  /** The number of the node's domain at a level. */
  domainOf(node: number, level: number): number {
    return this.domains[level]![node]!
  }

  /** All nodes, in an order in which those of each domain are adjacent. */
  inDomainOrder(): number[] {
    const differ = (a: number, b: number): number => {
      const level = this.domains.findIndex((_, at) => this.groupOf(a, at) !== this.groupOf(b, at))
      return level < 0 ? a - b : this.groupOf(a, level) - this.groupOf(b, level)
    }
    return Array.from(this.capacities.keys()).sort(differ)
  }

  /** Each node's target replica count for `shards` shards. Targets may be fractional. */
  targets(shards: number, replicas: number): Float64Array {
    const targets = new Float64Array(this.capacities.length)
    if (shards === 0) return targets
    const all = Array.from(targets, (_, node) => node)
    const total = Math.min(shards * replicas, this.maxReplicasIn(all, 0, shards))
    this.spread(all, 0, total, shards, targets)
    return targets
  }

  /** Adds the level of machines, if it restricts any placement. */
  private addMachines(nodes: readonly PlacementNode[], replicas: number, rule?: DomainRule): void {
    const hosts = nodes.map(
      ({ addresses }) => addresses && hostOfAddress(addresses.rpc).toLowerCase(),
    )
    if (new Set(hosts).size <= 1) return
    const machines = domainNumbers(nodes, (node, at) =>
      'host' in node.labels || hosts[at] === undefined
        ? [node.id]
        : [hosts[at], ...pathOf(node, FAILURE_DOMAIN_LABELS)],
    )
    if (new Set(machines).size === nodes.length) return
    const { domains, limits, labeledLevels: level } = this
    const all = [...nodes.keys()]
    const room = (members: readonly number[]): number =>
      Math.min(replicas, this.maxReplicasIn(members, 0, 1))
    const byMachine = new Map<number, number[]>()
    for (const node of all) addTo(byMachine, machines[node]!, node)
    const mostOnOne = Math.max(...[...byMachine.values()].map(room))
    const wanted = room(all)
    this.unlabeledFrom = nodes.map(({ labels }) =>
      rule ? rule.levels.findLastIndex(({ label }) => label in labels) + 1 : level,
    )
    domains.push(machines)
    for (limits[level] = 1; limits[level] < mostOnOne; limits[level]++)
      if (room(all) === wanted) return
    domains.pop()
    limits.pop()
    this.unlabeledFrom = []
  }

  private isUnlabeled(node: number, level: number): boolean {
    return level < this.labeledLevels && level >= (this.unlabeledFrom[node] ?? Infinity)
  }

  /** Like `domainOf`, but the nodes of a machine are together at every level. */
  private groupOf(node: number, level: number): number {
    return this.isUnlabeled(node, level)
      ? -1 - this.domainOf(node, this.labeledLevels)
      : this.domainOf(node, level)
  }

  private spread(
    nodes: readonly number[],
    level: number,
    total: number,
    shards: number,
    targets: Float64Array,
  ): void {
    const groups = this.groups(nodes, level)
    const shares = waterFill(
      total,
      groups.map((group) => group.reduce((sum, node) => sum + this.capacities[node]!, 0)),
      groups.map((group) => this.maxReplicasIn(group, level + 1, shards)),
    )
    groups.forEach((group, index) => {
      if (level >= this.domains.length) targets[group[0]!] = shares[index]!
      else this.spread(group, level + 1, shares[index]!, shards, targets)
    })
  }

  /**
   * The most replicas that a domain can hold within the limits. `level` is the level of its
   * subdomains.
   */
  private maxReplicasIn(nodes: readonly number[], level: number, shards: number): number {
    const limit =
      level === 0 || this.isUnlabeled(nodes[0]!, level - 1) ? Infinity : this.limits[level - 1]!
    if (level > this.domains.length) return shards
    const parts = this.groups(nodes, level)
    const capacity = parts.reduce(
      (sum, part) => sum + this.maxReplicasIn(part, level + 1, shards),
      0,
    )
    return Math.min(limit * shards, capacity)
  }

  /**
   * Partitions a domain into its subdomains of `level`, or into single nodes below the last level.
   */
  private groups(nodes: readonly number[], level: number): number[][] {
    if (level >= this.domains.length) return nodes.map((node) => [node])
    const groups = new Map<number, number[]>()
    for (const node of nodes) {
      addTo(groups, this.groupOf(node, level), node)
    }
    return [...groups.values()]
  }
}

function pathOf(node: PlacementNode, labels: readonly string[]): string[] {
  return labels.map((label) => node.labels[label] ?? '')
}

/** Nodes with equal names get the same number. */
function domainNumbers(
  nodes: readonly PlacementNode[],
  nameOf: (node: PlacementNode, index: number) => readonly unknown[],
): Int32Array {
  const numberOfPath = new Map<string, number>()
  return Int32Array.from(nodes, (node, index) => {
    const path = JSON.stringify(nameOf(node, index))
    const known = numberOfPath.get(path)
    if (known !== undefined) return known
    numberOfPath.set(path, numberOfPath.size)
    return numberOfPath.size - 1
  })
}

/** The smallest per-domain limit that still allows placing `wanted` replicas on distinct nodes. */
function smallestLimit(numbers: Int32Array, wanted: number): number {
  const sizes: number[] = []
  for (const number of numbers) sizes[number] = (sizes[number] ?? 0) + 1
  let limit = 1
  while (sizes.reduce((sum, size) => sum + Math.min(limit, size), 0) < wanted) limit++
  return limit
}

/**
 * Water-filling: divides `total` in proportion to `weights`, capping each share at its maximum and
 * redistributing the excess.
 */
function waterFill(
  total: number,
  weights: readonly number[],
  maxima: readonly number[],
): Float64Array {
  const shares = new Float64Array(weights.length)
  let open = weights.map((_, index) => index)
  let remaining = total
  while (open.length > 0) {
    const weight = open.reduce((sum, index) => sum + weights[index]!, 0)
    const full = open.filter((index) => (remaining * weights[index]!) / weight >= maxima[index]!)
    if (full.length === 0) {
      for (const index of open) shares[index] = (remaining * weights[index]!) / weight
      return shares
    }
    for (const index of full) shares[index] = maxima[index]!
    remaining -= full.reduce((sum, index) => sum + maxima[index]!, 0)
    open = open.filter((index) => !full.includes(index))
  }
  assert(
    remaining < 1e-6 * Math.max(1, total),
    () => `no capacity for ${remaining} of ${total} replicas`,
  )
  return shares
}
