/**
 * The encoding of MVCC history rows (see docs/internals/formats.md). A row costs the engine far
 * more than the bytes of a version, so one row packs consecutive versions of a key that were
 * superseded between two write batches, up to a size limit. The row is keyed by the timestamp of
 * its oldest version, so the first row at or below a timestamp contains the version for that
 * timestamp, if any row does.
 *
 * The grouping of versions into rows depends on when a replica wrote its batches, so it differs
 * between replicas. So does the time at which a row is deleted, which requires all of its versions
 * to be collected. Evaluation must therefore never depend on which other versions share a row.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import type { GatherList } from '../../base/gather-list.ts'
import type { Timestamp } from '../../base/ids.ts'
import { BLOB_MIN_BYTES } from '../../storage/engine.ts'
import { whole, type AnyPacked, type AnyVersion } from '../../versions/outline.ts'
import { writePacked } from '../../versions/packed-version.ts'
import { readVersion } from '../../versions/version-codec.ts'
import type { Version } from '../../versions/version.ts'
import { decodeDelta, isDelta } from './delta-rows.ts'
import { readTimestamp } from './field-codecs.ts'

/** A superseded version and when it was superseded. */
export interface HistoryVersion<V extends AnyVersion = Version> {
  readonly version: V
  readonly supersededAt: Timestamp
}

interface Superseded {
  /** Only a version with a `delta` may be an outline. */
  readonly version: AnyPacked
  readonly supersededAt: Timestamp
  /** The version's own row, if it is stored as a list delta (delta-rows.ts). */
  readonly delta?: string | undefined
}

/**
 * A row accepts no more versions once it has this many bytes. Longer rows would go to RocksDB
 * blob files, and reading one version reads its whole row.
 */
export const HISTORY_ROW_BYTES = (BLOB_MIN_BYTES * 3) / 4

const rowWriter = new ByteWriter(4096)

/**
 * Encodes the row that starts with `versions[from]`, oldest first. `next` is the index at which the
 * next row starts.
 */
export function encodeHistoryRow(
  versions: readonly Superseded[],
  from: number,
  incarnation: string,
): { readonly value: Buffer | GatherList; readonly next: number } {
  const writer = rowWriter.reset()
  const { delta } = versions[from]!
  if (delta !== undefined) return { value: writer.rawLatin1(delta).finish(), next: from + 1 }
  let next = from
  do {
    const { version, supersededAt } = versions[next]!
    writePacked(writer.varint(supersededAt), whole(version), incarnation)
    next += 1
  } while (
    next < versions.length &&
    writer.size < HISTORY_ROW_BYTES &&
    versions[next]!.delta === undefined
  )
  return { value: writer.finishInParts(), next }
}

/**
 * The versions of a row, oldest first.
 * @param ignoredUpTo the caller ignores versions that were superseded at or below this timestamp.
 *   A delta among them is omitted if it could not be rebuilt, since its base may have been deleted.
 * @throws MalformedBytes if the bytes are not a history row
 */
export function decodeHistoryRow(
  bytes: Buffer,
  incarnation: string,
  ignoredUpTo = 0,
): HistoryVersion[] {
  if (isDelta(bytes)) {
    if (decodeDelta(bytes).supersededAt <= ignoredUpTo) return []
    throw new MalformedBytes('a list delta has no base')
  }
  const reader = new ByteReader(bytes)
  const versions: HistoryVersion[] = []
  do {
    const supersededAt = readTimestamp(reader)
    versions.push({ version: readVersion(reader, incarnation), supersededAt })
  } while (!reader.done)
  return versions
}

/**
 * The newest version at or below `at` in a row that starts at or below it; undefined if there is no
 * row.
 * @param ignoredUpTo see `decodeHistoryRow`
 */
export function newestAtOrBelow(
  row: Buffer | undefined,
  at: Timestamp,
  incarnation: string,
  ignoredUpTo: number = at,
): HistoryVersion | undefined {
  if (row === undefined) return undefined
  return decodeHistoryRow(row, incarnation, ignoredUpTo).findLast(
    ({ version }) => version.timestamp <= at,
  )
}

/** A row from the start of its oldest version on. */
export function firstVersionOf(row: Buffer): Buffer {
  const reader = new ByteReader(row)
  reader.varint()
  return row.subarray(reader.offset)
}
