/** Counts what the nodes of a simulated cluster send to each other and write to their logs. */
import { PLACEMENT_SHARD } from '../../src/base/ids.ts'
import { decodeBatch } from '../../src/shard/entries/command-codec.ts'
import type { Command } from '../../src/shard/messages/command.ts'
import type { RigCluster } from '../../test/cluster/rig/rig-cluster.ts'
import type { Packet } from '../../test/cluster/rig/rig-network.ts'
import { sum } from './statistics.ts'

/** Commands that carry no request of a client. */
const BOOKKEEPING: readonly Command['kind'][] = ['commit', 'forget', 'raise-read-bound']

export class Traffic {
  /** Raft messages other than heartbeats. */
  messages = 0
  /** Those of them that are appends without entries. */
  emptyAppends = 0
  /** Heartbeats of shards and their responses, which travel as rows of the peer heartbeats. */
  heartbeats = 0
  /** Frames on the Raft streams. */
  frames = 0
  /** Requests that gateways have sent to leaders on other nodes. */
  forwards = 0
  private readonly cluster: RigCluster
  private readonly logWritesBefore: number
  /** The data of each replicated entry, by shard and index. */
  private readonly replicated = new Map<string, Uint8Array>()

  /** Starts counting. It replaces the network's `tap`. */
  constructor(cluster: RigCluster) {
    this.cluster = cluster
    this.logWritesBefore = this.allLogWrites
    cluster.network.tap = (packet) => {
      this.count(packet)
      return 'pass'
    }
  }

  get entries(): number {
    return this.replicated.size
  }

  /** Entries that only commit or forget transactions, or raise the read-timestamp bound. */
  get bookkeepingEntries(): number {
    return [...this.replicated.values()].filter((data) => {
      return decodeBatch(data).commands.every(({ kind }) => BOOKKEEPING.includes(kind))
    }).length
  }

  /** Synchronous writes to the logs of all nodes. */
  get logWrites(): number {
    return this.allLogWrites - this.logWritesBefore
  }

  private get allLogWrites(): number {
    return sum(this.cluster.running.map(({ directory }) => directory.raftLog.durableFrames))
  }

  private count({ kind, envelopes, heartbeats = [] }: Packet): void {
    if (kind === 'forward') this.forwards++
    if (kind !== 'raft') return
    this.frames++
    this.messages += envelopes.length
    for (const beat of heartbeats) {
      this.heartbeats += beat.heartbeats.shards.length + beat.heartbeatResponses.shards.length
    }
    for (const { shard, message } of envelopes) {
      if (message.type !== 'MsgApp' || shard === PLACEMENT_SHARD) continue
      if (message.entries.length === 0) this.emptyAppends++
      for (const { type, index, data } of message.entries) {
        if (type === 'normal' && data.length > 0) this.replicated.set(`${shard}/${index}`, data)
      }
    }
  }
}
