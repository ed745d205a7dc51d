/**
 * The operation ids under one client id, and which of their outcomes are still missing
 * (docs/design/05-transactions.md "One identity for every write"). The low-water mark is the least
 * sequence whose outcome this client has not seen: servers drop what they recorded for everything
 * below, so a sequence is settled only when its answer was handed on, or can never matter again
 * (its id has expired).
 */
import type { OperationId } from './ids.ts'

const INITIAL_WINDOW = 1024
/** A mark that has not risen for so long waits for more than a slow answer. */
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
  /** Ids whose outcome stayed unknown, in the order given up; settled when they expire. */
  private readonly doubtful: OperationId[] = []
  /** The mark when `isHeldUp` looked last, and since when it has seen it there. */
  private lowSeen = 0
  private lowSinceMs = 0

  constructor(clientBytes: Uint8Array, clusterTime: () => number) {
    this.clientBytes = clientBytes
    this.client = Buffer.from(clientBytes).toString('hex')
    this.clusterTime = clusterTime
  }

  /** Least sequence whose outcome is still missing. */
  get lowWater(): number {
    if (this.doubtful.length > 0) this.dropPastDoubts()
    return this.low
  }

  /** Whether the mark is not to rise soon: an outcome is unknown, or is long in coming. */
  isHeldUp(nowMs: number): boolean {
    const low = this.lowWater
    if (low !== this.lowSeen || low === this.next) {
      this.lowSeen = low
      this.lowSinceMs = nowMs
    }
    return this.doubtful.length > 0 || nowMs - this.lowSinceMs >= STANDS_MS
  }

  /** The next sequence; open until settled. */
  nextSequence(): number {
    const sequence = this.next++
    if (this.next - this.low > this.settledFlags.length) this.grow()
    return sequence
  }

  /** The outcome of `sequence` was seen. Safe to call twice. */
  settle(sequence: number): void {
    if (sequence < this.low || sequence >= this.next) return
    const mask = this.settledFlags.length - 1
    this.settledFlags[sequence & mask] = 1
    while (this.low < this.next && this.settledFlags[this.low & mask] === 1) {
      this.settledFlags[this.low & mask] = 0
      this.low++
    }
  }

  /** The outcome stayed unknown: the id counts as open until it is settled or expires. */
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
