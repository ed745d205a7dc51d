/** The typed handle of a collection. It calls the client, or the transaction that it is given. */
import { isUtf8 } from 'node:buffer'
import { describeTyped } from '../../../base/describe-value.ts'
import { invalid } from '../../../base/errors.ts'
import { keyOfBytes, keyString } from '../../../base/ids.ts'
import { compareBytes } from '../../../base/small-buffers.ts'
import type { HeldPrefix } from '../../dispatch/collection-prefixes.ts'
import { isDocument, type JsonObject } from '../../wire/documents.ts'
import type { Entry, KeyedEntry, WriteResult } from '../../wire/entries.ts'
import { isIterable } from '../../wire/iterables.ts'
import {
  redefinedError,
  type CollectionInfo,
  type DefineCollectionOptions,
} from '../admin/collections.ts'
import { watchQuery, type WatchQueryOptions, type WatchQueryResult } from '../live/watch-query.ts'
import type { PatchOperation, PatchOptions } from '../options/document-options.ts'
import { KnownKeys } from '../options/known-keys.ts'
import { OPTIONS } from '../options/option-keys.ts'
import type { CallOptions, OverwriteOptions, ReadOptions } from '../options/options.ts'
import {
  namedPartition,
  partitionField,
  refuseLateOptions,
  type PartitionOption,
} from '../options/partition-option.ts'
import { refuseTransaction, stepOf, transactionOf } from '../options/transaction-option.ts'
import type { CountOptions, QueryAllOptions, QueryOptions, QueryPage } from '../reads/query.ts'
import type { WatchChange, WatchOptions, WatchProgress, WatchSynced } from '../reads/watch.ts'
import { queryAllIn } from '../transactions/transaction-query.ts'
import type { Transaction, TransactionRead } from '../transactions/transaction.ts'
import { withResult, type Reading, type UpdateOptions } from '../writes/edit-loop.ts'
import type { CollectionClient, DocumentClient, SelectionClient } from './collection-client.ts'
import type { ChangesOf, IndexesOf, MergeRulesOf, PatchOperationOf } from './document-types.ts'
import {
  splitTransaction,
  type OptionallyInTransaction,
  type Outside,
  type PutOptionsOf,
  type TransactionOption,
  type WithFilterOf,
} from './handle-options.ts'
import { documentsIn } from './transaction-documents.ts'
import { TransactionSelections } from './transaction-selections.ts'

/** The definition of a collection of `T`, and the options of the call. */
export interface CollectionDefinition<T, Indexes = IndexesOf<T>> extends Omit<
  DefineCollectionOptions,
  'merge' | 'indexes'
> {
  /**
   * The rules for every write with a context, after the write's own. They replace the stored rules.
   * Default: the stored rules stay.
   */
  readonly merge?: MergeRulesOf<T> | undefined
  /**
   * Indexes by name, at most 16. Each has 1 to 4 fields, each a JSON Pointer or `{ path, type }`.
   * One field may contain `*`, which indexes every element. Other stored indexes stay.
   * Default: none.
   */
  readonly indexes?: Indexes | undefined
}

/** A document of a collection, with its id. */
export interface CollectionRow<T> extends KeyedEntry<T> {
  /** The key without the collection's prefix. */
  readonly id: string
}

/** The result of `Collection.query`. */
export interface CollectionPage<T> extends QueryPage<T> {
  /** In the order of the index, and then of the ids. */
  readonly rows: CollectionRow<T>[]
}

/** Options of `Collection.list`. */
export interface CollectionListOptions extends CallOptions, PartitionOption, TransactionOption {
  /** Maximum number of rows, at most 10,000. Default: 100. */
  readonly limit?: number | undefined
  /** Descending order. Default: false. */
  readonly reverse?: boolean | undefined
  /**
   * The `cursor` of the previous page. Repeat its `partition` and `reverse`. Default: the first
   * page.
   */
  readonly cursor?: string | null | undefined
  /** Continue after this id, in the current data. Default: from the start. */
  readonly after?: string | undefined
}

