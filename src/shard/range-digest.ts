/**
 * Digests of a key range for the online consistency check, which compares replicas while they keep
 * serving.
 *
 * Replicas are rarely at the same applied index, and each one deletes garbage and groups history
 * rows on its own schedule. A digest therefore covers only what is identical on every replica that
 * has applied entry `index`, however far it has advanced since:
 *
 * - It covers versions up to `settledAt`, because no later entry writes at or below that
 *   timestamp.
 * - It excludes versions that were superseded, deleted or expired at or below `collectedUpTo`. A
 *   replica whose GC point is beyond that returns no digest.
 * - It treats a version as a head or as history according to its state at `settledAt`.
 * - It covers a list delta as stored, because all replicas store the same deltas.
 *
 * The hashes of the versions are summed, so neither their order nor their grouping into rows
 * affects the result.
 */
import { xxh64 } from '@node-rs/xxhash'
import { MalformedBytes } from '../base/bytes.ts'
import {
  byPosition,
  timestamp,
  type Key,
  type KeyspaceId,
  type ShardId,
  type Timestamp,
} from '../base/ids.ts'
import type { Row } from '../storage/engine.ts'
import type { Version } from '../versions/version.ts'
import type { ShardMachine } from './machine.ts'
import { decodeDelta, isDelta, type Delta } from './rows/delta-rows.ts'
import { decodeHistoryRow } from './rows/history-rows.ts'
import {
  decodeHeadKey,
  decodeHistoryKey,
  headKey,
  historyKey,
  keyspaceBounds,
  SEGMENT_BYTES,
  SEGMENT_OFFSET,
  type KeyBounds,
} from './rows/keys.ts'
import { decodeHead, encodeHead, versionOfHead } from './rows/rows.ts'
import type { MetaRow } from './state/meta-row.ts'
import { isCollected } from './state/shard-state.ts'

/** A key's position in its keyspace. Positions sort by token, then by key. */
export interface KeyPlace {
  readonly token: number
  readonly key: Key
}

/** A state that every replica reaches and can still reconstruct after applying later entries. */
export interface ResolvedState {
  readonly index: number
  /** The resolved timestamp at `index`. The field has the name that the wire format uses. */
  readonly settledAt: Timestamp
}

export interface DigestRequest extends ResolvedState {
  readonly shard: ShardId
  readonly rangeEpoch: number
  /** At or below `settledAt`. */
  readonly collectedUpTo: Timestamp
  readonly keyspace: KeyspaceId
  readonly start: KeyPlace
  /** Exclusive; undefined = the end of the shard. */
  readonly end: KeyPlace | undefined
  /** Ends the range early, after this many bytes; 0 = no limit. */
  readonly cutBytes: number
}

/**
 * Why a replica cannot compute a digest. `behind`: its engine has not reached the requested state.
 * `collected`: it has garbage-collected versions that the request covers. `gone`: the replica or
 * keyspace no longer exists, or the shard's range has changed.
 */
export type DigestObstacle = 'behind' | 'collected' | 'gone'

/** The replicated state as of the last applied entry. */
export function resolvedState(machine: ShardMachine): ResolvedState {
  const { appliedIndex: index, lastTimestamp, maxCommitTimestamp } = machine
  // Later write timestamps are above both values. A prepared transaction commits at or above its
  // prepare timestamp.
  let settledAt = Math.max(lastTimestamp, maxCommitTimestamp)
  for (const prepared of machine.preparedRecords())
    settledAt = Math.min(settledAt, prepared.prepareTimestamp - 1)
  return { index, settledAt: timestamp(settledAt) }
}

/** @param meta the `meta` row in the engine snapshot to be read; undefined = there is no replica */
export function digestObstacle(
  meta: MetaRow | undefined,
  request: DigestRequest,
): DigestObstacle | undefined {
  if (meta === undefined) return 'gone'
  if (meta.appliedIndex < request.index) return 'behind'
  if (meta.descriptor.epoch.range !== request.rangeEpoch) return 'gone'
  const gcPoint = meta.gcPoints.get(request.keyspace)
  if (gcPoint === undefined) return 'gone'
  return gcPoint > request.collectedUpTo ? 'collected' : undefined
}

/**
 * The engine key range of the heads in [start, end). An undefined `end` means the end of the shard.
 */
export function headsBetween(
  { segment, descriptor }: MetaRow,
  keyspace: KeyspaceId,
  start: KeyPlace,
  end: KeyPlace | undefined,
): KeyBounds {
  const { lt } = keyspaceBounds('heads', segment, keyspace, descriptor.range)
  return {
    gte: headKey(segment, keyspace, start.token, start.key),
    lt: end === undefined ? lt : headKey(segment, keyspace, end.token, end.key),
  }
}

