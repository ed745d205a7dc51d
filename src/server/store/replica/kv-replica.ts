/**
 * A replica of a key-value shard. It applies the committed entries of its Raft core to its state
 * machine. While it is the leader, it owns a `ShardLeader` that serves requests; otherwise it
 * serves only follower reads.
 */
import { HighChurnMap } from '../../../base/high-churn-map.ts'
import { LazyMap } from '../../../base/lazy-map.ts'
import { isDeepStrictEqual } from 'node:util'
import { assert } from '../../../base/assert.ts'
import {
  timestamp,
  type NodeId,
  type ReplicaId,
  type ShardId,
  type Timestamp,
} from '../../../base/ids.ts'
import type {
  MembersResponse,
  MembersRequest,
  StoredHeadsMessage,
} from '../../../net/peer/transport.ts'
import {
  decodeConfChange,
  NONE,
  type Entry,
  type RawNode,
  type ReadState,
} from '../../../raft/index.ts'
import type { Descriptor } from '../../../shard/descriptor.ts'
import { BLOCKED, type ApplyWait } from '../../../shard/evaluation/apply-limits.ts'
import { confStateOf, descriptorAfter } from '../../../shard/membership.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import { decodeBatch } from '../../../shard/entries/command-codec.ts'
import type { HeadsToSend } from '../../../shard/entries/stored-heads.ts'
import type { Batch } from '../../../shard/messages/command.ts'
import { allowsFollowerRead, type Read } from '../../../shard/messages/request.ts'
import { heldBytesOf } from '../../../shard/evaluation/intent-sizes.ts'
import type { WriteBatch } from '../../../storage/write-batch.ts'
import type { DetectedConflict } from '../../../txn/types.ts'
import type { CommandCall, ReadCall } from '../../common/calls/calls.ts'
import type { KnownLeader } from '../../common/cluster/leader-table.ts'
import type { Replica } from '../multiraft/replica.ts'
import type { PendingRows, ReplicatedState } from '../multiraft/replicated-state.ts'
import { FollowerReads } from './read/follower-reads.ts'
import { servingFailed, type ReplicaEnvironment } from './environment.ts'
import { isStaleCommand, isStaleRead, MAP_IS_STALE } from './stale-maps.ts'
import { ShardLeader } from './shard-leader.ts'
import { LoadMeter } from './load-meter.ts'
import { ReceivedHeads } from './received-heads.ts'
import { notLeader, rangeChanged, type ReplicaContext } from './replica-context.ts'

/** The leader as this replica knows it and, if that is this replica, whether it is serving. */
interface LeadershipState {
  readonly leader: ReplicaId
  readonly term: number
  readonly serving: boolean
}

/** The response to a membership request on a replica that is not the serving leader. */
export const NOT_LEADER_RESPONSE: MembersResponse = {
  notLeader: true,
  done: false,
  note: '',
  entries: 0,
  entriesTotal: 0,
}
const NO_LEADERSHIP: LeadershipState = { leader: NONE, term: 0, serving: false }

