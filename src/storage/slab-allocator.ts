/**
 * A slab allocator for many small byte strings with similar lifetimes. A view into a network frame,
 * or into Node's pool of small buffers, keeps the whole frame or pool alive, so a cache of such
 * views can retain more than three times the bytes that it accounts for. This allocator copies the
 * strings contiguously into its own slabs, and accounts for whole slabs.
 *
 * A slab counts until its last string is released. It is never reused, because a reader may still
 * hold a view of a released string.
 */
import { assert } from '../base/assert.ts'

/**
 * A string longer than the slab size divided by this gets a dedicated buffer. A value that makes up
 * most of it can then be kept as a view, while a view of a slab would have to be copied again.
 */
const DEDICATED_DIVISOR = 32
/** A buffer holds little else if it is larger than its string by at most this fraction. */
const SLACK_SHARE = 0.25

export interface Slab {
  readonly bytes: Uint8Array
  /** Number of strings in the slab that have not been released. */
  refs: number
}

/** A copied string, and its slab. */
export interface SlabCopy {
  readonly data: Uint8Array
  readonly slab: Slab
}

/** Whether the buffer behind `data` holds little else. */
function ownsItsMemory(data: Uint8Array): boolean {
  return data.buffer.byteLength - data.length <= data.length * SLACK_SHARE
}

export class SlabAllocator {
  private readonly slabBytes: number
  private open: Slab = { bytes: Buffer.alloc(0), refs: 0 }
  private filled = 0
  private used = 0

  /** `slabBytes` is the size of one slab, at least 1. */
  constructor(slabBytes: number) {
    assert(slabBytes >= 1, () => `slabs of ${slabBytes} bytes`)
    this.slabBytes = slabBytes
  }

  /** Bytes of all slabs that contain live strings, including the one that is being filled. */
  get usedBytes(): number {
    return this.used
  }

  /** Copies `data`. Call `release` with the slab when the copy is no longer needed. */
  copy(data: Uint8Array): SlabCopy {
    const { length } = data
    if (length * DEDICATED_DIVISOR > this.slabBytes) return this.copyDedicated(data)
    if (this.filled + length > this.open.bytes.length) this.openNext()
    const slab = this.open
    const end = this.filled + length
    const copied = slab.bytes.subarray(this.filled, end)
    copied.set(data)
    this.filled = end
    slab.refs++
    return { data: copied, slab }
  }

  release(slab: Slab): void {
    assert(slab.refs > 0, 'slab released more often than it was used')
    slab.refs--
    if (slab.refs === 0 && slab !== this.open) this.used -= slab.bytes.byteLength
  }

  private openNext(): void {
    if (this.open.refs === 0) this.used -= this.open.bytes.byteLength
    this.open = { bytes: Buffer.allocUnsafeSlow(this.slabBytes), refs: 0 }
    this.used += this.slabBytes
    this.filled = 0
  }

  private copyDedicated(data: Uint8Array): SlabCopy {
    const own = ownsItsMemory(data) ? data : Buffer.allocUnsafeSlow(data.length)
    if (own !== data) own.set(data)
    this.used += own.byteLength
    return { data: own, slab: { bytes: own, refs: 1 } }
  }
}
