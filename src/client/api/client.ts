/**
 * The RingKV client. Keys are text or bytes; values are text, bytes, integers, lists of those, or
 * JSON documents.
 *
 * Every call has a deadline. Requests that are safe to retry are retried until then, on other nodes
 * if necessary. A retried write keeps its operation id, which shards deduplicate, so it takes
 * effect at most once.
 */
import { invalid, RingKvError } from '../../base/errors.ts'
import { keyBytes, keyText, type Key } from '../../base/ids.ts'
import type { wire } from '../../net/wire/protobuf.ts'
import {
  defineCollection,
  dropCollection,
  dropIndex,
  getCollection,
  listCollections,
  type CollectionInfo,
  type DefineCollectionOptions,
} from './admin/collections.ts'
import { Collection, type CollectionDefinition } from './collections/collection.ts'
import type { IndexesOf, TypedIndexesOf } from './collections/document-types.ts'
import { batchPut, getMany, type BatchEntry, type BatchOptions } from './writes/batch.ts'
import { ClientCore, type AdminDialer } from './client-core.ts'
import {
  readConflicts,
  type ConflictHistory,
  type ConflictsOptions,
} from './reads/conflict-history.ts'
import {
  deletePrefix,
  type DeletePrefixOptions,
  type DeletePrefixResult,
} from './writes/delete-prefix.ts'
import {
  deleteRange,
  type DeleteRangeOptions,
  type DeleteRangeResult,
} from './writes/delete-range.ts'
import type { Dispatcher } from '../dispatch/dispatcher.ts'
import {
  patchRequest,
  type GivenPatch,
  type PatchOperation,
  type PatchOptions,
} from './options/document-options.ts'
import type { JsonData, JsonDocument, JsonObject } from '../wire/documents.ts'
import { readWithContext, update, type Reading, type UpdateOptions } from './writes/edit-loop.ts'
import {
  decodeRow,
  decodeWritten,
  expectInt,
  expectJson,
  expectList,
  expectString,
  type Entry,
  type KeyedEntry,
  type WriteResult,
} from '../wire/entries.ts'
import type { UnresolvedOperation } from '../wire/errors.ts'
import { readHistory, type HistoryOptions, type KeyHistory } from './reads/history.ts'
import { toKey, type KeyInput } from '../wire/keys.ts'
import {
  checkListOptions,
  checkPopMany,
  LENGTH_ONLY,
  type ListEditOptions,
  type ListPopOptions,
  type ListRangeOptions,
  type ListWaitOptions,
} from './options/list-options.ts'
import { LIST_OPTIONS, popElements, readListPart, waitForElement } from './writes/lists.ts'
import { deleteRequest, incrementRequest, listRequest, putRequest } from './writes/operations.ts'
import {
  actorOf,
  anyReplicaOf,
  readTime,
  type CallOptions,
  type ClientDefaults,
  type IncrementOptions,
  type KeyspaceOptions,
  type OverwriteOptions,
  type PutOptions,
  type ReadOptions,
  type WriteOptions,
} from './options/options.ts'
import { splitTransaction, type TransactionOption } from './collections/handle-options.ts'
import { checkObject, KnownKeys } from './options/known-keys.ts'
import { OPTIONS } from './options/option-keys.ts'
import { resolveOperation, type Resolution } from './writes/resolve.ts'
import {
  count,
  query,
  queryAll,
  type CountOptions,
  type CountPrefixOptions,
  type QueryAllOptions,
  type QueryOptions,
  type QueryPage,
} from './reads/query.ts'
import { scanPage, type ScanPageOptions, type ScanPageResult } from './reads/scan-page.ts'
import { scan, type ScanOptions } from './reads/scan.ts'
import type { WireRequest, WireResponse } from '../dispatch/session.ts'
import {
  transact,
  transactWithTimestamp,
  type Committed,
  type TransactOptions,
} from './transactions/transact.ts'
import {
  transactOnce,
  type OneShot,
  type OneShotOptions,
  type OneShotResult,
} from './transactions/transact-once.ts'
import { queryAllOnSnapshot } from './transactions/transaction-query.ts'
import type { Transaction } from './transactions/transaction.ts'
import { fromJson } from './offline/offline-json.ts'
import { OfflineSessionBase, type OfflineOptions } from './offline/offline-session.ts'
import type {
  AnyValueInput,
  Scalar,
  ScalarInput,
  Stored,
  Value,
  ValueInput,
} from '../wire/values.ts'
import type { NonStringIterable } from '../wire/iterables.ts'
import {
  watch,
  type SyncedWatchEvent,
  type SyncedWatchOptions,
  type WatchEvent,
  type WatchOptions,
} from './reads/watch.ts'

const IMPORT_KEYS = new KnownKeys<Omit<OfflineOptions, 'actor'>>('the options of import', {
  keyspace: 1,
  wallMicros: 1,
  random: 1,
})

