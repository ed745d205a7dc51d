/**
 * An interactive transaction with client-side optimistic concurrency control. Reads are served from
 * one snapshot (transaction-reads.ts), with the transaction's own writes overlaid. Writes are
 * buffered until the commit, which sends the read set (for validation) and the writes in one
 * request. Before that the server keeps only reservations, which expire, so an abandoned
 * transaction needs no cleanup.
 */
import { invalid } from '../../../base/errors.ts'
import { keyOfBytes, keyspaceId, keyText } from '../../../base/ids.ts'
import type { NamedPartition } from '../../../model/misnamed-partition.ts'
import { partitionOf } from '../../../model/token.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { absentContext } from '../../../versions/context.ts'
import type { ClientCore } from '../client-core.ts'
import {
  copyEntry,
  expectInt,
  expectJson,
  expectList,
  expectString,
  type Entry,
  type KeyedEntry,
} from '../../wire/entries.ts'
import { toKey, type KeyInput, type KeyRange } from '../../wire/keys.ts'
import type { JsonData } from '../../wire/documents.ts'
import type { PatchOperation, PatchOptions } from '../options/document-options.ts'
import { checkObject, KnownKeys, RANGE_KEYS } from '../options/known-keys.ts'
import {
  checkListOptions,
  checkPopMany,
  type ListPositions,
  type PopEnd,
} from '../options/list-options.ts'
import type { SendRead } from '../reads/query.ts'
import { lengthIn, popIn, rangeIn, type ListHost } from './transaction-lists.ts'
import { encodeOperation, type AnyWriteOperation } from '../writes/operations.ts'
import {
  flagOf,
  type IncrementOptions,
  type OverwriteOptions,
  type PutOptions,
} from '../options/options.ts'
import { KeyEdits, type EditTry } from './key-edits.ts'
import { NamedPartitions } from './named-partitions.ts'
import { bufferedWrite, operationsOf, Overlay, type BufferedWrite } from './overlay.ts'
import type { FetchedRow } from './reservation.ts'
import type { TransactionCalls } from './transaction-calls.ts'
import {
  noPartition,
  partitionKeyOf,
  scanAllPartitions,
  scanInTransaction,
  type RangeOptions,
  type ScannedRange,
} from './transaction-scan.ts'
import type { TransactionReads } from './transaction-reads.ts'
import { pointId, type KeyName, type KeyUse } from './wanted-keys.ts'
import { WrittenKeys } from './written-keys.ts'
import type { AnyValueInput, Scalar, ScalarInput, Value } from '../../wire/values.ts'
import { isIterable, itemsOf, type NonStringIterable } from '../../wire/iterables.ts'

const READ_KEYS = new KnownKeys<TransactionRead>('a read in a transaction', {
  keyspace: 1,
  forUpdate: 1,
})
const SCAN_KEYS = new KnownKeys<TransactionScan>('a scan in a transaction', {
  ...RANGE_KEYS,
  keyspace: 1,
  partitionOf: 1,
  limit: 1,
  reverse: 1,
})

/** The result of reading a key. It has no stored row if the transaction has written the key. */
interface Found {
  readonly name: KeyName
  readonly row?: FetchedRow
  readonly entry: Entry | undefined
}

/** Selects a keyspace. In an `OfflineSession`, the default is the session's keyspace. */
interface KeyspaceOption {
  /** The keyspace to use. Default: the `keyspace` option of `connect`. */
  readonly keyspace?: string | undefined
}

/** Options of a patch in a transaction. */
type TransactionPatch = KeyspaceOption & Pick<PatchOptions, 'ifExists'>

/** Options of a point read in a transaction. */
export interface TransactionRead extends KeyspaceOption {
  /**
   * Wait for a reservation of the key, and read its newest version. Other writers then wait for
   * this transaction. Needs the `write` permission on the key. Default: false.
   */
  readonly forUpdate?: boolean | undefined
}

/**
 * Options of `Transaction.scan`. Without `prefix`, `start` and `end`, the whole partition or
 * keyspace is scanned.
 */
export interface TransactionScan extends KeyspaceOption, KeyRange {
  /**
   * Any key of the partition to scan. The key need not exist. Default: the partition of a complete
   * `{tag}` in the bounds, or else, only with `consistency: 'snapshot'`, all partitions.
   */
  readonly partitionOf?: KeyInput | undefined
  /**
   * Stop after this many rows, from 1 to 1,000, or any number with `consistency: 'snapshot'`. The
   * commit then validates the range only as far as the last row. Default: no limit.
   */
  readonly limit?: number | undefined
  /** Return the rows in descending key order. Default: false. */
  readonly reverse?: boolean | undefined
}