/** Options of `Collection.watch`. */
export interface CollectionWatchOptions
  extends
    PartitionOption,
    Pick<WatchOptions, 'from' | 'progress' | 'progressIntervalMs' | 'signal'> {
  /** Watch only this document. Default: all. */
  readonly id?: string
  /** First deliver the current documents, and then a `synced` event. Default: false. */
  readonly initial?: boolean | undefined
}

/** An event of `Collection.watch`, distinguished by `type`. */
export type CollectionEvent<T> =
  | (WatchChange<T> & { readonly type: 'put'; readonly id: string; readonly value: T })
  | (WatchChange<T> & { readonly type: 'delete'; readonly id: string; readonly value: undefined })
  | WatchProgress
  | WatchSynced

/** The fields of indexes, by name. */
type AnyIndexes = Readonly<Record<string, readonly unknown[]>>

/** The options of a read that may be a step of a transaction. */
type ReadInTransaction = OptionallyInTransaction<ReadOptions, TransactionRead, keyof ReadOptions>

/** Options of `Collection.count` without an index. */
type CountKeysOptions = CallOptions & Pick<CountOptions, 'limit' | 'partition'> & TransactionOption

const WATCH_KEYS = new KnownKeys<CollectionWatchOptions>("the options of a collection's watch", {
  id: 1,
  partition: 1,
  initial: 1,
  from: 1,
  progress: 1,
  progressIntervalMs: 1,
  signal: 1,
})
const LIST_KEYS = new KnownKeys<CollectionListOptions>("the options of a collection's list", {
  limit: 1,
  reverse: 1,
  cursor: 1,
  after: 1,
  partition: 1,
  tx: 1,
  timeoutMs: 1,
  signal: 1,
})
const COUNT_KEYS = new KnownKeys<CountKeysOptions>('the options of a count without an index', {
  limit: 1,
  partition: 1,
  tx: 1,
  timeoutMs: 1,
  signal: 1,
})

/**
 * A collection of documents of type `T`, addressed by id. `RingKvClient.defineCollection` and
 * `RingKvClient.collection` return one. Each method is that of the client with the same name, for
 * the collection's keys and keyspace. Stored documents are not checked against `T`.
 *
 * With the option `tx`, any call but a watch is part of that transaction. `put`, `patch` and
 * `delete` then return nothing, and `transact` throws the errors that depend on stored values.
 *
 * Once the collection has been defined again with another prefix, a method fails with `NOT_FOUND`
 * unless its documents have both prefixes.
 */
export class Collection<T extends object = JsonObject, Indexes extends AnyIndexes = AnyIndexes> {
  /** The collection's name. */
  readonly name: string
  /** The name of its keyspace. */
  readonly keyspace: string
  /** The prefix of its keys. */
  readonly prefix: string
  private readonly prefixBytes: Uint8Array
  private readonly isText: boolean
  private readonly held: HeldPrefix
  private readonly kv: CollectionClient

  /** @internal */
  constructor(kv: CollectionClient, { name, keyspace, prefix, prefixBytes }: CollectionInfo) {
    this.kv = kv
    this.name = name
    this.keyspace = keyspace
    this.prefix = prefix
    this.prefixBytes = prefixBytes
    // The copy is off V8's heap: see base/small-buffers.ts.
    this.isText = isUtf8(Buffer.from(prefixBytes))
    this.held = kv.core.dispatcher.routes.collections.hold(keyspace, name, prefixBytes)
  }

  /**
   * The key of a document, for the calls of the client. Pass them `keyspace` too, unless it is
   * the client's default.
   * @throws `INVALID_ARGUMENT` unless `id` is a string that is not empty.
   */
  key(id: string): string {
    const key = this.keyOf(id)
    if (this.held.excludes(key)) throw redefinedError(this.name)
    return key
  }

  /** Reads a document, with the context for a later `put`. Returns `undefined` if there is none. */
  get(id: string, options: ReadInTransaction = {}): Promise<Entry<T> | undefined> {
    return this.call(options, (client, own) => client.get<T>(this.key(id), own))
  }

  /** Like `get`, but also returns a context if there is no document, so creations merge. */
  read(id: string, options: ReadInTransaction = {}): Promise<Reading<T>> {
    return this.call(options, (client, own) => client.read<T>(this.key(id), own))
  }

