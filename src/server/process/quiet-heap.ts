/**
 * Returns the memory of an idle node's heap to the operating system after a burst of load. V8
 * collects mainly when the program allocates, so an idle process would otherwise keep it.
 *
 * The first collection frees the garbage, and later ones compact the half-empty pages. Collections
 * are repeated while they free enough memory, and then stop until the heap has grown again.
 */

export interface Heap {
  /** Bytes taken from the operating system, including buffers. */
  bytes(): number
  /** Resolves after a full collection. */
  collect(): Promise<void>
}

const MIB = 2 ** 20
/** Event loop utilization below which the node counts as idle. */
const BUSY_SHARE = 0.1
/** Heap growth that triggers shrinking. It exceeds the young generation, whose size fluctuates. */
const GROWTH_BYTES = 48 * MIB
const GAIN_BYTES = 8 * MIB
const COLLECTIONS_MIN = 2

export class QuietHeap {
  private readonly heap: Heap
  /** The smallest heap size since the last collection. */
  private leastBytes: number
  private isQuiet = false
  private isShrinking = false

  constructor(heap: Heap) {
    this.heap = heap
    this.leastBytes = heap.bytes()
  }

  /** @param busyShare the event loop utilization since the last call */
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
    // If load interrupted the shrinking, the next idle period continues it.
    if (this.isQuiet) this.leastBytes = this.heap.bytes()
  }
}
