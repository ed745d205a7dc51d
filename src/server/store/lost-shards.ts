/**
 * This node's part in the unsafe recovery of a shard that has permanently lost its quorum. As soon
 * as the map declares the shard lost, its local replica retires from Raft. The survivor that
 * placement chose applies its whole log, committed or not. Placement then assigns the tokens to a
 * replacement shard, which starts on that node from the survivor's state. The other replicas are
 * retained until the replacement serves, and are then destroyed.
 */
import type { NodeId, ShardId, Timestamp } from '../../base/ids.ts'
import type { HybridClock } from '../../base/hybrid-clock.ts'
import { timestamp } from '../../base/ids.ts'
import type { Survivor, UndecidedTransaction } from '../../net/peer/survivor-codec.ts'
import type { PlacementCommand } from '../../placement/command.ts'
import type { LostShard } from '../../placement/lost-shards.ts'
import type { MapDelta } from '../../placement/view.ts'
import { isJointMembership, rangeContains, type Descriptor } from '../../shard/descriptor.ts'
import type { ShardMachine } from '../../shard/machine.ts'
import type { ClusterState } from '../cluster/cluster-state.ts'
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
  readonly inherit: (replica: KvReplica, heir: Descriptor, at: Timestamp) => boolean
  /** Destroys the replica. Returns false if the caller must retry later. */
  readonly remove: (replica: KvReplica) => boolean
}

export class LostShards {
  private readonly options: LostShardsOptions
  /** Shards with a `replace-lost-shard` command in flight. */
  private readonly telling = new Set<ShardId>()
  /** Replicas whose replacement shard is being created. */
  private readonly inheriting = new Set<KvReplica>()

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
      if (replica !== undefined && !this.inheriting.has(replica)) this.look(lost, replica)
    }
  }

  private look(lost: LostShard, replica: KvReplica): void {
    const { self, cluster, touch, inherit, remove } = this.options
    const { node, shard } = replica
    if (!node.isRetired) {
      node.retire()
      touch(shard)
    }
    const heir = cluster.view.shards.byShard(lost.heir)
    if (lost.node === self && lost.replica === replica.replica) {
      if (!lost.isReplaced) this.finish(replica)
      else if (heir !== undefined && inherit(replica, heir, lost.at)) this.inheriting.add(replica)
    } else if (lost.isReplaced && (heir === undefined || heir.epoch.config > 1)) remove(replica)
  }

  /** Makes the replica apply its whole log, and then reports that to placement. */
  private finish(replica: KvReplica): void {
    const { clock, touch, propose } = this.options
    const { node, shard, machine } = replica
    if (replica.appliedIndex < node.lastIndex) {
      node.commitAll()
      touch(shard)
      return
    }
    if (this.telling.has(shard)) return
    this.telling.add(shard)
    const { lastTimestamp, maxCommitTimestamp, readBound, descriptor } = machine
    clock.merge(timestamp(Math.max(lastTimestamp, maxCommitTimestamp, readBound)))
    void propose({
      kind: 'replace-lost-shard',
      at: clock.now(),
      shard,
      replica: replica.replica,
      rangeEpoch: descriptor.epoch.range,
    })
      .catch(() => undefined)
      .finally(() => this.telling.delete(shard))
  }
}

/**
 * Describes the replica's state, for an administrator who decides whether to declare its shard
 * lost.
 */
export function survivorOf(survivor: KvReplica): Survivor {
  const { node, replica, machine, environment } = survivor
  const { closedUpTo: completeUpTo, appliedIndex: applied, descriptor } = machine
  const { lastTerm, lastIndex, commit: committed } = node
  const log = { lastTerm, lastIndex, committed, applied }
  const isJoint = isJointMembership(descriptor)
  const undecided = survivor.serving ? undecidedIn(machine) : []
  return { node: environment.self, replica, ...log, isJoint, completeUpTo, undecided }
}

function undecidedIn(machine: ShardMachine): UndecidedTransaction[] {
  const { shard, descriptor } = machine
  return [...machine.preparedRecords()]
    .filter(({ inherited }) => inherited === true)
    .map(({ id, prepareTimestamp, participants, intents }) => ({
      ...{ shard, id, preparedAt: prepareTimestamp },
      token: participants.find((one) => rangeContains(descriptor.range, one.token))!.token,
      keys: intents.slice(0, KEYS_SHOWN).map(({ key }) => key),
      keyCount: intents.length,
    }))
}
