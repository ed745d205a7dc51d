/**
 * Finds the key ranges that may contain a key without visiting all of them. Each range is filed
 * under a prefix that all its keys share. A lookup costs one map access for each distinct prefix
 * length, and returns candidates: the caller checks their exact bounds.
 */

/** The keys from `start` to `end`, as latin1 strings. `end` is exclusive; empty = unbounded. */
export interface KeyRange {
  readonly start: string
  readonly end: string
}

export class RangeIndex<Item> {
  /** Items by the length of their prefix, then by the prefix. */
  private readonly byLength = new Map<number, Map<string, Set<Item>>>()

  add(range: KeyRange, item: Item): void {
    const prefix = commonPrefix(range)
    const byPrefix = this.byLength.getOrInsertComputed(
      prefix.length,
      () => new Map<string, Set<Item>>(),
    )
    const items = byPrefix.get(prefix)
    if (items === undefined) byPrefix.set(prefix, new Set([item]))
    else items.add(item)
  }

  delete(range: KeyRange, item: Item): void {
    const prefix = commonPrefix(range)
    const byPrefix = this.byLength.get(prefix.length)
    const items = byPrefix?.get(prefix)
    if (byPrefix === undefined || items === undefined) return
    items.delete(item)
    if (items.size === 0) byPrefix.delete(prefix)
    if (byPrefix.size === 0) this.byLength.delete(prefix.length)
  }

  /** Visits every item whose range contains `key`, and possibly others. */
  visitCandidates(key: string, visit: (item: Item) => void): void {
    for (const [length, byPrefix] of this.byLength) {
      const items = length <= key.length ? byPrefix.get(key.slice(0, length)) : undefined
      if (items !== undefined) for (const item of items) visit(item)
    }
  }
}

function commonPrefix({ start, end }: KeyRange): string {
  let length = 0
  while (length < start.length && start[length] === end[length]) length++
  // Every key in ["ab", "ac") starts with "ab".
  const endsAtSuccessor =
    length === end.length - 1 && end.charCodeAt(length) === start.charCodeAt(length) + 1
  return start.slice(0, endsAtSuccessor ? length + 1 : length)
}