/** The engine key range of the history of the same keys. */
export function historyBetween(
  { segment, descriptor }: MetaRow,
  keyspace: KeyspaceId,
  start: KeyPlace,
  end: KeyPlace | undefined,
): KeyBounds {
  const { lt } = keyspaceBounds('history', segment, keyspace, descriptor.range)
  return {
    gte: historyKey(segment, keyspace, start.token, start.key, NEWEST),
    lt: end === undefined ? lt : historyKey(segment, keyspace, end.token, end.key, NEWEST),
  }
}

/** The position immediately after a head. */
export function placeAfter(head: Row): KeyPlace {
  const { token, key } = decodeHeadKey(head.key)
  return { token, key: `${key}\x00` as Key }
}

export class RangeDigest {
  /** Number of versions included in the digest. */
  versions = 0
  /** Positions of the first and the last included version. */
  first: KeyPlace | undefined
  last: KeyPlace | undefined
  private readonly request: DigestRequest
  private readonly meta: MetaRow
  private sum = 0n

  /** @param meta the `meta` row in the engine snapshot that the rows are read from */
  constructor(request: DigestRequest, meta: MetaRow) {
    this.request = request
    this.meta = meta
  }

  /** The digest as 16 hexadecimal digits. */
  get value(): string {
    return this.sum.toString(16).padStart(16, '0')
  }

  addHeads(rows: readonly Row[]): void {
    const { incarnation } = this.meta.descriptor
    for (const row of rows) {
      const place = decodeHeadKey(row.key)
      const version = tryDecode(() => decodeHead(row.value, incarnation))
      if (version === undefined) this.addDamaged(place, row)
      else this.addAsHead(place, version)
    }
  }

  /** Whether `addHistory` needs the full form of a stored history row. */
  needsValue(row: Row): boolean {
    return this.storedDelta(row) === undefined
  }

  addHistory(rows: readonly Row[]): void {
    const { settledAt, collectedUpTo } = this.request
    const { incarnation } = this.meta.descriptor
    for (const row of rows) {
      const place = decodeHistoryKey(row.key)
      const delta = this.storedDelta(row)
      if (delta !== undefined) {
        const { supersededAt } = delta
        const isCovered = supersededAt > collectedUpTo && supersededAt <= settledAt
        if (isCovered) this.count(place, row.value, supersededAt)
        continue
      }
      const versions = tryDecode(() => decodeHistoryRow(row.value, incarnation))
      if (versions === undefined) this.addDamaged(place, row)
      for (const { version, supersededAt } of versions ?? []) {
        if (supersededAt > settledAt) this.addAsHead(place, version)
        else if (supersededAt > collectedUpTo) this.add(place, version, supersededAt)
      }
    }
  }

  /** The row's delta, unless its version was the head at `settledAt`, which is hashed in full. */
  private storedDelta({ key, value }: Row): Delta | undefined {
    const delta = isDelta(value) ? tryDecode(() => decodeDelta(value)) : undefined
    const { settledAt } = this.request
    if (delta === undefined || delta.supersededAt <= settledAt) return delta
    return decodeHistoryKey(key).timestamp > settledAt ? delta : undefined
  }

  /**
   * Adds a version as the head at `settledAt`, unless it is newer than that or counts as
   * collected.
   */
  private addAsHead(place: KeyPlace, version: Version): void {
    const { settledAt, collectedUpTo } = this.request
    if (version.timestamp > settledAt || isCollected(version, collectedUpTo)) return
    this.add(place, version, 0)
  }

  private add(place: KeyPlace, version: Version, supersededAt: number): void {
    const head = encodeHead(version, this.meta.descriptor.incarnation)
    this.count(place, versionOfHead(head), supersededAt)
  }

  /**
   * Hashes the raw bytes of a corrupt row, so that the digest differs from those of healthy
   * replicas.
   */
  private addDamaged(place: KeyPlace, { key, value }: Row): void {
    this.count(place, Buffer.concat([key.subarray(SEGMENT_OFFSET + SEGMENT_BYTES), value]), 0)
  }

  private count(place: KeyPlace, bytes: Buffer, supersededAt: number): void {
    const { token, key } = place
    const seed = xxh64(Buffer.from(key, 'latin1'), BigInt(token))
    this.sum = BigInt.asUintN(64, this.sum + xxh64(bytes, seed ^ BigInt(supersededAt)))
    this.versions += 1
    if (this.first === undefined || byPosition(place, this.first) < 0) this.first = { token, key }
    if (this.last === undefined || byPosition(place, this.last) > 0) this.last = { token, key }
  }
}

const NEWEST = timestamp(Number.MAX_SAFE_INTEGER)

function tryDecode<Decoded>(decode: () => Decoded): Decoded | undefined {
  try {
    return decode()
  } catch (error) {
    if (error instanceof MalformedBytes) return undefined
    throw error
  }
}