/** The result of `increment`. */
export interface IncrementResult extends WriteResult<bigint> {
  /** The new value. `undefined` if the request was retried and the value is no longer stored. */
  readonly value: bigint | undefined
}

/** The result of `listAppend`, `listPrepend` and `listRemove`. */
export interface ListResult extends WriteResult<readonly Scalar[]> {
  /**
   * The new list. `undefined` with `omitValue`, or if the request was retried and the value is no
   * longer stored.
   */
  readonly value: readonly Scalar[] | undefined
}

/**
 * A connection to a cluster, created by `RingKv.connect`. It is safe for concurrent use; one client
 * per process is enough.
 *
 * Methods reject with a `RingKvError`. Besides the errors listed for each method, any call can fail
 * with `INVALID_ARGUMENT`, `KEYSPACE_UNKNOWN`, `UNAUTHENTICATED` or `PERMISSION_DENIED`, and at its
 * deadline with `NO_QUORUM`, `OVERLOADED` or `DEADLINE`. A write that was sent and got no
 * conclusive response fails with `OUTCOME_UNKNOWN`; pass its `details` to `resolve`.
 */
export class Client implements AsyncDisposable {
  /** @internal For offline sessions. */
  readonly core: ClientCore

  /** @internal */
  constructor(dispatcher: Dispatcher, defaults: ClientDefaults, dialAdmin?: AdminDialer) {
    this.core = new ClientCore(dispatcher, defaults, dialAdmin)
  }

  /**
   * The id of the cluster that this client is bound to. `undefined` only if the nodes run an older
   * release that does not report it.
   */
  get clusterId(): string | undefined {
    return this.core.dispatcher.clusterId
  }

  /** The addresses of the nodes to which the client currently has a session. */
  get connectedTo(): readonly string[] {
    return this.core.dispatcher.openAddresses()
  }

  // Each generic method ends with an overload that ignores its type parameter. `ReturnType` and
  // `Parameters` use the last overload, and would otherwise make every value `unknown`. It still
  // declares the parameter, or TypeScript would not infer the parameter types of a wrapper.

  // ---- collections ------------------------------------------------------------------------------

  /**
   * Creates a collection, or adds indexes to it and sets its merge rules, and returns its handle.
   * It never drops an index, so an application can call it at every start. A change needs the
   * permission `admin` on the keyspace; repeating the stored definition needs a permission on any
   * of the collection's keys.
   *
   * `T` is the type of the documents, against which the compiler checks the fields. To check the
   * index names and bounds of queries too, declare the indexes `as const` and pass their type as
   * `Indexes`.
   * @throws `ALREADY_EXISTS` if the collection has another prefix, or an index has other fields or
   *   types.
   * @throws `INVALID_ARGUMENT` for a bad name, pointer or rule, a nested prefix, or too many
   *   indexes.
   */
  async defineCollection<
    T extends object = JsonObject,
    const Indexes extends TypedIndexesOf<T> = TypedIndexesOf<T>,
  >(name: string, definition: CollectionDefinition<T, Indexes>): Promise<Collection<T, Indexes>> {
    const options = definition as DefineCollectionOptions
    return new Collection(this, await defineCollection(this.core, name, options))
  }

  /**
   * Returns the handle of an existing collection. It needs a permission on any of its keys. The
   * type arguments are those of `defineCollection`.
   * @throws `NOT_FOUND` if it does not exist.
   */
  async collection<T extends object = JsonObject, Indexes extends TypedIndexesOf<T> = IndexesOf<T>>(
    name: string,
    options: KeyspaceOptions = {},
  ): Promise<Collection<T, Indexes>> {
    return new Collection(this, await this.getCollection(name, options))
  }

  /**
   * Returns the stored definition of a collection, and how far its indexes are built.
   * @throws `NOT_FOUND` if it does not exist.
   */
  getCollection(name: string, options: KeyspaceOptions = {}): Promise<CollectionInfo> {
    return getCollection(this.core, name, options)
  }

  /** Lists the collections of a keyspace that the user may see, ordered by prefix. */
  listCollections(options: KeyspaceOptions = {}): Promise<CollectionInfo[]> {
    return listCollections(this.core, options)
  }

  /**
   * Drops a collection's merge rules and indexes. Its keys stay.
   * @throws `NOT_FOUND` if it does not exist.
   */
  dropCollection(name: string, options: KeyspaceOptions = {}): Promise<void> {
    return dropCollection(this.core, name, options)
  }

  /**
   * Drops an index. Its name can then be defined with other fields.
   * @throws `NOT_FOUND` if it does not exist.
   */
  dropIndex(collection: string, index: string, options: KeyspaceOptions = {}): Promise<void> {
    return dropIndex(this.core, collection, index, options)
  }

  // ---- reads ------------------------------------------------------------------------------------

