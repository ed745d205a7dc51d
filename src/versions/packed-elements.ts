/**
 * Many elements (those of a list, or lines) held in one buffer. A value of 1 MiB can have hundreds
 * of thousands, and a string and a `Map` entry for each would cost ten times as much as reading it.
 */

export interface PackedElements {
  readonly bytes: Buffer
  /** The offset of each element, and then the offset after the last. */
  readonly starts: Int32Array
}

/**
 * Slots that a lookup tries before it falls back to a `Map`. The hash has no secret, so this bounds
 * the work for elements that were chosen to collide.
 */
const PROBES_MAX = 16

/** @param elements Latin-1 strings */
export function packTexts(elements: readonly string[]): PackedElements {
  const starts = new Int32Array(elements.length + 1)
  for (let i = 0; i < elements.length; i++) starts[i + 1] = starts[i]! + elements[i]!.length
  return { bytes: Buffer.from(elements.join(''), 'latin1'), starts }
}

/** Numbers the elements from 0 as they first appear. Equal elements get the same number. */
export function numberElements(elements: PackedElements): Int32Array {
  const numbers = new Int32Array(elements.starts.length - 1)
  const table = new ElementTable(elements)
  let next = 0
  for (let index = 0; index < numbers.length;) {
    let earlier = table.firstEqual(index)
    if (earlier === index) {
      numbers[index++] = next++
      continue
    }
    // Versions of a value mostly keep their order, and a comparison is cheaper than a lookup.
    do numbers[index++] = numbers[earlier++]!
    while (index < numbers.length && table.areEqual(earlier, index))
  }
  return numbers
}

/** A hash table of the distinct elements, with open addressing. */
class ElementTable {
  private readonly elements: PackedElements
  private readonly words: DataView
  /** The index of an element plus one; 0 = free. The length is a power of two. */
  private readonly slots: Int32Array
  private overflow: Map<string, number> | undefined

  constructor(elements: PackedElements) {
    const { bytes, starts } = elements
    this.elements = elements
    this.words = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    this.slots = new Int32Array(1 << (32 - Math.clz32(starts.length + (starts.length >> 2))))
  }

  areEqual(one: number, other: number): boolean {
    const { words } = this
    const { starts } = this.elements
    let a = starts[one]!
    let b = starts[other]!
    const end = starts[one + 1]!
    if (end - a !== starts[other + 1]! - b) return false
    for (; a + 4 <= end; a += 4, b += 4) {
      if (words.getInt32(a, true) !== words.getInt32(b, true)) return false
    }
    for (; a < end; a++, b++) if (words.getUint8(a) !== words.getUint8(b)) return false
    return true
  }

  /** The index of the added element that equals the one at `index`, which is added if none does. */
  firstEqual(index: number): number {
    const { slots } = this
    const { bytes, starts } = this.elements
    const hash = hashOf(this.elements, index)
    for (let probe = 0; probe < PROBES_MAX; probe++) {
      const slot = (hash + probe) & (slots.length - 1)
      const known = slots[slot]! - 1
      if (known < 0) {
        slots[slot] = index + 1
        return index
      }
      if (this.areEqual(known, index)) return known
    }
    const text = bytes.toString('latin1', starts[index], starts[index + 1])
    this.overflow ??= new Map()
    if (!this.overflow.has(text)) this.overflow.set(text, index)
    return this.overflow.get(text)!
  }
}

/** A 32-bit hash of an element: FNV-1a, with the high bits mixed into the low ones. */
export function hashOf({ bytes, starts }: PackedElements, index: number): number {
  const end = starts[index + 1]!
  let hash = 0x811c9dc5 | 0
  for (let at = starts[index]!; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193)
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b)
  return hash ^ (hash >>> 13)
}
