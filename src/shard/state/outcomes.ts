/**
 * The outcome table, which provides exactly-once semantics by deduplication. It records the outcome
 * of each operation id, so that a write takes effect once however often and in whatever order its
 * copies arrive. At apply, every write path checks in this order whether the id has a record, is
 * below the client's low-water mark, or has expired. Only then is the command evaluated.
 *
 * Whether a record counts depends only on replicated state, so replicas agree although they clean
 * up at different times. *Shard time* is the highest applied write timestamp, never the
 * read-timestamp bound. A record is *obsolete* once its sequence number is below the client's mark
 * or shard time has passed its expiry. The record of a cross-shard commit must also have been
 * forgotten, meaning that every participant has applied it. A mark is obsolete once shard time has
 * passed the latest expiry seen from its client. Obsolete records and marks are ignored, even if
 * they are still in memory or on disk.
 *
 * The mark does not apply to a *kept* id. A second record, under a client id that no client can
 * have, says so until the id expires.
 *
 * Each applied entry has one row with the records that it created, written by the next `stage`. A
 * record that is obsolete by then is never written, and a row without records is deleted. Rows may
 * contain obsolete records, which loading skips. Only `forget` and `extend` rewrite a row, because
 * nothing else shows their effect.
 *
 * The file is long because records, rows and clients change together: removing a record may remove
 * its row, its client, or both.
 */
import { HighChurnMap } from '../../base/high-churn-map.ts'
import { LazyMap } from '../../base/lazy-map.ts'
import { assert } from '../../base/assert.ts'
import {
  timestamp,
  type OperationId,
  type Segment,
  type ShardId,
  type Timestamp,
} from '../../base/ids.ts'
import { appended } from '../../base/short-list.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import type { Row } from '../../storage/engine.ts'
import { rangeContains, type TokenRange } from '../descriptor.ts'
import { decodeMarkKey, decodeOutcomeKey, markKey, outcomeKey } from '../rows/keys.ts'
import { UNSHARED_PARTICIPANTS_MAX } from '../rows/participant-lists.ts'
import {
  decodeMark,
  decodeOutcomes,
  encodeMark,
  encodeOutcomes,
  type Outcome,
  type OutcomeView,
} from './outcome-rows.ts'

/** Starts the client id of a fence (evaluation/id-lookup.ts). Real ones are hexadecimal. */
export const FENCE_PREFIX = '!'
/** Starts the client id of a record that says that an id is kept. Its outcome means nothing. */
const KEPT_PREFIX = '+'
const KEPT: Outcome = { kind: 'rejected', code: 'RETRY', message: '' }
/** Estimated bytes of a record, including its slots in the maps and its row. */
const RECORD_BYTES = 260
const CLIENT_BYTES = 500
const PARTICIPANT_BYTES = 40
/** A client with fewer records than this in a shard may use the reserve of a full table. */
export const FEW_RECORDS = 16
/** Width of a clean-up bucket, in microseconds of shard time. */
const BUCKET_MICROS = 1_000_000
/**
 * Mark expiries are rounded up to this step, in microseconds, so that their rows change less often.
 */
const MARK_EXPIRY_STEP_MICROS = 10_000_000

interface OutcomeRecord {
  readonly client: ClientState
  readonly sequence: number
  expiry: Timestamp
  readonly outcome: Outcome
  readonly row: OutcomeRow
  readonly slot: number
  forgotten: boolean
}

interface OutcomeRow {
  readonly index: number
  /** undefined = dropped. */
  readonly records: (OutcomeRecord | undefined)[]
  live: number
  /** Whether the engine has, or is about to write, a row with this index. */
  stored: boolean
  /** The bucket in `rowBuckets` that contains the row while it has records. */
  bucket: HighChurnMap<number, OutcomeRow> | undefined
}

interface ClientState {
  readonly name: string
  mark: number
  /** The previous mark, set while the current entry has raised it. */
  markBefore: number | undefined
  greatestExpiry: Timestamp
  readonly records: HighChurnMap<number, OutcomeRecord>
  /** The number of its records. */
  live: number
  /** Whether the mark or the expiry has changed since the last `stage`. */
  changed: boolean
  stored: boolean
  /** Whether the client is in a clean-up bucket. */
  isScheduled: boolean
}

/** A cross-shard commit that still awaits its `forget`. */
export interface UnforgottenCommit {
  readonly id: OperationId
  readonly outcome: Extract<Outcome, { kind: 'committed' }>
}