  /**
   * Reads a key. The read is linearizable unless `at` or `consistency` is set. Returns `undefined`
   * if the key has no value. `V` is the expected type of the value, and is not checked.
   * @throws `SNAPSHOT_TOO_OLD` if `at` is outside the keyspace's retention.
   * @throws `CLOCK_AHEAD` if `at` is further in the future than the tolerated clock offset.
   */
  get<V = Value>(key: KeyInput, options?: ReadOptions): Promise<Entry<V> | undefined>
  get<_V = Value>(key: KeyInput, options?: ReadOptions): Promise<Entry | undefined>
  get(key: KeyInput, options: ReadOptions = {}): Promise<Entry | undefined> {
    return guard(() => {
      OPTIONS.read.require(options)
      const { keyspace, key: name } = this.target(key, options)
      const get = { keyspace, key: keyBytes(name), at: readTime(options.at) }
      if (options.consistency !== undefined) Object.assign(get, this.core.consistency(options))
      const anyReplica = anyReplicaOf(options)
      return this.core.invoke(
        { kind: 'read', request: { get }, keyspace, key: name, anyReplica, copiesResponse: true },
        this.core.deadline(options),
        options.signal,
        (response) => decodeRow(response.get?.row),
      )
    })
  }

  /**
   * Like `get`, but also returns a context if the key has no value. A write with that context
   * detects a concurrent creation, and merges two new objects or lists.
   */
  read<V = Value>(key: KeyInput, options: ReadOptions = {}): Promise<Reading<V>> {
    return guard(() => {
      OPTIONS.read.require(options)
      return readWithContext(this.core, key, options) as Promise<Reading<V>>
    })
  }

  /**
   * Like `get`, but returns only the root of the value, which must be a document.
   * @throws `TYPE_MISMATCH` if the value has another type.
   */
  async getJson<Root = JsonData>(
    key: KeyInput,
    options: ReadOptions = {},
  ): Promise<Root | undefined> {
    const entry = await this.get(key, options)
    return entry && (expectJson(keyText(toKey(key)), entry.value) as Root)
  }

  /**
   * Like `get`, but returns only the value, which must be an integer.
   * @throws `TYPE_MISMATCH` if the value has another type.
   */
  async getInt(key: KeyInput, options: ReadOptions = {}): Promise<bigint | undefined> {
    const entry = await this.get(key, options)
    return entry && expectInt(keyText(toKey(key)), entry.value)
  }

  /**
   * Like `get`, but returns only the value, which must be a string.
   * @throws `TYPE_MISMATCH` if the value has another type.
   */
  async getString(key: KeyInput, options: ReadOptions = {}): Promise<string | undefined> {
    const entry = await this.get(key, options)
    return entry && expectString(keyText(toKey(key)), entry.value)
  }

  /**
   * Like `get`, but returns only the value, which must be a list.
   * @throws `TYPE_MISMATCH` if the value has another type.
   */
  async getList(key: KeyInput, options: ReadOptions = {}): Promise<readonly Scalar[] | undefined> {
    const entry = await this.get(key, options)
    return entry && expectList(keyText(toKey(key)), entry.value)
  }

  /**
   * Returns the length of a list, without fetching its elements. A missing key counts as an empty
   * list.
   * @throws `TYPE_MISMATCH` if the value is not a list.
   */
  async listLength(key: KeyInput, options: ReadOptions = {}): Promise<number> {
    checkListOptions('listLength', options)
    OPTIONS.read.require(options)
    return (await readListPart(this.core, key, LENGTH_ONLY, options)).length
  }

  /**
   * Returns the elements of a list from `start` up to `end`, like `Array.prototype.slice`, without
   * fetching the others. A missing key counts as an empty list.
   * @throws `TYPE_MISMATCH` if the value is not a list.
   */
  async listRange(key: KeyInput, options: ListRangeOptions = {}): Promise<readonly Scalar[]> {
    checkListOptions('listRange', options)
    LIST_OPTIONS.range.require(options)
    return (await readListPart(this.core, key, options, options)).elements
  }

  /**
   * Waits until a list has an element, and returns true; returns false after `waitMs`. It takes
   * nothing, so use it before a transaction that pops. Waiting clients are woken in order, one for
   * each element, but another client may still take that element first.
   * @throws `TYPE_MISMATCH` if the value is not a list.
   */
  listWait(key: KeyInput, options: ListWaitOptions = {}): Promise<boolean> {
    return waitForElement(this.core, key, options)
  }

