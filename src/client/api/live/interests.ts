/** Finds the live queries that a change may affect, without testing it against each of them. */
import type { Key } from '../../../base/ids.ts'
import { RangeIndex, type KeyRange } from '../../../base/range-index.ts'
import { someValueAt } from '../../../versions/indexes/document-fields.ts'
import type { IndexLayout } from '../../../versions/indexes/index-layout.ts'
import { positionOf } from '../../../versions/indexes/index-query.ts'
import type { Value } from '../../../versions/value.ts'

/** What can change a result: a write of one of its rows, or of a document that belongs to it. */
export interface Interest {
  readonly keys: ReadonlySet<Key>
  readonly indexId: number
  readonly layout: IndexLayout
  /** The positions in the index that the result covers. */
  readonly range: KeyRange
}

/** The ranges of the queries of one index. */
interface IndexRanges<Listener> {
  readonly layout: IndexLayout
  readonly byPosition: RangeIndex<Listener>
  count: number
}

export class Interests<Listener> {
  private readonly interests = new Map<Listener, Interest>()
  private readonly ofAll = new Set<Listener>()
  private readonly byKey = new RangeIndex<Listener>()
  private readonly byIndex = new Map<number, IndexRanges<Listener>>()

  set(listener: Listener, interest: Interest | 'all'): void {
    this.delete(listener)
    if (interest === 'all') {
      this.ofAll.add(listener)
      return
    }
    const { keys, indexId, layout, range } = interest
    this.interests.set(listener, interest)
    for (const key of keys) this.byKey.add(rangeOfKey(key), listener)
    const ranges = this.byIndex.getOrInsertComputed(indexId, () => ({
      layout,
      byPosition: new RangeIndex(),
      count: 0,
    }))
    ranges.byPosition.add(range, listener)
    ranges.count++
  }

  delete(listener: Listener): void {
    this.ofAll.delete(listener)
    const interest = this.interests.get(listener)
    if (interest === undefined) return
    this.interests.delete(listener)
    for (const key of interest.keys) this.byKey.delete(rangeOfKey(key), listener)
    const ranges = this.byIndex.get(interest.indexId)!
    ranges.byPosition.delete(interest.range, listener)
    if (--ranges.count === 0) this.byIndex.delete(interest.indexId)
  }

  /** Includes every listener whose result this write changes. */
  listenersOf(key: Key, document: Value | undefined): Set<Listener> {
    const found = new Set(this.ofAll)
    this.byKey.visitCandidates(key, (listener) => {
      if (this.interests.get(listener)!.keys.has(key)) found.add(listener)
    })
    if (document?.type !== 'json') return found
    for (const { layout, byPosition } of this.byIndex.values()) {
      for (const position of positionsOf(layout, key, document.value)) {
        byPosition.visitCandidates(position, (listener) => {
          const { start, end } = this.interests.get(listener)!.range
          if (position >= start && position < end) found.add(listener)
        })
      }
    }
    return found
  }
}

function rangeOfKey(key: Key): KeyRange {
  return { start: key, end: `${key}\0` }
}

/** A field with `*` gives a document one position for each of its distinct elements. */
function positionsOf(layout: IndexLayout, key: Key, document: string): Key[] {
  let rows = ['']
  layout.paths.forEach((path, field) => {
    const values = new Set<string>()
    someValueAt(document, path, (text) => {
      values.add(layout.sorted(text, field))
      return false
    })
    rows = rows.flatMap((row) => [...values].map((value) => row + value))
  })
  return rows.map((fields) => positionOf(fields, key))
}
