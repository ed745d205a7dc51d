/**
 * Buffers Raft messages for replicas that do not exist yet. Nodes apply a split at slightly
 * different times. If a slower node dropped the right-hand shard's first vote request, that shard
 * would have no leader for an election timeout. The buffer holds only a few small messages,
 * briefly, because Raft retransmits what matters.
 */
import type { Clock } from '../../../base/clock.ts'
import type { ReplicaId, ShardId } from '../../../base/ids.ts'
import type { RaftEnvelope } from '../../../net/peer/transport.ts'
import type { Message } from '../../../raft/index.ts'

const SHARDS_MAX = 64
const MESSAGES_MAX = 8
const TTL_MS = 1_000
/** Maximum total size of a buffered message's entries, in bytes. */
const BYTES_MAX = 4_096

interface BufferedMessage {
  readonly message: Message
  readonly sinceMs: number
}

export class EarlyMessages {
  private readonly clock: Clock
  private readonly byShard = new Map<ShardId, BufferedMessage[]>()

  constructor(clock: Clock) {
    this.clock = clock
  }

  add({ shard, message }: RaftEnvelope): void {
    const bytes = message.entries.reduce((sum, { data }) => sum + data.length, 0)
    if (bytes > BYTES_MAX) return
    let buffered = this.byShard.get(shard)
    if (buffered === undefined) {
      if (this.byShard.size >= SHARDS_MAX) this.dropOld()
      if (this.byShard.size >= SHARDS_MAX) return
      this.byShard.set(shard, (buffered = []))
    }
    buffered.push({ message, sinceMs: this.clock.monotonicMs() })
    if (buffered.length > MESSAGES_MAX) buffered.shift()
  }

  /** Removes and returns the buffered messages for a replica that has now been created. */
  take(shard: ShardId, replica: ReplicaId): readonly Message[] {
    const buffered = this.byShard.get(shard) ?? []
    this.byShard.delete(shard)
    return buffered
      .filter((each) => this.isFresh(each) && each.message.to === replica)
      .map(({ message }) => message)
  }

  private isFresh({ sinceMs }: BufferedMessage): boolean {
    return this.clock.monotonicMs() - sinceMs <= TTL_MS
  }

  private dropOld(): void {
    for (const [shard, buffered] of this.byShard) {
      if (!buffered.some((each) => this.isFresh(each))) this.byShard.delete(shard)
    }
  }
}
