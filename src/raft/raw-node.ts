/**
 * The interface of the Raft core, modeled on etcd/raft's `RawNode`: one replica of one group,
 * driven by its caller. Events go in through `tick`, `step`, `propose` and similar methods, and
 * work comes out of `ready`. The core is deterministic: it never blocks, reads a clock or does I/O,
 * and the same calls with the same seed produce the same work.
 */
import type { ElectionCause } from '../base/election-cause.ts'
import { assert } from '../base/assert.ts'
import type { ReplicaId } from '../base/ids.ts'
import { encodeConfChange, type ConfChange } from './conf-change.ts'
import { checkConfig, type RaftConfig } from './config.ts'
import * as core from './core.ts'
import {
  receiveHeartbeat,
  receiveHeartbeatResponse,
  takeHeartbeats,
  type HeartbeatSink,
} from './coalesced-heartbeats.ts'
import { startElection } from './election.ts'
import { beginRound, updateAckedRound } from './liveness.ts'
import type { LogStorage } from './log-storage.ts'
import { changeMembership } from './membership.ts'
import {
  APPEND_THREAD,
  APPLY_THREAD,
  message,
  NONE,
  type ConfState,
  type EntryType,
  type Message,
  type MessageType,
} from './messages.ts'
import type { ProgressView } from './progress.ts'
import {
  confChangeRejection,
  leaveJointIfDue,
  proposeEntries,
  type ProposalRejection,
} from './proposals.ts'
import { applyConfChange } from './reconfigure.ts'
import { ReadyAssembler, type Ready } from './ready.ts'
import {
  hibernate,
  canFollowerHibernate,
  canLeaderHibernate,
  wakeForFailover,
  wakeUp,
} from './hibernation.ts'
import { sendPending } from './replication.ts'
import { becomeFollower } from './roles.ts'
import { RaftState, type Role } from './state.ts'
import { abortTransfer, forceTransfer, hastenTransfer } from './transfer.ts'

/** Why `step` rejected a message. */
export type StepError =
  | 'proposal-dropped'
  | 'peer-not-found'
  | 'local-message'
  /**
   * The message is for another replica id: a former replica on this node, or one on another node.
   */
  | 'wrong-replica'
  /** This replica is passive and the message concerns an election, or the replica is retired. */
  | 'passive'

/**
 * Why a proposal was rejected. After `uncommitted-limit`, retry once some proposals have been
 * applied.
 */
export type ProposeError = 'not-leader' | ProposalRejection

/**
 * Why a membership change was not proposed. `term-not-started`: no entry of this term is committed
 * yet. `not-applicable`: it is invalid for the current membership, or another change is not yet
 * applied.
 */
export type ConfChangeError = ProposeError | 'term-not-started' | 'not-applicable'

/**
 * The log position of a proposal. The proposal is committed when the entry at `index` is committed
 * with this `term`.
 */
export interface Proposed {
  readonly index: number
  readonly term: number
}

export class RawNode {
  private readonly state: RaftState
  private readonly assembler: ReadyAssembler
  private passive = false
  private retired = false

  /** Creates a follower without a leader from the state in `storage`. */
  constructor(config: RaftConfig, storage: LogStorage) {
    checkConfig(config)
    this.state = new RaftState(config, storage)
    if (config.voteAfterStartWait) this.state.promisedUntilMs = Infinity
    core.start(this.state)
    this.assembler = new ReadyAssembler(this.state)
  }

  get id(): ReplicaId {
    return this.state.id
  }

  get role(): Role {
    return this.state.role
  }

  get isLeader(): boolean {
    return this.state.isLeader
  }

  /** Why this replica last campaigned, and which leader it knew before; NONE if it knew none. */
  get lastElection(): { readonly cause: ElectionCause; readonly previousLeader: ReplicaId } {
    return { cause: this.state.electionCause, previousLeader: this.state.previousLead }
  }

  get term(): number {
    return this.state.term
  }

  get vote(): ReplicaId {
    return this.state.vote
  }

  /** `NONE` if unknown. */
  get leader(): ReplicaId {
    return this.state.lead
  }

  get commit(): number {
    return this.state.log.committed
  }

  get applied(): number {
    return this.state.log.applied
  }

  get lastIndex(): number {
    return this.state.log.lastIndex
  }

  /** The membership as applied. */
  get confState(): ConfState {
    return this.state.conf
  }

  /** Whether `retire` was called. */
  get isRetired(): boolean {
    return this.retired
  }

  /** Term of the last entry of the log. */
  get lastTerm(): number {
    return this.state.log.lastTerm
  }

