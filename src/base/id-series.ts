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
const STANDS_MS = 1000

export class IdSeries {
  /** 32 hexadecimal digits. */
  readonly client: string
  readonly clientBytes: Uint8Array
  private readonly clusterTime: () => number
  private next = 1
  private low = 1
  /** One flag per sequence in [low, next), at `sequence & (length − 1)`. */
  private settledFlags = new Uint8Array(INITIAL_WINDOW)
  /**
   * Ids with an unknown outcome, in the order in which they were marked. They are acknowledged when
   * they expire.
   */
  private readonly doubtful: OperationId[] = []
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
    if (this.doubtful.length > 0) this.dropPastDoubts()
    return this.low
  }

  /**
   * Whether the low-water mark is unlikely to advance soon, because an outcome is unknown or
   * overdue.
   */
  isHeldUp(nowMs: number): boolean {
    const low = this.lowWater
    if (low !== this.lowSeen || low === this.next) {
      this.lowSeen = low
      this.lowSinceMs = nowMs
    }
    return this.doubtful.length > 0 || nowMs - this.lowSinceMs >= STANDS_MS
  }

  /** Issues the next sequence, which stays open until it is acknowledged. */
  nextSequence(): number {
    const sequence = this.next++
    if (this.next - this.low > this.settledFlags.length) this.grow()
    return sequence
  }

  /** Records that the outcome of `sequence` was seen. Idempotent. */
  settle(sequence: number): void {
    if (sequence < this.low || sequence >= this.next) return
    const mask = this.settledFlags.length - 1
    this.settledFlags[sequence & mask] = 1
    while (this.low < this.next && this.settledFlags[this.low & mask] === 1) {
      this.settledFlags[this.low & mask] = 0
      this.low++
    }
  }

  /** Records that the outcome is unknown. The id stays open until it is acknowledged or expires. */
  giveUp(id: OperationId): void {
    this.doubtful.push(id)
  }

  private dropPastDoubts(): void {
    const { doubtful } = this
    const now = this.clusterTime()
    let past = 0
    for (; past < doubtful.length; past++) {
      const { sequence, expiry } = doubtful[past]!
      if (sequence >= this.low && expiry >= now) break
      this.settle(sequence)
    }
    if (past > 0) doubtful.splice(0, past)
  }

  private grow(): void {
    const old = this.settledFlags
    const grown = new Uint8Array(old.length * 2)
    for (let sequence = this.low; sequence < this.low + old.length; sequence++) {
      grown[sequence & (grown.length - 1)] = old[sequence & (old.length - 1)]!
    }
    this.settledFlags = grown
  }
}
