/**
 * The complete state of one replica's Raft core, including its two outgoing message queues. The
 * transition rules are in the files of the roles; this file only keeps the fields consistent with
 * each other.
 *
 * A message goes into `queueNow` if it may be sent immediately, and into `queueAfterAppend` if it
 * depends on state that must be durable first: votes, vote requests and append acknowledgments,
 * including those that a replica sends to itself (Raft, figure 2: "persistent state … updated on
 * stable storage before responding").
 */
import { LazyMap } from '../base/lazy-map.ts'
import { assert } from '../base/assert.ts'
import type { ElectionCause } from '../base/election-cause.ts'
import type { ReplicaId } from '../base/ids.ts'
import type { RaftConfig } from './config.ts'
import { RaftLog } from './log.ts'
import type { LogStorage } from './log-storage.ts'
import { isVoter, membershipOf, type Membership } from './membership.ts'
import {
  message,
  NONE,
  type ConfState,
  type HardState,
  type Message,
  type MessageType,
} from './messages.ts'
import { Progress } from './progress.ts'
import { quorumReached } from './quorum.ts'
import { HeartbeatRounds, type ReadState } from './read-index.ts'

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader'

export class RaftState {
  readonly config: RaftConfig
  readonly id: ReplicaId
  readonly log: RaftLog
  readonly rounds = new HeartbeatRounds()

  term = 0
  vote: ReplicaId = NONE
  lead: ReplicaId = NONE
  role: Role = 'follower'
  /** The vote responses that this candidate or pre-candidate has received. */
  readonly votes = new LazyMap<ReplicaId, boolean>()

  conf: ConfState
  progress: ReadonlyMap<ReplicaId, Progress>
  /** The values of `progress` in ascending order of id, for allocation-free iteration. */
  peers: readonly Progress[]

  electionElapsed = 0
  heartbeatElapsed = 0
  randomizedElectionTicks = 0
  /** Number of campaigns since this replica last knew a leader. */
  campaigns = 0
  /** Why this replica started its latest election. For diagnostics only. */
  electionCause: ElectionCause = 'startup'
  /** The last leader that this replica has lost, possibly itself; NONE if it has lost none. */
  previousLead: ReplicaId = NONE
  /** Whether this replica should lead only if no other can. */
  lowPriority = false
  /** Time of the newest event, in monotonic milliseconds. */
  nowMs = 0
  /**
   * Until this time the replica elects no other: it has acknowledged a heartbeat whose sender may
   * hold a lease.
   */
  promisedUntilMs = -Infinity

  leadTransferee: ReplicaId = NONE
  /** No membership change may be proposed before this index is applied. */
  pendingConfIndex = 0
  /** Index of the first entry of this term, on a leader. */
  termStartIndex = 0
  /** Data bytes of proposals of this term that are not applied yet. */
  uncommittedBytes = 0

  /** A snapshot that waits until the membership changes released before it have been applied. */
  deferredSnapshot: Message | undefined = undefined

  queueNow: Message[] = []
  queueAfterAppend: Message[] = []
  readStates: ReadState[] = []
  /**
   * True while the heartbeats of a started round are still in `queueNow`, or have not been taken by
   * the caller.
   */
  roundQueued = false
  /** The log's last index at the start of the latest heartbeat round. */
  lastIndexAtRound = 0
  /** The same for the round before. A peer that lacks this entry may have lost an append. */
  overdueIndex = 0

  // Bound once, so that quorum arithmetic allocates no closures.
  private readonly matchOf = (id: ReplicaId): number => this.progress.get(id)?.match ?? 0
  private readonly ackedRoundOf = (id: ReplicaId): number => this.progress.get(id)?.ackedRound ?? 0

  constructor(config: RaftConfig, storage: LogStorage) {
    this.config = config
    this.id = config.id
    this.log = new RaftLog(storage, config.trace, config.maxCommittedBytesPerReady)
    const { hardState, confState } = storage.initialState()
    const membership = membershipOf(confState, (id) => this.newProgress(id))
    this.conf = membership.conf
    this.progress = membership.progress
    this.peers = [...membership.progress.values()]
    this.term = hardState.term
    this.vote = hardState.vote
    this.loadIndexes(hardState)
  }

  /**
   * Creates the progress entry of a newly added member. Its next index is the leader's last index,
   * as in etcd/raft.
   */
  newProgress(id: ReplicaId): Progress {
    return new Progress(id, Math.max(this.log.lastIndex, 1), {
      messages: this.config.maxInflightMessages,
      bytes: this.config.maxInflightBytes,
    })
  }

  get ownProgress(): Progress | undefined {
    return this.progress.get(this.id)
  }

  get isLeader(): boolean {
    return this.role === 'leader'
  }

  /** Whether this replica could become leader: a voter that is not waiting for a snapshot. */
  get promotable(): boolean {
    return isVoter(this.conf, this.id) && this.log.unstable.snapshot === undefined
  }

  /** The highest index that a quorum of each half is known to have stored. */
  quorumMatch(): number {
    return quorumReached(this.conf, this.matchOf)
  }

  /** The latest heartbeat round that a quorum has acknowledged. */
  quorumRound(): number {
    return quorumReached(this.conf, this.ackedRoundOf)
  }

  setMembership(membership: Membership): void {
    this.conf = membership.conf
    this.progress = membership.progress
    this.peers = [...membership.progress.values()]
  }

  /**
   * Whether an entry of this leader's term is committed. Before that it does not know the group's
   * commit index (thesis, 6.4).
   */
  get committedInTerm(): boolean {
    return this.isLeader && this.log.committed >= this.termStartIndex
  }

  /** Sends a message of the current term that need not wait for the disk. */
  send(type: MessageType, fields: Partial<Omit<Message, 'type' | 'term'>>): void {
    this.sendNow(message(type, { from: this.id, ...fields, term: this.term }))
  }

  sendNow(outgoing: Message): void {
    assert(outgoing.to !== this.id, () => `${outgoing.type} addressed to its sender`)
    this.queueNow.push(outgoing)
  }

  sendAfterAppend(outgoing: Message): void {
    this.queueAfterAppend.push(outgoing)
  }

  debug(text: () => string): void {
    if (this.config.trace.wants('debug')) this.config.trace.emit('debug', text())
  }

  info(text: () => string): void {
    if (this.config.trace.wants('info')) this.config.trace.emit('info', text())
  }

  warn(text: () => string): void {
    if (this.config.trace.wants('warn')) this.config.trace.emit('warn', text())
  }

  private loadIndexes(hardState: HardState): void {
    const { log, config } = this
    log.commitTo(hardState.commit)
    if (config.applied === 0) return
    // A new commit index alone is not written, so the state machine may know a higher one.
    log.commitTo(config.applied)
    assert(config.applied >= log.applied, () => `applied ${config.applied} below the log's start`)
    log.appliedTo(config.applied, 0)
  }
}