export class KvReplica implements Replica, ReplicatedState, ReplicaContext {
  readonly shard: ShardId
  readonly id: ReplicaId
  readonly raft: RawNode
  readonly machine: ShardMachine
  readonly environment: ReplicaEnvironment
  /** Set while this replica is the leader. */
  private leader: ShardLeader | undefined
  /** Counts the requests that this replica serves as leader. */
  readonly load: LoadMeter
  private readonly followerReads: FollowerReads
  /** Created when the first ones arrive. */
  private receivedHeads: ReceivedHeads | undefined = undefined
  /** The nodes of replicas that have sent messages but are not, or not yet, in the descriptor. */
  private readonly nonMemberNodes = new LazyMap<ReplicaId, NodeId>()
  /**
   * Right-hand shards of splits that are not in the engine yet. Their initial rows must be written
   * in the same batch as the rows that shrink this shard. Otherwise a crash in between could leave
   * a parent without its right-hand shard, or a parent that replays from before the split and
   * overwrites the right-hand shard's heads with old ones.
   */
  private readonly unstagedChildren: ShardMachine[] = []
  /**
   * Decoded batches of entries that are not applied yet, by index, so that each is decoded only
   * once.
   */
  private readonly decodedBatches = new HighChurnMap<
    number,
    { readonly term: number; readonly batch: Batch }
  >()
  /**
   * The leadership last reported to the node. The Raft core signals many changes that do not affect
   * it.
   */
  private reportedLeadership = NO_LEADERSHIP
  private lastKnownLeader: (KnownLeader & { readonly replica: ReplicaId }) | undefined
  private closed = false
  /** The heads for the followers, while the entry that they belong to has not ended. */
  private headsToSend: HeadsToSend | undefined = undefined
  private waitingReaders: (() => void)[] = []
  private locksReleased = false

  constructor(raft: RawNode, machine: ShardMachine, environment: ReplicaEnvironment) {
    this.raft = raft
    this.machine = machine
    this.environment = environment
    this.shard = machine.descriptor.shard
    this.id = raft.id
    this.load = new LoadMeter(
      this.shard,
      () => environment.conditions.settings,
      environment.hotKeys,
    )
    this.followerReads = new FollowerReads(this)
    const { intents } = environment
    machine.observePrepared({
      added(record) {
        const bytes = heldBytesOf(record)
        if (bytes > 0) intents.hold(record, bytes)
      },
      released: (record) => intents.release(record),
    })
  }

  get state(): ReplicatedState {
    return this
  }

  get descriptor(): Descriptor {
    return this.machine.descriptor
  }

  get appliedIndex(): number {
    return this.machine.appliedIndex
  }

  /** Staging always covers everything that has been applied. */
  get stagedIndex(): number {
    return this.machine.appliedIndex
  }

  get pendingRows(): number {
    return this.machine.pendingRows
  }

  get pendingBytes(): number {
    return this.machine.pendingBytes
  }

  get rewrittenBytes(): number {
    return this.machine.rewrittenBytes
  }

  get awaitsStage(): boolean {
    return this.machine.awaitsStage
  }

  get isMidEntry(): boolean {
    return this.machine.isMidEntry
  }

  get lastWork(): number {
    return this.machine.lastWork
  }

  get heldBytes(): number {
    return this.machine.heldBytes
  }

  /** Whether this object has been removed, or is being replaced by a snapshot. */
  get isClosed(): boolean {
    return this.closed
  }

  /** Whether this replica is the leader and ready to serve requests. */
  get serving(): boolean {
    return this.leader !== undefined && this.leader.serving
  }

  /** Whether this replica leads by an administrator's choice. */
  get isLeaderPinned(): boolean {
    return this.leader?.isPinned === true
  }

  /** The leader's node, as far as this replica knows. */
  get leaderNode(): NodeId | undefined {
    const { leader } = this.raft
    return leader === NONE ? undefined : this.nodeOf(leader)
  }

  /** The leader's node and term. The object is cached per term, because every request reads it. */
  get knownLeader(): KnownLeader | undefined {
    const { leader, term } = this.raft
    if (leader === NONE) return undefined
    const last = this.lastKnownLeader
    if (last?.replica === leader && last.term === term) return last
    const node = this.nodeOf(leader)
    this.lastKnownLeader = node === undefined ? undefined : { replica: leader, node, term }
    return this.lastKnownLeader
  }

  nodeOf(replica: ReplicaId): NodeId | undefined {
    return this.memberNode(replica) ?? this.nonMemberNodes.get(replica)
  }

  recordSender(replica: ReplicaId, node: NodeId): void {
    if (this.memberNode(replica) === undefined) this.nonMemberNodes.set(replica, node)
  }

