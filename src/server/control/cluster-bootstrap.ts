/**
 * Drives cluster bootstrap on the placement leader. It proposes the bootstrap command, waits until
 * all initial members have registered and the cluster version is raised, and then creates the
 * initial shards. Each step is triggered by events instead of waiting for the next tick, to keep
 * startup fast.
 */
import type { HybridClock } from '../../base/hybrid-clock.ts'
import { nodeId } from '../../base/ids.ts'
import { OLDEST_SERVED } from '../../base/release.ts'
import { severalShardsEach } from '../../config/initial-shards.ts'
import { fewestShards, ringShares } from '../../placement/balance/shard-count.ts'
import { enforcedRule } from '../../placement/state/enforced-rule.ts'
import { mayHoldReplicas } from '../../placement/state/nodes.ts'
import type { PlacementCommand } from '../../placement/commands/command.ts'
import { scatterBound } from '../../placement/state/scatter-width.ts'
import type { NodeLog } from '../../base/node-log.ts'
import type { BootstrapConfig } from '../../storage/data-directory.ts'
import type { PlacementReplica } from '../store/placement/placement-replica.ts'

/** After this long, the wait for an initial member is logged. */
const WARN_AFTER_MICROS = 10_000_000

export interface ClusterBootstrapOptions extends BootstrapConfig {
  readonly clock: HybridClock
  readonly clusterId: string
  readonly version: string
  /** Whether the cluster version has been determined, so that the initial shards may be created. */
  readonly mayCreateShards: (replica: PlacementReplica) => boolean
  /** Whether a higher cluster version has been proposed but not applied yet. */
  readonly isRaisingVersion: () => boolean
  readonly log: NodeLog
}

/** The default of `initialShards`, unless the members' labels or capacities make them unequal. */
export function shardsOfEqualMembers({
  members,
  replicas,
}: Pick<BootstrapConfig, 'members' | 'replicas'>): number {
  if (members.length <= replicas) return 1
  const nodes = members.map(({ node }) => ({ id: nodeId(node), labels: {}, capacity: 1 }))
  return fewestShards(ringShares(nodes, replicas, undefined))
}

export class ClusterBootstrap {
  private readonly options: ClusterBootstrapOptions
  private isProposing = false
  private hasWarned = false

  constructor(options: ClusterBootstrapOptions) {
    this.options = options
  }

  /**
   * Takes the next step if possible. Call on the placement leader whenever the state may have
   * changed.
   */
  advance(replica: PlacementReplica): void {
    if (this.isProposing || !replica.serving) return
    const command = this.nextCommand(replica)
    if (command === undefined) return
    const { log } = this.options
    const what = command.kind
    const step = what === 'bootstrap' ? 'cluster bootstrap' : 'creation of the initial shards'
    this.isProposing = true
    void replica.propose(command).then((reply) => {
      this.isProposing = false
      if (reply?.kind === 'error') log('warn', `${step} was rejected: ${reply.message}`, { what })
      else if (reply !== undefined) log('info', `${step} completed`, { what })
    })
  }

  private nextCommand(replica: PlacementReplica): PlacementCommand | undefined {
    const { cluster, view } = replica.machine
    if (cluster === undefined) return this.bootstrapCommand()
    if (view.shards.size > 0) return undefined
    const registered = view.nodes().filter(({ identity }) => identity !== '')
    const { members, initialShards, mayCreateShards } = this.options
    const isReady = registered.length >= members.length && mayCreateShards(replica)
    if (!isReady) {
      this.warnOfWait(cluster.createdAt)
      return undefined
    }
    // Another count in the log is one that an earlier leader was given.
    const isDefault =
      initialShards === undefined && cluster.initialShards === severalShardsEach(members.length)
    const needsCopysets = scatterBound(view, view.nodes().length, cluster.replicas) > 0
    if (view.clusterVersion.number < OLDEST_SERVED) {
      // The other two commands pass their gates only once the raise has been applied.
      const mustWait = (isDefault || needsCopysets) && this.options.isRaisingVersion()
      return mustWait ? undefined : { kind: 'create-initial-shards' }
    }
    if (isDefault) {
      const holders = view.nodes().filter((node) => mayHoldReplicas(node))
      const shares = ringShares(holders, cluster.replicas, enforcedRule(view, cluster.replicas))
      return { kind: 'create-fewest-shards', shards: fewestShards(shares) }
    }
    return { kind: needsCopysets ? 'create-initial-copysets' : 'create-initial-shards' }
  }

  private warnOfWait(createdAt: number): void {
    const { clock, log } = this.options
    if (this.hasWarned || clock.peek() - createdAt < WARN_AFTER_MICROS) return
    this.hasWarned = true
    log('warn', 'the initial shards are created once all initial members are running', {})
  }

  private bootstrapCommand(): PlacementCommand {
    const { clock, clusterId, members, replicas, initialShards, version } = this.options
    return {
      kind: 'bootstrap',
      at: clock.now(),
      clusterId,
      replicas,
      // The command needs a count. This one stands for the default.
      initialShards: initialShards ?? severalShardsEach(members.length),
      settings: {},
      members: members.map(({ node, address }) => ({
        id: nodeId(node),
        addresses: { rpc: address, http: '' },
        labels: {},
        capacity: 1,
        version,
      })),
    }
  }
}
