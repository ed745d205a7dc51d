/**
 * The rows of a shard's prepare records. A record can have as many bytes as a transaction may
 * rewrite, so the values of a large one get rows of their own, its *parts*. Those are written ahead
 * of the batch, a few at a time. A crash can therefore leave parts without a record, which the
 * first batch after the restart deletes.
 */
import { MalformedBytes } from '../../base/bytes.ts'
import type { Segment, ShardId } from '../../base/ids.ts'
import { LazyMap } from '../../base/lazy-map.ts'
import type { Row } from '../../storage/engine.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import type { PreparedTransactions } from '../../txn/participant.ts'
import type { PrepareRecord } from '../../txn/types.ts'
import { putAhead } from '../rows/around-batch.ts'
import { preparedKey, preparedPartKey } from '../rows/keys.ts'
import {
  decodePrepareRecord,
  encodePrepareRecord,
  isRecordPart,
  type RecordPart,
} from '../rows/rows.ts'

/** The shard whose records are staged. */
interface Owner {
  readonly prepared: PreparedTransactions
  readonly segment: Segment
  readonly shard: ShardId
  readonly incarnation: string
}

const divided = new WeakSet<PrepareRecord>()

/** Gives the record parts. Only nodes with evaluation version 9 can read those. */
export function storeInParts(record: PrepareRecord): void {
  divided.add(record)
}

export class PreparedRows {
  /** The keys of the stored parts, by the key of their record. */
  private readonly parts = new LazyMap<string, readonly Buffer[]>()
  /** The keys of parts without a record. */
  private orphans: Buffer[] = []

  /** @throws MalformedBytes if a row is corrupt or missing */
  load(rows: readonly Row[], incarnation: string): PrepareRecord[] {
    const unused = new Map<string, Row>()
    for (const row of rows) if (isRecordPart(row.value)) unused.set(textOf(row.key), row)
    const records = rows.flatMap(({ key, value }) => {
      if (isRecordPart(value)) return []
      const keys: Buffer[] = []
      const record = decodePrepareRecord(value, incarnation, (preparedAt) => {
        const partKey = preparedPartKey(key, preparedAt, keys.length)
        const part = unused.get(textOf(partKey))
        if (part === undefined) throw new MalformedBytes('a part of a prepare record is missing')
        unused.delete(textOf(partKey))
        keys.push(partKey)
        return part.value
      })
      if (keys.length > 0) this.parts.set(textOf(key), keys)
      return [record]
    })
    this.orphans = [...unused.values()].map(({ key }) => Buffer.from(key))
    return records
  }

  stage({ prepared, segment, shard, incarnation }: Owner, batch: WriteBatch): void {
    prepared.drainChanges((id, record) => {
      const key = preparedKey(segment, shard, id)
      if (record === undefined) this.delete(batch, key)
      else if (divided.has(record)) this.putInParts(batch, key, record, incarnation)
      else batch.put(key, encodePrepareRecord(record, incarnation))
    })
    for (const key of this.orphans.splice(0)) batch.delete(key)
  }

  private delete(batch: WriteBatch, key: Buffer): void {
    batch.delete(key)
    for (const part of this.parts.get(textOf(key)) ?? []) batch.delete(part)
    this.parts.delete(textOf(key))
  }

  private putInParts(
    batch: WriteBatch,
    key: Buffer,
    record: PrepareRecord,
    incarnation: string,
  ): void {
    const parts: RecordPart[] = []
    batch.put(key, encodePrepareRecord(record, incarnation, parts))
    const keys = parts.map((part, index) => {
      const partKey = preparedPartKey(key, record.prepareTimestamp, index)
      putAhead(batch, { ...part, key: partKey })
      return partKey
    })
    this.parts.set(textOf(key), keys)
    // The replay of the log has prepared the transaction again.
    const written = new Set(keys.map(textOf))
    this.orphans = this.orphans.filter((orphan) => !written.has(textOf(orphan)))
  }
}

function textOf(key: Buffer): string {
  return key.toString('latin1')
}
