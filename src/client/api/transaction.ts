/**
 * An interactive transaction with client-side optimistic concurrency control. Reads are served from
 * one snapshot (transaction-reads.ts), with the transaction's own writes overlaid. Writes are
 * buffered until the commit, which sends the read set (for validation) and the writes in one
 * request. Before that the server keeps only reservations, which expire, so an abandoned
 * transaction needs no cleanup.
 */
import { keyBytes, keyText, type Key } from '../../base/ids.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import type { ClientCore } from './client-core.ts'
import {
  expectInt,
  expectJson,
  expectList,
  expectString,
  type Entry,
  type KeyedEntry,
} from '../wire/entries.ts'
import { toKey, type KeyInput, type KeyRange } from '../wire/keys.ts'
import { dataOf, documentOf, isDocument, type JsonData } from '../wire/documents.ts'
import { patchText, type PatchOperation } from './document-options.ts'
import { KnownKeys, RANGE_KEYS } from './known-keys.ts'
import { checkListOptions, checkPopMany, type ListPositions, type PopEnd } from './list-options.ts'
import { lengthIn, popIn, rangeIn, type ListHost } from './transaction-lists.ts'
import { encodeOperation, type AnyWriteOperation } from './operations.ts'
import {
  flagOf,
  invalid,
  type CallOptions,
  type IncrementOptions,
  type OverwriteOptions,
  type PutOptions,
} from './options.ts'
import { isBlind, valueAfter } from './overlay.ts'
import { partitionKeyOf, scanInTransaction } from './transaction-scan.ts'
import type { TransactionReads } from './transaction-reads.ts'
import { pointId, type KeyUse } from './wanted-keys.ts'
import {
  typedValue,
  untypedValue,
  type AnyValueInput,
  type Scalar,
  type ScalarInput,
  type Value,
} from '../wire/values.ts'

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
const STEP_KEYS = new KnownKeys<KeyspaceOption>('a step of a transaction', { keyspace: 1 })
const NO_BYTES = new Uint8Array(0)

/** Selects a keyspace. In an `OfflineSession`, the default is the session's keyspace. */
interface KeyspaceOption {
  /** The keyspace to use. Default: the `keyspace` option of `connect`. */
  readonly keyspace?: string
}

/** Options of a point read in a transaction. */
export interface TransactionRead extends KeyspaceOption {
  /**
   * Wait for a reservation of the key, and read its newest version. Other writers then wait for
   * this transaction. Needs the `write` permission on the key. Default: false.
   */
  readonly forUpdate?: boolean
}

/**
 * Options of `Transaction.scan`. Without `prefix`, `start` and `end`, the whole partition is
 * scanned.
 */
export interface TransactionScan extends KeyspaceOption, KeyRange {
  /** Any key of the partition to scan. The key need not exist. */
  readonly partitionOf: KeyInput
  /**
   * Stop after this many rows, from 1 to 1,000. The commit then validates the range only as far as
   * the last row. Default: no limit.
   */
  readonly limit?: number
  /** Return the rows in descending key order. Needs cluster version 7. Default: false. */
  readonly reverse?: boolean
}

interface BufferedWrites {
  readonly keyspace: string
  readonly key: Key
  readonly operations: AnyWriteOperation[]
}

/**
 * The handle that `transact` passes to its `body`. Reads see one snapshot plus the transaction's
 * own writes. Writes are buffered and sent at commit, so the write methods are synchronous, and
 * errors that depend on stored values are thrown by `transact`. Using the handle after `body` has
 * finished throws `INVALID_ARGUMENT`.
 */
export class Transaction {
  private readonly core: ClientCore
  private readonly reads: TransactionReads
  private readonly actor: string
  private ended = false
  private readonly buffered = new Map<string, BufferedWrites>()
  private readonly operations: AnyWriteOperation[] = []

  /** @internal Created by `RingKvClient.transact`. */
  constructor(core: ClientCore, reads: TransactionReads, actor = '') {
    this.actor = actor
    this.core = core
    this.reads = reads
  }

  // ---- reads ------------------------------------------------------------------------------------

  /**
   * Reads a key from the transaction's snapshot, including its own writes. Returns `undefined` if
   * the key has no value. An entry written by this transaction has timestamp 0 and an empty
   * context.
   */
  get<V = Value>(keyInput: KeyInput, options?: TransactionRead): Promise<Entry<V> | undefined>
  get(keyInput: KeyInput, options?: TransactionRead): Promise<Entry | undefined>
  async get(keyInput: KeyInput, options: TransactionRead = {}): Promise<Entry | undefined> {
    this.assertOpen()
    READ_KEYS.require(withoutCallOptions(options))
    const key = toKey(keyInput)
    const keyspace = this.core.keyspaceOf(options)
    const name = { keyspace, key }
    if (flagOf('forUpdate', options.forUpdate)) await this.reads.lock(name)
    const id = pointId(name)
    const own = this.buffered.get(id)
    const from = own === undefined ? -1 : own.operations.findLastIndex(isBlind)
    if (own !== undefined && from >= 0) return overlay(key, undefined, own.operations.slice(from))
    const entry = await this.reads.point(name)
    // Look up again: the program may have written the key while the read was in flight.
    const now = this.buffered.get(id)
    return now === undefined ? entry : overlay(key, entry, now.operations)
  }

