/** Creates the Raft core of a replica from this node's configuration. */
import { PLACEMENT_SHARD, type ReplicaId, type ShardId } from '../../../base/ids.ts'
import type { SeededRandom } from '../../../base/random.ts'
import type { TraceSink } from '../../../base/trace.ts'
import type { NodeConfig } from '../../../config/config.ts'
import { RawNode, type LogStorage } from '../../../raft/index.ts'
import { raftTicks } from '../../common/context/raft-ticks.ts'

/** Number of campaigns with a shortened timeout: two elections, each with a pre-vote and a vote. */
const SHORT_CAMPAIGNS = 4

export interface RaftCoreOptions {
  readonly config: NodeConfig
  readonly random: SeededRandom
  readonly trace: TraceSink
}

export interface RaftCoreState {
  readonly shard: ShardId
  readonly id: ReplicaId
  readonly log: LogStorage
  /** Index of the last entry that its state machine has applied. */
  readonly applied: number
  /** Whether the replica may have voted in an earlier process run. */
  readonly mayHaveVoted: boolean
}

export function newRaftCore(
  { config, random, trace }: RaftCoreOptions,
  { shard, id, log, applied, mayHaveVoted }: RaftCoreState,
): RawNode {
  return new RawNode(
    {
      id,
      ...raftTicks(config),
      preVote: true,
      checkQuorum: true,
      readMode: config.reads,
      asyncStorageWrites: true,
      maxMessageBytes: config.raftMaxMessage,
      maxInflightMessages: config.raftMaxInflightMessages,
      maxInflightBytes: config.raftMaxInflight,
      maxUncommittedBytes: config.raftMaxUncommitted,
      maxCommittedBytesPerReady: config.raftMaxInflight,
      // Followers of placement serve the cluster map, and requests wait for it only briefly.
      lazyCommitNotice: shard !== PLACEMENT_SHARD,
      lazyProbes: true,
      coalescedHeartbeats: true,
      stepDownOnRemoval: true,
      compareCommits: true,
      shortCampaigns: SHORT_CAMPAIGNS,
      requestVotesAtOnce: false,
      disableConfChangeValidation: false,
      applied,
      electionTimeoutMs: config.raftElection,
      leaseMarginMs: config.raftTick + config.raftLeaseDrift,
      voteAfterStartWait: mayHaveVoted,
      random: random.fork(),
      trace,
    },
    log,
  )
}
