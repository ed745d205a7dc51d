/**
 * A memory budget enforced by eviction, for consumers that cannot reserve in advance because remote
 * peers decide how much data arrives. When the total exceeds the limit, the largest consumer is
 * evicted, so one greedy consumer never displaces the others.
 */
export class EvictingBudget<Holder> {
  private readonly bytesMax: number
  private readonly evict: (holder: Holder) => void
  private readonly held = new Map<Holder, number>()
  private sum = 0

  /** `evict` must make the holder release its memory and abort the associated work. */
  constructor(bytesMax: number, evict: (holder: Holder) => void) {
    this.bytesMax = bytesMax
    this.evict = evict
  }

  get heldBytes(): number {
    return this.sum
  }

  /** Records that `holder` now uses `bytes`; 0 removes it. May evict this holder or another one. */
  setUsage(holder: Holder, bytes: number): void {
    this.set(holder, bytes)
    while (this.sum > this.bytesMax) {
      const [largest] = [...this.held].reduce((a, b) => (a[1] >= b[1] ? a : b))
      this.set(largest, 0)
      this.evict(largest)
    }
  }

  private set(holder: Holder, bytes: number): void {
    const before = this.held.get(holder) ?? 0
    if (bytes === before) return
    this.sum += bytes - before
    if (bytes === 0) this.held.delete(holder)
    else this.held.set(holder, bytes)
  }
}