  /**
   * Like `get`, but returns only the value, which must be an integer.
   * @throws `TYPE_MISMATCH` if the value has another type.
   */
  async getInt(key: KeyInput, options: TransactionRead = {}): Promise<bigint | undefined> {
    const entry = await this.get(key, options)
    return entry && expectInt(keyText(toKey(key)), entry.value)
  }

  /**
   * Like `get`, but returns only the value, which must be a string.
   * @throws `TYPE_MISMATCH` if the value has another type.
   */
  async getString(key: KeyInput, options: TransactionRead = {}): Promise<string | undefined> {
    const entry = await this.get(key, options)
    return entry && expectString(keyText(toKey(key)), entry.value)
  }

  /**
   * Like `get`, but returns only the value, which must be a list.
   * @throws `TYPE_MISMATCH` if the value has another type.
   */
  async getList(
    key: KeyInput,
    options: TransactionRead = {},
  ): Promise<readonly Scalar[] | undefined> {
    const entry = await this.get(key, options)
    return entry && expectList(keyText(toKey(key)), entry.value)
  }

  /**
   * Like `get`, but returns only the root of the value, which must be a document.
   * @throws `TYPE_MISMATCH` if the value has another type.
   */
  async getJson<Root = JsonData>(
    key: KeyInput,
    options: TransactionRead = {},
  ): Promise<Root | undefined> {
    const entry = await this.get(key, options)
    return entry && (expectJson(keyText(toKey(key)), entry.value) as Root)
  }

  /** See `RingKvClient.listLength`. The commit verifies that the list has not changed. */
  async listLength(key: KeyInput, options: KeyspaceOption = {}): Promise<number> {
    checkListOptions('listLength', options)
    return lengthIn(this.listHost(), key, withoutCallOptions(options))
  }

  /** See `RingKvClient.listRange`. The commit verifies that the list has not changed. */
  async listRange(
    key: KeyInput,
    options: KeyspaceOption & ListPositions = {},
  ): Promise<readonly Scalar[]> {
    checkListOptions('listRange', options)
    return rangeIn(this.listHost(), key, withoutCallOptions(options))
  }

  /**
   * Returns the first or last element of a list, and buffers its removal; see
   * `RingKvClient.listPop`. It does not wait. The commit verifies that the list has not changed.
   */
  async listPop(key: KeyInput, options: KeyspaceOption & PopEnd = {}): Promise<Scalar | undefined> {
    checkListOptions('listPop', options)
    return (await this.listPopMany(key, 1, options))[0]
  }

  /** Like `listPop`, but takes up to `count` elements. */
  async listPopMany(
    key: KeyInput,
    count: number,
    options: KeyspaceOption & PopEnd = {},
  ): Promise<Scalar[]> {
    checkPopMany(count, options)
    return popIn(this.listHost(), key, count, withoutCallOptions(options))
  }

  /** Like `get` for several keys; returns one result per key in the given order. */
  getMany<V = Value>(
    keys: readonly KeyInput[],
    options?: TransactionRead,
  ): Promise<(Entry<V> | undefined)[]>
  getMany(keys: readonly KeyInput[], options?: TransactionRead): Promise<(Entry | undefined)[]>
  getMany(
    keys: readonly KeyInput[],
    options: TransactionRead = {},
  ): Promise<(Entry | undefined)[]> {
    return Promise.all(keys.map((key) => this.get(key, options)))
  }

  /**
   * Returns rows of one partition in key order, including the transaction's own writes. The commit
   * verifies that no row in the range was added, changed or removed, so there are no phantoms.
   * @throws `TXN_TOO_LARGE` if the scan has to read more than 1,000 rows.
   */
  scan<V = Value>(options: TransactionScan): Promise<KeyedEntry<V>[]>
  scan(options: TransactionScan): Promise<KeyedEntry[]>
  async scan(options: TransactionScan): Promise<KeyedEntry[]> {
    this.assertOpen()
    // The copy is an object even if a JavaScript caller passes no options.
    SCAN_KEYS.require(withoutCallOptions({ ...options }))
    const key = partitionKeyOf(options)
    const keyspace = this.core.keyspaceOf(options)
    const { rows } = await this.reads.scan({ keyspace, key }, (readPage) =>
      scanInTransaction(key, options, {
        readPage,
        writtenKeys: () =>
          [...this.buffered.values()].flatMap((own) =>
            own.keyspace === keyspace ? [own.key] : [],
          ),
        get: (written) => this.get(keyBytes(written), { keyspace }),
      }),
    )
    return rows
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
    // Copy a document, since the program may go on changing it before the commit.
    const copy = isDocument(value) ? untypedValue(typedValue(value)) : value
    this.write({ ...options, op: 'put', key, value: copy })
  }

  /** Buffers a delete; see `RingKvClient.delete`. */
  delete(
    key: KeyInput,
    options: Omit<OverwriteOptions, 'timeoutMs' | 'signal' | 'actor'> = {},
  ): void {
    this.write({ ...options, op: 'delete', key })
  }