export class OutcomeTable {
  /** False only if no sequence number is fenced, which saves every write a lookup. */
  mayHaveFences = false
  private readonly segment: Segment
  private readonly shard: ShardId
  private readonly clients = new LazyMap<string, ClientState>()
  /** The clients with `KEPT_PREFIX`, by their names without it. */
  private readonly kept = new LazyMap<string, ClientState>()
  /** Rows that the next `stage` must write or delete, by log index. */
  private readonly changedRows = new HighChurnMap<number, OutcomeRow>()
  private changedClients: ClientState[] = []
  /** Rows by the bucket in which their last record expires. */
  private readonly rowBuckets = new LazyMap<number, HighChurnMap<number, OutcomeRow>>()
  private readonly clientBuckets = new LazyMap<number, ClientState[]>()
  /** Cross-shard commits that some participant may not have applied, oldest record first. */
  private readonly unforgotten = new HighChurnMap<OutcomeRecord, true>()
  /** Clients whose marks the current entry has raised. */
  private raisedClients: ClientState[] = []
  private sweptBucket = 0
  private currentRow: OutcomeRow | undefined
  private estimatedBytes = 0
  /** The number of records, if at most `FEW_RECORDS` count for each client. */
  private fewRecords = 0
  private greatestExpiry = timestamp(0)

  constructor(segment: Segment, shard: ShardId) {
    this.segment = segment
    this.shard = shard
  }

  /** Estimated bytes in memory, for the setting `outcomesMax`. */
  get bytes(): number {
    return this.estimatedBytes
  }

  /** The part of `bytes` that the table would have if every client had few records. */
  get baseBytes(): number {
    return this.clients.size * CLIENT_BYTES + this.fewRecords * RECORD_BYTES
  }

  recordCount(client: string): number {
    return this.clients.get(client)?.live ?? 0
  }

  /** An upper bound on the expiry of all marks and records; 0 = there are none. */
  get latestExpiry(): Timestamp {
    return this.clients.size === 0 ? timestamp(0) : this.greatestExpiry
  }

  /** The id's recorded outcome, or undefined if there is none or it is obsolete at `shardTime`. */
  find(id: OperationId, shardTime: Timestamp): Outcome | undefined {
    const record = this.clients.get(id.client)?.records.get(id.sequence)
    return record === undefined || this.isObsolete(record, shardTime) ? undefined : record.outcome
  }

  /** Whether the client has acknowledged the outcome of this id with its low-water mark. */
  isAcknowledged(id: OperationId, shardTime: Timestamp): boolean {
    const client = this.clients.get(id.client)
    return client !== undefined && this.isPassed(client, id.sequence, shardTime)
  }

  /** The expiry of the record or mark that covers the id's sequence number, if there is one. */
  knownUntil(id: OperationId, shardTime: Timestamp): Timestamp | undefined {
    const client = this.clients.get(id.client)
    if (client === undefined) return undefined
    const record = client.records.get(id.sequence)
    if (record !== undefined && !this.isObsolete(record, shardTime)) return record.expiry
    return this.isAcknowledged(id, shardTime) ? client.greatestExpiry : undefined
  }

  /** Keeps the record that `find` returns for the id at least until `id.expiry`. */
  extend(id: OperationId, shardTime: Timestamp): void {
    const record = this.clientOf(id, 0, shardTime).records.get(id.sequence)!
    if (record.expiry >= id.expiry) return
    record.expiry = id.expiry
    this.markChanged(record.row)
    this.scheduleRowCleanup(record.row)
  }

  /**
   * Exempts the id from its client's mark, as an effect of log entry `index`. Once the mark has
   * passed it, replicas differ in whether they still have its record, so it is too late.
   */
  keep(index: number, id: OperationId, shardTime: Timestamp): void {
    if (this.isAcknowledged(id, shardTime) || this.isKept(id.client, id.sequence, shardTime)) return
    this.record(index, { ...id, client: KEPT_PREFIX + id.client }, 0, KEPT, shardTime)
  }

  /** Whether `lowWater` would raise the client's mark past its oldest record. */
  isRelievedBy(id: OperationId, lowWater: number): boolean {
    const client = this.clients.get(id.client)
    if (client === undefined || lowWater <= client.mark) return false
    const kept = this.kept.get(id.client)?.records
    for (const oldest of client.records.keys()) if (!kept?.has(oldest)) return oldest < lowWater
    return false
  }