  /**
   * Reads many keys, and returns one result per key in the given order. By default each key is read
   * linearizably on its own. To read all keys from one snapshot, set `at` or a `consistency` other
   * than `strict`, or use `transact`.
   */
  getMany<V = Value>(
    keys: NonStringIterable<KeyInput>,
    options?: ReadOptions,
  ): Promise<(Entry<V> | undefined)[]>
  getMany<_V = Value>(
    keys: NonStringIterable<KeyInput>,
    options?: ReadOptions,
  ): Promise<(Entry | undefined)[]>
  async getMany(
    keys: NonStringIterable<KeyInput>,
    options: ReadOptions = {},
  ): Promise<(Entry | undefined)[]> {
    OPTIONS.read.require(options)
    return getMany(this.core, keys, OPTIONS.read.copy(options))
  }

  /**
   * Iterates over all matching rows of one consistent snapshot. With a bound or a `limit` they are
   * in key order by default. Pages are fetched as the iteration proceeds, and `timeoutMs` applies
   * to each page.
   * @throws `SNAPSHOT_TOO_OLD` if the snapshot falls out of the keyspace's retention.
   */
  scan<V = Value>(options?: ScanOptions): AsyncGenerator<KeyedEntry<V>, void, undefined>
  scan<_V = Value>(options?: ScanOptions): AsyncGenerator<KeyedEntry, void, undefined>
  scan(options: ScanOptions = {}): AsyncGenerator<KeyedEntry, void, undefined> {
    OPTIONS.scan.require(options)
    return scan(this.core, OPTIONS.scan.copy(options))
  }

  /**
   * Returns one page of matching rows in key order, and a cursor for the next page. All pages of a
   * scan read the same snapshot.
   * @throws `INVALID_ARGUMENT` if the cursor is damaged, or belongs to another scan or cluster.
   * @throws `KEYSPACE_UNKNOWN` if the cursor belongs to another keyspace, or to a replaced one.
   * @throws `SNAPSHOT_TOO_OLD` if the cursor is older than the keyspace's retention. Continue with
   *   `after` instead.
   */
  scanPage<V = Value>(options?: ScanPageOptions): Promise<ScanPageResult<V>>
  scanPage<_V = Value>(options?: ScanPageOptions): Promise<ScanPageResult>
  async scanPage(options: ScanPageOptions = {}): Promise<ScanPageResult> {
    OPTIONS.scanPage.require(options)
    const { rows, cursor, readAt } = await scanPage(this.core, OPTIONS.scanPage.copy(options))
    return { rows, cursor, readAt }
  }

  /**
   * Returns one page of a collection's documents in the order of an index, and a cursor for the
   * next page. Each page is its own snapshot, so a document whose indexed field changes between
   * pages can appear twice or be skipped. To read all results, use `queryAll`.
   * @throws `NOT_FOUND` if there is no such collection or index.
   * @throws `INVALID_ARGUMENT` if the filter does not fit the index, or the cursor is damaged or
   *   belongs to another query.
   * @throws `INDEX_BUILDING` if the index is still being built at the deadline.
   */
  query<V = Value>(collection: string, index: string, options?: QueryOptions): Promise<QueryPage<V>>
  query<_V = Value>(collection: string, index: string, options?: QueryOptions): Promise<QueryPage>
  async query(collection: string, index: string, options: QueryOptions = {}): Promise<QueryPage> {
    OPTIONS.query.require(options)
    return query(this.core, { collection, index }, OPTIONS.query.copy(options))
  }

  /**
   * Iterates over all documents that `query` would return, page by page. It returns each document
   * at most once, and every one that matched throughout, even if the loop writes to the collection.
   * A document that a write has moved behind the loop comes at the end, out of order. Documents
   * that are created meanwhile are left out, unless the loop outlasts the keyspace's retention.
   *
   * With `tx`, which must have `consistency: 'snapshot'`, it returns the documents as of that
   * transaction's timestamp, all in order.
   * @throws `SNAPSHOT_TOO_OLD` if listing the matching keys alone takes longer than the retention.
   */
  queryAll<V = Value>(
    collection: string,
    index: string,
    options?: QueryAllOptions & TransactionOption,
  ): AsyncGenerator<KeyedEntry<V>, void, undefined>
  queryAll<_V = Value>(
    collection: string,
    index: string,
    options?: QueryAllOptions & TransactionOption,
  ): AsyncGenerator<KeyedEntry, void, undefined>
  queryAll(
    collection: string,
    index: string,
    options: QueryAllOptions & TransactionOption = {},
  ): AsyncGenerator<KeyedEntry, void, undefined> {
    const [tx] = splitTransaction(options)
    OPTIONS.queryAll.require(options)
    const [name, own] = [{ collection, index }, OPTIONS.queryAll.copy(options)]
    return tx ? queryAllOnSnapshot(this.core, tx, name, own) : queryAll(this.core, name, own)
  }

