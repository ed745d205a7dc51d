/** The public methods of the client that the handle of a collection calls. */
import type { Entry, KeyedEntry } from '../../wire/entries.ts'
import type { AnyValueInput } from '../../wire/values.ts'
import type { ClientCore } from '../client-core.ts'
import type { PatchOperation, PatchOptions } from '../options/document-options.ts'
import type { OverwriteOptions, PutOptions, ReadOptions } from '../options/options.ts'
import type {
  CountOptions,
  CountPrefixOptions,
  QueryAllOptions,
  QueryOptions,
  QueryPage,
} from '../reads/query.ts'
import type { ScanPageOptions, ScanPageResult } from '../reads/scan-page.ts'
import type { SyncedWatchEvent, SyncedWatchOptions } from '../reads/watch.ts'
import type { Reading, UpdateOptions } from '../writes/edit-loop.ts'

/** The calls for one document. `transaction-documents.ts` makes them in a transaction. */
export interface DocumentClient {
  get<V>(key: string, options: ReadOptions): Promise<Entry<V> | undefined>
  read<V>(key: string, options: ReadOptions): Promise<Reading<V>>
  put(key: string, value: AnyValueInput, options: PutOptions): unknown
  patch(key: string, operations: Iterable<PatchOperation>, options: PatchOptions): unknown
  mergePatch(key: string, changes: object, options: PatchOptions): unknown
  update<V>(
    key: string,
    change: (value: V | undefined) => V | Promise<V>,
    options: UpdateOptions & { readonly keyspace: string },
  ): Promise<V>
  delete(key: string, options: OverwriteOptions): unknown
}

/** The calls for many documents. `transaction-selections.ts` makes them in a transaction. */
export interface SelectionClient {
  query<V>(collection: string, index: string, options: QueryOptions): Promise<QueryPage<V>>
  scanPage<V>(options: ScanPageOptions): Promise<ScanPageResult<V>>
  count(options: CountPrefixOptions): Promise<number>
  count(collection: string, index: string, options: CountOptions): Promise<number>
}

export interface CollectionClient extends DocumentClient, SelectionClient {
  /** @internal */
  readonly core: ClientCore
  queryAll<V>(
    collection: string,
    index: string,
    options: QueryAllOptions,
  ): AsyncGenerator<KeyedEntry<V>, void, undefined>
  watch<V>(options: SyncedWatchOptions): AsyncGenerator<SyncedWatchEvent<V>, void, undefined>
}
