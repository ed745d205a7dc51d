/**
 * Creates the local replica of the placement group (shard 0). It can start in these ways:
 *
 * - `restore`: it existed before the process started;
 * - `bootstrap`: the cluster is new, and this node is an initial member (membership/bootstrapper.ts
 *   decides when that is safe);
 * - `unknownReplica`: the group has added this node. The replica starts uninitialized, and gets its
 *   state from a snapshot that is sent inline in a Raft message;
 * - `install`: a snapshot replaces its state.
 *
 * It is destroyed like any other replica (replica-removal.ts).
 */
import { assert } from '../../../base/assert.ts'
import { nodeId, PLACEMENT_SHARD, type NodeId, type ReplicaId } from '../../../base/ids.ts'
import type { NodeConfig } from '../../../config/config.ts'
import type { RaftEnvelope } from '../../../net/peer/transport.ts'
import { recoveryEpochOf } from '../../../placement/state/recovery-epoch.ts'
import { initialVotersOf, initialGroup } from '../../../placement/state/initial-group.ts'
import { PlacementMachine } from '../../../placement/machine.ts'
import type { MapDelta } from '../../../placement/map/cluster-view.ts'
import { NO_MEMBERS, NONE, type RawNode } from '../../../raft/index.ts'
import type { LogPosition } from '../../../raft/log.ts'
import { replicaOn, type Descriptor } from '../../../shard/descriptor.ts'
import { confStateOf } from '../../../shard/membership.ts'
import type { ShardLog } from '../../../storage/shard-log.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import { PlacementReplica } from '../placement/placement-replica.ts'
import { recoveredReplicaId } from './placement-recovery.ts'
import { decodePlacementRow, type PlacementRow } from '../placement/placement-row.ts'
import { checkShardLog, logOfShardMissing } from '../multiraft/log-check.ts'
import type { LogTruncator } from '../multiraft/log-truncator.ts'
import type { RaftDriver } from '../multiraft/raft-driver.ts'
import type { NodeConditions } from '../replica/node-conditions.ts'
import { EarlyMessages } from './early-messages.ts'
import { CREATING_MESSAGE_TYPES, INITIAL_POSITION } from './replica-lifecycle.ts'
import { newRaftCore, type RaftCoreOptions } from './raft-core.ts'
import type { ReplicaRemoval } from './replica-removal.ts'
import type { Replicas } from './replicas.ts'

const EMPTY_POSITION: LogPosition = { index: 0, term: 0 }

export interface PlacementLifecycleOptions extends NodeContext, RaftCoreOptions {
  readonly driver: RaftDriver
  readonly conditions: Pick<NodeConditions, 'isTimeKnown' | 'isLive' | 'mayLead'>
  readonly placementChanged: (delta: MapDelta) => void
}

export class PlacementLifecycle {
  private readonly options: PlacementLifecycleOptions
  private readonly replicas: Replicas
  private readonly logTruncator: LogTruncator
  private readonly removal: ReplicaRemoval
  /** Messages for a replica that does not exist yet. */
  private readonly earlyMessages: EarlyMessages
  /** True while a replica is being created. */
  private isCreating = false

  constructor(
    options: PlacementLifecycleOptions,
    replicas: Replicas,
    logTruncator: LogTruncator,
    removal: ReplicaRemoval,
  ) {
    this.options = options
    this.replicas = replicas
    this.logTruncator = logTruncator
    this.removal = removal
    this.earlyMessages = new EarlyMessages(options.clock)
  }

  /**
   * Whether this node had a placement replica that was destroyed. If so, it must never bootstrap
   * again.
   */
  get hasLeft(): boolean {
    return this.options.raftLog.minReplicaId(PLACEMENT_SHARD) > 0
  }