  private memberNode(replica: ReplicaId): NodeId | undefined {
    for (const member of this.descriptor.replicas)
      if (member.replica === replica) return member.node
    return undefined
  }

  // ---- requests from gateways

  submit(call: CommandCall): void {
    const { leader } = this
    if (leader?.serving !== true) call.onOutcome(notLeader(this))
    else if (isStaleCommand(this.machine.nameFences, call)) call.onOutcome(MAP_IS_STALE)
    else {
      this.load.command(call.command)
      try {
        leader.submit(call)
      } catch (error) {
        servingFailed(this.environment, error)
      }
    }
  }

  read(call: ReadCall): void {
    const { leader } = this
    if (isStaleRead(this.machine.nameFences, call)) call.onReadOutcome(MAP_IS_STALE)
    else if (leader?.serving === true) {
      this.load.read(call.read)
      leader.read(call)
    } else if (!this.canServeAsFollower(call.read)) call.onReadOutcome(notLeader(this))
    else if (call.rangeEpoch === this.descriptor.epoch.range) this.followerReads.submit(call)
    else call.onReadOutcome(rangeChanged(this))
  }

  afterApply(retry: () => void): void {
    this.waitingReaders.push(retry)
  }

  private retryReaders(): void {
    if (this.waitingReaders.length > 0) for (const retry of this.waitingReaders.splice(0)) retry()
  }

  /** Executes one step of a membership change. Only the leader accepts it. */
  changeMembers(request: MembersRequest): MembersResponse {
    const { leader } = this
    return leader?.serving === true ? leader.changeMembers(request) : NOT_LEADER_RESPONSE
  }

  /** Whether this replica can serve the read as a follower read. */
  private canServeAsFollower(read: Read): boolean {
    if (this.closed || this.raft.isRetired || !allowsFollowerRead(read)) return false
    return read.at !== 0 && read.at <= this.machine.closedUpTo
  }

  /**
   * This replica can serve snapshot and stale reads up to this timestamp without contacting others.
   */
  get closedUpTo(): Timestamp {
    if (this.closed || this.raft.isRetired) return timestamp(0)
    if (!this.serving) return this.machine.closedUpTo
    return this.maxClosableTimestamp
  }

  /** The greatest timestamp that a leader may close, given its applied read-timestamp bound. */
  private get maxClosableTimestamp(): Timestamp {
    return timestamp(Math.min(this.environment.clock.peek(), this.machine.readBound))
  }

  /**
   * How far `closedUpTo` trails what the applied state would allow, in microseconds; 0 until a
   * timestamp has been closed.
   */
  get closedLagMicros(): number {
    const { closedUpTo } = this
    if (closedUpTo === 0) return 0
    return Math.max(0, this.maxClosableTimestamp - closedUpTo)
  }

  // ---- Replica: called by the Raft driver

  closeBatch(): void {
    this.leader?.closeBatch()
  }

  roleChanged(): void {
    const { raft, leader } = this
    if (leader !== undefined && !(raft.isLeader && raft.term === leader.term)) {
      this.leader = undefined
      leader.end()
    }
    if (raft.isLeader && !this.closed) this.leader ??= new ShardLeader(this)
    this.reportLeadership()
  }

  /**
   * Called when the node has established cluster time, so that a local leader can start serving.
   */
  onTimeKnown(): void {
    // Status reports skip an idle replica, so placement would never learn of this leader.
    if (this.serving) this.environment.wake(this.shard)
    this.reportLeadership()
  }

  /** Emits `leader-changed` if the leader, the term or the serving state has changed. */
  private reportLeadership(): void {
    const { serving, reportedLeadership } = this
    const { leader, term } = this.raft
    if (
      leader === reportedLeadership.leader &&
      term === reportedLeadership.term &&
      serving === reportedLeadership.serving
    )
      return
    this.reportedLeadership = { leader, term, serving }
    this.environment.emit({ kind: 'leader-changed', shard: this.shard })
  }