/**
 * Options of `Transaction.scan` whose `prefix`, or whose `start` and `end`, have a complete
 * `{tag}`. It selects the partition.
 */
export type TransactionTagScan = Omit<TransactionScan, 'partitionOf'> & {
  readonly partitionOf?: undefined
} & ({ readonly prefix: KeyInput } | { readonly start: KeyInput; readonly end: KeyInput })

/**
 * The handle that `transact` passes to its `body`. Reads see one snapshot plus the transaction's
 * own writes. Writes are buffered and sent at commit, so the write methods are synchronous, and
 * errors that depend on stored values are thrown by `transact`.
 *
 * `body` must await every read, or `transact` throws `INVALID_ARGUMENT`. So does the handle if it
 * is used after the commit has started.
 */
export class Transaction {
  /** @internal Whether the body has called a write, a pop or a locking read. */
  intendsToWrite = false
  private readonly core: ClientCore
  private readonly reads: TransactionReads
  private readonly calls: TransactionCalls
  private readonly actor: string
  /** What overrides `consistency: 'snapshot'`; undefined without that option. */
  private readonly strictCause: string | undefined
  private readonly overlays = new Map<string, Overlay>()
  private readonly writtenKeys = new WrittenKeys()
  private readonly writes: BufferedWrite[] = []
  private readonly partitions = new NamedPartitions()
  private readonly edits = new Map<string, KeyEdits>()
  /** The `pointId` of each context that `readWithContext` has returned for a missing key. */
  private readonly missingKeys = new WeakMap<Uint8Array, string>()

  /** @internal Created by `RingKvClient.transact`. */
  constructor(
    core: ClientCore,
    reads: TransactionReads,
    calls: TransactionCalls,
    actor: string,
    strictCause?: string,
  ) {
    this.strictCause = strictCause
    this.actor = actor
    this.core = core
    this.reads = reads
    this.calls = calls
  }

  // ---- reads ------------------------------------------------------------------------------------

  /**
   * Reads a key from the transaction's snapshot, including its own writes. Returns `undefined` if
   * the key has no value. An entry written by this transaction has timestamp 0 and an empty
   * context, and the value that will be committed, including the result of a merge.
   */
  get<V = Value>(keyInput: KeyInput, options?: TransactionRead): Promise<Entry<V> | undefined>
  get<_V = Value>(keyInput: KeyInput, options?: TransactionRead): Promise<Entry | undefined>
  get(keyInput: KeyInput, options: TransactionRead = {}): Promise<Entry | undefined> {
    return this.call(() => this.entry(keyInput, options))
  }

  /**
   * Like `get`, but returns only the value, which must be an integer.
   * @throws `TYPE_MISMATCH` if the value has another type.
   */
  getInt(key: KeyInput, options: TransactionRead = {}): Promise<bigint | undefined> {
    return this.call(() => this.value(key, options, expectInt))
  }

  /**
   * Like `get`, but returns only the value, which must be a string.
   * @throws `TYPE_MISMATCH` if the value has another type.
   */
  getString(key: KeyInput, options: TransactionRead = {}): Promise<string | undefined> {
    return this.call(() => this.value(key, options, expectString))
  }

  /**
   * Like `get`, but returns only the value, which must be a list.
   * @throws `TYPE_MISMATCH` if the value has another type.
   */
  getList(key: KeyInput, options: TransactionRead = {}): Promise<readonly Scalar[] | undefined> {
    return this.call(() => this.value(key, options, expectList))
  }

  /**
   * Like `get`, but returns only the root of the value, which must be a document.
   * @throws `TYPE_MISMATCH` if the value has another type.
   */
  getJson<Root = JsonData>(
    key: KeyInput,
    options: TransactionRead = {},
  ): Promise<Root | undefined> {
    return this.call(() => this.value(key, options, expectJson)) as Promise<Root | undefined>
  }

  /** See `RingKvClient.listLength`. The commit verifies that the list has not changed. */
  listLength(key: KeyInput, options: KeyspaceOption = {}): Promise<number> {
    return this.call(async () => {
      checkListOptions('listLength', options)
      return lengthIn(this.listHost(), key, options)
    })
  }

