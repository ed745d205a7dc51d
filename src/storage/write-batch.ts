/**
 * Collects the writes of one atomic engine batch, in order. Thousands of rows a second pass through
 * it, so it keeps three parallel arrays instead of an object per row.
 */
import { contiguous, GatherList } from '../base/gather-list.ts'

const PUT = 0
const DELETE = 1
const DELETE_RANGE = 2

/** Receives a batch's operations in the order they were added. */
export interface BatchVisitor {
  put(key: Buffer, value: Buffer): void
  delete(key: Buffer): void
  /** Removes all keys in [start, end). */
  deleteRange(start: Buffer, end: Buffer): void
}

const NO_VALUE = Buffer.alloc(0)

export class WriteBatch {
  /** The first key of each range deletion. */
  readonly deletedRangeStarts: Buffer[] = []
  /** The key of each operation. */
  readonly keys: Buffer[] = []
  private readonly kinds: number[] = []
  /** The value of a put, or the end key of a range deletion. */
  private readonly operands: (Buffer | GatherList)[] = []
  private bytes = 0
  private bytesInParts = 0

  /** Number of operations. */
  get size(): number {
    return this.kinds.length
  }

  /** Bytes of all keys and values, so that a caller can limit the size of a batch. */
  get byteSize(): number {
    return this.bytes
  }

  /** Bytes of the values that are gather lists. */
  get gatherBytes(): number {
    return this.bytesInParts
  }

  /** Both byte strings are kept by reference until the batch is written. */
  put(key: Buffer, value: Buffer | GatherList): this {
    if (value instanceof GatherList) this.bytesInParts += value.length
    return this.add(PUT, key, value)
  }

  delete(key: Buffer): this {
    return this.add(DELETE, key, NO_VALUE)
  }

  /**
   * Removes all keys in [start, end) that exist at this point of the batch. An empty or reversed
   * range does nothing.
   */
  deleteRange(start: Buffer, end: Buffer): this {
    if (start.compare(end) >= 0) return this
    this.deletedRangeStarts.push(start)
    return this.add(DELETE_RANGE, start, end)
  }

  /**
   * @param space at least `gatherBytes` bytes, to which gather lists are copied. By default each
   *   gets a new buffer.
   */
  forEach(visitor: BatchVisitor, space?: Buffer): void {
    let used = 0
    for (let i = 0; i < this.kinds.length; i++) {
      const kind = this.kinds[i]
      const key = this.keys[i]!
      let operand = this.operands[i]!
      if (operand instanceof GatherList) {
        operand = space === undefined ? contiguous<Buffer>(operand) : operand.copyTo(space, used)
        used += operand.length
      }
      if (kind === PUT) visitor.put(key, operand)
      else if (kind === DELETE) visitor.delete(key)
      else visitor.deleteRange(key, operand)
    }
  }

  private add(kind: number, key: Buffer, operand: Buffer | GatherList): this {
    this.kinds.push(kind)
    this.keys.push(key)
    this.operands.push(operand)
    this.bytes += key.length + operand.length
    return this
  }
}
