/**
 * The multi-Raft driver: runs the Ready loop for all Raft groups of a node. A group's _Raft core_
 * is its `RawNode`, which as in etcd/raft performs no I/O.
 *
 * The work of one event loop iteration, a _turn_, is batched at its end. Open command batches are
 * proposed, the Raft cores of all touched groups are drained, their log writes become **one**
 * durable write, and all messages to a peer become one frame. A leader sends appends in parallel
 * with its own disk write. Votes and acknowledgments are sent only once the write that they depend
 * on is durable (log-writer.ts).
 *
 * Heartbeats are coalesced (raft-heartbeats.ts), idle groups hibernate (hibernation.ts), and
 * committed entries go to the apply loop (apply-pump.ts).
 */
import { assert } from '../../../base/assert.ts'
import type { Clock } from '../../../base/clock.ts'
import { FatalError } from '../../../base/errors.ts'
import { PLACEMENT_SHARD, type NodeId, type ShardId } from '../../../base/ids.ts'
import type { RaftEnvelope, HealthFlags } from '../../../net/peer/transport.ts'
import type { ElectionCause } from '../../../raft/index.ts'
import { APPEND_THREAD, APPLY_THREAD, type Message } from '../../../raft/messages.ts'
import type { NodeContext } from '../../common/context/node-context.ts'
import type { LinkCheck } from '../../common/peers/link-check.ts'
import type { PeerHeartbeats } from '../../common/peers/peer-heartbeats.ts'
import { areSameFlags, isHealthy } from '../../common/peers/peer-health.ts'
import { ApplyPump } from './apply-pump.ts'
import { DiskStallDetector } from './disk-stall-detector.ts'
import { DrivenGroup, type Delivery } from './driven-group.ts'
import { GroupTicker } from './group-ticker.ts'
import { Hibernation } from './hibernation.ts'
import { putLogMark } from './log-check.ts'
import { LogWriter, type LogWriterOptions } from './log-writer.ts'
import type { Replica } from './replica.ts'
import { RaftHeartbeats } from './raft-heartbeats.ts'
import { SnapshotInstaller, type SnapshotInstallerOptions } from './snapshot-installer.ts'

export interface Election {
  readonly shard: ShardId
  readonly term: number
  readonly cause: ElectionCause
  /** The node of the last leader that the winner knew, if any. */
  readonly previousLeader: NodeId | undefined
}

export interface RaftDriverOptions
  extends
    Pick<
      NodeContext,
      'self' | 'engine' | 'scheduler' | 'ticker' | 'transport' | 'applyLimits' | 'pools'
    >,
    LogWriterOptions,
    SnapshotInstallerOptions {
  readonly clock: Clock
  readonly work: Pick<NodeContext['work'], 'raftRan'>
  readonly meters: LogWriterOptions['meters'] & Pick<NodeContext['meters'], 'apply'>
  readonly peerHeartbeats: PeerHeartbeats
  readonly linkCheck: Pick<LinkCheck, 'holds'>
  /** The election timeout, in ticks. */
  readonly electionTicks: number
  /** Idle heartbeat intervals after which a shard hibernates; 0 = never. */
  readonly hibernateAfterIntervals: number
  /** Whether the shards of a replica set should have one leader. */
  readonly gathersLeaders: () => boolean
  readonly maxPendingBytes: number
  readonly engineWriteDelayMs: number
  readonly checkpointBytes: number
}

/** Election timeouts without a completed log write after which the disk counts as stalled. */
const STALLED_ELECTIONS = 4
/** Maximum number of drain-and-apply rounds per turn. */
const ROUNDS_MAX = 4

export class RaftDriver implements Delivery {
  readonly pump: ApplyPump
  private readonly hibernation: Hibernation<DrivenGroup>
  private readonly groupTicker: GroupTicker<DrivenGroup>
  private readonly heartbeats: RaftHeartbeats<DrivenGroup>
  private readonly disk: DiskStallDetector
  private readonly installer: SnapshotInstaller
  private readonly logWriter: LogWriter
  /** Whether the local replicas of key-value shards stay out of elections. */
  private isPassive = false
  private readonly options: RaftDriverOptions
  private readonly groups = new Map<ShardId, DrivenGroup>()
  private readonly electionListeners: ((election: Election) => void)[] = []
  private touched: DrivenGroup[] = []
  private changed: DrivenGroup[] = []
  private turnScheduled = false
  private inTurn = false
  /** Whether more work has arrived since the current round started. */
  private hasMoreWork = false
  private stopped = false

