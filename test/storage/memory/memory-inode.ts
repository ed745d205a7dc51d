/**
 * The content of one file on the simulated disk (memory-files.ts): its durable bytes and its dirty
 * pages.
 *
 * In a crash:
 * - each unsynced 4 KiB page is kept or lost at random, using the caller's generator;
 * - a `dataSync` write in flight is torn, leaving any mix of old and new 512-byte sectors;
 * - an unsynced file size reverts to the durable one (truncated bytes are lost, and regained bytes
 *   read as zeros).
 */
import { assert } from '../../../src/base/assert.ts'
import type { Random } from '../../../src/base/random.ts'

const PAGE_BYTES = 4096
const SECTOR_BYTES = 512

export class Inode {
  private durable = Buffer.alloc(0)
  private durableSize = 0
  private readonly dirty = new Map<number, Buffer>()
  /** The file size as the process sees it. */
  size = 0
  /** The `dataSync` write that has not completed yet, if any. */
  inFlight: { readonly bytes: Uint8Array; readonly position: number } | undefined

  read(into: Uint8Array, position: number): number {
    const count = Math.max(0, Math.min(into.length, this.size - position))
    for (let done = 0; done < count;) {
      const at = position + done
      const within = at % PAGE_BYTES
      const length = Math.min(PAGE_BYTES - within, count - done)
      const page = this.dirty.get(at - within)
      const target = into.subarray(done, done + length)
      if (page !== undefined) target.set(page.subarray(within, within + length))
      else {
        target.fill(0)
        target.set(this.durable.subarray(at, Math.min(at + length, this.durableSize)))
      }
      done += length
    }
    return count
  }

  write(bytes: Uint8Array, position: number): void {
    this.size = Math.max(this.size, position + bytes.length)
    for (let done = 0; done < bytes.length;) {
      const at = position + done
      const within = at % PAGE_BYTES
      const length = Math.min(PAGE_BYTES - within, bytes.length - done)
      this.dirtyPage(at - within).set(bytes.subarray(done, done + length), within)
      done += length
    }
  }

  /** Completes a `dataSync` write: makes its bytes durable, and the size if it grew the file. */
  writeThrough(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length
    this.size = Math.max(this.size, end)
    this.growDurable(Math.max(this.durableSize, end))
    this.durable.set(bytes, position)
    for (const [start, page] of this.dirty) {
      const from = Math.max(start, position)
      const to = Math.min(start + PAGE_BYTES, end)
      if (from < to) page.set(bytes.subarray(from - position, to - position), from - start)
    }
  }

  sync(): void {
    this.growDurable(this.size)
    for (const [start, page] of this.dirty) this.putPage(start, page)
    this.dirty.clear()
  }

  crash(random: Random): void {
    for (const [start, page] of this.dirty) {
      if (random.float() < 0.5 && start < this.durableSize) this.putPage(start, page)
    }
    this.dirty.clear()
    const { inFlight } = this
    this.inFlight = undefined
    if (inFlight !== undefined) {
      for (let done = 0; done < inFlight.bytes.length; done += SECTOR_BYTES) {
        if (random.float() < 0.5) continue
        const sector = inFlight.bytes.subarray(done, done + SECTOR_BYTES)
        this.growDurable(Math.max(this.durableSize, inFlight.position + done + sector.length))
        this.durable.set(sector, inFlight.position + done)
      }
    }
    this.size = this.durableSize
  }

  flipBits(position: number, mask: number): void {
    this.sync()
    assert(position < this.size, `bit rot at ${position} beyond the file's ${this.size} bytes`)
    this.durable[position]! ^= mask
  }

  private putPage(start: number, page: Buffer): void {
    this.durable.set(page.subarray(0, Math.min(PAGE_BYTES, this.durableSize - start)), start)
  }

  private dirtyPage(start: number): Buffer {
    let page = this.dirty.get(start)
    if (page === undefined) {
      page = Buffer.alloc(PAGE_BYTES)
      page.set(this.durable.subarray(start, Math.min(start + PAGE_BYTES, this.durableSize)))
      this.dirty.set(start, page)
    }
    return page
  }

  private growDurable(size: number): void {
    if (size > this.durable.length) {
      const grown = Buffer.alloc(Math.max(size, this.durable.length * 2))
      grown.set(this.durable.subarray(0, this.durableSize))
      this.durable = grown
    }
    if (size > this.durableSize) this.durableSize = size
  }
}
