/**
 * This node's part in the unsafe recovery of a shard that has permanently lost its quorum. As soon
 * as the map declares the shard lost, its local replica retires from Raft. The survivor that
 * placement chose applies its whole log, committed or not. Placement then assigns the tokens to a
 * replacement shard, which starts on that node from the survivor's state. The other replicas are
 * retained until the replacement serves, and are then destroyed.
 */
import { timestamp, type NodeId, type ShardId, type Timestamp } from '../../../base/ids.ts'
import type { HybridClock } from '../../../base/hybrid-clock.ts'
import type { Survivor, UndecidedTransaction } from '../../../net/peer/survivor-codec.ts'
import type { PlacementCommand } from '../../../placement/commands/command.ts'
import type { LostShard } from '../../../placement/state/lost-shards.ts'
import type { MapDelta } from '../../../placement/map/cluster-view.ts'
import { isJointMembership, rangeContains, type Descriptor } from '../../../shard/descriptor.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import type { ClusterState } from '../../common/cluster/cluster-state.ts'
import type { KvReplica } from '../replica/kv-replica.ts'

/** Number of keys listed per undecided transaction: enough to recognize it. */
const KEYS_SHOWN = 8

export interface LostShardsOptions {
  readonly self: NodeId
  readonly clock: HybridClock
  readonly cluster: Pick<ClusterState, 'view'>
  readonly replica: (shard: ShardId) => KvReplica | undefined
  /** Tells the driver that the replica's Raft core has work. */
  readonly touch: (shard: ShardId) => void
  readonly propose: (command: PlacementCommand) => Promise<unknown>
  /**
   * Creates the replacement shard from the replica's state. Returns false if the caller must retry
   * later.
   */
  readonly createReplacement: (
    replica: KvReplica,
    replacement: Descriptor,
    at: Timestamp,
  ) => boolean
  /** Destroys the replica. Returns false if the caller must retry later. */
  readonly remove: (replica: KvReplica) => boolean
}

export class LostShards {
  private readonly options: LostShardsOptions
  /** Shards with a `replace-lost-shard` command in flight. */
  private readonly reporting = new Set<ShardId>()
  /** Replicas whose replacement shard is being created. */
  private readonly replacing = new Set<KvReplica>()

  constructor(options: LostShardsOptions) {
    this.options = options
  }

  mapChanged({ lostShards }: MapDelta): void {
    if (lostShards !== undefined) this.tick()
  }

  /** Call once a second. */
  tick(): void {
    for (const lost of this.options.cluster.view.lostShards) {
      const replica = this.options.replica(lost.shard)
      if (replica !== undefined && !this.replacing.has(replica)) this.advance(lost, replica)
    }
  }

  private advance(lost: LostShard, replica: KvReplica): void {
    const { self, cluster, touch, createReplacement, remove } = this.options
    const { raft, shard } = replica
    if (!raft.isRetired) {
      raft.retire()
      touch(shard)
    }
    const replacement = cluster.view.shards.byShard(lost.heir)
    if (lost.node === self && lost.replica === replica.id) {
      if (!lost.isReplaced) this.applyLogAndReport(replica)
      else if (replacement !== undefined && createReplacement(replica, replacement, lost.at))
        this.replacing.add(replica)
    } else if (lost.isReplaced && (replacement === undefined || replacement.epoch.config > 1))
      remove(replica)
  }

  /** Makes the replica apply its whole log, and then reports that to placement. */
  private applyLogAndReport(replica: KvReplica): void {
    const { clock, touch, propose } = this.options
    const { raft, shard, machine } = replica
    if (replica.appliedIndex < raft.lastIndex) {
      raft.commitAll()
      touch(shard)
      return
    }
    if (this.reporting.has(shard)) return
    this.reporting.add(shard)
    const { lastTimestamp, maxCommitTimestamp, readBound, descriptor } = machine
    clock.merge(timestamp(Math.max(lastTimestamp, maxCommitTimestamp, readBound)))
    void propose({
      kind: 'replace-lost-shard',
      at: clock.now(),
      shard,
      replica: replica.id,
      rangeEpoch: descriptor.epoch.range,
    })
      .catch(() => undefined)
      .finally(() => this.reporting.delete(shard))
  }
}

/**
 * Describes the replica's state, for an administrator who decides whether to declare its shard
 * lost.
 */
export function survivorOf(survivor: KvReplica): Survivor {
  const { raft, id, machine, environment } = survivor
  const { closedUpTo: completeUpTo, appliedIndex: applied, descriptor } = machine
  const { lastTerm, lastIndex, commit: committed } = raft
  const log = { lastTerm, lastIndex, committed, applied }
  const isJoint = isJointMembership(descriptor)
  const undecided = survivor.serving ? undecidedIn(machine) : []
  return { node: environment.self, replica: id, ...log, isJoint, completeUpTo, undecided }
}

function undecidedIn(machine: ShardMachine): UndecidedTransaction[] {
  const { shard, descriptor } = machine
  return [...machine.preparedRecords()]
    .filter(({ inherited }) => inherited === true)
    .map(({ id, prepareTimestamp, participants, intents }) => ({
      shard,
      id,
      preparedAt: prepareTimestamp,
      token: participants.find((participant) => rangeContains(descriptor.range, participant.token))!
        .token,
      keys: intents.slice(0, KEYS_SHOWN).map(({ key }) => key),
      keyCount: intents.length,
    }))
}