  /** The replica to which leadership is being transferred; `NONE` if there is no transfer. */
  get leadTransferee(): ReplicaId {
    return this.state.leadTransferee
  }

  /** Data bytes of this leader's proposals that are not applied yet. */
  get uncommittedBytes(): number {
    return this.state.uncommittedBytes
  }

  /** Whether an entry of this leader's term is committed. Before that it must not serve reads. */
  get committedInTerm(): boolean {
    return this.state.committedInTerm
  }

  /**
   * The leader's progress for every member, including itself, in ascending order of id. Only valid
   * on a leader.
   */
  get progress(): ReadonlyMap<ReplicaId, ProgressView> {
    return this.state.progress
  }

  /**
   * Advances the logical clock by one tick. `nowMs` is monotonic time in milliseconds and must
   * never decrease.
   */
  tick(nowMs: number): void {
    this.countTick(nowMs)
    this.campaignIfTimedOut()
  }

  /** The first half of `tick`, for a driver that chooses when its replicas campaign. */
  countTick(nowMs: number): void {
    this.observe(nowMs)
    if (!this.passive) core.tick(this.state)
  }

  /** The second half of `tick`. It may be called at any later time. */
  campaignIfTimedOut(): void {
    if (this.isTimedOut) core.campaignAfterTimeout(this.state)
  }

  /** Whether the election timeout has elapsed and this replica may campaign. */
  get isTimedOut(): boolean {
    return !this.passive && core.isTimedOut(this.state)
  }

  /** Whether this replica is waiting for votes or pre-votes, and will time out without them. */
  get isCampaigning(): boolean {
    const { role, promotable } = this.state
    return !this.passive && promotable && (role === 'candidate' || role === 'pre-candidate')
  }

  /** Handles a message from another replica, or a response from this replica's own storage. */
  step(incoming: Message, nowMs: number): StepError | undefined {
    this.observe(nowMs)
    const error = this.validate(incoming)
    if (error !== undefined) return error
    return core.step(this.state, incoming) ? undefined : 'proposal-dropped'
  }

  /** Appends to the log if this replica is the leader. `data` must not change afterwards. */
  propose(data: Uint8Array): Proposed | ProposeError {
    return this.proposeEntry('normal', data)
  }

  /** Appends a membership change that is certain to be applicable when it is committed. */
  proposeConfChange(change: ConfChange): Proposed | ConfChangeError {
    const { state } = this
    if (!state.isLeader) return 'not-leader'
    // Two uncommitted changes from different terms could have disjoint majorities.
    if (!state.committedInTerm) return 'term-not-started'
    if (!state.config.disableConfChangeValidation) {
      if (confChangeRejection(state, change) !== undefined) return 'not-applicable'
      const trial = changeMembership(state, change, (id) => state.newProgress(id))
      if (trial.kind === 'rejected') return 'not-applicable'
    }
    return this.proposeEntry('conf-change-v2', encodeConfChange(change))
  }

  /**
   * Applies a committed membership change. Returns the new membership, which the caller stores with
   * the applied index.
   */
  applyConfChange(change: ConfChange): ConfState {
    return applyConfChange(this.state, change)
  }

  /**
   * Campaigns now if this replica is eligible: it must be a voter, must have granted no unexpired
   * lease, and must have applied every committed membership change.
   */
  campaign(nowMs: number): void {
    this.observe(nowMs)
    if (!this.passive) startElection(this.state, 'new-shard')
  }

  /**
   * Asks the leader, which may be this replica, to transfer leadership to voter `to`. The leader
   * tries for one election timeout.
   */
  transferLeader(to: ReplicaId): void {
    this.stepLocal(message('MsgTransferLeader', { from: to, to: this.state.id }))
  }

  /** Lets the transfer in progress go ahead without the transferee's last acknowledgments. */
  hastenTransfer(): void {
    if (this.state.isLeader) hastenTransfer(this.state)
  }

  /** Aborts a leader transfer, so that proposals are accepted again. */
  abortTransfer(): void {
    const { state } = this
    if (!state.isLeader || state.leadTransferee === NONE) return
    abortTransfer(state)
    // Leaving a joint membership may have become due while the transfer blocked proposals.
    leaveJointIfDue(state)
  }

  /**
   * For a leader that receives no responses from a quorum: tells another voter to campaign, and
   * forfeits the lease.
   */
  forceTransfer(): void {
    if (this.state.isLeader) forceTransfer(this.state)
  }

  /**
   * Sets a low election priority, for a replica that should lead only if no other can. It campaigns
   * two election timeouts later than the others, but votes as usual.
   */
  setLowPriority(lowPriority: boolean): void {
    this.state.lowPriority = lowPriority
  }

