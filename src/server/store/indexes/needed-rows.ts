/**
 * Tells a sweep whether a head needs an index row. The sweep meets a document once for each of its
 * rows, so it remembers those of a document that has many. It keeps only their checksums, since an
 * extra row that stays is harmless.
 */
import type { Timestamp } from '../../../base/ids.ts'
import { elementCount } from '../../../versions/indexes/overflow-rows.ts'
import type { IndexRow } from '../../../shard/rows/index-rows.ts'
import type { Row } from '../../../storage/engine.ts'
import { CHECKSUM_START, sumLatin1 } from '../../../versions/checksum.ts'
import type { LocalIndex } from './local-index.ts'

const ELEMENTS_MIN = 100
const BYTES_MAX = 8 << 20

interface Remembered {
  readonly head: Buffer
  readonly expiry: Timestamp
  readonly checksums: Int32Array
}

export class NeededRows {
  /** The elements of such documents that were extracted since the caller has reset this. */
  extracted = 0
  private readonly index: LocalIndex
  private readonly remembered = new Map<string, Remembered>()
  private bytes = 0

  constructor(index: LocalIndex) {
    this.index = index
  }

  has({ key, fields, expiry }: IndexRow, head: Row): boolean {
    const known = this.remembered.get(key)
    if (known?.head.equals(head.value) === true)
      return known.expiry === expiry && known.checksums.includes(checksum(fields))
    const needed = this.index.fieldsOfHead(key, head)
    const elements = elementCount(needed.rows)
    if (elements >= ELEMENTS_MIN) this.extracted += elements
    if (elements >= ELEMENTS_MIN && this.bytes < BYTES_MAX) {
      const checksums = Int32Array.from(needed.rows, checksum)
      this.remembered.set(key, { head: Buffer.from(head.value), expiry: needed.expiry, checksums })
      this.bytes += key.length + head.value.length + checksums.byteLength
    }
    return needed.expiry === expiry && needed.rows.includes(fields)
  }
}

function checksum(fields: string): number {
  return sumLatin1(CHECKSUM_START, fields)
}
