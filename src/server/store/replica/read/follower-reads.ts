/**
 * Follower reads: reads at or below the closed timestamp. Any replica that has applied the log up
 * to the index that belongs to that timestamp can serve them, whichever replica is the leader. A
 * follower may not yet have applied the commit or abort that releases a lock, so a read waits only
 * briefly for a lock and is then redirected to the leader.
 */
import { assert } from '../../../../base/assert.ts'
import type { ReadCall } from '../../../common/calls/calls.ts'
import type { ReplicaContext } from '../replica-context.ts'
import { ShardRead, type ReadHost, type WaitReason } from './shard-read.ts'

/** How long a read waits for a lock before it is redirected to the leader, in milliseconds. */
const LOCK_WAIT_MS = 500

export class FollowerReads implements ReadHost {
  readonly replica: ReplicaContext
  readonly isLeader = false
  readonly isSplitInFlight = false
  readonly firstUnappliedTimestamp = Infinity
  canServe = true
  private waiting: ShardRead[] = []

  constructor(replica: ReplicaContext) {
    this.replica = replica
  }

  /** The caller must have checked that the read's timestamp is closed on this replica. */
  submit(call: ReadCall): void {
    const waitUntilMs = this.replica.environment.monotonic.monotonicMs() + LOCK_WAIT_MS
    new ShardRead(this, call, Math.min(call.deadlineMs, waitUntilMs)).step()
  }

  lastIndexAffecting(): number {
    return 0
  }

  wait(read: ShardRead, reason: WaitReason): void {
    assert(reason === 'lock', () => `a read at a closed timestamp waits for ${reason}`)
    this.waiting.push(read)
  }

  locksReleased(): void {
    if (this.waiting.length > 0) for (const read of this.waiting.splice(0)) read.unlocked()
  }

  /** Redirects reads that have waited too long. */
  tick(nowMs: number): void {
    if (this.waiting.length === 0) return
    for (const read of this.waiting.splice(0)) {
      if (read.untilMs > nowMs) this.waiting.push(read)
      else read.redirect()
    }
  }

  /** Called when the replica is removed from this node. */
  end(): void {
    this.canServe = false
    for (const read of this.waiting.splice(0)) read.redirect()
  }
}
