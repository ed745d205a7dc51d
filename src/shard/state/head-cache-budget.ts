/** One bound on the bytes of the head caches of all shards of a node, as estimated. */
import { JournalPages } from './journal.ts'

/** What the budget has to know of a cache. */
interface Evictable {
  readonly usedBytes: number
  /** Drops about `bytes` of what was not used lately. */
  evict(bytes: number): void
}

/** Share of the budget that must come in addition before what did not help is tried again. */
const PATIENCE = 0.02
/** The pages of the journals may be as large as this share of the budget. */
const JOURNAL_SHARE = 0.5

export class HeadCacheBudget {
  /** The caches count their notes in these as if they were replayed. */
  readonly pages: JournalPages
  private readonly bytesMax: number
  private limitBytes: number
  private readonly caches = new Set<Evictable>()
  private used = 0
  /** While most of what is here is dirty, a look at all of it frees little: wait for more. */
  private triesAbove = 0

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax
    this.limitBytes = bytesMax
    this.pages = new JournalPages(bytesMax * JOURNAL_SHARE)
  }

  /** The budget is `share` of its bytes until the next call; `enforce` evicts what is beyond. */
  limitTo(share: number): void {
    this.limitBytes = this.bytesMax * share
    this.triesAbove = 0
  }

  get usedBytes(): number {
    return this.used
  }

  /** Called by caches only. */
  add(bytes: number): void {
    this.used += bytes
  }

  /** Called by caches only: something can go now that could not before. */
  settled(): void {
    this.triesAbove = 0
  }

  /** Called by caches only. */
  join(cache: Evictable): void {
    this.caches.add(cache)
  }

  /** Called by caches only. */
  leave(cache: Evictable): void {
    this.caches.delete(cache)
  }

  /**
   * Evicts until the budget holds, or little more can go because it is dirty or about to be used.
   */
  enforce(): void {
    if (this.used <= this.triesAbove) return
    while (this.used > this.limitBytes) {
      const before = this.used
      // Each cache gives in proportion to what it holds, a little more than needed so that this
      // runs rarely.
      const share = Math.min(1, (this.used - this.limitBytes) / this.used + 0.02)
      for (const cache of this.caches) cache.evict(Math.ceil(cache.usedBytes * share))
      const wasFruitful = before - this.used >= (before - this.limitBytes) / 2
      if (!wasFruitful) {
        this.triesAbove = this.used + PATIENCE * this.limitBytes
        return
      }
    }
  }
}
