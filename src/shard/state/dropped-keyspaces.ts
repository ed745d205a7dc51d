/**
 * The set of keyspaces whose drop this shard has applied. It is replicated, so that a leader with
 * an outdated keyspace list cannot recreate their data.
 *
 * Keyspace ids increase and are never reused, so the set is stored as ranges. A drop command also
 * covers all adjacent dropped ids, including those that never had rows here, so there are never
 * many more ranges than live keyspaces.
 */
import type { ByteReader, ByteWriter } from '../../base/bytes.ts'
import { keyspaceId, type KeyspaceId } from '../../base/ids.ts'
import { ownerOf } from '../../model/receipts.ts'
import { readList, writeList } from '../rows/field-codecs.ts'

/** The keyspace ids in [from, to). */
export interface KeyspaceRange {
  readonly from: KeyspaceId
  readonly to: KeyspaceId
}

/** A range includes the receipts of its keyspaces. */
export function inKeyspaceRange({ from, to }: KeyspaceRange, id: KeyspaceId): boolean {
  const owner = ownerOf(id)
  return owner >= from && owner < to
}

export class DroppedKeyspaces {
  /** Sorted, disjoint and non-adjacent. */
  private ranges: readonly KeyspaceRange[]

  constructor(ranges: readonly KeyspaceRange[] = []) {
    this.ranges = ranges
  }

  has(id: KeyspaceId): boolean {
    for (const range of this.ranges) if (inKeyspaceRange(range, id)) return true
    return false
  }

  copy(): DroppedKeyspaces {
    return new DroppedKeyspaces(this.ranges)
  }

  add({ from, to }: KeyspaceRange): void {
    let [least, greatest] = [from, to]
    const apart = this.ranges.filter((range) => {
      if (range.to < from || range.from > to) return true
      if (range.from < least) least = range.from
      if (range.to > greatest) greatest = range.to
      return false
    })
    const all = [...apart, { from: least, to: greatest }]
    this.ranges = all.sort((a, b) => a.from - b.from)
  }

  write(writer: ByteWriter): void {
    writeList(writer, this.ranges, (to, range) => to.varint(range.from).varint(range.to))
  }

  static read(reader: ByteReader): DroppedKeyspaces {
    return new DroppedKeyspaces(
      readList(reader, (each) => ({
        from: keyspaceId(each.varint()),
        to: keyspaceId(each.varint()),
      })),
    )
  }
}
