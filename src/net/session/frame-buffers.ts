/**
 * Reuses the buffer of a received frame for the next one. V8 starts a full collection after a fixed
 * amount of new buffers, and those collections are much of the cost of reading large values.
 */
import { RETAINED_RATIO_MAX } from '../../base/gather-list.ts'

export class FrameBuffers {
  /** The buffer of the latest frame. The reference is weak, so that an idle session holds none. */
  private latest: WeakRef<ArrayBufferLike> | undefined
  private isFree = false

  /** Returns `size` bytes with arbitrary contents. */
  allocate(size: number): Buffer {
    const free = this.isFree ? this.latest!.deref() : undefined
    this.isFree = false
    const capacity = free?.byteLength ?? 0
    if (capacity >= size && capacity <= RETAINED_RATIO_MAX * size)
      return Buffer.from(free!, 0, size)
    const bytes = Buffer.allocUnsafeSlow(size)
    this.latest = new WeakRef(bytes.buffer)
    return bytes
  }

  /** Nothing refers to the frame any more. It need not come from `allocate`. */
  release(frame: Buffer): void {
    if (this.isFree || this.latest === undefined) return
    const latest = this.latest.deref()
    if (latest === undefined) this.latest = undefined
    else this.isFree = frame.buffer === latest
  }
}
