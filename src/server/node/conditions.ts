/** The conditions under which replicas work on this node, as its parts know them. */
import type { NodeId } from '../../base/ids.ts'
import type { SuspendDetector } from '../../base/suspend-detector.ts'
import type { Config } from '../../config/config.ts'
import type { ClusterState } from '../cluster/cluster-state.ts'
import type { ShardSettings } from '../cluster/shard-settings.ts'
import type { PeerStandings } from '../multiraft/peer-standings.ts'
import type { Conditions } from '../replica/conditions.ts'
import type { DiskRoom } from '../replica/disk-room.ts'
import type { AgreedClock } from './agreed-clock.ts'

/**
 * Longest wait for other nodes to confirm the time after a possible suspend. A shard must stay
 * available when its own majority is there and that of all nodes is not.
 */
const TIME_WAIT_MS = 2_000

export interface NodeConditionsOptions {
  readonly self: NodeId
  readonly config: Pick<Config, 'outcomesMax'>
  readonly cluster: Pick<ClusterState, 'shardSettings'>
  readonly time: Pick<AgreedClock, 'known' | 'guessed' | 'monotonicMs' | 'possibleLagMicros'>
  readonly suspends: SuspendDetector
  /** `MapTrust.isInDoubt`. */
  readonly isMapInDoubt: () => boolean
  readonly room: DiskRoom
  readonly standings: PeerStandings
  readonly replicaCount: () => number
  readonly lives: (node: NodeId) => boolean
  readonly mayLead: (node: NodeId) => boolean
}

export class NodeConditions implements Conditions {
  private readonly options: NodeConditionsOptions
  /** The last step of the wall clock after which leaders may go on. */
  private checkedStepMs = -Infinity

  constructor(options: NodeConditionsOptions) {
    this.options = options
  }

  get settings(): ShardSettings {
    return this.options.cluster.shardSettings
  }

  get isTimeKnown(): boolean {
    return this.options.time.known
  }

  get isTimeGuessed(): boolean {
    return this.options.time.guessed
  }

  get outcomeBytesMax(): number {
    return this.options.config.outcomesMax / this.options.replicaCount()
  }

  get isAnyDiskShort(): boolean {
    return this.options.room.isShort || !this.options.standings.areAllWell
  }

  get isDiskNearlyOut(): boolean {
    return this.options.room.isNearlyOut
  }

  clockStepMs(): number {
    return this.isResuming() ? Infinity : this.checkedStepMs
  }

  isResuming(): boolean {
    const { suspends, time, isMapInDoubt } = this.options
    const { lastStepMs } = suspends
    if (lastStepMs === this.checkedStepMs) return false
    const mayLag = time.possibleLagMicros() > 0
    if (isMapInDoubt() || (mayLag && time.monotonicMs() < lastStepMs + TIME_WAIT_MS)) return true
    this.checkedStepMs = lastStepMs
    return false
  }

  isDiskShort(node: NodeId): boolean {
    const { self, room, standings } = this.options
    return node === self ? room.isShort : standings.of(node).diskFull
  }

  lives(node: NodeId): boolean {
    return this.options.lives(node)
  }

  mayLead(node: NodeId): boolean {
    return this.options.mayLead(node)
  }
}
