/**
 * The interface of the consensus core: one replica of one group, driven by its caller. Events go in
 * (`tick`, `step`, `propose` …), work comes out of `ready`. Nothing here waits, reads a clock or
 * does I/O; a call is complete when it returns, and the same calls with the same seed give the same
 * work.
 */
import { assert } from '../base/assert.ts'
import type { ReplicaId } from '../base/ids.ts'
import { encodeConfChange, type ConfChange } from './conf-change.ts'
import { checkConfig, type RaftConfig } from './config.ts'
import * as core from './core.ts'
import {
  receiveHeartbeat,
  receiveHeartbeatAnswer,
  takeHeartbeats,
  type HeartbeatSink,
} from './coalesced-heartbeats.ts'
import { startElection } from './election.ts'
import { beginRound, countAnswers } from './liveness.ts'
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
  confChangeRefusal,
  leaveJointIfDue,
  proposeEntries,
  type ProposalRefusal,
} from './proposals.ts'
import { applyConfChange } from './reconfigure.ts'
import { ReadyAssembler, type Ready } from './ready.ts'
import { fallAsleep, followerMayRest, leaderMayRest, succeed, wakeUp } from './rest.ts'
import { sendPending } from './replication.ts'
import { becomeFollower } from './roles.ts'
import { RaftState, type Role } from './state.ts'
import { abortTransfer, askForSuccessor } from './transfer.ts'

/** Why a message was not taken. */
export type StepError =
  | 'proposal-dropped'
  | 'peer-not-found'
  | 'local-message'
  /**
   * The message is for another replica id: a former replica on this node, or one on another node.
   */
  | 'wrong-replica'
  /** This replica takes no part in elections, or in nothing any more. */
  | 'passive'

/** The errors as etcd words them. */
export const STEP_ERROR_TEXTS: Readonly<Record<StepError, string>> = {
  'proposal-dropped': 'raft proposal dropped',
  'peer-not-found': 'raft: cannot step as peer not found',
  'local-message': 'raft: cannot step raft local message',
  'wrong-replica': 'raft: message for another replica',
  passive: 'raft: the replica is passive',
}

/** Why a proposal was not taken. `uncommitted-limit`: try again when some have been applied. */
export type ProposeError = 'not-leader' | ProposalRefusal

/**
 * Why a membership change was not proposed. `term-not-started`: no entry of this term is committed
 * yet; `not-applicable`: it does not fit the present membership, or another change is not applied
 * yet.
 */
export type ConfChangeError = ProposeError | 'term-not-started' | 'not-applicable'