  /** See `RingKvClient.listRange`. The commit verifies that the list has not changed. */
  listRange(
    key: KeyInput,
    options: KeyspaceOption & ListPositions = {},
  ): Promise<readonly Scalar[]> {
    return this.call(async () => {
      checkListOptions('listRange', options)
      return rangeIn(this.listHost(), key, options)
    })
  }

  /**
   * Returns the first or last element of a list, and buffers its removal; see
   * `RingKvClient.listPop`. It does not wait. The commit verifies that the list has not changed.
   */
  listPop(key: KeyInput, options: KeyspaceOption & PopEnd = {}): Promise<Scalar | undefined> {
    return this.call(async () => {
      checkListOptions('listPop', options)
      this.intendsToWrite = true
      return (await popIn(this.listHost(), key, 1, options))[0]
    })
  }

  /** Like `listPop`, but takes up to `count` elements. */
  listPopMany(
    key: KeyInput,
    count: number,
    options: KeyspaceOption & PopEnd = {},
  ): Promise<Scalar[]> {
    return this.call(async () => {
      checkPopMany(count, options)
      this.intendsToWrite = true
      return popIn(this.listHost(), key, count, options)
    })
  }

  /** Like `get` for several keys; returns one result per key in the given order. */
  getMany<V = Value>(
    keys: NonStringIterable<KeyInput>,
    options?: TransactionRead,
  ): Promise<(Entry<V> | undefined)[]>
  getMany<_V = Value>(
    keys: NonStringIterable<KeyInput>,
    options?: TransactionRead,
  ): Promise<(Entry | undefined)[]>
  getMany(
    keys: NonStringIterable<KeyInput>,
    options: TransactionRead = {},
  ): Promise<(Entry | undefined)[]> {
    return this.call(async () => {
      const all = itemsOf('the keys of getMany', keys, this.origin)
      return Promise.all(all.map((key) => this.entry(key, options)))
    })
  }

  /**
   * Returns rows of one partition in key order, including the transaction's own writes. The commit
   * verifies that no row in the range was added, changed or removed, so there are no phantoms.
   * With `consistency: 'snapshot'`, it can return those of all partitions.
   * @throws `TXN_TOO_LARGE` if the scan of a strict transaction has to read more than 1,000 rows.
   * @throws `KEY_INVALID` if the options select two partitions or, in a strict transaction, none.
   */
  scan<V = Value>(options?: TransactionScan): Promise<KeyedEntry<V>[]>
  scan<_V = Value>(options?: TransactionScan): Promise<KeyedEntry[]>
  scan(options: TransactionScan = {}): Promise<KeyedEntry[]> {
    return this.call(async () => {
      SCAN_KEYS.require(options)
      if (this.isSnapshot && partitionKeyOf(options) === undefined)
        return scanAllPartitions(this.reads.page, this.core.keyspaceOf(options), options)
      return (await this.scanning(options)).rows
    })
  }

  // ---- writes: buffered until commit ------------------------------------------------------------

  /**
   * Buffers a put; see `RingKvClient.put`.
   * @throws `INVALID_ARGUMENT`, synchronously, for an invalid argument.
   */
  put(
    key: KeyInput,
    value: AnyValueInput,
    options: Omit<PutOptions, 'timeoutMs' | 'signal' | 'actor'> = {},
  ): void {
    this.write({ op: 'put', key, value }, options)
  }

  /** Buffers a delete; see `RingKvClient.delete`. */
  delete(
    key: KeyInput,
    options: Omit<OverwriteOptions, 'timeoutMs' | 'signal' | 'actor'> = {},
  ): void {
    this.write({ op: 'delete', key }, options)
  }

  /** Buffers an addition of `by` (default 1) to the key's integer. A missing key counts as 0. */
  increment(
    key: KeyInput,
    by: bigint | number = 1n,
    options: KeyspaceOption & Pick<IncrementOptions, 'ttlMs'> = {},
  ): void {
    this.write({ op: 'increment', key, by }, options)
  }

  /** Buffers an append of elements to the key's list. */
  listAppend(
    key: KeyInput,
    elements: NonStringIterable<ScalarInput>,
    options: KeyspaceOption = {},
  ): void {
    this.write({ op: 'append', key, elements, omitValue: true }, options)
  }