  constructor(options: RaftDriverOptions) {
    this.options = options
    this.disk = new DiskStallDetector(STALLED_ELECTIONS * options.electionTicks)
    this.pump = new ApplyPump(options.engine, {
      ...options,
      writeDelayMs: options.engineWriteDelayMs,
      writeBytes: options.maxPendingBytes / 2,
      completeBatch: (batch) => putLogMark(batch, options.raftLog),
      wake: () => this.scheduleTurn(),
      limits: options.applyLimits,
      pool: options.pools.apply,
      meters: options.meters.apply,
    })
    this.installer = new SnapshotInstaller(options, this.pump)
    this.logWriter = new LogWriter(options, this.pump, this.installer, this.disk)
    const { peerHeartbeats } = options
    const { groups } = this
    const ready = (group: DrivenGroup): void => this.touchGroup(group)
    this.hibernation = new Hibernation({
      ...options,
      groups,
      quorumLost: (group) => {
        group.replica.raft.forceTransfer()
        this.touchGroup(group)
      },
    })
    this.groupTicker = new GroupTicker(this.hibernation, ready)
    this.heartbeats = new RaftHeartbeats({
      ...options,
      groups,
      ready,
      hibernation: this.hibernation,
      unknownReplica: (_from, envelope) => this.unknownReplica(envelope),
      entriesLost: ({ replica }) => options.fatal(staleDirectoryError(replica)),
    })
    peerHeartbeats.attach(this.heartbeats)
  }

  /** Number of replicas that are not hibernating. */
  get awakeCount(): number {
    return this.hibernation.awake.size
  }

  /** Calls `listener` whenever a local replica wins an election. */
  onElection(listener: (election: Election) => void): void {
    this.electionListeners.push(listener)
  }

  add(replica: Replica): void {
    assert(
      !this.groups.has(replica.shard),
      () => `shard ${replica.shard} already has a replica in the driver`,
    )
    // Ticks that were due before the replica was added must not count toward its election timeout.
    this.options.ticker.catchUp()
    const { hardState } = this.options.raftLog.shard(replica.shard).initialState()
    const group = new DrivenGroup(replica, this, hardState)
    replica.raft.setLowPriority(!isHealthy(this.options.peerHeartbeats.localHealth))
    if (this.isPassive) this.setReplicaPassive(replica, true)
    this.groups.set(replica.shard, group)
    this.pump.add(group)
    this.hibernation.add(group)
    this.touchGroup(group)
  }

  /**
   * Steps a message that the owner had deferred: a snapshot whose rows have now arrived, or a
   * message that arrived before its replica existed.
   */
  step(shard: ShardId, message: Message): void {
    const group = this.groups.get(shard)
    if (group === undefined || this.stopped) return
    this.options.ticker.catchUp()
    const { replica } = group
    // A leader never sends a commit index beyond what this replica has acknowledged.
    if (message.type === 'MsgHeartbeat' && message.commit > replica.raft.lastIndex) {
      this.options.fatal(staleDirectoryError(replica))
      return
    }
    this.hibernation.recordActivity(group, message.from)
    replica.raft.step(message, this.options.clock.monotonicMs())
    this.touchGroup(group)
  }

  remove(shard: ShardId): void {
    const group = this.groups.get(shard)
    if (group === undefined) return
    group.removed = true
    this.groups.delete(shard)
    this.pump.remove(group)
    this.hibernation.remove(group)
    this.groupTicker.remove(group)
    group.replica.close()
  }

  replica(shard: ShardId): Replica | undefined {
    return this.groups.get(shard)?.replica
  }

  *replicas(): Generator<Replica> {
    for (const group of this.groups.values()) yield group.replica
  }

