/**
 * The engine read that finds a key's version at a timestamp below its head, for readers of frozen
 * heads. The version is in history, unless it was frozen too. If only its outline was, the value is
 * in its large row, both before and after the batch that moves the pointer.
 */
import type { KeyspaceId, Position, Segment, Timestamp } from '../../base/ids.ts'
import type { Row, ScanRange } from '../../storage/engine.ts'
import { isOutline, type AnyVersion } from '../../versions/outline.ts'
import { newestAtOrBelow, type HistoryVersion } from '../rows/history-rows.ts'
import { historyAtOrBelow, largeKey } from '../rows/keys.ts'
import { decodeValueRow } from '../rows/outlines.ts'

/** @param frozen the version at the timestamp, if the engine's history may lack it */
export function needsLookup(frozen: HistoryVersion<AnyVersion> | undefined): boolean {
  return frozen === undefined || isOutline(frozen.version)
}

export function lookupRange(
  segment: Segment,
  keyspace: KeyspaceId,
  place: Position,
  frozen: HistoryVersion<AnyVersion> | undefined,
  at: Timestamp,
): ScanRange {
  const { token, key } = place
  if (frozen === undefined)
    return { ...historyAtOrBelow(segment, keyspace, token, key, at), limit: 1 }
  const gte = largeKey(segment, keyspace, place, frozen.version.timestamp)
  return { gte, lt: Buffer.concat([gte, Buffer.alloc(1)]), limit: 1 }
}

/**
 * @param row the result of the lookup, if one was needed
 * @throws MalformedBytes
 */
export function lookedUp(
  frozen: HistoryVersion<AnyVersion> | undefined,
  row: Row | undefined,
  at: Timestamp,
  incarnation: string,
): HistoryVersion | undefined {
  if (frozen === undefined) return newestAtOrBelow(row?.value, at, incarnation)
  const { version, supersededAt } = frozen
  if (!isOutline(version)) return { version, supersededAt }
  return { version: decodeValueRow(row?.value, version.timestamp, incarnation), supersededAt }
}
