/**
 * What a node remembers between the rounds of a count, or the pages of a listing of a query's keys.
 * All read at one timestamp T, so each would otherwise read every key that has changed since T, to
 * learn its position as of T. Under steady writes, the rounds would grow longer without end.
 *
 * T is stable, so these facts stay true, whichever replica serves a later round. A round that lacks
 * them finds them again.
 */
import { timestamp, type Key, type Position, type Timestamp } from '../../base/ids.ts'
import type { TokenRange } from '../descriptor.ts'
import type { OrderedRead } from '../messages/request.ts'

/** Maximum memory of one count, and of all that are between two rounds, in bytes. */
const BYTES_MAX = 8 << 20
const COUNTS_MAX = 64
/** Estimated bytes of an entry, excluding its text. */
const ENTRY_BYTES = 64

interface Match extends Position {
  readonly position: Key
}

export class KnownPositions {
  /** In no particular order. */
  readonly matches: Match[] = []
  bytes = 0
  private readonly keys = new Set<Key>()
  private readonly complete = new Map<string, Timestamp>()

  has(key: Key): boolean {
    return this.keys.has(key)
  }

  /** @param position undefined = the key's version at T does not match */
  add({ token, key }: Position, position: Key | undefined): void {
    if (this.isFull || this.keys.has(key)) return
    this.keys.add(key)
    this.bytes += ENTRY_BYTES + key.length
    if (position === undefined) return
    this.matches.push({ token, key, position })
    this.bytes += ENTRY_BYTES + position.length
  }

  /** Every match in these ranges that changed up to this timestamp is known. */
  completeUpTo(ranges: readonly TokenRange[]): Timestamp {
    return this.complete.get(JSON.stringify(ranges)) ?? timestamp(0)
  }

  markComplete(ranges: readonly TokenRange[], upTo: Timestamp): void {
    if (this.isFull) return
    const name = JSON.stringify(ranges)
    if (!this.complete.has(name)) this.bytes += ENTRY_BYTES + name.length
    this.complete.set(name, upTo)
  }

  private get isFull(): boolean {
    return this.bytes >= BYTES_MAX
  }
}

/** The counts of a node. One may continue elsewhere or never, so the oldest is evicted. */
export class OpenCounts {
  /** Oldest first. */
  private readonly counts = new Map<string, KnownPositions>()

  /** Removes and returns what earlier rounds have found. A count reads only keys. */
  take(read: OrderedRead): KnownPositions | undefined {
    if (read.query === undefined || !read.keysOnly) return undefined
    const name = nameOf(read)
    const known = this.counts.get(name)
    this.counts.delete(name)
    return known ?? new KnownPositions()
  }

  keep(read: OrderedRead, known: KnownPositions): void {
    if (known.bytes === 0) return
    const { counts } = this
    counts.set(nameOf(read), known)
    let bytes = 0
    for (const [name, each] of counts) bytes += name.length + each.bytes
    for (const [name, each] of counts) {
      if (counts.size === 1 || (counts.size <= COUNTS_MAX && bytes <= BYTES_MAX)) return
      counts.delete(name)
      bytes -= name.length + each.bytes
    }
  }
}

function nameOf({ keyspace, at, query }: OrderedRead): string {
  return JSON.stringify([keyspace, at, { ...query, after: undefined }])
}
