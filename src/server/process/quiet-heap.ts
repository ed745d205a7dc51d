/**
 * Makes a quiet node give back the memory that its last load needed (docs/decisions/0050). V8
 * collects only when a program allocates, and its own cure for that is put off (collector.ts).
 *
 * One collection frees the garbage, and later ones the pages that it left half empty. So they are
 * repeated while they pay. Then there are none until the heap has grown again.
 */

export interface Heap {
  /** What it has taken from the system, with its buffers. */
  bytes(): number
  /** Resolves after a full collection. */
  collect(): Promise<void>
}

const MIB = 2 ** 20
/** An event loop that works for less than this share of the time is quiet. */
const BUSY_SHARE = 0.1
/** More than the young generation, which comes and goes. */
const GROWTH_BYTES = 48 * MIB
const GAIN_BYTES = 8 * MIB
const COLLECTIONS_MIN = 2

export class QuietHeap {
  private readonly heap: Heap
  /** The least size since the last collection. */
  private leastBytes: number
  private isQuiet = false
  private isShrinking = false

  constructor(heap: Heap) {
    this.heap = heap
    this.leastBytes = heap.bytes()
  }

  /** @param busyShare for which share of the time since the last look the event loop has worked */
  async look(busyShare: number): Promise<void> {
    const bytes = this.heap.bytes()
    this.leastBytes = Math.min(this.leastBytes, bytes)
    this.isQuiet = busyShare < BUSY_SHARE
    if (this.isShrinking || bytes < this.leastBytes + GROWTH_BYTES) return
    this.isShrinking = true
    await this.shrink()
    this.isShrinking = false
  }

  private async shrink(): Promise<void> {
    let pays = true
    for (let collections = 1; pays && this.isQuiet; collections++) {
      const before = this.heap.bytes()
      await this.heap.collect()
      pays = collections < COLLECTIONS_MIN || before - this.heap.bytes() >= GAIN_BYTES
    }
    // Else load has come in between, and the next pause goes on.
    if (this.isQuiet) this.leastBytes = this.heap.bytes()
  }
}