  readsConfirmed(states: readonly ReadState[]): void {
    this.leader?.readsConfirmed(states)
  }

  entriesReached(state: 'durable' | 'committed', index: number): void {
    this.leader?.entriesReached(state, index)
  }

  applied({ index }: Entry): void {
    this.receivedHeads?.release(index)
    const { locksReleased } = this
    this.locksReleased = false
    this.leader?.applied(locksReleased)
    if (locksReleased) this.followerReads.locksReleased()
    this.retryReaders()
  }

  tick(nowMs: number): void {
    this.followerReads.tick(nowMs)
    this.leader?.tick(nowMs)
  }

  canHibernate(): boolean {
    return this.leader !== undefined && this.leader.canHibernate()
  }

  /**
   * A leader closes timestamps up to its applied read-timestamp bound. This is safe because the
   * next leader writes above that bound, and this leader writes above its own clock.
   */
  closeTimestamp(): Timestamp {
    if (!this.serving) return timestamp(0)
    const closed = this.maxClosableTimestamp
    this.environment.clock.merge(closed)
    this.machine.closeTimestamp(closed, this.raft.lastIndex)
    return closed
  }

  receiveClosedTimestamp(at: number, index: number): void {
    this.machine.closeTimestamp(timestamp(at), index)
  }

  /**
   * Keeps a leader's heads if their entry is yet to be applied. Only an index within the log is
   * certain to be applied, which frees them.
   * @throws MalformedBytes
   */
  receiveStoredHeads(message: StoredHeadsMessage): void {
    const { to, index } = message
    if (this.closed || to !== this.id) return
    if (index <= this.machine.appliedIndex || index > this.raft.lastIndex) return
    this.receivedHeads ??= new ReceivedHeads(this.environment.receivedHeads)
    this.receivedHeads.add(message, this.descriptor.incarnation)
  }

  durablyApplied(index: number): void {
    this.environment.logTruncator.durablyApplied(this, index)
  }

  close(): void {
    if (this.closed) return
    this.closed = true
    const { leader } = this
    this.leader = undefined
    leader?.end()
    this.followerReads.end()
    this.retryReaders()
    this.receivedHeads?.clear()
    this.machine.close()
  }

  // ---- ReplicatedState: called by the apply loop

  get mayDeferApply(): boolean {
    return !this.raft.isLeader
  }

  prefetch(entry: Entry): PendingRows | undefined {
    if (entry.data.length === 0) return undefined
    const { machine, receivedHeads, environment } = this
    return machine.missingHeads(
      this.batchOf(entry),
      receivedHeads?.of(entry),
      environment.applyLimits,
    )
  }

  apply(entry: Entry): ApplyWait | undefined {
    // A snapshot may replace this state at any time, and needs the child's rows staged first. That
    // is impossible once an entry has paused.
    if (this.unstagedChildren.length > 0) return BLOCKED
    const { index, term } = entry
    const batch = entry.data.length === 0 ? undefined : this.batchOf(entry)
    const { config } = this.descriptor.epoch
    const { leader, machine } = this
    if (!machine.isMidEntry) {
      const received = this.receivedHeads?.of(entry)
      if (received !== undefined) machine.adoptHeads(received)
      this.headsToSend = leader && batch && machine.headsToSend(batch)
    }
    const result = machine.apply(index, term, batch, {
      needsReplies: leader !== undefined,
      limits: this.environment.applyLimits,
    })
    if (result.kind !== 'applied') return result
    const heads = this.headsToSend?.finish()
    this.headsToSend = undefined
    if (heads !== undefined) this.sendStoredHeads(entry, heads)
    this.decodedBatches.delete(index)
    // A leader starts serving when the first entry of its term is applied.
    if (leader !== undefined && !this.reportedLeadership.serving) this.reportLeadership()
    if (batch !== undefined) this.advanceClock(batch)
    if (result.released.length > 0) this.locksReleased = true
    if (leader !== undefined && result.conflicts.length > 0) this.countConflicts(result.conflicts)
    leader?.completeEntry(index, term, result.replies, result.released)
    if (result.child !== undefined) this.split(result.child)
    if (this.descriptor.epoch.config !== config) this.membersChanged()
    return undefined
  }