  /** Schedules an engine write for the shard's state machine, without waking its replica. */
  markDirty(shard: ShardId, isUrgent = false): void {
    const group = this.groups.get(shard)
    if (group !== undefined) this.pump.markDirty(group, isUrgent)
  }

  /**
   * Queues the shard for the end of this turn, because its Raft core or open batch has changed.
   * Wakes it if it is hibernating.
   */
  touch(shard: ShardId): void {
    const group = this.groups.get(shard)
    if (group === undefined) return
    this.options.ticker.catchUp()
    this.hibernation.recordActivity(group)
    this.touchGroup(group)
  }

  /**
   * The replicas that were active since the last call. The visible state of the others is
   * unchanged.
   */
  takeChanged(): Replica[] {
    const groups = this.changed
    this.changed = []
    for (const group of groups) group.changed = false
    return groups.filter(({ removed }) => !removed).map(({ replica }) => replica)
  }

  /**
   * Updates this node's health flags, adding the driver's own disk stall detection. The replicas of
   * an unhealthy node campaign only where no other replica does.
   */
  setHealth(reasons: Omit<HealthFlags, 'diskStalled'>): void {
    const { peerHeartbeats } = this.options
    const flags = { ...reasons, diskStalled: this.disk.isStalled }
    if (areSameFlags(flags, peerHeartbeats.localHealth)) return
    const isUnhealthy = !isHealthy(flags)
    for (const { replica } of this.groups.values()) replica.raft.setLowPriority(isUnhealthy)
    peerHeartbeats.setLocalHealth(flags)
  }

  /** Withdraws the replicas of key-value shards from elections, or lets them take part again. */
  setPassive(isPassive: boolean): void {
    this.isPassive = isPassive
    for (const { replica } of this.groups.values()) {
      this.setReplicaPassive(replica, isPassive)
      // A hibernating replica may have lost its leader meanwhile.
      this.touch(replica.shard)
    }
  }

  private setReplicaPassive({ shard, raft }: Replica, isPassive: boolean): void {
    // The placement group is the source of the current map, so it must always be able to elect.
    if (shard !== PLACEMENT_SHARD) raft.setPassive(isPassive)
  }

  receive(from: NodeId, envelopes: readonly RaftEnvelope[]): void {
    if (this.stopped) return
    this.options.ticker.catchUp()
    const now = this.options.clock.monotonicMs()
    const { failureDetector, localHealth } = this.options.peerHeartbeats
    failureDetector.recordMessage(from)
    for (const envelope of envelopes) {
      const group = this.groups.get(envelope.shard)
      const { message } = envelope
      if (group === undefined || message.to !== group.replica.id) {
        this.unknownReplica(envelope)
      } else if (
        message.type === 'MsgTimeoutNow' &&
        (this.disk.isStalled || localHealth.stopping)
      ) {
        // Ignore the leadership transfer: this node could win, but could not serve, or not for
        // long.
      } else if (message.type === 'MsgSnap') {
        this.options.owner().snapshotOffered(from, group.replica, message)
      } else {
        group.replica.recordSender(message.from, from)
        this.hibernation.recordActivity(group, message.from)
        // Errors are ignored: they mean stray messages, such as a response from an unknown peer.
        group.replica.raft.step(message, now)
        this.stepped(group)
      }
    }
  }

  /** @param failed the peers that the failure detector reported in this tick */
  tick(failed: readonly NodeId[]): void {
    if (this.stopped) return
    this.disk.tick()
    this.groupTicker.tick(this.options.clock.monotonicMs(), failed)
  }

  /** Stops running turns, and waits for the log and engine writes in flight. */
  async stop(): Promise<void> {
    this.stopped = true
    this.pump.abandonEntries()
    for (const group of this.groups.values()) group.replica.close()
    await this.logWriter.written
    await this.pump.caughtUp()
    // Installations need the engine until they finish; otherwise the next start must redo them.
    await this.installer.finished()
    await this.pump.close()
  }

  /** Delivers responses whose write or apply is complete, to the local Raft core or to peers. */
  deliver(group: DrivenGroup, responses: readonly Message[]): void {
    if (group.removed || this.stopped) return
    const now = this.options.clock.monotonicMs()
    for (const response of responses) {
      if (response.to === group.replica.id) group.replica.raft.step(response, now)
      else this.send(group, response)
    }
    this.stepped(group)
  }

