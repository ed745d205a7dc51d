/**
 * Charges the values that entries hold to the `apply` pool. While it is full, entries keep few
 * values, and of those that have paused only the oldest continues. That one never waits for memory,
 * which only its own end may free.
 */
import type { ApplyLimits } from '../../../shard/evaluation/apply-limits.ts'
import type { Pool } from '../../flow/memory/pool.ts'

/** What each entry may keep while the pool is full, in bytes. */
const KEPT_BYTES_MIN = 256 << 10

/** `limits`, lowered while the pool is full. */
export function limitsWithin(limits: ApplyLimits, pool: Pool): ApplyLimits {
  return {
    get stepWork() {
      return limits.stepWork
    },
    get sliceBytes() {
      return limits.sliceBytes
    },
    get keptBytes() {
      return pool.fits(0) ? limits.keptBytes : Math.min(limits.keptBytes, KEPT_BYTES_MIN)
    },
  }
}

export class ApplyMemory<Holder extends { heldBytes: number }> {
  private readonly pool: Pool
  /** The holders whose entry has paused, oldest first. */
  private readonly paused = new Set<Holder>()

  constructor(pool: Pool) {
    this.pool = pool
  }

  get usedBytes(): number {
    return this.pool.usedBytes
  }

  /** Returns true if a paused entry has ended, so that others may continue. */
  hold(holder: Holder, bytes: number, isMidEntry: boolean): boolean {
    this.pool.force(bytes - holder.heldBytes)
    holder.heldBytes = bytes
    if (isMidEntry) this.paused.add(holder)
    return !isMidEntry && this.paused.size > 0 && this.paused.delete(holder)
  }

  mayContinue(holder: Holder): boolean {
    return this.pool.fits(0) || this.paused.values().next().value === holder
  }
}
