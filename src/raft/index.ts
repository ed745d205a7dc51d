/** The public interface of the Raft core, whose design follows etcd/raft. */
export * from './messages.ts'
export type { HeartbeatSink } from './coalesced-heartbeats.ts'
export type { LogStorage } from './log-storage.ts'
export { LogWrites } from './log-writes.ts'
export type { RaftConfig } from './config.ts'
export { RawNode } from './raw-node.ts'
export type { Ready } from './ready.ts'
export type { ReadState } from './read-index.ts'
export type { ProgressView } from './progress.ts'
export type { ElectionCause } from '../base/election-cause.ts'
export type { Role } from './state.ts'
export {
  decodeConfChange,
  encodeConfChange,
  LEAVE_JOINT,
  leavesJoint,
  type ConfChange,
  type ConfChangeKind,
  type ConfChangeSingle,
  type ConfChangeTransition,
} from './conf-change.ts'
export { quorumVote } from './quorum.ts'
