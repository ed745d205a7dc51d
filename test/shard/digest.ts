/**
 * Digests of a shard's replicated state. Replicas at the same applied index must have equal digests
 * (Raft's state machine safety).
 *
 * `stateDigest` covers the state that a machine holds in memory. `VersionsDigest` covers heads and
 * history, which are complete only in the engine: pass it the rows of `versionRanges`, read from an
 * engine snapshot of a fully flushed replica. The digests ignore what legitimately differs between
 * replicas: garbage-collected versions (replicas delete them at different times), segment numbers,
 * and how versions are grouped into history rows.
 */
import { xxh64 } from '@node-rs/xxhash'
import { ByteWriter } from '../../src/base/bytes.ts'
import { contiguous } from '../../src/base/gather-list.ts'
import type { Row } from '../../src/storage/engine.ts'
import {
  decodeHeadKey,
  decodeHistoryKey,
  historyKey,
  isHeadKey,
  isHistoryKey,
  SEGMENT_BYTES,
  SEGMENT_OFFSET,
} from '../../src/shard/rows/keys.ts'
import type { ShardMachine } from '../../src/shard/machine.ts'
import { encodeMeta, type MetaRow } from '../../src/shard/state/meta-row.ts'
import { encodeOutcomes } from '../../src/shard/state/outcome-rows.ts'
import { decodeHead, encodePrepareRecord, versionOfHead } from '../../src/shard/rows/rows.ts'
import { decodeHistoryRow, encodeHistoryRow } from '../../src/shard/rows/history-rows.ts'
import { isCollected } from '../../src/shard/state/shard-state.ts'
import { segment, timestamp } from '../../src/base/ids.ts'

const NEVER = timestamp(0)

/**
 * Returns the digest as 16 hexadecimal digits.
 * @internal for the simulator, which compares replicas
 */
export function stateDigest(machine: ShardMachine): string {
  const state = machine.internals
  const { lastTimestamp, outcomes, prepared, conflicts, incarnation } = state
  const writer = new ByteWriter(4096)
  const meta: MetaRow = {
    ...state.meta(),
    // These fields are local to the replica, so they are excluded.
    segment: segment(0),
    closed: { timestamp: timestamp(0), index: 0 },
    garbageLists: 0,
    inherits: [],
    large: undefined,
    listedSince: timestamp(0),
    gcPoints: new Map([...state.gcPoints].sort(([a], [b]) => a - b)),
  }
  writer.bytes(encodeMeta(meta))
  writer.bytes(encodeOutcomes(outcomes.views(lastTimestamp)))
  for (const { client, mark, greatestExpiry } of outcomes.marks(lastTimestamp)) {
    writer.latin1(client).varint(mark).varint(greatestExpiry)
  }
  const records = [...prepared.all()].map((record) => encodePrepareRecord(record, incarnation))
  for (const record of records.sort((a, b) => a.compare(b))) writer.bytes(record)
  writer.varint(conflicts.size)
  return hex(xxh64(writer.view()))
}

/** @internal for the simulator, which compares replicas */
export class VersionsDigest {
  private readonly meta: MetaRow
  private hash = 0n

  /** @param meta the replica's `meta` row, from the same engine snapshot as the rows */
  constructor(meta: MetaRow) {
    this.meta = meta
  }

  /**
   * Adds any number of rows. They must be in key order, with large-value pointers resolved
   * (rows/large-rows.ts).
   */
  add(rows: readonly Row[]): void {
    for (const row of rows) {
      if (isHeadKey(row.key)) this.addHead(row)
      else if (isHistoryKey(row.key)) this.addHistory(row)
    }
  }

  /** The digest of all rows added so far, as 16 hexadecimal digits. */
  value(): string {
    return hex(this.hash)
  }

  private addHead(row: Row): void {
    const { gcPoints, descriptor } = this.meta
    const gcPoint = gcPoints.get(decodeHeadKey(row.key).keyspace)
    const version = decodeHead(row.value, descriptor.incarnation)
    if (gcPoint === undefined || !isCollected(version, gcPoint)) {
      this.addRow({ key: row.key, value: versionOfHead(row.value) })
    }
  }

  private addHistory({ key: rowKey, value: row }: Row): void {
    const { gcPoints, segment: own, descriptor } = this.meta
    const { incarnation } = descriptor
    const { keyspace, token, key } = decodeHistoryKey(rowKey)
    const gcPoint = gcPoints.get(keyspace) ?? NEVER
    for (const one of decodeHistoryRow(row, incarnation, gcPoint).reverse()) {
      if (one.supersededAt <= gcPoint) continue
      this.addRow({
        key: historyKey(own, keyspace, token, key, one.version.timestamp),
        value: contiguous(encodeHistoryRow([one], 0, incarnation).value),
      })
    }
  }

  private addRow({ key, value }: Row): void {
    this.hash = xxh64(key.subarray(0, SEGMENT_OFFSET), this.hash)
    this.hash = xxh64(key.subarray(SEGMENT_OFFSET + SEGMENT_BYTES), this.hash)
    this.hash = xxh64(value, this.hash)
  }
}

function hex(hash: bigint): string {
  return hash.toString(16).padStart(16, '0')
}