  /**
   * Records the outcome of a new id, as an effect of log entry `index`. `lowWater` is the low-water
   * mark in the command, or 0 if it has none.
   */
  record(
    index: number,
    id: OperationId,
    lowWater: number,
    outcome: Outcome,
    shardTime: Timestamp,
  ): void {
    const client = this.clientOf(id, lowWater, shardTime)
    const stale = client.records.get(id.sequence)
    if (stale !== undefined) {
      assert(
        this.isObsolete(stale, shardTime),
        () => `the outcome of ${id.client}/${id.sequence} is recorded twice`,
      )
      this.drop(stale)
    }
    const record = this.addRecord(this.rowOf(index), client, id, outcome, false)
    // A client may send a low-water mark above the id of the command itself.
    if (this.isObsolete(record, shardTime)) this.drop(record)
  }

  /**
   * Takes the low-water mark from a prepare, which has no outcome until its transaction ends.
   * Without this, a client that runs only cross-shard transactions would never advance its mark,
   * and all its outcomes would stay until they expire.
   */
  advanceMark(id: OperationId, lowWater: number, shardTime: Timestamp): void {
    this.clientOf(id, lowWater, shardTime)
  }

  /**
   * Raises a mark that has not expired. The client has no records otherwise, and replicas differ in
   * whether they still know it.
   */
  acknowledge(name: string, lowWater: number, shardTime: Timestamp): void {
    const client = this.clients.get(name)
    if (client !== undefined && client.greatestExpiry >= shardTime && lowWater > client.mark)
      this.raiseMark(client, lowWater)
  }

  /** Records that every participant has applied this cross-shard commit. */
  forget(id: OperationId, shardTime: Timestamp): void {
    const record = this.clients.get(id.client)?.records.get(id.sequence)
    if (record?.outcome.kind !== 'committed' || record.forgotten) return
    // The record is that of a later use of the id. One without a hash is not checked.
    if (record.outcome.requestHash !== undefined && record.expiry > id.expiry) return
    record.forgotten = true
    this.unforgotten.delete(record)
    this.markChanged(record.row)
    if (this.isObsolete(record, shardTime)) this.drop(record)
    this.dropIfExpired(record.client, shardTime)
  }

  /**
   * Up to `limit` cross-shard commits that still await their `forget` although their ids expired
   * before `before`. No gateway will send it any more, so the shard's leader checks with the other
   * participants instead.
   */
  unforgottenBefore(before: Timestamp, limit: number): UnforgottenCommit[] {
    const found: UnforgottenCommit[] = []
    for (const { client, sequence, expiry, outcome } of this.unforgotten.keys()) {
      if (expiry >= before || outcome.kind !== 'committed') continue
      found.push({ id: { client: client.name, sequence, expiry }, outcome })
      if (found.length >= limit) break
    }
    return found
  }

  /**
   * Completes the current entry's row and drops obsolete records. It is cheap unless shard time has
   * moved to a new bucket.
   */
  sweep(shardTime: Timestamp): void {
    for (const client of this.raisedClients) this.dropAcknowledged(client, shardTime)
    this.raisedClients = []
    if (this.currentRow !== undefined) this.scheduleRowCleanup(this.currentRow)
    this.currentRow = undefined
    const bucket = bucketOf(shardTime)
    if (bucket === this.sweptBucket) return
    this.sweptBucket = bucket
    for (const [due, rows] of this.rowBuckets) {
      if (due >= bucket) continue
      this.rowBuckets.delete(due)
      for (const row of rows.values()) this.sweepRow(row, shardTime)
    }
    for (const [due, clients] of this.clientBuckets) {
      if (due >= bucket) continue
      this.clientBuckets.delete(due)
      for (const client of clients) this.sweepClient(client, shardTime)
    }
  }

  /** Adds the rows and marks that changed since the last call to `batch`. */
  stage(batch: WriteBatch): void {
    for (const row of this.changedRows.values()) {
      if (row.live > 0) {
        const records = row.records.filter((record) => record !== undefined)
        batch.put(
          outcomeKey(this.segment, this.shard, row.index),
          encodeOutcomes(records.map(view)),
        )
        row.stored = true
      } else if (row.stored) {
        batch.delete(outcomeKey(this.segment, this.shard, row.index))
        row.stored = false
      }
    }
    for (const client of this.changedClients) {
      client.changed = false
      if (this.clients.get(client.name) === client) {
        const { mark, greatestExpiry } = client
        batch.put(
          markKey(this.segment, this.shard, client.name),
          encodeMark({ mark, greatestExpiry }),
        )
        client.stored = true
      } else if (client.stored && !this.clients.has(client.name)) {
        batch.delete(markKey(this.segment, this.shard, client.name))
        client.stored = false
      }
    }
    this.changedRows.clear()
    this.changedClients = []
  }

