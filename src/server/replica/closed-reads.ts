/**
 * Reads at a time that leaders have closed (docs/design/05-transactions.md "Closed timestamps").
 * Any replica that has applied what belongs to that time answers them, whichever leads. It may be
 * behind with the outcome that frees a lock: a read waits for that for a moment only, then the
 * leader is asked.
 */
import { assert } from '../../base/assert.ts'
import type { ReadCall } from '../calls/calls.ts'
import type { LedReplica } from './led-replica.ts'
import { ShardRead, type ReadPlace, type Reason } from './read.ts'

/** A read waits so long for a lock before the leader is asked. */
const LOCK_PATIENCE_MS = 500

export class ClosedReads implements ReadPlace {
  readonly replica: LedReplica
  readonly isLeader = false
  readonly isSilent = false
  readonly firstUnappliedStamp = Infinity
  mayAnswer = true
  private waiting: ShardRead[] = []

  constructor(replica: LedReplica) {
    this.replica = replica
  }

  /** The caller has made sure that the read's time is closed here. */
  submit(call: ReadCall): void {
    const patientUntilMs = this.replica.environment.monotonic.monotonicMs() + LOCK_PATIENCE_MS
    new ShardRead(this, call, Math.min(call.deadlineMs, patientUntilMs)).step()
  }

  wait(read: ShardRead, reason: Reason): void {
    assert(reason === 'lock', () => `a read at a closed time waits for ${reason}`)
    this.waiting.push(read)
  }

  locksReleased(): void {
    if (this.waiting.length > 0) for (const read of this.waiting.splice(0)) read.unlocked()
  }

  /** Sends reads elsewhere that have waited too long. */
  tick(nowMs: number): void {
    if (this.waiting.length === 0) return
    for (const read of this.waiting.splice(0)) {
      if (read.untilMs > nowMs) this.waiting.push(read)
      else read.sendElsewhere()
    }
  }

  /** The replica leaves this node. */
  end(): void {
    this.mayAnswer = false
    for (const read of this.waiting.splice(0)) read.sendElsewhere()
  }
}