  /** Makes a follower forget its leader, so that it may vote (not with lease reads). */
  forgetLeader(): void {
    this.stepLocal(message('MsgForgetLeader', { from: this.state.id, to: this.state.id }))
  }

  /**
   * Reports that messages to `id` are being lost. The leader then sends it one append at a time
   * until it responds.
   */
  reportUnreachable(id: ReplicaId): void {
    this.stepLocal(message('MsgUnreachable', { from: id, to: this.state.id }))
  }

  /**
   * The snapshot for `id` has been delivered, or (`ok` false) has failed. Must be called for every
   * MsgSnap.
   */
  reportSnapshot(id: ReplicaId, ok: boolean): void {
    this.stepLocal(message('MsgSnapStatus', { from: id, to: this.state.id, reject: !ok }))
  }

  /**
   * Starts ReadIndex for a batch of linearizable reads. `context` is returned in `Ready.readStates`
   * with the index to wait for. If this replica loses leadership first, nothing is returned: the
   * caller must watch the term and role. Returns false unless this replica is the leader and has
   * committed an entry in its term. Calls between two Readys share one heartbeat round.
   */
  readIndex(context: number, nowMs: number): boolean {
    this.observe(nowMs)
    const { state } = this
    if (!state.committedInTerm) return false
    // A queued round is sufficient, because its heartbeats are sent after this call.
    if (!state.roundQueued) beginRound(state)
    state.rounds.addRead(context, state.log.committed)
    updateAckedRound(state)
    return true
  }

  /**
   * Whether this leader may serve lease reads from its applied state. Check it *after* reading the
   * value, because the process may have been paused in between.
   * @param clockStepMs the last time at which the monotonic clock may have stopped
   */
  hasLease(nowMs: number, clockStepMs: number): boolean {
    const { state } = this
    const { readMode, electionTimeoutMs, leaseMarginMs } = state.config
    return (
      readMode === 'lease' &&
      state.committedInTerm &&
      state.log.applied >= state.termStartIndex &&
      state.rounds.isLeaseValid(nowMs, electionTimeoutMs - leaseMarginMs, clockStepMs)
    )
  }

  /**
   * Whether a quorum has confirmed this leader within the last election timeout. A process that
   * resumes from a pause briefly still considers itself leader, however long ago it was replaced.
   * @param clockStepMs as for `hasLease`
   */
  hasRecentQuorum(nowMs: number, clockStepMs: number): boolean {
    const { isLeader, rounds, config } = this.state
    return isLeader && rounds.isAckedWithin(nowMs, config.electionTimeoutMs, clockStepMs)
  }

  // ---- coalesced heartbeats (coalesced-heartbeats.ts)

  /** Starts a heartbeat round if this replica is the leader. Call `takeHeartbeats` next. */
  beginRound(nowMs: number): void {
    this.observe(nowMs)
    if (this.state.isLeader) beginRound(this.state)
  }

  /**
   * The round that `beginRound` or `readIndex` has started and `takeHeartbeats` has not yet taken;
   * 0 = none.
   */
  get queuedRound(): number {
    return this.state.roundQueued ? this.state.rounds.last : 0
  }

  takeHeartbeats(sink: HeartbeatSink): void {
    takeHeartbeats(this.state, sink)
  }

  /**
   * Handles a coalesced heartbeat. If this returns true, respond with its round and this term.
   * Otherwise pass it to `step` as a message.
   */
  receiveHeartbeat(from: ReplicaId, term: number, commit: number, nowMs: number): boolean {
    this.observe(nowMs)
    return receiveHeartbeat(this.state, from, term, commit)
  }

  /**
   * Handles a coalesced heartbeat response. If this returns false, pass it to `step` as a message.
   */
  receiveHeartbeatResponse(from: ReplicaId, term: number, round: number, nowMs: number): boolean {
    this.observe(nowMs)
    return receiveHeartbeatResponse(this.state, from, term, round)
  }

  /**
   * A passive replica does not lead, campaign or vote. It only follows a leader that the others
   * have elected.
   */
  setPassive(passive: boolean): void {
    const { state } = this
    this.passive = passive || this.retired
    if (passive && state.role !== 'follower') becomeFollower(state, state.term, NONE)
  }

  // ---- recovery from a lost majority

  /**
   * Permanently takes this replica out of its group, which has lost its majority and is being
   * replaced by a new group. From now on the replica does not lead, vote or accept messages from
   * other replicas.
   */
  retire(): void {
    this.retired = this.passive = true
    // Forget the leader, so that no request is redirected to it.
    becomeFollower(this.state, this.state.term, NONE)
  }