  /**
   * Counts the keys with a prefix, or the documents that `query` would return, in one snapshot.
   * Its time grows with the result, so set `limit` where "1,000 or more" is enough.
   * @throws `NOT_FOUND`, `INVALID_ARGUMENT` and `INDEX_BUILDING` as for `query`.
   */
  count(options?: CountPrefixOptions): Promise<number>
  count(collection: string, index: string, options?: CountOptions): Promise<number>
  async count(
    of: string | CountPrefixOptions = {},
    index?: string,
    options: CountOptions = {},
  ): Promise<number> {
    if (typeof of === 'object' && (of as unknown) !== null && index === undefined) {
      OPTIONS.countPrefix.require(of)
      return count(this.core, undefined, of)
    }
    OPTIONS.count.require(options)
    return count(this.core, { collection: of as string, index: index! }, options)
  }

  /**
   * Returns the recent conflicts of a key, resolved or rejected, newest first. Each has both sides,
   * the reason and the outcome. They are read from the shard's conflict log, which is replicated
   * and limited in size.
   */
  async conflicts(key: KeyInput, options: ConflictsOptions = {}): Promise<ConflictHistory> {
    OPTIONS.past.require(options)
    return readConflicts(this.core, key, OPTIONS.past.copy(options))
  }

  /** Returns the versions of a key that are within the keyspace's retention, newest first. */
  history<V = Value>(key: KeyInput, options?: HistoryOptions): Promise<KeyHistory<V>>
  history<_V = Value>(key: KeyInput, options?: HistoryOptions): Promise<KeyHistory>
  async history(key: KeyInput, options: HistoryOptions = {}): Promise<KeyHistory> {
    OPTIONS.past.require(options)
    return readHistory(this.core, key, OPTIONS.past.copy(options))
  }

  /**
   * Iterates over the changes of one key, a prefix, a range or a whole keyspace, starting now or at
   * a resume token or timestamp.
   *
   * Delivery is at least once: after a reconnect or a leader change, events may be repeated, but
   * none is skipped. Versions of one key arrive in write order. The watch reconnects automatically,
   * and ends only when the loop exits (`return()` ends it immediately), when its signal is aborted,
   * or with an error that a retry cannot fix.
   *
   * With `initial`, it first delivers the current rows and then a `synced` event, and repeats no
   * event while it runs.
   * @throws `SNAPSHOT_TOO_OLD` if the position to resume from is outside the keyspace's retention.
   * @throws `OVERLOADED` if the nodes stay at their limit of watches.
   */
  watch<V = Value>(
    options: SyncedWatchOptions,
  ): AsyncGenerator<SyncedWatchEvent<V>, void, undefined>
  watch<V = Value>(options?: WatchOptions): AsyncGenerator<WatchEvent<V>, void, undefined>
  watch<_V = Value>(options?: WatchOptions): AsyncGenerator<WatchEvent, void, undefined>
  watch(options: WatchOptions = {}): AsyncGenerator<SyncedWatchEvent, void, undefined> {
    OPTIONS.watch.require(options)
    return watch(this.core, OPTIONS.watch.copy(options))
  }

  // ---- writes -----------------------------------------------------------------------------------

  /**
   * Sets the value of a key. Without `context` the put overwrites unconditionally. With the
   * `context` of an earlier read, a version written since that read is a conflict, which the
   * conflict policy resolves or rejects. A plain object is stored as a document, which merges by
   * field. An integer that both sides changed is rejected, unless `merge` is `{ '': 'counter' }`.
   *
   * Concurrent puts of the same key may be applied in either order: await the first, or use
   * `batchPut`.
   * @throws `CONFLICT` if the conflict is not resolved, or if `ifAbsent` is set and the key has a
   *   value. `details` has the full explanation.
   */
  put<V extends AnyValueInput>(
    key: KeyInput,
    value: V,
    options?: PutOptions,
  ): Promise<WriteResult<Stored<V>>>
  put<_V extends AnyValueInput>(
    key: KeyInput,
    value: ValueInput,
    options?: PutOptions,
  ): Promise<WriteResult>
  put(key: KeyInput, value: AnyValueInput, options: PutOptions = {}): Promise<WriteResult> {
    return guard(() => {
      OPTIONS.put.require(options)
      const target = this.target(key, options)
      const { clusterClock } = this.core.dispatcher
      const put = putRequest(target.keyspace, target.key, value, options, clusterClock)
      return this.write(target, options, put, { put })
    })
  }

  /**
   * Reads a key, writes what `change` returns for its value, and starts again if the key changed
   * in between. Nothing is merged. `change` receives `undefined` if the key has no value, and must
   * have no side effects. Returns what `change` last returned. If `change` throws, nothing is
   * written.
   * @throws `RETRY` and `OUTCOME_UNKNOWN` as for `transact`.
   */
  update<V = AnyValueInput>(
    key: KeyInput,
    change: (value: V | undefined) => V | Promise<V>,
    options: UpdateOptions = {},
  ): Promise<V> {
    return guard(() => {
      OPTIONS.update.require(options)
      return update(this.core, key, change, options)
    })
  }