  /** Writes a document. With a `context`, it merges under the collection's rules. */
  put(id: string, document: T, options?: Outside<PutOptionsOf<T>>): Promise<WriteResult<T>>
  put(id: string, document: T, options?: OptionallyInTransaction<PutOptionsOf<T>>): Promise<unknown>
  put(id: string, document: T, options: object = {}): Promise<unknown> {
    return this.write(options, (client, own) => client.put(this.key(id), checked(document), own))
  }

  /**
   * Changes fields of an existing document atomically. An object is a JSON Merge Patch, and an
   * array or another iterable a JSON Patch. `ifExists` defaults to true.
   * @throws `NOT_FOUND` if there is no such document.
   */
  patch(
    id: string,
    patch: ChangesOf<T> | Iterable<PatchOperationOf<T>>,
    options?: Outside<PatchOptions>,
  ): Promise<WriteResult<T>>
  patch(
    id: string,
    patch: ChangesOf<T> | Iterable<PatchOperationOf<T>>,
    options?: OptionallyInTransaction<
      PatchOptions,
      PatchOptions,
      Exclude<keyof PatchOptions, 'ifExists'>
    >,
  ): Promise<unknown>
  patch(id: string, patch: object, options: PatchOptions = {}): Promise<unknown> {
    return this.write(options, (client, own) => {
      const all = { ...own, ifExists: options.ifExists ?? true }
      return isIterable(patch) || Symbol.asyncIterator in (Object(patch) as object)
        ? client.patch(this.key(id), patch as Iterable<PatchOperation>, all)
        : client.mergePatch(this.key(id), patch, all)
    })
  }

  /**
   * Writes what `change` returns for the document, and starts again if that changed in between.
   * `change` receives `undefined` if there is none, and can throw to write nothing.
   */
  update(
    id: string,
    change: (document: T | undefined) => T | Promise<T>,
    options: OptionallyInTransaction<UpdateOptions> = {},
  ): Promise<T> {
    const next = (document: T | undefined): T | Promise<T> => withResult(change(document), checked)
    return this.call(options, (client, own) => client.update<T>(this.key(id), next, own))
  }

  /** Deletes a document. Succeeds if there is none. */
  delete(id: string, options?: Outside<OverwriteOptions>): Promise<WriteResult<T>>
  delete(id: string, options?: OptionallyInTransaction<OverwriteOptions>): Promise<unknown>
  delete(id: string, options: object = {}): Promise<unknown> {
    return this.write(options, (client, own) => client.delete(this.key(id), own))
  }

  /** Returns one page of documents in the order of an index. */
  query<Index extends keyof Indexes & string>(
    index: Index,
    options: WithFilterOf<QueryOptions & TransactionOption, T, Indexes[Index]> = {},
  ): Promise<CollectionPage<T>> {
    return this.select(options, async (client, own) => {
      // oxlint-disable-next-line prefer-rest-params -- the signature must not offer this argument
      refuseLateOptions(arguments[2])
      const page = await client.query<T>(this.name, index, own)
      // Rows show for themselves whether they have the handle's prefix.
      if (page.rows.length === 0 && this.held.isReplaced()) throw redefinedError(this.name)
      return { ...page, rows: page.rows.map((row) => this.withId(row)) }
    })
  }

  /**
   * Iterates over all documents that `query` would return. With `tx`, they are one result of that
   * transaction, in order, which the loop's own writes do not change.
   * @throws `INVALID_ARGUMENT`, synchronously, for an unknown option or a bad limit.
   */
  queryAll<Index extends keyof Indexes & string>(
    index: Index,
    options: WithFilterOf<QueryAllOptions & TransactionOption, T, Indexes[Index]> = {},
  ): AsyncGenerator<CollectionRow<T>, void, undefined> {
    // oxlint-disable-next-line prefer-rest-params -- the signature must not offer this argument
    refuseLateOptions(arguments[2])
    const [tx, rest] = splitTransaction<QueryAllOptions>(options)
    OPTIONS.queryAll.require(options)
    const own = this.own(rest)
    if (tx !== undefined)
      return queryAllIn(tx, own, (page) => this.query(index, { ...page, tx } as never))
    const rows = this.kv.queryAll<T>(this.name, index, own)
    // A generator around it could not be ended while it waits for a page.
    const next = rows.next.bind(rows)
    rows.next = async () => {
      try {
        const step = await next()
        if (step.done !== true) return { done: false, value: this.withId(step.value) }
        if (this.held.isReplaced()) throw redefinedError(this.name)
        return step
      } catch (error) {
        await rows.return()
        throw error
      }
    }
    return rows as AsyncGenerator<CollectionRow<T>, void, undefined>
  }