  private elected(replica: Replica): void {
    const { shard, raft } = replica
    const { cause, previousLeader } = raft.lastElection
    const election = {
      shard,
      term: raft.term,
      cause,
      previousLeader: replica.nodeOf(previousLeader),
    }
    for (const listener of this.electionListeners) listener(election)
  }

  private unknownReplica(envelope: RaftEnvelope): void {
    this.options.owner().unknownReplica(envelope)
    // The split that creates this replica may be among the deferred entries.
    this.pump.expedite()
  }

  /**
   * Call after `step`. Half of all messages, such as acknowledgments beyond the quorum, produce no
   * Ready.
   */
  private stepped(group: DrivenGroup): void {
    if (group.replica.raft.hasReady()) this.touchGroup(group)
    else this.markChanged(group)
  }

  private touchGroup(group: DrivenGroup): void {
    if (!group.touched) {
      group.touched = true
      this.touched.push(group)
    }
    this.markChanged(group)
    this.scheduleTurn()
  }

  private markChanged(group: DrivenGroup): void {
    if (group.changed) return
    group.changed = true
    this.changed.push(group)
  }

  private scheduleTurn(): void {
    this.hasMoreWork = true
    if (this.turnScheduled || this.inTurn || this.stopped) return
    this.turnScheduled = true
    this.options.scheduler.endOfTurn(() => {
      this.turnScheduled = false
      if (!this.stopped) this.turn()
    })
  }

  private turn(): void {
    this.inTurn = true
    // Apply can touch groups again, by its acknowledgments or by unblocking commands. The number of
    // rounds is limited so that other events are not starved.
    for (let round = 0; round < ROUNDS_MAX && (round === 0 || this.hasMoreWork); round++) {
      this.hasMoreWork = false
      const groups = this.touched
      this.touched = []
      for (const group of groups) this.drain(group)
      this.pump.run()
    }
    this.logWriter.flush()
    this.options.peerHeartbeats.outbox.flush()
    this.options.work.raftRan()
    this.inTurn = false
    if (this.hasMoreWork) this.scheduleTurn()
  }

  private drain(group: DrivenGroup): void {
    group.touched = false
    if (group.removed) return
    const { replica } = group
    replica.closeBatch()
    while (replica.raft.hasReady()) {
      const ready = replica.raft.ready()
      if (ready.softState !== undefined || ready.hardState !== undefined) replica.roleChanged()
      // A new leader must apply its deferred entries before it can serve.
      if (ready.softState !== undefined) this.pump.expedite()
      if (ready.softState?.role === 'leader') this.elected(replica)
      for (const message of ready.messages) {
        if (message.to === APPEND_THREAD) this.logWriter.append(group, message)
        else if (message.to === APPLY_THREAD) {
          replica.entriesReached?.('committed', message.entries.at(-1)?.index ?? 0)
          this.pump.enqueue(group, message.entries, message.responses)
        } else this.send(group, message)
      }
      if (ready.readStates.length > 0) replica.readsConfirmed(ready.readStates)
    }
    this.heartbeats.addReadRound(group)
  }

  private send(group: DrivenGroup, message: Message): void {
    if (message.type === 'MsgHeartbeatResp') {
      this.heartbeats.addResponse(group, message)
      return
    }
    const to = group.replica.nodeOf(message.to)
    if (to === undefined) return
    if (message.type === 'MsgSnap') this.options.owner().snapshotSent(group.replica, message.to)
    const envelope = { shard: group.replica.shard, message }
    if (message.type === 'MsgApp' && this.options.linkCheck.holds(to, envelope)) return
    this.options.transport.sendRaft(to, envelope)
  }
}

function staleDirectoryError({ shard, raft }: Replica): FatalError {
  return new FatalError(
    'data-directory-copied',
    `this data directory is an older copy, or its disk has lost writes: the log of shard ${shard} ends at entry ${raft.lastIndex}, but this node has acknowledged later entries`,
  )
}