/**
 * The place of a proposal in the log. The proposal is committed when the entry at `index` is
 * committed with this `term`.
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

  /** A follower without a leader, in the state that `storage` remembers. */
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
   * What the leader knows of every member, itself included, ascending by id. Only valid on a
   * leader.
   */
  get progress(): ReadonlyMap<ReplicaId, ProgressView> {
    return this.state.progress
  }

  /** One tick has passed. `nowMs`: monotonic milliseconds, never falling from call to call. */
  tick(nowMs: number): void {
    this.countTick(nowMs)
    this.campaignIfTimedOut()
  }

  /** The first half of `tick`, for a driver that chooses when its replicas campaign. */
  countTick(nowMs: number): void {
    this.observe(nowMs)
    if (!this.passive) core.tick(this.state)
  }

  /** The second half. It may come any time later. */
  campaignIfTimedOut(): void {
    if (this.isTimedOut) core.campaignAfterTimeout(this.state)
  }

  /** Whether this replica has waited long enough for a leader, and may campaign. */
  get isTimedOut(): boolean {
    return !this.passive && core.isTimedOut(this.state)
  }

  /** Whether it waits for votes or pre-votes, and will time out without them. */
  get isCampaigning(): boolean {
    const { role, promotable } = this.state
    return !this.passive && promotable && (role === 'candidate' || role === 'pre-candidate')
  }

  /** A message from another replica, or an answer of this replica's own storage. */
  step(incoming: Message, nowMs: number): StepError | undefined {
    this.observe(nowMs)
    const error = this.refusal(incoming)
    if (error !== undefined) return error
    return core.step(this.state, incoming) ? undefined : 'proposal-dropped'
  }

  /** Appends to the log if this replica leads. `data` must not change afterwards. */
  propose(data: Uint8Array): Proposed | ProposeError {
    return this.proposeEntry('normal', data)
  }

  /** Appends a membership change that is certain to be applicable when it is committed. */
  proposeConfChange(change: ConfChange): Proposed | ConfChangeError {
    const { state } = this
    if (!state.isLeader) return 'not-leader'
    // Two uncommitted changes of different terms could have disjoint majorities (see design
    // docs/design/11-failures.md).
    if (!state.committedInTerm) return 'term-not-started'
    if (!state.config.disableConfChangeValidation) {
      if (confChangeRefusal(state, change) !== undefined) return 'not-applicable'
      const trial = changeMembership(state, change, (id) => state.newProgress(id))
      if (trial.kind === 'refused') return 'not-applicable'
    }
    return this.proposeEntry('conf-change-v2', encodeConfChange(change))
  }

  /**
   * A committed membership change is applied now. Returns the new membership, to be stored with the
   * applied index.
   */
  applyConfChange(change: ConfChange): ConfState {
    return applyConfChange(this.state, change)
  }

  /**
   * Campaigns now if this replica may: it must be a voter, must have granted no lease that still
   * runs, and must have applied every committed membership change.
   */
  campaign(nowMs: number): void {
    this.observe(nowMs)
    if (!this.passive) startElection(this.state, false)
  }

  /**
   * Asks the leader (perhaps this replica) to hand leadership to voter `to`. The leader tries for
   * one election timeout.
   */
  transferLeader(to: ReplicaId): void {
    this.stepLocal(message('MsgTransferLeader', { from: to, to: this.state.id }))
  }

  /** Stops trying to hand leadership over; proposals are taken again. */
  abortTransfer(): void {
    const { state } = this
    if (!state.isLeader || state.leadTransferee === NONE) return
    abortTransfer(state)
    // Leaving a joint membership may have become due while the transfer refused proposals.
    leaveJointIfDue(state)
  }

  /**
   * For a leader that hears no quorum: it tells another voter to campaign, and gives up its lease.
   */
  askForSuccessor(): void {
    if (this.state.isLeader) askForSuccessor(this.state)
  }

  /**
   * Whether this replica should lead only where no other one can: it then campaigns two election
   * timeouts later than the others. It still votes as usual.
   */
  setReluctant(reluctant: boolean): void {
    this.state.reluctant = reluctant
  }

  /** Makes a follower forget its leader, so that it may vote (not with lease reads). */
  forgetLeader(): void {
    this.stepLocal(message('MsgForgetLeader', { from: this.state.id, to: this.state.id }))
  }

  /** Messages to `id` are being lost: send it one append at a time until it answers. */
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
   * Asks for a batch of linearizable reads. `context` comes back in `Ready.readStates` with the
   * index to wait for. If this replica loses leadership first, no answer comes: the caller must
   * watch term and role. Refused (false) unless this replica leads and has committed an entry of
   * its term. Calls between two Readys share one heartbeat round.
   */
  readIndex(context: number, nowMs: number): boolean {
    this.observe(nowMs)
    const { state } = this
    if (!state.committedInTerm) return false
    // A queued round will do: its heartbeats have not left yet, so they leave after this call.
    if (!state.roundQueued) beginRound(state)
    state.rounds.addRead(context, state.log.committed)
    countAnswers(state)
    return true
  }

  /**
   * Whether this leader may serve reads of its applied state. To be asked *after* the value was
   * read: the process may have been paused in between.
   * @param clockStepMs when the monotonic clock last may have stood still
   */
  hasLease(nowMs: number, clockStepMs = -Infinity): boolean {
    const { state } = this
    const { readMode, electionTimeoutMs, leaseMarginMs } = state.config
    return (
      readMode === 'lease' &&
      state.committedInTerm &&
      state.log.applied >= state.termStartIndex &&
      state.rounds.leaseHolds(nowMs, electionTimeoutMs - leaseMarginMs, clockStepMs)
    )
  }

  /**
   * Whether this leader has led in the last election timeout, as a quorum knows. A process that
   * stood still goes on as a leader for a moment, however long ago another one was elected.
   * @param clockStepMs as for `hasLease`
   */
  ledLately(nowMs: number, clockStepMs: number): boolean {
    const { isLeader, rounds, config } = this.state
    return isLeader && rounds.isAnswered(nowMs, config.electionTimeoutMs, clockStepMs)
  }

  // ---- coalesced heartbeats (coalesced-heartbeats.ts)

  /** Begins a heartbeat round if this replica leads; `takeHeartbeats` follows. */
  beginRound(nowMs: number): void {
    this.observe(nowMs)
    if (this.state.isLeader) beginRound(this.state)
  }

  /**
   * Number of the round that `beginRound` or `readIndex` has begun and `takeHeartbeats` has not
   * taken; 0 = none.
   */
  get roundToTake(): number {
    return this.state.roundQueued ? this.state.rounds.last : 0
  }

  takeHeartbeats(sink: HeartbeatSink): void {
    takeHeartbeats(this.state, sink)
  }

  /**
   * A heartbeat to this replica. True: answer it with its round and this term. False: `step` it as
   * a message.
   */
  receiveHeartbeat(from: ReplicaId, term: number, commit: number, nowMs: number): boolean {
    this.observe(nowMs)
    return receiveHeartbeat(this.state, from, term, commit)
  }

  /** The answer to a heartbeat of this replica. False: `step` it as a message. */
  receiveHeartbeatAnswer(from: ReplicaId, term: number, round: number, nowMs: number): boolean {
    this.observe(nowMs)
    return receiveHeartbeatAnswer(this.state, from, term, round)
  }

  /**
   * A passive replica neither leads nor campaigns nor votes. It follows a leader that others have
   * elected.
   */
  setPassive(passive: boolean): void {
    const { state } = this
    this.passive = passive || this.retired
    if (passive && state.role !== 'follower') becomeFollower(state, state.term, NONE)
  }

  // ---- the end of a group

  /**
   * The group has lost its majority for good, and another one takes its place
   * (docs/design/06-placement.md "Lost majority"). From now on this replica neither leads, votes
   * nor takes anything from other replicas.
   */
  retire(): void {
    this.retired = this.passive = true
    // Nobody must look for the leader where this replica followed one.
    becomeFollower(this.state, this.state.term, NONE)
  }

  /**
   * Everything in the log of this replica, which has retired, counts as committed: the new group
   * begins with it. Other replicas may have had other entries there.
   */
  commitAll(): void {
    const { log } = this.state
    assert(this.retired, 'only the log of a retired replica can be committed as a whole')
    log.commitTo(log.lastIndex)
  }

  // ---- rest (rest.ts)

  /**
   * Whether this replica leads and all members hold everything, but for a minority that is `away`.
   * Then the leader may ask them to rest, and may rest after them.
   */
  leaderMayRest(away: readonly ReplicaId[] = []): boolean {
    return leaderMayRest(this.state, away) && !this.assembler.hasReady
  }

  /**
   * Whether this replica follows `leader` and holds everything up to `commit`, the end of the
   * leader's log.
   */
  followerMayRest(leader: ReplicaId, commit: number): boolean {
    return followerMayRest(this.state, leader, commit)
  }

  /** No tick comes until `wakeUp`, and a leader loses its lease. Everything else works as usual. */
  fallAsleep(): void {
    fallAsleep(this.state)
  }

  /** Ticks come again. */
  wakeUp(): void {
    wakeUp(this.state)
  }

  /**
   * Ticks come again to a follower, and its leader's node is dead. One replica should be the heir:
   * it campaigns before the others.
   */
  succeed(isHeir: boolean): void {
    succeed(this.state, isHeir)
  }

  // ----

  /**
   * Storage has read the entries for which it answered `fetching`: send and apply them. Cheap if
   * none were waited for.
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

  /** Synchronous storage only: the work of the last Ready is done. */
  advance(): void {
    for (const answer of this.assembler.takeAdvance()) core.step(this.state, answer)
  }

  /** Overrides the drawn election timeout until the next reset; for scripts and simulations. */
  setRandomizedElectionTimeout(ticks: number): void {
    assert(ticks >= 1, `election timeout of ${ticks} ticks`)
    this.state.randomizedElectionTicks = ticks
  }

  private proposeEntry(type: EntryType, data: Uint8Array): Proposed | ProposeError {
    const { state } = this
    if (!state.isLeader) return 'not-leader'
    const refusal = proposeEntries(state, [{ type, data }])
    return refusal ?? { index: state.log.lastIndex, term: state.term }
  }

  private stepLocal(local: Message): void {
    core.step(this.state, local)
  }

  /** Why the message may not come from another replica; undefined if it may. */
  private refusal({ type, from, to }: Message): StepError | undefined {
    const { state } = this
    if (to !== state.id) return 'wrong-replica'
    if (from === APPEND_THREAD || from === APPLY_THREAD) return undefined
    if (this.retired || (this.passive && isOfElection(type))) return 'passive'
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
    assert(nowMs >= state.nowMs, () => `time falls from ${state.nowMs} to ${nowMs}`)
    state.nowMs = nowMs
    // This is the first reading of the clock. A lease granted just before the restart ends one
    // election timeout from now at the latest.
    if (state.promisedUntilMs === Infinity) {
      state.promisedUntilMs = nowMs + state.config.electionTimeoutMs
    }
  }
}

function isOfElection(type: MessageType): boolean {
  return type === 'MsgVote' || type === 'MsgPreVote' || type === 'MsgTimeoutNow'
}