  /** Sends the heads to the followers that have been sent the entry. */
  private sendStoredHeads({ index, term }: Entry, heads: Uint8Array): void {
    const { shard, environment } = this
    for (const { id: to, state, next } of this.raft.progress.values()) {
      const node = to !== this.id && state === 'replicate' && next > index && this.nodeOf(to)
      if (node) environment.transport.sendStoredHeads(node, { shard, to, index, term, heads })
    }
  }

  private countConflicts(conflicts: readonly DetectedConflict[]): void {
    const { resolvedConflicts, rejectedConflicts } = this.environment.meters
    for (const { keyspace, key, outcome, explanation } of conflicts) {
      this.load.conflict({ keyspace, key })
      if (explanation.reason !== 'RESOLVED') rejectedConflicts[explanation.reason]++
      else if (outcome !== undefined && outcome !== 'APPLIED') resolvedConflicts[outcome]++
    }
  }

  private split(child: ShardMachine): void {
    const { environment, machine, raft } = this
    if (environment.splitOff(machine, child, raft.isLeader)) this.unstagedChildren.push(child)
    this.leader?.onSplit()
  }

  applyConfChange(entry: Entry): void {
    const { raft, machine, shard } = this
    const change = decodeConfChange(entry.data)
    const descriptor = descriptorAfter(this.descriptor, change)
    if (descriptor === undefined) {
      machine.applyMembership(entry.index, entry.term, this.descriptor, raft.confState)
      return
    }
    const confState = raft.applyConfChange(change)
    assert(
      isDeepStrictEqual(confState, confStateOf(descriptor)),
      () => `the Raft membership of shard ${shard} does not match its descriptor`,
    )
    machine.applyMembership(entry.index, entry.term, descriptor, confState)
    // The leader's node may have become known only with this change.
    this.reportedLeadership = NO_LEADERSHIP
    this.reportLeadership()
    this.membersChanged()
  }

  private membersChanged(): void {
    const { descriptor, raft, environment } = this
    environment.emit({ kind: 'members-changed', descriptor, isLeader: raft.isLeader })
  }

  get hasChildRows(): boolean {
    return this.unstagedChildren.length > 0
  }

  stage(sequence: number, batch: WriteBatch): void {
    const { large } = this.environment.conditions.settings
    if (large !== undefined) this.machine.storeLargeAs(large)
    const { keyIndex } = this.environment
    this.machine.stage(sequence, batch, keyIndex)
    for (const child of this.unstagedChildren.splice(0)) child.stage(sequence, batch, keyIndex)
    this.environment.emit({ kind: 'staged', shard: this.shard })
  }

  written(sequence: number): void {
    this.machine.cleanUpTo(sequence)
    this.retryReaders()
    if (this.machine.garbage.isDue)
      this.environment.emit({ kind: 'garbage-due', shard: this.shard })
  }

  beforeCheckpoint(): void {
    // All state is already in the engine's rows.
  }

  // ---- helpers

  private batchOf(entry: Entry): Batch {
    const cached = this.decodedBatches.get(entry.index)
    if (cached?.term === entry.term) return cached.batch
    const proposed = this.leader?.batchOf(entry.index, entry.term)
    const batch = proposed ?? decodeBatch(entry.data, this.environment.newestEvaluation)
    this.decodedBatches.set(entry.index, { term: entry.term, batch })
    return batch
  }

  /**
   * Keeps the hybrid clock ahead of the log, so that the next leader assigns greater timestamps.
   */
  private advanceClock(batch: Batch): void {
    this.environment.clock.merge(timestamp(batch.writeTimestamp + batch.commands.length))
  }
}
