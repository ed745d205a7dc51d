/**
 * The ranges that transactions hold or await in a leader's reservation table. The table knows only
 * names, so a range takes the name of one that it overlaps, and joins its queue. It keeps that name
 * while any transaction uses it, because a repeated request must claim the same names.
 */
import type { KeyRef } from '../../../../base/ids.ts'
import { overlaps, type LockRange } from '../../../../txn/locks.ts'
import { keyOfName, nameOf } from '../command-keys.ts'

/** The most distinct ranges in one shard. */
const RANGES_MAX = 4096
/**
 * Sorts before the names of keys. A transaction that waits for a range thus holds none of its rows,
 * which the range's holder may want to write.
 */
const MARK = '#'

interface ReservedRange {
  readonly range: LockRange
  readonly name: string
  readonly owners: Set<string>
}

export class ReservedRanges {
  /** By keyspace and token. */
  private readonly partitions = new Map<string, ReservedRange[]>()
  private count = 0
  private lastNumber = 0

  get isEmpty(): boolean {
    return this.count === 0
  }

  /**
   * Returns the name to claim, or undefined if there are too many ranges.
   * @param key any key of the range's partition
   */
  add(owner: string, key: KeyRef, range: LockRange): string | undefined {
    const all = this.partitions.get(partitionId(range)) ?? []
    let reserved = all.find(
      ({ range: { start, end } }) => start === range.start && end === range.end,
    )
    if (reserved === undefined) {
      if (this.count === RANGES_MAX) return undefined
      const name = this.namesIn([range])[0] ?? `${MARK}${++this.lastNumber}${MARK}${nameOf(key)}`
      all.push((reserved = { range, name, owners: new Set() }))
      this.partitions.set(partitionId(range), all)
      this.count++
    }
    reserved.owners.add(owner)
    return reserved.name
  }

  /** The names of the reserved ranges that overlap any of these. */
  namesIn(ranges: readonly LockRange[]): string[] {
    const names = new Set<string>()
    for (const wanted of ranges) {
      for (const { range, name } of this.partitions.get(partitionId(wanted)) ?? [])
        if (overlaps(range, wanted)) names.add(name)
    }
    return [...names]
  }

  /** Forgets the ranges that have no active owner left. */
  prune(isActive: (owner: string) => boolean): void {
    for (const [id, all] of this.partitions) {
      for (const { owners } of all)
        for (const owner of owners) if (!isActive(owner)) owners.delete(owner)
      const kept = all.filter(({ owners }) => owners.size > 0)
      this.count -= all.length - kept.length
      if (kept.length === 0) this.partitions.delete(id)
      else this.partitions.set(id, kept)
    }
  }
}

export function isRangeName(name: string): boolean {
  return name.startsWith(MARK)
}

/** The key with this name or, for a range, a key of its partition. */
export function keyOfClaim(name: string): KeyRef {
  return keyOfName(isRangeName(name) ? name.slice(name.indexOf(MARK, 1) + 1) : name)
}

function partitionId({ keyspace, token }: LockRange): string {
  return `${keyspace}/${token}`
}