  /**
   * Restores the replica, if this node has one.
   * @param stored its row in the engine
   */
  async restore(stored: Buffer | undefined): Promise<void> {
    const { raftLog } = this.options
    const log = raftLog.findShard(PLACEMENT_SHARD)
    const row = stored === undefined ? undefined : decodePlacementRow(stored)
    if (log?.lastIndex() === 0 && row && this.hasLeft && !this.belongsToCurrentReplica(row)) {
      // A crash has undone the deletion of an earlier replica's row.
      await this.removal.deletePlacementRows()
    } else if (log !== undefined) {
      if (row !== undefined) await this.completeRecovery(row, log)
      // An uninitialized replica is not restored; the next message from the group creates it again.
      if (row !== undefined || log.firstIndex() > EMPTY_POSITION.index + 1) this.start(row, true)
    } else if (row !== undefined) {
      if (this.belongsToCurrentReplica(row)) {
        throw logOfShardMissing(raftLog, PLACEMENT_SHARD, row.appliedIndex)
      }
      await this.removal.deletePlacementRows()
    }
  }

  /**
   * Completes an offline `kvd placement-recover`: the state is of a new recovery epoch, but the log
   * is still of the old one.
   */
  private async completeRecovery(
    { snapshot, ...applied }: PlacementRow,
    log: ShardLog,
  ): Promise<void> {
    const { self, raftLog } = this.options
    const replica = recoveredReplicaId(PlacementMachine.fromSnapshot(snapshot), self, log)
    if (replica === undefined) return
    const { appliedIndex: index, appliedTerm: term } = applied
    this.options.log('warn', 'the placement group restarts from the recovered state of this node', {
      replica,
    })
    const start = { index, term, replica, replaces: true }
    const hardState = { term, vote: NONE, commit: index }
    await raftLog.append([{ shard: PLACEMENT_SHARD, start, hardState }])
  }

  /**
   * Whether the row belongs to a current replica, and is not left over from a crash during a
   * removal.
   */
  private belongsToCurrentReplica({ snapshot }: PlacementRow): boolean {
    const { self, raftLog } = this.options
    const group = PlacementMachine.fromSnapshot(snapshot).view.placement ?? this.initialDescriptor()
    const member = replicaOn(group, self)
    return member !== undefined && raftLog.minReplicaId(PLACEMENT_SHARD) <= member.replica
  }

  /**
   * Creates an initial member's first replica. membership/bootstrapper.ts decides when that is
   * safe.
   */
  async bootstrap(): Promise<void> {
    const member = replicaOn(this.initialDescriptor(), this.options.self)
    if (member === undefined || this.hasReplica) return
    assert(
      !this.hasLeft,
      'an initial member that has left the placement group must not bootstrap it again',
    )
    this.isCreating = true
    await this.startLog(member.replica, INITIAL_POSITION)
    this.isCreating = false
    const { raft } = this.start(undefined, false)
    const { driver, clock, self } = this.options
    // One initial member campaigns at once, so that the group does not wait for an election
    // timeout.
    if (this.initialDescriptor().replicas[0]?.node !== self) return
    raft.campaign(clock.monotonicMs())
    driver.touch(PLACEMENT_SHARD)
  }

  /**
   * Handles a message for a missing replica, and creates the replica if the map assigns it to this
   * node.
   */
  unknownReplica(envelope: RaftEnvelope): void {
    const { message } = envelope
    if (message.type !== 'MsgSnap') this.earlyMessages.add(envelope)
    const { cluster, self, identity, raftLog, log, fatal } = this.options
    const group = cluster.view.placement
    const replica = group && replicaOn(group, self)?.replica
    if (!CREATING_MESSAGE_TYPES.has(message.type) || replica !== message.to || this.hasReplica)
      return
    // An initial member's first replica is created only by `bootstrap`.
    if (replica === replicaOn(this.initialDescriptor(), self)?.replica) return
    if (cluster.view.node(self)?.identity !== identity) return
    if (raftLog.minReplicaId(PLACEMENT_SHARD) > replica) return
    log('info', 'created an empty placement replica, which waits for a snapshot', { replica })
    this.createUninitialized(replica).catch(fatal)
  }

  private async createUninitialized(replica: ReplicaId): Promise<void> {
    const { raftLog } = this.options
    const known = raftLog.findShard(PLACEMENT_SHARD)?.replica
    this.isCreating = true
    // An earlier replica here was never initialized, so none of its votes counted.
    if (known !== undefined && known !== replica) await raftLog.drop(PLACEMENT_SHARD, replica)
    if (known !== replica) await this.startLog(replica, EMPTY_POSITION)
    this.isCreating = false
    this.start(undefined, known === replica)
  }