  /** Loads the rows that `stage` wrote, skipping records that are obsolete at `shardTime`. */
  load(outcomes: readonly Row[], marks: readonly Row[], shardTime: Timestamp): void {
    for (const { key, value } of marks) {
      const client = this.newClient(decodeMarkKey(key))
      const { mark, greatestExpiry } = decodeMark(value)
      client.mark = mark
      client.greatestExpiry = greatestExpiry
      if (greatestExpiry > this.greatestExpiry) this.greatestExpiry = greatestExpiry
      client.stored = true
      this.scheduleClientCleanup(client)
    }
    const rows = outcomes.map(({ key, value }) => {
      const row = this.newRow(decodeOutcomeKey(key))
      row.stored = true
      return { row, views: decodeOutcomes(value) }
    })
    // Whether a record is obsolete depends on the kept ids, which are in later rows.
    for (const isKept of [true, false]) {
      for (const { row, views } of rows) {
        for (const { client: name, sequence, expiry, outcome, forgotten } of views) {
          if (name.startsWith(KEPT_PREFIX) !== isKept) continue
          const client = this.clients.get(name) ?? this.newClient(name)
          const id = { client: name, sequence, expiry }
          const record = this.addRecord(row, client, id, outcome, forgotten)
          if (this.isObsolete(record, shardTime)) this.drop(record)
        }
      }
    }
    for (const { row } of rows) {
      this.scheduleRowCleanup(row)
      if (row.live === 0) this.markChanged(row)
    }
    for (const client of this.clients.values()) {
      if (!this.dropIfExpired(client, shardTime) && !client.isScheduled)
        this.scheduleClientCleanup(client)
    }
  }

  /**
   * Creates the table of the right-hand shard of a split. Everything is copied, because a retry may
   * reach either half. Its first `stage` writes all of it.
   */
  copyFor(shard: ShardId): OutcomeTable {
    const copy = new OutcomeTable(this.segment, shard)
    copy.sweptBucket = this.sweptBucket
    copy.greatestExpiry = this.greatestExpiry
    const rows = new Set<OutcomeRow>()
    for (const { name, mark, greatestExpiry, records } of this.clients.values()) {
      const client = copy.newClient(name)
      client.mark = mark
      client.greatestExpiry = greatestExpiry
      copy.markClientChanged(client)
      copy.scheduleClientCleanup(client)
      for (const { row } of records.values()) rows.add(row)
    }
    for (const { index, records } of [...rows].sort((a, b) => a.index - b.index)) {
      const row = copy.newRow(index)
      for (const record of records) {
        if (record === undefined) continue
        const { client, sequence, expiry, outcome, forgotten } = record
        const own = copy.clients.get(client.name)
        assert(own !== undefined, 'a record has no client')
        copy.addRecord(row, own, { client: own.name, sequence, expiry }, outcome, forgotten)
      }
      copy.scheduleRowCleanup(row)
      copy.markChanged(row)
    }
    return copy
  }

  /**
   * After a split, marks as forgotten the commits that have no participant token in `range`. No
   * `forget` will ever be sent to this half for them, so they would otherwise stay forever.
   */
  forgetForeignCommits(range: TokenRange, shardTime: Timestamp): void {
    for (const record of [...this.unforgotten.keys()]) {
      const { outcome } = record
      assert(outcome.kind === 'committed', 'only commits can await a forget')
      if (outcome.participants.some(({ token }) => rangeContains(range, token))) continue
      record.forgotten = true
      this.unforgotten.delete(record)
      this.markChanged(record.row)
      if (this.isObsolete(record, shardTime)) this.drop(record)
      this.dropIfExpired(record.client, shardTime)
    }
  }

  /** All records that are not obsolete at `shardTime`, sorted by client and sequence number. */
  views(shardTime: Timestamp): OutcomeView[] {
    const views: OutcomeView[] = []
    for (const client of this.sortedClients()) {
      const records = [...client.records.values()].sort((a, b) => a.sequence - b.sequence)
      for (const record of records)
        if (!this.isObsolete(record, shardTime)) views.push(view(record))
    }
    return views
  }

