/** The keys and values that the interfaces read and write. */
import { randomBytes } from 'node:crypto'

/** A prime, so that each pass over the keys gives a key another value. */
const VALUES = 17

export interface Entry {
  readonly key: string
  readonly value: string
}

/** Keys with one prefix, whose values are random text of one size. */
export class Data {
  readonly prefix: string
  readonly keys: number
  readonly valueBytes: number
  readonly values: readonly string[]

  constructor(prefix: string, keys: number, valueBytes: number) {
    this.prefix = prefix
    this.keys = keys
    this.valueBytes = valueBytes
    const text = (): string => randomBytes((valueBytes * 3) / 4).toString('base64url')
    this.values = Array.from({ length: VALUES }, text)
  }

  /** The entries that are loaded, in key order. */
  get entries(): Entry[] {
    return Array.from({ length: this.keys }, (_, index) => this.entryAt(index))
  }

  /** Beyond `keys`, the keys repeat with other values. */
  entryAt(index: number): Entry {
    const key = `${this.prefix}${String(index % this.keys).padStart(6, '0')}`
    return { key, value: this.values[index % VALUES]! }
  }
}
