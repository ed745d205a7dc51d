/** Creates the Raft core of a replica from this node's configuration. */
import type { ReplicaId } from '../../../base/ids.ts'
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
  readonly id: ReplicaId
  readonly log: LogStorage
  /** Index of the last entry that its state machine has applied. */
  readonly applied: number
  /** Whether the replica may have voted in an earlier process run. */
  readonly mayHaveVoted: boolean
}

export function newRaftCore(
  { config, random, trace }: RaftCoreOptions,
  { id, log, applied, mayHaveVoted }: RaftCoreState,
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
      lazyCommitNotice: true,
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
