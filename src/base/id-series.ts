/**
 * Client-side state for write deduplication: the sequence numbers issued under one client id, and
 * which of them still lack an outcome. The low-water mark is the lowest sequence whose outcome the
 * client has not seen. Servers discard their deduplication records below it, so a sequence is
 * acknowledged only once its response has been delivered or its id has expired.
 */
import type { OperationId } from './ids.ts'

const INITIAL_WINDOW = 1024
/**
 * A low-water mark that has not advanced for this many milliseconds is stalled, not just waiting
 * for a slow response.
 */
const STALL_MS = 1000

export class IdSeries {
  /** 32 hexadecimal digits. */
  readonly client: string
  readonly clientBytes: Uint8Array
  private readonly clusterTime: () => number
  private next = 1
  private low = 1
  /** One flag per sequence in [low, next), at `sequence & (length − 1)`. */
  private acknowledgedFlags = new Uint8Array(INITIAL_WINDOW)
  /**
   * Ids with an unknown outcome, in the order in which they were marked. They are acknowledged when
   * they expire.
   */
  private readonly unresolved: OperationId[] = []
  /** The low-water mark at the last `isStalled` call, and since when it has had that value. */
  private lowSeen = 0
  private lowSinceMs = 0

  constructor(clientBytes: Uint8Array, clusterTime: () => number) {
    this.clientBytes = clientBytes
    this.client = Buffer.from(clientBytes).toString('hex')
    this.clusterTime = clusterTime
  }

  /** The lowest sequence whose outcome is still missing. */
  get lowWater(): number {
    if (this.unresolved.length > 0) this.pruneUnresolved()
    return this.low
  }

  /**
   * Whether the low-water mark is unlikely to advance soon, because an outcome is unknown or
   * overdue.
   */
  isStalled(nowMs: number): boolean {
    const low = this.lowWater
    if (low !== this.lowSeen || low === this.next) {
      this.lowSeen = low
      this.lowSinceMs = nowMs
    }
    return this.unresolved.length > 0 || nowMs - this.lowSinceMs >= STALL_MS
  }

  /** Issues the next sequence, which stays open until it is acknowledged. */
  nextSequence(): number {
    const sequence = this.next++
    if (this.next - this.low > this.acknowledgedFlags.length) this.grow()
    return sequence
  }

  /** Whether an issued sequence is not acknowledged. */
  isOpen(sequence: number): boolean {
    const { lowWater, acknowledgedFlags: flags } = this
    return sequence >= lowWater && flags[sequence & (flags.length - 1)] === 0
  }

  /** Records that the outcome of `sequence` was seen. Idempotent. */
  acknowledge(sequence: number): void {
    if (sequence < this.low || sequence >= this.next) return
    const mask = this.acknowledgedFlags.length - 1
    this.acknowledgedFlags[sequence & mask] = 1
    while (this.low < this.next && this.acknowledgedFlags[this.low & mask] === 1) {
      this.acknowledgedFlags[this.low & mask] = 0
      this.low++
    }
  }

  /** Records that the outcome is unknown. The id stays open until it is acknowledged or expires. */
  markUnknown(id: OperationId): void {
    this.unresolved.push(id)
  }

  private pruneUnresolved(): void {
    const { unresolved } = this
    const now = this.clusterTime()
    let pruned = 0
    for (; pruned < unresolved.length; pruned++) {
      const { sequence, expiry } = unresolved[pruned]!
      if (sequence >= this.low && expiry >= now) break
      this.acknowledge(sequence)
    }
    if (pruned > 0) unresolved.splice(0, pruned)
  }

  private grow(): void {
    const old = this.acknowledgedFlags
    const grown = new Uint8Array(old.length * 2)
    for (let sequence = this.low; sequence < this.low + old.length; sequence++) {
      grown[sequence & (grown.length - 1)] = old[sequence & (old.length - 1)]!
    }
    this.acknowledgedFlags = grown
  }
}
