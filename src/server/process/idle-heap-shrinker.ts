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
const IDLE_UTILIZATION_MAX = 0.1
/** Heap growth that triggers shrinking. It exceeds the young generation, whose size fluctuates. */
const GROWTH_BYTES = 48 * MIB
/** Bytes that a collection must free for another one to follow. */
const GAIN_BYTES = 8 * MIB
const COLLECTIONS_MIN = 2

export class IdleHeapShrinker {
  private readonly heap: Heap
  /** The smallest heap size since the last collection. */
  private minBytes: number
  private isIdle = false
  private isShrinking = false

  constructor(heap: Heap) {
    this.heap = heap
    this.minBytes = heap.bytes()
  }

  /** @param utilization the event loop utilization since the last call */
  async check(utilization: number): Promise<void> {
    const bytes = this.heap.bytes()
    this.minBytes = Math.min(this.minBytes, bytes)
    this.isIdle = utilization < IDLE_UTILIZATION_MAX
    if (this.isShrinking || bytes < this.minBytes + GROWTH_BYTES) return
    this.isShrinking = true
    await this.shrink()
    this.isShrinking = false
  }

  private async shrink(): Promise<void> {
    let isWorthwhile = true
    for (let collections = 1; isWorthwhile && this.isIdle; collections++) {
      const before = this.heap.bytes()
      await this.heap.collect()
      isWorthwhile = collections < COLLECTIONS_MIN || before - this.heap.bytes() >= GAIN_BYTES
    }
    // If load interrupted the shrinking, the next idle period continues it.
    if (this.isIdle) this.minBytes = this.heap.bytes()
  }
}