  /**
   * Applies a JSON Patch of at most 256 operations to the document of a key, atomically and exactly
   * once. A missing key counts as `{}`, and the key keeps its expiry. Never conflicts.
   * @throws `NOT_FOUND` if `ifExists` is set and the key has no value.
   * @throws `PATCH_FAILED` if a `test` fails or a path does not exist.
   * @throws `TYPE_MISMATCH` if the value is not a document, or a field has the wrong type for
   *   `increment`, `include` or `exclude`.
   */
  patch<V = JsonDocument>(
    key: KeyInput,
    operations: Iterable<PatchOperation>,
    options: PatchOptions = {},
  ): Promise<WriteResult<V>> {
    return this.editDocument(key, { op: 'patch', patch: operations }, options)
  }

  /**
   * Like `patch`, with a JSON Merge Patch (RFC 7396): sets the members of `changes`, recursively,
   * and removes those that are `null`.
   * @throws `TYPE_MISMATCH` if the value is not a document.
   */
  mergePatch<V = JsonDocument>(
    key: KeyInput,
    changes: object,
    options: PatchOptions = {},
  ): Promise<WriteResult<V>> {
    return this.editDocument(key, { op: 'mergePatch', patch: changes }, options)
  }

  /**
   * Deletes the value of a key, with the same conflict handling as `put`. Succeeds if the key has
   * no value.
   * @throws `CONFLICT` as for `put`.
   */
  delete(key: KeyInput, options: OverwriteOptions = {}): Promise<WriteResult> {
    return guard(() => {
      OPTIONS.delete.require(options)
      const target = this.target(key, options)
      const request = deleteRequest(target.keyspace, target.key, options)
      return this.write(target, options, request, { delete: request })
    })
  }

  /**
   * Deletes all keys of one partition, or a range of them. Up to 1,000 keys are deleted atomically
   * and exactly once. A larger range is deleted in batches of that size, so readers can see it
   * partly deleted, and `timeoutMs` applies to each batch.
   */
  deleteRange(options: DeleteRangeOptions): Promise<DeleteRangeResult> {
    return guard(() => {
      OPTIONS.deleteRange.require(options)
      return deleteRange(this.core, OPTIONS.deleteRange.copy(options))
    })
  }

  /**
   * Deletes all keys with a prefix, in all partitions. This is not atomic: each batch of up to 500
   * keys of one shard is, but readers can see the prefix partly deleted, and keys that are created
   * meanwhile may remain. After an error, call it again.
   * @throws `KEY_INVALID` if the prefix is empty.
   */
  async deletePrefix(
    prefix: KeyInput,
    options: DeletePrefixOptions = {},
  ): Promise<DeletePrefixResult> {
    OPTIONS.deletePrefix.require(options)
    return deletePrefix(this.core, prefix, options)
  }

  /**
   * Atomically adds `by` (default 1, may be negative) to the integer value of a key, exactly once.
   * A missing key counts as 0. Never conflicts.
   * @throws `TYPE_MISMATCH` if the value is not an integer.
   */
  increment(
    key: KeyInput,
    by: bigint | number = 1n,
    options: IncrementOptions = {},
  ): Promise<IncrementResult> {
    return guard(() => {
      OPTIONS.increment.require(options)
      const target = this.target(key, options)
      const increment = incrementRequest(target.keyspace, target.key, by, options)
      const written = this.write(target, options, increment, { increment })
      return written as Promise<IncrementResult>
    })
  }

  /**
   * Atomically appends elements to the list value of a key, exactly once. A missing key counts as
   * an empty list.
   * @throws `TYPE_MISMATCH` if the value is not a list.
   */
  listAppend(
    key: KeyInput,
    elements: NonStringIterable<ScalarInput>,
    options: ListEditOptions = {},
  ): Promise<ListResult> {
    return this.editList('listAppend', key, elements, options)
  }

  /**
   * Atomically inserts elements, in the given order, at the front of the list value of a key,
   * exactly once. A missing key counts as an empty list.
   * @throws `TYPE_MISMATCH` if the value is not a list.
   */
  listPrepend(
    key: KeyInput,
    elements: NonStringIterable<ScalarInput>,
    options: ListEditOptions = {},
  ): Promise<ListResult> {
    return this.editList('listPrepend', key, elements, options)
  }

  /**
   * Atomically removes every element that equals one of `elements` from the list value of a key.
   * @throws `TYPE_MISMATCH` if the value is not a list.
   */
  listRemove(
    key: KeyInput,
    elements: NonStringIterable<ScalarInput>,
    options: ListEditOptions = {},
  ): Promise<ListResult> {
    return this.editList('listRemove', key, elements, options)
  }