  /**
   * Treats the whole log of a retired replica as committed, as the starting state of the
   * replacement group. Other replicas may have had different entries at the same indexes.
   */
  commitAll(): void {
    const { log } = this.state
    assert(this.retired, 'only the log of a retired replica can be committed as a whole')
    log.commitTo(log.lastIndex)
  }

  // ---- hibernation (hibernation.ts)

  /**
   * Whether this replica is the leader and all members are caught up, except for a minority that is
   * `unreachable`. If so, the leader may ask its followers to hibernate, and then hibernate itself.
   */
  canLeaderHibernate(unreachable: readonly ReplicaId[] = []): boolean {
    return canLeaderHibernate(this.state, unreachable) && !this.assembler.hasReady
  }

  /**
   * Whether this replica follows `leader` and has everything up to `commit`, the end of the
   * leader's log.
   */
  canFollowerHibernate(leader: ReplicaId, commit: number): boolean {
    return canFollowerHibernate(this.state, leader, commit)
  }

  /**
   * Declares that no ticks arrive until `wakeUp`. A leader loses its lease; everything else works
   * as usual.
   */
  hibernate(): void {
    hibernate(this.state)
  }

  /** Declares that ticks resume. */
  wakeUp(): void {
    wakeUp(this.state)
  }

  /**
   * Wakes a follower whose leader's node is down. Exactly one replica should be the designated
   * successor, which campaigns before the others.
   */
  wakeForFailover(isSuccessor: boolean): void {
    wakeForFailover(this.state, isSuccessor)
  }

  // ----

  /**
   * Called when storage has loaded the entries for which it returned `fetching`, so that they can
   * be sent and applied. Cheap if nothing was waiting.
   */
  entriesFetched(): void {
    const { state } = this
    state.log.entriesFetched()
    if (!state.isLeader) return
    for (const peer of state.peers) {
      if (peer.id !== state.id) sendPending(state, peer)
    }
  }

  /** Whether `ready` would return any work. */
  hasReady(): boolean {
    return this.assembler.hasReady
  }

  ready(): Ready {
    return this.assembler.take()
  }

  /** Signals that the last Ready has been processed. For synchronous storage only. */
  advance(): void {
    for (const response of this.assembler.takeAdvance()) core.step(this.state, response)
  }

  /**
   * Overrides the randomized election timeout until the next reset. For scripts and simulations.
   */
  setRandomizedElectionTimeout(ticks: number): void {
    assert(ticks >= 1, `election timeout of ${ticks} ticks`)
    this.state.randomizedElectionTicks = ticks
  }

  private proposeEntry(type: EntryType, data: Uint8Array): Proposed | ProposeError {
    const { state } = this
    if (!state.isLeader) return 'not-leader'
    const validate = proposeEntries(state, [{ type, data }])
    return validate ?? { index: state.log.lastIndex, term: state.term }
  }

  private stepLocal(local: Message): void {
    core.step(this.state, local)
  }

  /** Returns why `step` must reject the message, or undefined if it is acceptable. */
  private validate({ type, from, to }: Message): StepError | undefined {
    const { state } = this
    if (to !== state.id) return 'wrong-replica'
    if (from === APPEND_THREAD || from === APPLY_THREAD) return undefined
    if (this.retired || (this.passive && isElectionMessage(type))) return 'passive'
    switch (type) {
      case 'MsgHup':
      case 'MsgBeat':
      case 'MsgUnreachable':
      case 'MsgSnapStatus':
      case 'MsgCheckQuorum':
      case 'MsgStorageAppend':
      case 'MsgStorageAppendResp':
      case 'MsgStorageApply':
      case 'MsgStorageApplyResp':
        return 'local-message'
      case 'MsgAppResp':
      case 'MsgVoteResp':
      case 'MsgPreVoteResp':
      case 'MsgHeartbeatResp':
      case 'MsgReadIndexResp':
        return state.progress.has(from) ? undefined : 'peer-not-found'
      default:
        return undefined
    }
  }

  private observe(nowMs: number): void {
    const { state } = this
    assert(nowMs >= state.nowMs, () => `time went backward from ${state.nowMs} to ${nowMs}`)
    state.nowMs = nowMs
    // This is the first reading of the clock. A lease granted just before the restart ends one
    // election timeout from now at the latest.
    if (state.promisedUntilMs === Infinity) {
      state.promisedUntilMs = nowMs + state.config.electionTimeoutMs
    }
  }
}

function isElectionMessage(type: MessageType): boolean {
  return type === 'MsgVote' || type === 'MsgPreVote' || type === 'MsgTimeoutNow'
}