  /** Buffers an insertion of elements, in the given order, at the front of the key's list. */
  listPrepend(
    key: KeyInput,
    elements: NonStringIterable<ScalarInput>,
    options: KeyspaceOption = {},
  ): void {
    this.write({ op: 'prepend', key, elements, omitValue: true }, options)
  }

  /** Buffers the removal of every element that equals one of `elements` from the key's list. */
  listRemove(
    key: KeyInput,
    elements: NonStringIterable<ScalarInput>,
    options: KeyspaceOption = {},
  ): void {
    this.write({ op: 'remove', key, elements, omitValue: true }, options)
  }

  /** Buffers a JSON Patch of the key's document; see `RingKvClient.patch`. */
  patch(key: KeyInput, operations: Iterable<PatchOperation>, options: TransactionPatch = {}): void {
    this.write({ op: 'patch', key, patch: operations, omitValue: true }, options)
  }

  /** Buffers a JSON Merge Patch of the key's document; see `RingKvClient.mergePatch`. */
  mergePatch(key: KeyInput, changes: object, options: TransactionPatch = {}): void {
    this.write({ op: 'mergePatch', key, patch: changes, omitValue: true }, options)
  }

  // ---- for the runner and the recipes -----------------------------------------------------------

  /**
   * @internal Runs a step that consists of calls on this transaction. Unless it `mustBeAwaited`
   * like a read, the commit waits for it, and it reads with `stepGet` and `stepScan`.
   */
  track<Result>(step: () => Promise<Result>, mustBeAwaited = false): Promise<Result> {
    const { calls } = this
    return calls.hasEnded ? Promise.reject(ended()) : calls.track('step', step(), mustBeAwaited)
  }

  /** @internal Like `get`, but it may end after the body has returned. */
  stepGet<V = Value>(key: KeyInput, options: TransactionRead): Promise<Entry<V> | undefined> {
    return this.call(() => this.entry(key, options), false) as Promise<Entry<V> | undefined>
  }

  /** @internal Like `scan`, but it may end after the body has returned. */
  stepScan(options: TransactionScan): Promise<KeyedEntry[]> {
    return this.call(async () => (await this.scanning(options)).rows, false)
  }

  /** @internal The most stored rows that a scan may pass; `Infinity` = nothing is validated. */
  get rangeRowsMax(): number {
    return this.reads.readSet.rangeRowsMax
  }

  /** @internal The last sentence of an error that a snapshot transaction would not have. */
  get snapshotAdvice(): string {
    return this.strictCause === undefined
      ? "If the function only reads, pass { consistency: 'snapshot' } to transact"
      : `This transaction is strict despite { consistency: 'snapshot' }, because ${this.strictCause}`
  }

  /** @internal A snapshot transaction that has written runs again as a strict one, and is none. */
  get isSnapshot(): boolean {
    return this.rangeRowsMax === Infinity && !this.intendsToWrite
  }

  /** @internal Like `scan`, but may leave out the stored values. */
  scanRange(options: RangeOptions): Promise<ScannedRange> {
    return this.call(() => this.scanning(options))
  }

  /** @internal Records the `partition` of a query, count or list. */
  named(options: KeyspaceOption, partition: NamedPartition): void {
    this.partitions.add(this.core.keyspaceOf(options), partition)
  }

  /** @internal Throws if the writes show that such a partition was misnamed. */
  checkPartitions(): void {
    this.partitions.check(this.reads.readSet, this.writtenKeys)
  }

  /** @internal Reads stored rows from the snapshot. The commit does not validate them. */
  readonly readStored: SendRead = (requestAt, route, decode) =>
    this.call(() => this.reads.page(requestAt, route, decode))

  /** @internal The same object for all attempts of one call of `transact`. */
  get origin(): object {
    return this.reads.context
  }

  /** @internal Like `get`, but a missing key has a context too, unless this has written it. */
  readWithContext(key: KeyInput, options: TransactionRead): Promise<Entry<Value | undefined>> {
    return this.call(async () => {
      const { name, row, entry } = await this.reading(key, options)
      if (entry !== undefined) return entry
      const context = row?.keyspaceId
        ? new Uint8Array(absentContext(keyspaceId(row.keyspaceId), name.key, row.context))
        : new Uint8Array(0)
      this.missingKeys.set(context, pointId(name))
      return { value: undefined, context, timestamp: 0, author: '', expiry: 0 }
    })
  }