  /**
   * Atomically removes and returns the first or last element of a list, exactly once. Returns
   * `undefined`, and writes nothing, if the list is empty or the key has no value. With `waitMs` it
   * first waits that long for an element. A call that is aborted while it waits takes nothing.
   * @throws `TYPE_MISMATCH` if the value is not a list.
   * @throws `OUTCOME_UNKNOWN` if the response was lost. `resolve` then returns the `elements`.
   * @throws `OUTCOME_EXPIRED` if a retry came after the keyspace's retention had passed.
   */
  async listPop(key: KeyInput, options: ListPopOptions = {}): Promise<Scalar | undefined> {
    checkListOptions('listPop', options)
    return (await popElements(this.core, key, 1, options))[0]
  }

  /**
   * Like `listPop`, but takes up to `count` elements at once, and returns them in the order of
   * their removal. It waits only for the first.
   */
  async listPopMany(key: KeyInput, count: number, options: ListPopOptions = {}): Promise<Scalar[]> {
    checkPopMany(count, options)
    return popElements(this.core, key, count, options)
  }

  /**
   * Executes independent puts concurrently, and returns their results in the given order. The batch
   * is not atomic; use `transactOnce` for that. With `settled`, the result of a failed put is its
   * `RingKvError`.
   *
   * Puts of the same key are sent sequentially, so the last one wins. An abort throws the signal's
   * reason only if no put can have taken effect.
   * @throws `BATCH_FAILED`, once all puts have ended, if one has failed and `settled` is not set.
   *   `details.results` has the outcome of each, and `cause` is the first error.
   * @throws `KEY_INVALID` or `INVALID_ARGUMENT` for a malformed entry, even with `settled`. No put
   *   is sent, and `details.index` is the entry's position.
   */
  batchPut(
    entries: Iterable<BatchEntry<AnyValueInput>>,
    options?: BatchOptions & { readonly settled?: false | undefined },
  ): Promise<WriteResult[]>
  batchPut(
    entries: Iterable<BatchEntry<AnyValueInput>>,
    options?: BatchOptions,
  ): Promise<(WriteResult | RingKvError)[]>
  async batchPut(
    entries: Iterable<BatchEntry<AnyValueInput>>,
    options: BatchOptions = {},
  ): Promise<(WriteResult | RingKvError)[]> {
    OPTIONS.batchPut.require(options)
    return batchPut(this.core, entries, OPTIONS.batchPut.copy(options))
  }

  /**
   * Creates an empty offline session with this client's `actor` and `keyspace`.
   * @throws `INVALID_ARGUMENT` if the client was connected without an `actor`.
   */
  offlineSession(options: Omit<OfflineOptions, 'actor' | 'keyspace'> = {}): OfflineSession {
    checkObject('the options of an offline session', options)
    const { actor, keyspace } = this.core.defaults
    const all = { actor, keyspace, ...options }
    if (!all.actor)
      throw invalid('an offline session needs an actor: pass the option actor to connect')
    return new OfflineSession(all)
  }

  // ---- transactions -----------------------------------------------------------------------------

  /**
   * Runs `body` as a strictly serializable transaction across any number of shards, and returns its
   * result. Concurrency control is optimistic: the writes commit atomically, and only if nothing
   * that `body` read has changed. Otherwise `body` runs again, with its keys reserved, until the
   * deadline, so it must have no side effects outside the transaction. If `body` throws, nothing is
   * written and the error is rethrown. It also fails if a call on the transaction fails that
   * `body` has not awaited.
   * @throws `INVALID_ARGUMENT` if `body` returns while one of its reads is in flight.
   * @throws `RETRY` if no attempt committed before the deadline. Nothing was written.
   * @throws `OUTCOME_UNKNOWN` if the outcome of the commit could not be determined before the
   *   deadline. With an `idempotencyKey`, call again.
   * @throws `TXN_TOO_LARGE` if the transaction exceeds a size limit.
   * @throws `TYPE_MISMATCH` if the `idempotencyKey` has a value that no transaction has stored as
   *   its result.
   */
  async transact<Result>(
    body: (transaction: Transaction) => Promise<Result> | Result,
    options: TransactOptions = {},
  ): Promise<Result> {
    OPTIONS.transact.require(options)
    return transact(this.core, body, options)
  }

  /** Like `transact`, but also returns the commit timestamp. */
  async transactWithTimestamp<Result>(
    body: (transaction: Transaction) => Promise<Result> | Result,
    options: TransactOptions = {},
  ): Promise<Committed<Result>> {
    OPTIONS.transact.require(options)
    return transactWithTimestamp(this.core, body, options)
  }

  /**
   * Runs a one-shot transaction in a single request: if every compare is true it executes `then`,
   * and otherwise `else`, atomically across any number of shards. An attempt that loses to a
   * concurrent transaction is retried until the deadline.
   * @throws `RETRY`, `OUTCOME_UNKNOWN` and `TXN_TOO_LARGE` as for `transact`.
   */
  async transactOnce(
    oneShot: OneShot<AnyValueInput>,
    options: OneShotOptions = {},
  ): Promise<OneShotResult> {
    OPTIONS.transactOnce.require(options)
    return transactOnce(this.core, oneShot, options)
  }

