/**
 * Tracks the followers whose snapshot does not fit on their disk. A snapshot is stored beside the
 * rows that it replaces, so such a voter may never catch up. A lasting refusal raises an alarm that
 * names the replica, and placement then replaces it.
 */
import type { Clock } from '../../../base/clock.ts'
import type { NodeId, ReplicaId, ShardId } from '../../../base/ids.ts'
import type { ReplicaAlarm } from '../../../net/peer/check-codec.ts'
import type { RawNode } from '../../../raft/index.ts'
import { followerKey } from './catch-ups.ts'

/**
 * How long a refusal lasts before it raises an alarm, in milliseconds. Other transfers and
 * compactions take space only temporarily.
 */
const ALARM_AFTER_MS = 300_000
/**
 * How long a refusal is valid, in milliseconds. A follower without room is refused about every 11
 * seconds. One that has stopped asking may be down, and may have room when it returns.
 */
const VALID_MS = 30_000

interface Refusal {
  readonly shard: ShardId
  readonly to: ReplicaId
  readonly text: string
  /** Monotonic time of the first of the consecutive refusals, in milliseconds. */
  readonly sinceMs: number
  /** Monotonic time of the latest refusal, in milliseconds. */
  readonly latestMs: number
}

type LeaderView = Pick<RawNode, 'isLeader' | 'progress'>

export class Refusals {
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly raftOf: (shard: ShardId) => LeaderView | undefined
  private readonly refusals = new Map<string, Refusal>()

  constructor(
    clock: Pick<Clock, 'monotonicMs'>,
    raftOf: (shard: ShardId) => LeaderView | undefined,
  ) {
    this.clock = clock
    this.raftOf = raftOf
  }

  /** @param text why the follower's request was refused; empty = it was accepted */
  record(shard: ShardId, to: ReplicaId, text: string): void {
    const key = followerKey(shard, to)
    const latestMs = this.clock.monotonicMs()
    const earlier = this.refusals.get(key)
    const sinceMs = earlier !== undefined && this.isValid(earlier) ? earlier.sinceMs : latestMs
    if (text === '') this.refusals.delete(key)
    else this.refusals.set(key, { shard, to, text, sinceMs, latestMs })
  }

  /** Why the follower's latest request was refused; empty if it was not. */
  textOf(shard: ShardId, to: ReplicaId): string {
    return this.refusals.get(followerKey(shard, to))?.text ?? ''
  }

  /** Call once a second. Forgets the followers that no longer need a snapshot from this node. */
  tick(): void {
    for (const [key, { shard, to }] of this.refusals) {
      const raft = this.raftOf(shard)
      const state = raft?.isLeader === true ? raft.progress.get(to)?.state : undefined
      if (state === undefined || state === 'replicate') this.refusals.delete(key)
    }
  }

  /** @param nodeOfVoter undefined if the replica is not a voter */
  alarms(nodeOfVoter: (shard: ShardId, to: ReplicaId) => NodeId | undefined): ReplicaAlarm[] {
    const nowMs = this.clock.monotonicMs()
    const valid = [...this.refusals.values()].filter((refusal) => this.isValid(refusal))
    return valid.flatMap(({ shard, to, text, sinceMs }) => {
      const node = nodeOfVoter(shard, to)
      if (node === undefined || nowMs - sinceMs < ALARM_AFTER_MS) return []
      const problem = `node ${node} cannot catch up in shard ${shard}: ${text}`
      return [{ kind: 'catching-up', shard, node, text: problem } as const]
    })
  }

  private isValid({ latestMs }: Refusal): boolean {
    return this.clock.monotonicMs() - latestMs <= VALID_MS
  }
}