  /**
   * @internal Whether a write needs no comparison with this context, because this attempt got it
   * for a missing key, which the commit validates, or for its own write.
   */
  isOwnContext(key: KeyInput, options: KeyspaceOption, context: Uint8Array): boolean {
    const id = pointId({ keyspace: this.core.keyspaceOf(options), key: toKey(key) })
    return this.missingKeys.get(context) === id || (context.length === 0 && this.overlays.has(id))
  }

  /** @internal The number of buffered writes of a key. */
  writesOf(key: KeyInput, options: KeyspaceOption): number {
    const name = { keyspace: this.core.keyspaceOf(options), key: toKey(key) }
    return this.overlays.get(pointId(name))?.writes.length ?? 0
  }

  /** @internal Runs a step that reads a key and then writes it; see key-edits.ts. */
  edit<Result>(name: KeyName, tryOnce: EditTry<Result>): Promise<Result> {
    const id = pointId({ keyspace: this.core.keyspaceOf(name), key: name.key })
    const edits = this.edits.getOrInsertComputed(id, () => new KeyEdits())
    return edits.run(tryOnce)
  }

  /** @internal The `pointId` of the first key that it has both read and written, if any. */
  get updatedKey(): string | undefined {
    for (const [id, { name, writes }] of this.overlays)
      if (writes.length > 0 && this.reads.readSet.has(name)) return id
    return undefined
  }

  /**
   * @internal Whether it writes a contended key without a reservation. It must write all keys that
   * it has read, or a retry would wait for reservations that do not stop this commit.
   * @param hasRival another transaction of this client is committing a key that this one has read
   */
  expectsToLose(hasRival: boolean): boolean {
    const { reads, overlays } = this
    if (!(hasRival || reads.snapshot.sawContention) || reads.reservation !== undefined) return false
    return reads.uses().every((name) => (overlays.get(pointId(name))?.writes.length ?? 0) > 0)
  }

  /** @internal Builds the commit request. Without writes it only validates the reads. */
  commitRequest(withWrites: boolean): wire.CommitRequest.$Properties {
    const writes = withWrites ? this.writes.flatMap(operationsOf) : []
    const { keys, ranges } = this.reads.readSet
    const request = { reads: [...keys], ranges: [...ranges], writes }
    return this.actor === '' ? request : { ...request, actor: this.actor }
  }

  /** @internal The keys and ranges that this attempt has used, for the next one to reserve. */
  uses(): KeyUse[] {
    const written = [...this.overlays.values()].map(({ name }) => {
      return { ...name, reads: false, writes: true, isExplicit: false }
    })
    return [...written, ...this.rangeUses(), ...this.reads.uses()]
  }

  // ---- details ----------------------------------------------------------------------------------

  private call<Result>(read: () => Promise<Result>, mustBeAwaited = true): Promise<Result> {
    const { calls } = this
    return calls.hasEnded ? Promise.reject(ended()) : calls.track('read', read(), mustBeAwaited)
  }

  private rangeUses(): KeyUse[] {
    const { routes } = this.core.dispatcher
    return this.reads.readSet.ranges.flatMap((read) => {
      const [keyspace, key] = [read.keyspace!, keyOfBytes(read.partitionOf!)]
      const range = { start: keyOfBytes(read.start!), end: keyOfBytes(read.end!) }
      if (range.end !== '' && range.start >= range.end) return []
      const rule = routes.ruleOf(keyspace)
      const writes = this.writtenKeys
        .inside(keyspace, range)
        .some((written) => !rule || partitionOf(written, rule) === partitionOf(key, rule))
      return { keyspace, key, range, reads: true, writes, isExplicit: false }
    })
  }

  private async scanning(options: RangeOptions): Promise<ScannedRange> {
    const key = partitionKeyOf(options)
    if (key === undefined) throw noPartition(this.snapshotAdvice)
    const keyspace = this.core.keyspaceOf(options)
    return this.reads.scan({ keyspace, key }, options.isFiltered === true, (readPage) =>
      scanInTransaction(key, options, {
        readPage,
        rowsMax: this.rangeRowsMax,
        snapshotAdvice: this.snapshotAdvice,
        writtenKeys: (range) => this.writtenKeys.inside(keyspace, range),
        get: async (written) => (await this.find({ keyspace, key: written })).entry,
      }),
    )
  }