  /**
   * Determines the outcome of an operation that failed with `OUTCOME_UNKNOWN`. Pass the `details`
   * of that error, to this client or another. An operation that is reported as aborted can never
   * take effect.
   * @throws `OUTCOME_EXPIRED` if the shards no longer have a record of the operation.
   * @throws `WRONG_CLUSTER` if the operation was sent to another cluster.
   */
  async resolve(operation: UnresolvedOperation, options: CallOptions = {}): Promise<Resolution> {
    OPTIONS.call.require(options)
    const deadlineMs = this.core.deadline(options)
    // The id stays unacknowledged until it expires, so that any client can resolve it again.
    return resolveOperation(this.core, operation, deadlineMs, options.signal)
  }

  // ---- lifecycle --------------------------------------------------------------------------------

  /**
   * Closes all connections, after which the client no longer keeps the process alive. Calls in
   * flight fail immediately: with `OUTCOME_UNKNOWN` if a write was sent, and otherwise with
   * `SHUTTING_DOWN`. After concurrent writes, it waits up to 250 ms to tell the nodes that their
   * outcomes can be dropped.
   */
  close(): Promise<void> {
    return this.core.dispatcher.close()
  }

  /** Calls `close`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** @internal For the load generator, which avoids allocating a promise per request. */
  get dispatcher(): Dispatcher {
    return this.core.dispatcher
  }

  // ---- details ----------------------------------------------------------------------------------

  private target(key: KeyInput, options: KeyspaceOptions): { keyspace: string; key: Key } {
    return { keyspace: this.core.keyspaceOf(options), key: toKey(key) }
  }

  private editList(
    edit: 'listAppend' | 'listPrepend' | 'listRemove',
    key: KeyInput,
    elements: NonStringIterable<ScalarInput>,
    options: ListEditOptions,
  ): Promise<ListResult> {
    return guard(() => {
      LIST_OPTIONS.edit.require(options)
      const target = this.target(key, options)
      const list = listRequest(target.keyspace, target.key, elements, options)
      return this.write(target, options, list, { [edit]: list }) as Promise<ListResult>
    })
  }

  private editDocument<V>(
    key: KeyInput,
    given: GivenPatch,
    options: PatchOptions,
  ): Promise<WriteResult<V>> {
    return guard(() => {
      OPTIONS.patch.require(options)
      const target = this.target(key, options)
      const patch = patchRequest(target.keyspace, target.key, given, options)
      return this.write(target, options, patch, { patch }) as Promise<WriteResult<V>>
    })
  }

  /** `body` is the operation inside `request` that receives the header. */
  private write(
    target: { keyspace: string; key: Key },
    options: WriteOptions,
    body: { header?: wire.WriteHeader.$Properties | null; actor?: string | null },
    request: WireRequest,
  ): Promise<WriteResult> {
    if (options.actor !== undefined) body.actor = actorOf(options)
    const deadlineMs = this.core.deadline(options)
    const header = this.core.newHeader(deadlineMs)
    body.header = header
    const { keyspace, key } = target
    return this.core.invoke(
      { kind: 'write', request, header, keyspace, key },
      deadlineMs,
      options.signal,
      decodeWrittenResponse,
    )
  }
}

// The signatures of the client and the session name each other, so one module declares both.

/**
 * Edits keys without a connection, and commits the edits later: `fetch` the keys while connected,
 * edit them locally, then `commit`. Concurrent changes by other clients are resolved by the
 * conflict policy. Use `export` and `import` to keep a session across restarts.
 *
 * An edit counts once, however many sessions import and commit it. A session is bound to the first
 * cluster that it is used with; with a client of another cluster, its methods throw
 * `WRONG_CLUSTER`.
 */
export class OfflineSession extends OfflineSessionBase<Client> {
  /**
   * Restores a session from the result of `export`. Needs no connection. If the session had no
   * keyspace, `keyspace` gives it one, and moves its pending edits that named none.
   * @throws `INVALID_ARGUMENT` if `text` is not a valid export, or one of another keyspace.
   */
  static import(text: string, options: Omit<OfflineOptions, 'actor'> = {}): OfflineSession {
    IMPORT_KEYS.require(options)
    const state = fromJson(text, options.keyspace)
    const { actor, keyspace } = state
    return new OfflineSession({ ...options, actor, ...(keyspace !== '' && { keyspace }) }, state)
  }
}

function decodeWrittenResponse({ written }: WireResponse): WriteResult {
  return decodeWritten(written!)
}

/** Turns a synchronous argument error into a rejected promise, like every other error. */
async function guard<Result>(run: () => Promise<Result>): Promise<Result> {
  return run()
}
