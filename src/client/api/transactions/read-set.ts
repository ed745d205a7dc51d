/** What a transaction attempt remembers of its reads, for the commit to validate. */
import { RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes, type Key } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { FetchedRow } from './reservation.ts'
import { pointId, type KeyName } from './wanted-keys.ts'

/** Names rows of a range that the result of a filter contains, so that they must not expire. */
export type AddMatches = (keys: readonly Key[]) => void

interface RangeRead {
  readonly range: wire.ReadRange.$Properties
  /** The only rows whose expiry matters; undefined = all. */
  matches: Set<Key> | undefined
}

export interface ReadSet {
  readonly keys: readonly wire.ReadKey.$Properties[]
  readonly ranges: readonly wire.ReadRange.$Properties[]
  /** The most stored rows that a scan may pass. */
  readonly rangeRowsMax: number
  /** The row of an earlier read of the key, if it is kept; otherwise that of `fetch`. */
  point(id: string, fetch: () => Promise<FetchedRow>): Promise<FetchedRow>
  has(name: KeyName): boolean
  addKey(name: KeyName, timestamp: number, readAt: number, keyspaceId: number): void
  addRange(range: wire.ReadRange.$Properties, isFiltered: boolean): AddMatches
  /** What the program is told when the snapshot can no longer be read. */
  lostSnapshot(cause: RingKvError): RingKvError
}

/** That of an attempt with `consistency: 'snapshot'`, which may read more than fits in memory. */
export const NO_READ_SET: ReadSet = {
  keys: [],
  ranges: [],
  rangeRowsMax: Infinity,
  point: (_id, fetch) => fetch(),
  has: () => false,
  addKey: () => undefined,
  addRange: () => () => undefined,
  lostSnapshot: (cause) => cause,
}

export class ValidatedReadSet implements ReadSet {
  readonly keys: wire.ReadKey.$Properties[] = []
  readonly rangeRowsMax = 1000
  private readonly points = new Map<string, Promise<FetchedRow>>()
  /** The `pointId` of each of `keys`. */
  private readonly keyIds = new Set<string>()
  private readonly rangeReads = new Map<string, RangeRead>()

  get ranges(): wire.ReadRange.$Properties[] {
    return [...this.rangeReads.values()].map(({ range, matches }) => {
      if (matches === undefined) return range
      const rows = range.rows!.map((row) =>
        matches.has(keyOfBytes(row.key!)) ? row : { ...row, timestamp: 0 },
      )
      return { ...range, rows }
    })
  }

  point(id: string, fetch: () => Promise<FetchedRow>): Promise<FetchedRow> {
    return this.points.getOrInsertComputed(id, () => fetch())
  }

  has(name: KeyName): boolean {
    return this.keyIds.has(pointId(name))
  }

  addKey(name: KeyName, timestamp: number, readAt: number, keyspaceId: number): void {
    this.keyIds.add(pointId(name))
    this.keys.push(readKeyOf(name, timestamp, readAt, keyspaceId))
  }

  /** Every page of a query covers the same range, which the commit needs only once. */
  addRange(range: wire.ReadRange.$Properties, isFiltered: boolean): AddMatches {
    const { keyspace, partitionOf, start, end } = range
    const id = JSON.stringify([keyspace, ...[partitionOf!, start!, end!].map(keyOfBytes)])
    const read = this.rangeReads.getOrInsertComputed(id, () => ({ range, matches: new Set<Key>() }))
    if (!isFiltered) read.matches = undefined
    return (keys) => keys.forEach((key) => read.matches?.add(key))
  }

  /** The next attempt reads at a later timestamp. */
  lostSnapshot(cause: RingKvError): RingKvError {
    const isOld = cause.code === 'SNAPSHOT_TOO_OLD'
    const reason = isOld ? 'the transaction ran longer than the history retention: ' : ''
    return new RingKvError('RETRY', reason + cause.message)
  }
}

export function readKeyOf(
  { keyspace, key }: KeyName,
  timestamp: number,
  readAt: number,
  keyspaceId: number,
): wire.ReadKey.$Properties {
  return { keyspace, key: keyBytes(key), timestamp, readAt, keyspaceId }
}