  /**
   * Handles the recovery epoch that a peer reports. If it is newer, the local replica belongs to an
   * abandoned group: it retires from Raft, and is destroyed once the new map arrives.
   */
  observeRecoveryEpoch(recoveryEpoch: number): void {
    const { placement } = this.replicas
    if (placement === undefined || recoveryEpoch <= recoveryEpochOf(placement.descriptor)) return
    if (placement.raft.isRetired) return
    placement.raft.retire()
    this.options.driver.touch(PLACEMENT_SHARD)
    this.options.log(
      'warn',
      'the placement group was recovered on another node; the local replica retires',
      { era: recoveryEpoch },
    )
  }

  /** Creates a replica from an installed snapshot, with the existing Raft core. */
  install(core: RawNode, row: PlacementRow): PlacementReplica {
    const machine = PlacementMachine.fromSnapshot(row.snapshot)
    this.options.placementChanged(machine.deltaSince(0))
    return this.newReplica(core, machine, { index: row.appliedIndex, term: row.appliedTerm })
  }

  private get hasReplica(): boolean {
    const { replicas } = this
    return (
      this.isCreating ||
      replicas.placement !== undefined ||
      replicas.isBeingRemoved(PLACEMENT_SHARD)
    )
  }

  private startLog(replica: ReplicaId, { index, term }: LogPosition): Promise<void> {
    const hardState = { term, vote: NONE, commit: index }
    const start = { index, term, replica }
    return this.options.raftLog.append([{ shard: PLACEMENT_SHARD, start, hardState }])
  }

  /** @param existed whether the replica may have voted in an earlier process run */
  private start(row: PlacementRow | undefined, mayHaveVoted: boolean): PlacementReplica {
    const { raftLog, driver } = this.options
    const log = raftLog.shard(PLACEMENT_SHARD)
    const machine =
      row === undefined ? new PlacementMachine() : PlacementMachine.fromSnapshot(row.snapshot)
    const isEmpty = row === undefined && log.firstIndex() === EMPTY_POSITION.index + 1
    const initialPosition = isEmpty ? EMPTY_POSITION : INITIAL_POSITION
    const applied =
      row === undefined ? initialPosition : { index: row.appliedIndex, term: row.appliedTerm }
    const group = machine.view.placement ?? this.initialDescriptor()
    log.setConfState(isEmpty ? NO_MEMBERS : confStateOf(group))
    checkShardLog(raftLog, PLACEMENT_SHARD, applied)
    const core = newRaftCore(this.options, {
      shard: PLACEMENT_SHARD,
      id: log.replica,
      log,
      mayHaveVoted,
      applied: applied.index,
    })
    const replica = this.newReplica(core, machine, applied)
    driver.add(replica)
    for (const message of this.earlyMessages.take(PLACEMENT_SHARD, log.replica)) {
      driver.step(PLACEMENT_SHARD, message)
    }
    if (machine.version > 0) this.options.placementChanged(machine.deltaSince(0))
    return replica
  }

  private newReplica(
    raft: RawNode,
    machine: PlacementMachine,
    applied: LogPosition,
  ): PlacementReplica {
    const { driver, cluster, conditions, placementChanged, release } = this.options
    const replica: PlacementReplica = new PlacementReplica({
      raft,
      machine,
      appliedIndex: applied.index,
      appliedTerm: applied.term,
      initialDescriptor: applied.index === 0 ? cluster.view.placement! : this.initialDescriptor(),
      isLive: (node) => conditions.isLive(node),
      mayLead: (node, tolerated) => conditions.mayLead(node, tolerated),
      timeKnown: () => conditions.isTimeKnown,
      wake: () => driver.touch(PLACEMENT_SHARD),
      durablyApplied: (index) => this.logTruncator.durablyApplied(replica, index),
      changed: placementChanged,
      maxSupportedVersion: release.supported.newest,
    })
    this.replicas.placement = replica
    return replica
  }

  private initialDescriptor(): Descriptor {
    const { config } = this.options
    return initialGroup(config.clusterId, initialPlacementNodes(config))
  }
}

/** The initial members of a new cluster's placement group; empty on a node that joined later. */
export function initialPlacementNodes({ members }: Pick<NodeConfig, 'members'>): readonly NodeId[] {
  return initialVotersOf(members).map(({ node }) => nodeId(node))
}