  /**
   * Returns one page of all keys of the collection, in the order of their ids. As in `scanPage`,
   * its cursor continues the same snapshot, within the keyspace's retention.
   */
  list(options: CollectionListOptions = {}): Promise<CollectionPage<T>> {
    return this.select(options, async (client, own) => {
      LIST_KEYS.require(options)
      const { after, partition, ...rest } = own
      const range = {
        prefix: this.prefixBytes,
        ...(after !== undefined && { after: this.key(after) }),
        ...('partition' in own && this.partitionField(partition!)),
      }
      const page = await this.whileCurrent(client.scanPage<T>({ ...rest, ...range }))
      return { ...page, rows: page.rows.map((row) => this.withId(row)) }
    })
  }

  /** Counts the documents that `query` would return or, without an index, all keys. */
  count<Index extends keyof Indexes & string>(
    index: Index,
    options?: WithFilterOf<CountOptions & TransactionOption, T, Indexes[Index]>,
  ): Promise<number>
  count(options?: CountKeysOptions): Promise<number>
  count(index?: string | CountKeysOptions, options?: object, extra?: unknown): Promise<number> {
    if (typeof index === 'string') {
      return this.select(options ?? {}, (client, own) => {
        refuseLateOptions(extra)
        return this.whileCurrent(client.count(this.name, index, own))
      })
    }
    const isOptions = index === undefined || transactionOf(index) !== undefined || isDocument(index)
    const all: CountKeysOptions = isOptions ? (index ?? {}) : {}
    return this.select(all, (client, own) => {
      if (options !== undefined || !isOptions)
        throw invalid(`the name of an index must be a string, not ${describeTyped(index)}`)
      COUNT_KEYS.require(all)
      return this.whileCurrent(client.count({ ...own, prefix: this.prefixBytes }))
    })
  }

  /**
   * Iterates over the changes of the collection, or of one document.
   * @throws `INVALID_ARGUMENT`, synchronously, for an unknown option or a bad id.
   */
  watch(options: CollectionWatchOptions = {}): AsyncGenerator<CollectionEvent<T>, void, undefined> {
    WATCH_KEYS.require(options)
    const { id, partition, initial = false, ...rest } = options
    if ('id' in options && 'partition' in options)
      throw invalid('a watch takes an id or a partition, not both')
    // An `id` that is undefined by mistake must not select every document.
    const keys =
      'id' in options
        ? { key: this.keyOf(id!) }
        : {
            prefix: this.prefixBytes,
            ...('partition' in options && this.partitionField(partition!)),
          }
    const events = this.kv.watch<T>({ ...this.own(rest), ...keys, initial })
    // A generator around it could not be ended while it waits for an event.
    const next = events.next.bind(events)
    events.next = async () => {
      const end = (): void => void events.return()
      if (this.held.isReplaced()) end()
      const unsubscribe = this.held.onChange(end)
      const step = await this.whileCurrent(next().finally(unsubscribe))
      if (step.done === true || !('key' in step.value)) return step
      return { done: false, value: this.withId(step.value) }
    }
    return events as AsyncGenerator<CollectionEvent<T>, void, undefined>
  }

