/**
 * Implements `NodeConditions`, the node-wide state that replicas consult, on top of the subsystems.
 */
import type { NodeId } from '../../base/ids.ts'
import type { CoordinatorId } from '../../txn/types.ts'
import type { ShardSettings } from '../common/cluster/shard-settings.ts'
import type { NodeContext } from '../common/context/node-context.ts'
import type { Tolerated } from '../common/peers/peer-health.ts'
import type { Peers } from '../common/peers/peers.ts'
import type { NodeConditions } from '../store/replica/node-conditions.ts'
import { OutcomeBudget, type OutcomeBudgetOptions } from '../store/replica/limits/outcome-budget.ts'
import type { Pipelining } from '../store/replica/pipelining.ts'
import type { LeaderFitness } from './leader-fitness.ts'

/**
 * Longest wait for other nodes to confirm the time after a possible suspend. It is bounded because
 * a shard that has its quorum must stay available even if most nodes of the cluster are down.
 */
const TIME_WAIT_MS = 2_000

export interface ConditionSources {
  readonly peers: Pick<
    Peers,
    'time' | 'suspends' | 'heartbeats' | 'healthOf' | 'isLive' | 'isReachable' | 'addressBook'
  >
  readonly fitness: Pick<LeaderFitness, 'diskSpace' | 'mayLead'>
  /** Whether the cached cluster map may be stale after a suspend of the machine. */
  readonly isMapInDoubt: () => boolean
  readonly store: OutcomeBudgetOptions['store']
  readonly pipelining: Pipelining
}

export class SubsystemConditions implements NodeConditions {
  readonly pipelining: Pipelining
  readonly outcomes: OutcomeBudget
  private readonly context: NodeContext
  private readonly sources: ConditionSources
  /** Monotonic time of the last wall clock step after which leaders were allowed to continue. */
  private checkedStepMs = -Infinity

  constructor(context: NodeContext, sources: ConditionSources) {
    this.context = context
    this.sources = sources
    this.pipelining = sources.pipelining
    const { config, clock } = context
    this.outcomes = new OutcomeBudget({ bytesMax: config.outcomesMax, clock, store: sources.store })
  }

  get settings(): ShardSettings {
    return this.context.cluster.shardSettings
  }

  get isTimeKnown(): boolean {
    return this.sources.peers.time.known
  }

  get isTimeGuessed(): boolean {
    return this.sources.peers.time.guessed
  }

  get latestTimeMicros(): number {
    return this.sources.peers.time.latestMicros()
  }

  /** A cheap pre-check for `isDiskShort`. */
  get isAnyDiskShort(): boolean {
    const { fitness, peers } = this.sources
    return fitness.diskSpace.isShort || peers.heartbeats.health.isAnyDiskFull
  }

  get isDiskNearlyOut(): boolean {
    return this.sources.fitness.diskSpace.isNearlyOut
  }

  clockStepMs(): number {
    return this.isResuming() ? Infinity : this.checkedStepMs
  }

  isResuming(): boolean {
    const { peers, isMapInDoubt } = this.sources
    const { suspends, time } = peers
    const { lastStepMs } = suspends
    if (lastStepMs === this.checkedStepMs) return false
    const mayLag = time.possibleLagMicros() > 0
    if (isMapInDoubt() || (mayLag && time.monotonicMs() < lastStepMs + TIME_WAIT_MS)) return true
    this.checkedStepMs = lastStepMs
    return false
  }

  isDiskShort(node: NodeId): boolean {
    const { fitness, peers } = this.sources
    if (node === this.context.self) return fitness.diskSpace.isShort
    return peers.healthOf(node).diskFull
  }

  isLive(node: NodeId): boolean {
    return this.sources.peers.isLive(node)
  }

  isDown({ node, bootCounter }: CoordinatorId): boolean {
    const { peers } = this.sources
    if (peers.addressBook.bootCounterOf(node) > bootCounter) return true
    if (node === this.context.self) return false
    peers.heartbeats.monitor(node)
    return !peers.isLive(node) || !peers.isReachable(node)
  }

  mayLead(node: NodeId, tolerated?: Tolerated): boolean {
    return this.sources.fitness.mayLead(node, tolerated)
  }
}
