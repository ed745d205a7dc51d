/** Configuration of one replica's Raft core, validated at construction. */
import { assert } from '../base/assert.ts'
import type { ReplicaId } from '../base/ids.ts'
import type { Random } from '../base/random.ts'
import type { TraceSink } from '../base/trace.ts'

export interface RaftConfig {
  readonly id: ReplicaId
  /**
   * Number n of ticks without a message from the leader after which a follower campaigns. Each
   * timeout is randomized within [n, 2n − 1].
   */
  readonly electionTicks: number
  /** Ticks between a leader's heartbeats; less than `electionTicks`. */
  readonly heartbeatTicks: number
  /**
   * Enables pre-vote: check that an election can be won before incrementing the term (thesis,
   * section 9.6).
   */
  readonly preVote: boolean
  /**
   * A leader without an active quorum steps down, and followers of a live leader ignore vote
   * requests (thesis, section 6.2).
   */
  readonly checkQuorum: boolean
  /** `lease` requires `checkQuorum`. ReadIndex works in both modes. */
  readonly readMode: 'lease' | 'read-index'
  /**
   * Storage work is emitted as messages to the append and apply threads, and several Readys may be
   * outstanding.
   */
  readonly asyncStorageWrites: boolean
  /** Limit for the entry bytes of one append. The first entry is always sent. */
  readonly maxMessageBytes: number
  /** Maximum number of unacknowledged appends per follower, at least 1. */
  readonly maxInflightMessages: number
  /** Limit for the data bytes of those appends. The append that crosses it is still sent. */
  readonly maxInflightBytes: number
  /**
   * Limit for the data bytes of proposals that are not yet applied. Proposals beyond it are
   * rejected, unless no other proposal is pending.
   */
  readonly maxUncommittedBytes: number
  /**
   * Limit for the bytes of entries that are released for application but not yet applied. At least
   * one entry is always released.
   */
  readonly maxCommittedBytesPerReady: number
  /**
   * Followers learn the new commit index from the next append or heartbeat instead of an extra
   * empty append. This saves a third of all messages under load, and delays the update by at most
   * one heartbeat.
   */
  readonly lazyCommitNotice: boolean
  /**
   * A heartbeat response triggers an empty append only if the peer lacks an entry from before the
   * previous round. A response does not wait for the disk, so under load it overtakes the
   * acknowledgments of newer entries. The loss of a last append is repaired one round later.
   */
  readonly lazyProbes: boolean
  /**
   * Heartbeats and their responses are not emitted as messages, and ticks start no rounds: the
   * caller starts the rounds of all its groups together and sends them in columnar form
   * (coalesced-heartbeats.ts). All replicas of a group must use the same value.
   */
  readonly coalescedHeartbeats: boolean
  /**
   * A leader that is removed or demoted to learner steps down immediately instead of continuing to
   * lead as a non-voter.
   */
  readonly stepDownOnRemoval: boolean
  /**
   * A candidate and a replica that rejects its vote request exchange their commit indexes.
   * etcd/raft has no such message, so the conformance scripts run without it.
   */
  readonly compareCommits: boolean
  /**
   * Number of consecutive campaigns that use a shortened timeout, so that candidates retry soon
   * after a split vote; 0 = none. A pre-vote and the vote after it count as two. Later campaigns
   * use the full election timeout, which a group with slow disks or a slow network needs to elect a
   * leader. So do transfers.
   */
  readonly shortCampaigns: number
  /**
   * For tests only: a candidate requests votes before its term and its own vote are durable, as in
   * etcd/raft.
   */
  readonly requestVotesAtOnce: boolean
  /** Only for tests: membership changes enter the log unchecked. */
  readonly disableConfChangeValidation: boolean
  /** Index up to which the state machine has durably applied; 0 for a fresh one. */
  readonly applied: number
  /** Duration of `electionTicks` in milliseconds. */
  readonly electionTimeoutMs: number
  /**
   * Milliseconds by which every lease is shortened: at least one tick plus the tolerated clock
   * drift.
   */
  readonly leaseMarginMs: number
  /**
   * Set for a restarted replica. It may have granted a lease just before it stopped, so it neither
   * votes nor campaigns during its first `electionTimeoutMs`. Elections triggered by a leader
   * transfer are exempt.
   */
  readonly voteAfterStartWait: boolean
  readonly random: Random
  readonly trace: TraceSink
}

export function checkConfig(config: RaftConfig): void {
  assert(config.id > 0, `invalid replica id ${config.id}`)
  assert(config.heartbeatTicks >= 1, 'heartbeatTicks must be at least 1')
  assert(
    config.electionTicks > config.heartbeatTicks,
    'electionTicks must be greater than heartbeatTicks',
  )
  assert(config.maxInflightMessages >= 1, 'maxInflightMessages must be at least 1')
  assert(config.maxInflightBytes > 0, 'maxInflightBytes must be positive')
  assert(config.maxCommittedBytesPerReady > 0, 'maxCommittedBytesPerReady must be positive')
  assert(
    config.readMode !== 'lease' || config.checkQuorum,
    'lease reads need checkQuorum: without it followers would elect another leader during a lease',
  )
}