  private async entry(key: KeyInput, options: TransactionRead): Promise<Entry | undefined> {
    return (await this.reading(key, options)).entry
  }

  private async reading(key: KeyInput, options: TransactionRead): Promise<Found> {
    READ_KEYS.require(options)
    const name = { key: toKey(key), keyspace: this.core.keyspaceOf(options) }
    if (flagOf('forUpdate', options.forUpdate)) {
      this.intendsToWrite = true
      await this.reads.lock(name)
    }
    return this.find(name)
  }

  private async value<Typed>(
    key: KeyInput,
    options: TransactionRead,
    expect: (keyName: string, value: Value) => Typed,
  ): Promise<Typed | undefined> {
    const entry = await this.entry(key, options)
    return entry && expect(keyText(toKey(key)), entry.value)
  }

  /** Each read returns its own copy, which the program may change. */
  private async find(name: KeyName): Promise<Found> {
    const id = pointId(name)
    if (!this.overlays.has(id)) {
      const row = await this.reads.point(name)
      // The program may have written the key while the read was in flight.
      if (!this.overlays.has(id)) return { name, row, entry: row.entry && copyEntry(row.entry) }
    }
    return { name, entry: await this.overlays.get(id)!.read() }
  }

  private write(operation: AnyWriteOperation, options: object = {}): void {
    if (this.calls.hasEnded) throw ended()
    this.buffer(operation, options)
  }

  /** @internal Adds a write to the commit, even after the body and its steps have ended. */
  buffer(operation: AnyWriteOperation, options: object): void {
    this.intendsToWrite = true
    const { defaults, dispatcher } = this.core
    const { clusterClock } = dispatcher
    const write = this.calls.trackWrite(() => {
      const given = withArrays(withOptions(operation, options), this.origin)
      return bufferedWrite(encodeOperation(given, defaults.keyspace, clusterClock), clusterClock)
    })
    this.writes.push(write)
    const name = {
      keyspace: this.core.keyspaceOf({ ...operation, ...options }),
      key: toKey(operation.key),
    }
    const id = pointId(name)
    this.overlayOf(name, id).writes.push(write)
    this.edits.get(id)?.written()
  }

  private overlayOf(name: KeyName, id: string): Overlay {
    let overlay = this.overlays.get(id)
    if (overlay === undefined) {
      overlay = new Overlay(name, this.reads, this.actor || this.core.defaults.actor)
      this.overlays.set(id, overlay)
      this.writtenKeys.add(name)
    }
    return overlay
  }

  private listHost(): ListHost {
    return {
      keyspaceOf: (options) => this.core.keyspaceOf(options),
      writesOf: (keyspace, key) =>
        this.overlays.get(pointId({ keyspace, key }))?.writes.length ?? 0,
      readRange: (keyspace, key, range) => this.reads.listRange({ keyspace, key }, range),
      readOverlaid: async (keyspace, key, bounds) => {
        const name = { keyspace, key }
        if (!this.overlays.has(pointId(name))) await this.reads.point(name)
        const overlay = this.overlays.get(pointId(name)) ?? new Overlay(name, this.reads, '')
        return overlay.readList(bounds)
      },
      edit: (name, tryOnce) => this.edit(name, tryOnce),
      write: (operation) => this.write(operation),
    }
  }
}

/** The encoder checks the keys of the result, which leaves those that the arguments overwrite. */
function withOptions(operation: AnyWriteOperation, options: unknown): AnyWriteOperation {
  checkObject('the options of a write', options)
  for (const key in options) {
    if (key !== 'omitValue' && Object.hasOwn(operation, key))
      throw invalid(`"${key}" is not a key of the options of a write: pass it as an argument`)
  }
  return { ...options, ...operation }
}

/** An iterator that was created outside the body must give every attempt the same items. */
function withArrays(operation: AnyWriteOperation, origin: object): AnyWriteOperation {
  const name = operation.op === 'patch' ? 'patch' : 'elements'
  const given = (operation as Partial<Record<typeof name, unknown>>)[name]
  if (Array.isArray(given) || !isIterable(given)) return operation
  return { ...operation, [name]: itemsOf(`the ${name} of a write`, given, origin) }
}

function ended(): Error {
  return invalid(
    'this transaction has ended, so the call is not part of it: use it only inside the function ' +
      'of transact, and await everything that uses it',
  )
}