  /** All low-water marks that are not obsolete at `shardTime`, sorted by client. */
  marks(shardTime: Timestamp): { client: string; mark: number; greatestExpiry: Timestamp }[] {
    return this.sortedClients()
      .filter((client) => client.greatestExpiry >= shardTime)
      .map(({ name, mark, greatestExpiry }) => ({ client: name, mark, greatestExpiry }))
  }

  private sortedClients(): ClientState[] {
    return [...this.clients.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  private isObsolete(record: OutcomeRecord, shardTime: Timestamp): boolean {
    if (record.outcome.kind === 'committed' && !record.forgotten) return false
    return record.expiry < shardTime || this.isPassed(record.client, record.sequence, shardTime)
  }

  /** Whether the client's mark has passed the sequence number, and applies to it. */
  private isPassed(client: ClientState, sequence: number, shardTime: Timestamp): boolean {
    return sequence < markAt(client, shardTime) && !this.isKept(client.name, sequence, shardTime)
  }

  private isKept(name: string, sequence: number, shardTime: Timestamp): boolean {
    const record = this.kept.get(name)?.records.get(sequence)
    return record !== undefined && record.expiry >= shardTime
  }

  private clientOf(id: OperationId, lowWater: number, shardTime: Timestamp): ClientState {
    const client = this.clients.get(id.client) ?? this.newClient(id.client)
    if (client.greatestExpiry < shardTime && client.mark > 0) {
      client.mark = 0
      this.markClientChanged(client)
    }
    const steps = Math.ceil(id.expiry / MARK_EXPIRY_STEP_MICROS)
    const expiry = timestamp(Math.min(steps * MARK_EXPIRY_STEP_MICROS, Number.MAX_SAFE_INTEGER))
    if (expiry > client.greatestExpiry) {
      client.greatestExpiry = expiry
      if (expiry > this.greatestExpiry) this.greatestExpiry = expiry
      this.markClientChanged(client)
    }
    if (!client.isScheduled) this.scheduleClientCleanup(client)
    if (lowWater > client.mark) this.raiseMark(client, lowWater)
    return client
  }

  private raiseMark(client: ClientState, mark: number): void {
    if (client.markBefore === undefined) this.raisedClients = appended(this.raisedClients, client)
    client.markBefore = Math.min(client.mark, client.markBefore ?? client.mark)
    client.mark = mark
    this.markClientChanged(client)
  }

  /**
   * Runs once per entry rather than per command, because nearly every command raises its client's
   * mark.
   */
  private dropAcknowledged(client: ClientState, shardTime: Timestamp): void {
    const { records, mark, markBefore: from = mark } = client
    client.markBefore = undefined
    // Visit the sequence numbers that the mark passed, or all records if there are fewer.
    if (mark - from <= records.size) {
      for (let sequence = from; sequence < mark; sequence++) {
        const record = records.get(sequence)
        if (record !== undefined && this.isObsolete(record, shardTime)) this.drop(record)
      }
      return
    }
    for (const record of records.values()) {
      if (record.sequence < mark && this.isObsolete(record, shardTime)) this.drop(record)
    }
  }

  private addRecord(
    row: OutcomeRow,
    client: ClientState,
    id: OperationId,
    outcome: Outcome,
    forgotten: boolean,
  ): OutcomeRecord {
    const { sequence, expiry } = id
    const slot = row.records.length
    const record: OutcomeRecord = { client, sequence, expiry, outcome, row, slot, forgotten }
    row.records.push(record)
    row.live += 1
    if (client.live++ < FEW_RECORDS) this.fewRecords++
    client.records.set(sequence, record)
    if (outcome.kind === 'committed' && !forgotten) this.unforgotten.set(record, true)
    this.estimatedBytes += outcomeBytes(outcome)
    return record
  }

  private drop(record: OutcomeRecord): void {
    const { row, client } = record
    row.records[record.slot] = undefined
    row.live -= 1
    client.records.delete(record.sequence)
    if (--client.live < FEW_RECORDS) this.fewRecords--
    this.estimatedBytes -= outcomeBytes(record.outcome)
    if (row.live > 0) return
    row.bucket?.delete(row.index)
    if (row.stored) this.markChanged(row)
    else if (row !== this.currentRow) this.changedRows.delete(row.index)
  }

  private rowOf(index: number): OutcomeRow {
    if (this.currentRow?.index === index) return this.currentRow
    const row = this.newRow(index)
    this.markChanged(row)
    this.currentRow = row
    return row
  }

  private newRow(index: number): OutcomeRow {
    return { index, records: [], live: 0, stored: false, bucket: undefined }
  }

  private newClient(name: string): ClientState {
    const client: ClientState = {
      name,
      mark: 0,
      markBefore: undefined,
      greatestExpiry: timestamp(0),
      records: new HighChurnMap<number, OutcomeRecord>(),
      live: 0,
      changed: false,
      stored: false,
      isScheduled: false,
    }
    this.clients.set(name, client)
    this.mayHaveFences ||= name.startsWith(FENCE_PREFIX)
    if (name.startsWith(KEPT_PREFIX)) this.kept.set(name.slice(1), client)
    this.estimatedBytes += CLIENT_BYTES
    return client
  }

  private markChanged(row: OutcomeRow): void {
    this.changedRows.set(row.index, row)
  }

  private markClientChanged(client: ClientState): void {
    if (client.changed) return
    client.changed = true
    this.changedClients.push(client)
  }

  private scheduleRowCleanup(row: OutcomeRow): void {
    let latest = 0
    for (const record of row.records) {
      if (record !== undefined && record.expiry > latest) latest = record.expiry
    }
    if (row.live === 0) return
    const due = bucketOf(latest)
    row.bucket = this.rowBuckets.get(due)
    if (row.bucket === undefined) this.rowBuckets.set(due, (row.bucket = new HighChurnMap()))
    row.bucket.set(row.index, row)
  }

  private sweepRow(row: OutcomeRow, shardTime: Timestamp): void {
    for (const record of row.records) {
      if (record === undefined || !this.isObsolete(record, shardTime)) continue
      this.drop(record)
      this.dropIfExpired(record.client, shardTime)
    }
    // The remaining records are commits that await their `forget`, which drops them.
  }

  private scheduleClientCleanup(client: ClientState): void {
    client.isScheduled = true
    addToBucket(this.clientBuckets, client.greatestExpiry, client)
  }

  private sweepClient(client: ClientState, shardTime: Timestamp): void {
    client.isScheduled = false
    if (this.dropIfExpired(client, shardTime)) return
    // A client that has expired goes with its last record.
    if (client.greatestExpiry >= shardTime) this.scheduleClientCleanup(client)
  }

  /** Removes a client with an obsolete mark and no records. Returns whether it is gone. */
  private dropIfExpired(client: ClientState, shardTime: Timestamp): boolean {
    if (this.clients.get(client.name) !== client) return true
    if (client.greatestExpiry >= shardTime || client.records.size > 0) return false
    this.clients.delete(client.name)
    if (client.name.startsWith(KEPT_PREFIX)) this.kept.delete(client.name.slice(1))
    this.estimatedBytes -= CLIENT_BYTES
    this.markClientChanged(client)
    return true
  }
}

function markAt(client: ClientState, shardTime: Timestamp): number {
  return client.greatestExpiry < shardTime ? 0 : client.mark
}

/**
 * A bucket includes its end, where marks expire, so a mark is dropped as soon as it is obsolete. A
 * leader that has dropped it when loading logs no further entry for the other replicas' sake.
 */
function bucketOf(micros: number): number {
  return Math.ceil(micros / BUCKET_MICROS)
}

function addToBucket<T>(buckets: LazyMap<number, T[]>, expiry: number, member: T): void {
  const bucket = bucketOf(expiry)
  const members = buckets.get(bucket)
  if (members === undefined) buckets.set(bucket, [member])
  else members.push(member)
}

function outcomeBytes(outcome: Outcome): number {
  switch (outcome.kind) {
    case 'applied':
      return RECORD_BYTES
    case 'committed':
      // The replicas of a node share a longer list, so each counts only a part of it.
      return (
        RECORD_BYTES +
        PARTICIPANT_BYTES * Math.min(outcome.participants.length, UNSHARED_PARTICIPANTS_MAX)
      )
    case 'rejected':
      return RECORD_BYTES + outcome.message.length
  }
}

function view(record: OutcomeRecord): OutcomeView {
  const { client, sequence, expiry, outcome, forgotten } = record
  return { client: client.name, sequence, expiry, outcome, forgotten }
}