  /** Buffers an addition of `by` (default 1) to the key's integer. A missing key counts as 0. */
  increment(
    key: KeyInput,
    by: bigint | number = 1n,
    options: KeyspaceOption & Pick<IncrementOptions, 'ttlMs'> = {},
  ): void {
    this.write({ ...options, op: 'increment', key, by })
  }

  /** Buffers an append of elements to the key's list. */
  listAppend(key: KeyInput, elements: readonly ScalarInput[], options: KeyspaceOption = {}): void {
    this.write({ ...options, op: 'append', key, elements, omitValue: true })
  }

  /** Buffers an insertion of elements, in the given order, at the front of the key's list. */
  listPrepend(key: KeyInput, elements: readonly ScalarInput[], options: KeyspaceOption = {}): void {
    this.write({ ...options, op: 'prepend', key, elements, omitValue: true })
  }

  /** Buffers the removal of every element that equals one of `elements` from the key's list. */
  listRemove(key: KeyInput, elements: readonly ScalarInput[], options: KeyspaceOption = {}): void {
    this.write({ ...options, op: 'remove', key, elements, omitValue: true })
  }

  /** Buffers a JSON Patch of the key's document; see `RingKvClient.patch`. */
  patch(key: KeyInput, operations: readonly PatchOperation[], options: KeyspaceOption = {}): void {
    const text = patchText({ op: 'patch', patch: operations }, keyText(toKey(key)))
    const patch = dataOf(text) as unknown as PatchOperation[]
    this.write({ ...options, op: 'patch', key, patch, omitValue: true })
  }

  /** Buffers a JSON Merge Patch of the key's document; see `RingKvClient.mergePatch`. */
  mergePatch(key: KeyInput, changes: object, options: KeyspaceOption = {}): void {
    const patch = documentOf(patchText({ op: 'mergePatch', patch: changes }, keyText(toKey(key))))
    this.write({ ...options, op: 'mergePatch', key, patch, omitValue: true })
  }

  // ---- for the runner ---------------------------------------------------------------------------

  /** @internal Makes any further use of the transaction an error. */
  end(): void {
    this.ended = true
  }

  /** @internal Builds the commit request. Without writes it only validates the reads. */
  commitRequest(withWrites: boolean): wire.CommitRequest.$Properties {
    const { defaults, dispatcher } = this.core
    const writes = withWrites
      ? this.operations.map((op) => encodeOperation(op, defaults.keyspace, dispatcher.clusterClock))
      : []
    const request = { reads: [...this.reads.keys], ranges: [...this.reads.ranges], writes }
    return this.actor === '' ? request : { ...request, actor: this.actor }
  }

  /** @internal The keys that this attempt has used, for the next one to reserve. */
  uses(): KeyUse[] {
    const written = [...this.buffered.values()].map(({ keyspace, key }) => {
      return { keyspace, key, reads: false, writes: true, isExplicit: false }
    })
    return [...written, ...this.reads.uses()]
  }

  // ---- details ----------------------------------------------------------------------------------

  private write(input: AnyWriteOperation): void {
    this.assertOpen()
    const operation = withoutCallOptions(input)
    const { defaults, dispatcher } = this.core
    // Encoding validates the arguments; the commit encodes them again.
    encodeOperation(operation, defaults.keyspace, dispatcher.clusterClock)
    const key = toKey(operation.key)
    const keyspace = this.core.keyspaceOf(operation)
    this.operations.push(operation)
    const id = pointId({ keyspace, key })
    const own = this.buffered.get(id)
    if (own === undefined) this.buffered.set(id, { keyspace, key, operations: [operation] })
    else own.operations.push(operation)
  }

  private assertOpen(): void {
    if (this.ended) throw invalid('this transaction has ended; use it only inside its closure')
  }

  private listHost(): ListHost {
    return {
      keyspaceOf: (options) => {
        this.assertOpen()
        return this.core.keyspaceOf(options)
      },
      writesOf: (keyspace, key) =>
        this.buffered.get(pointId({ keyspace, key }))?.operations.length ?? 0,
      readRange: (keyspace, key, range) => this.reads.listRange({ keyspace, key }, range),
      getList: (key, options) => this.getList(key, options),
      write: (operation) => this.write(operation),
    }
  }
}

function overlay(
  key: Key,
  base: Entry | undefined,
  operations: readonly AnyWriteOperation[],
): Entry | undefined {
  const value = valueAfter(keyText(key), base?.value, operations)
  if (value === undefined) return undefined
  return { value, context: NO_BYTES, timestamp: 0, author: '', expiry: 0 }
}

/**
 * Programs pass one options object to plain calls and to the steps of a transaction. Its timeout
 * and signal do not change what a step reads or writes, so they cause only a warning.
 */
function withoutCallOptions<Options extends object>(options: Options): Options {
  if (!('timeoutMs' in options || 'signal' in options)) return options
  const { timeoutMs, signal, ...rest } = options as CallOptions
  STEP_KEYS.warn({ timeoutMs, signal })
  return rest as Options
}
