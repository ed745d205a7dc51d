/**
 * Converts the configured Raft timeouts to ticks, the unit of the Raft cores and peer heartbeats.
 */
import type { Config } from '../../../config/config.ts'
import type { RaftConfig } from '../../../raft/index.ts'

export function raftTicks({
  raftTick,
  raftHeartbeat,
  raftElection,
}: Config): Pick<RaftConfig, 'electionTicks' | 'heartbeatTicks'> {
  return {
    electionTicks: Math.round(raftElection / raftTick),
    heartbeatTicks: Math.round(raftHeartbeat / raftTick),
  }
}