  /**
   * Yields the result of a query, and again whenever it changes. Each result is one snapshot, and a
   * slow consumer gets the latest. The client receives all changes of the collection, or of the
   * `partition`, through one watch that its live queries share. Transient failures are retried
   * indefinitely.
   * @throws `INVALID_ARGUMENT`, synchronously, for an unknown option or a bad limit.
   * @throws `NOT_FOUND` if the index or the collection does not exist, or is dropped.
   */
  watchQuery<Index extends keyof Indexes & string>(
    index: Index,
    options: WithFilterOf<WatchQueryOptions, T, Indexes[Index]> = {},
  ): AsyncGenerator<WatchQueryResult<CollectionRow<T>>, void, undefined> {
    const { name, keyspace } = this
    const target = { name, keyspace, index, prefix: keyOfBytes(this.prefixBytes) }
    const { core } = this.kv
    return watchQuery(core, target, options, (row) => this.withId(row as KeyedEntry<T>))
  }

  /** Makes a call for one document, in the transaction of `options` if there is one. */
  private call<Result>(
    options: object,
    run: (client: DocumentClient, own: { keyspace: string }) => Result | Promise<Result>,
  ): Promise<Result> {
    return this.join(options, (tx, own) => run(tx ? documentsIn(tx) : this.kv, own))
  }

  /** The same for a write. A transaction buffers it at once, so it needs no `await`. */
  private write(
    options: object,
    run: (client: DocumentClient, own: { keyspace: string }) => unknown,
  ): Promise<unknown> {
    return this.join(options, (tx, own) => run(tx ? documentsIn(tx) : this.kv, own), false)
  }

  /** Like `call`, for many documents. */
  private select<Options extends object, Result>(
    options: Options,
    run: (client: SelectionClient, own: Options & { keyspace: string }) => Promise<Result>,
  ): Promise<Result> {
    const { kv, prefixBytes } = this
    return this.join(options, async (tx, own) => {
      if (tx === undefined) return run(kv, own)
      const result = await run(new TransactionSelections(tx, kv.core, prefixBytes), own)
      const { keyspace, partition } = own as PartitionOption & { keyspace: string }
      if (partition !== undefined)
        tx.named(own, namedPartition(kv.core, keyspace, partition, keyOfBytes(prefixBytes)))
      return result
    })
  }

  private join<Options extends object, Result>(
    options: Options,
    run: (
      tx: Transaction | undefined,
      own: Options & { keyspace: string },
    ) => Result | Promise<Result>,
    mustBeAwaited = true,
  ): Promise<Result> {
    const step = async (): Promise<Result> => {
      const [tx, rest] = splitTransaction(options)
      return run(tx, this.own(rest))
    }
    return stepOf(transactionOf(options), step, mustBeAwaited)
  }

  private partitionField(partition: Required<PartitionOption>['partition']): {
    partitionOf?: Uint8Array
  } {
    return partitionField(this.kv.core, { keyspace: this.keyspace, partition })
  }

  private keyOf(id: string): string {
    if (typeof id !== 'string' || id === '') {
      throw invalid(`an id must be a string that is not empty, not ${describeTyped(id)}`)
    }
    if (this.isText) return this.prefix + id
    throw invalid(`the prefix of "${this.name}" is not text: address its documents by key`)
  }

  /** Checks after the read, because a new prefix may arrive together with its response. */
  private async whileCurrent<Result>(read: Promise<Result>): Promise<Result> {
    const result = await read
    if (this.held.isReplaced()) throw redefinedError(this.name)
    return result
  }

  private own<Options extends object>(options: Options): Options & { keyspace: string } {
    refuseTransaction(options)
    const { keyspace = this.keyspace } = options as { keyspace?: unknown }
    if (keyspace === this.keyspace) return { ...options, keyspace: this.keyspace }
    throw invalid(
      `collection "${this.name}" is in keyspace "${this.keyspace}", not ${describeTyped(keyspace)}`,
    )
  }

  private withId<Row extends { readonly keyBytes: Uint8Array }>(row: Row): Row & { id: string } {
    const { length } = this.prefixBytes
    if (compareBytes(row.keyBytes.subarray(0, length), this.prefixBytes) !== 0) {
      throw redefinedError(this.name)
    }
    return { ...row, id: keyString(keyOfBytes(row.keyBytes.subarray(length))) }
  }
}

/** Any other value would be stored, but no query would find it. */
function checked<T>(document: T): T {
  if (isDocument(document)) return document
  throw invalid(`a document must be an object or json(value), not ${describeTyped(document)}`)
}
