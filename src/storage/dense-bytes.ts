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
 * A string longer than the slab size divided by this gets a dedicated buffer, which limits wasted
 * space.
 */
const ALONE_PART = 4

export interface Slab {
  readonly bytes: Uint8Array
  /** Number of strings in the slab that have not been released. */
  held: number
}

/** A copied string, and its slab. */
export interface DenseCopy {
  readonly data: Uint8Array
  readonly slab: Slab
}

/** Whether the buffer behind `data` holds little else. */
function ownsItsMemory(data: Uint8Array): boolean {
  return data.buffer.byteLength - data.length <= data.length / ALONE_PART
}

export class DenseBytes {
  private readonly slabBytes: number
  private open: Slab = { bytes: Buffer.alloc(0), held: 0 }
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
  copy(data: Uint8Array): DenseCopy {
    const { length } = data
    if (length * ALONE_PART > this.slabBytes) return this.alone(data)
    if (this.filled + length > this.open.bytes.length) this.openNext()
    const slab = this.open
    const end = this.filled + length
    const copied = slab.bytes.subarray(this.filled, end)
    copied.set(data)
    this.filled = end
    slab.held++
    return { data: copied, slab }
  }

  giveBack(slab: Slab): void {
    assert(slab.held > 0, 'slab released more often than it was used')
    slab.held--
    if (slab.held === 0 && slab !== this.open) this.used -= slab.bytes.byteLength
  }

  private openNext(): void {
    if (this.open.held === 0) this.used -= this.open.bytes.byteLength
    this.open = { bytes: Buffer.allocUnsafeSlow(this.slabBytes), held: 0 }
    this.used += this.slabBytes
    this.filled = 0
  }

  private alone(data: Uint8Array): DenseCopy {
    const own = ownsItsMemory(data) ? data : Buffer.allocUnsafeSlow(data.length)
    if (own !== data) own.set(data)
    this.used += own.byteLength
    return { data: own, slab: { bytes: own, held: 1 } }
  }
}
