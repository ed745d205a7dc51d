/**
 * The RingKV client library.
 *
 * ```ts
 * import { RingKv } from 'ringkv'
 * await using kv = await RingKv.connect(['127.0.0.1:7401', '127.0.0.1:7402'])
 * await kv.put('greeting', 'hello')
 * console.log((await kv.get('greeting'))?.value)
 * ```
 */
import type { Admin } from './api/admin/admin-api.ts'
import type { connect, connectAdmin } from './api/connection/connect.ts'
import './shared-classes.ts'

/** The entry point of the SDK. gRPC is slow to load, so it is imported at the first connect. */
export const RingKv = {
  /**
   * Connects to a cluster, given the addresses (`host:port`) of some of its nodes. The other nodes
   * are discovered. Resolves to a `RingKvClient` when the first node has responded.
   * @throws `NO_QUORUM` if no node responds within `connectTimeoutMs`.
   * @throws `WRONG_CLUSTER` if only nodes of another cluster respond, or the addresses belong to
   *   different clusters.
   * @throws `UNAUTHENTICATED` if the password or certificate is rejected.
   * @throws `INVALID_ARGUMENT` for a malformed address or option.
   */
  connect: async (...args) => (await import('./api/connection/connect.ts')).connect(...args),
  /**
   * Creates an admin client for keyspaces, protected timestamps and cluster status, given the
   * addresses (`host:port`) of some nodes. It connects at its first call.
   * @throws `INVALID_ARGUMENT` for a malformed address or option.
   */
  connectAdmin: async (...args: Parameters<typeof connectAdmin>): Promise<Admin> =>
    (await import('./api/connection/connect.ts')).connectAdmin(...args),
} as const satisfies { readonly connect: typeof connect; readonly connectAdmin: unknown }

export type { Client as RingKvClient, IncrementResult, ListResult } from './api/client.ts'
export type {
  Admin as RingKvAdmin,
  ClusterStatus,
  Hold,
  HoldOptions,
  Keyspace,
  KeyspaceRules,
  KeyspaceUsage,
  NewKeyspace,
} from './api/admin/admin-api.ts'
export type {
  Collection,
  CollectionDefinition,
  CollectionEvent,
  CollectionListOptions,
  CollectionPage,
  CollectionRow,
  CollectionWatchOptions,
} from './api/collections/collection.ts'
export type {
  ChangesOf,
  EqualsOf,
  FieldOf,
  IndexesOf,
  MergeRulesOf,
  PatchOperationOf,
  PathOf,
  TypedIndexesOf,
} from './api/collections/document-types.ts'
export type {
  CollectionInfo,
  DefineCollectionOptions,
  IndexInfo,
  TypedField,
} from './api/admin/collections.ts'
export type { WatchQueryOptions, WatchQueryResult } from './api/live/watch-query.ts'
export type { FieldType } from '../model/collections.ts'
export type { PartitionRule } from '../model/token.ts'
export type {
  Transaction,
  TransactionRead,
  TransactionScan,
  TransactionTagScan,
} from './api/transactions/transaction.ts'
export type { IdempotencyOptions } from './api/transactions/idempotency.ts'
export type { Committed, TransactOptions } from './api/transactions/transact.ts'
export type {
  OneShot,
  OneShotOptions,
  OneShotResult,
  OperationResult,
} from './api/transactions/transact-once.ts'
export type { LockedKey } from './api/transactions/wanted-keys.ts'
export type { Compare, Operation, Relation, WriteOperation } from './api/writes/operations.ts'
export type { Entry, KeyedEntry, WriteResult } from './wire/entries.ts'
export type { DeleteRangeOptions, DeleteRangeResult } from './api/writes/delete-range.ts'
export type {
  ListEditOptions,
  ListPopOptions,
  ListPositions,
  ListRangeOptions,
  ListWaitOptions,
  PopEnd,
} from './api/options/list-options.ts'
export type { ListPart } from './api/writes/lists.ts'
export {
  isBatchFailed,
  type BatchDetails,
  type BatchEntry,
  type BatchOptions,
} from './api/writes/batch.ts'
export type { ScanOptions } from './api/reads/scan.ts'
export type { ScanRange } from './api/reads/scan-request.ts'
export type { ScanPageOptions, ScanPageResult } from './api/reads/scan-page.ts'
export type {
  CountOptions,
  CountPrefixOptions,
  IndexValue,
  QueryAllOptions,
  QueryFilter,
  QueryOptions,
  QueryPage,
} from './api/reads/query.ts'
export type { PartitionOption } from './api/options/partition-option.ts'
export type { DeletePrefixOptions, DeletePrefixResult } from './api/writes/delete-prefix.ts'
export { orderedKey, type KeyPart } from './wire/ordered-key.ts'
export { decodeOrderedKey, type KeyPartOf, type KeyPartType } from './wire/ordered-key-decoder.ts'
export type {
  SyncedWatchEvent,
  SyncedWatchOptions,
  UncoveredRange,
  WatchChange,
  WatchEvent,
  WatchOptions,
  WatchProgress,
  WatchSynced,
} from './api/reads/watch.ts'
export { clockOf, compareClocks, type ClockOrder, type VectorClock } from './wire/clocks.ts'
export { contextFromText, contextToText } from './wire/context-text.ts'
export type { NonStringIterable } from './wire/iterables.ts'
export type { KeyInput } from './wire/keys.ts'
export type { DateInput, DurationInput } from './wire/times.ts'
export type {
  AnyValue,
  AnyValueInput,
  Scalar,
  ScalarInput,
  Stored,
  Value,
  ValueInput,
  ValueType,
} from './wire/values.ts'
export { json, Json, type JsonData, type JsonDocument, type JsonObject } from './wire/documents.ts'
export type { PatchOperation, PatchOptions } from './api/options/document-options.ts'
export type { Reading, UpdateOptions } from './api/writes/edit-loop.ts'
export type {
  ActorOption,
  AdminConnectOptions,
  CallOptions,
  ConnectOptions,
  Consistency,
  IncrementOptions,
  KeyspaceOptions,
  MergeRule,
  MergeRules,
  OverwriteOptions,
  PutOptions,
  ReadOptions,
  WriteOptions,
} from './api/options/options.ts'
export type { Resolution } from './api/writes/resolve.ts'
export { OfflineSession } from './api/client.ts'
export type {
  FetchOptions,
  OfflineCommitOptions,
  OfflineEditOptions,
  OfflineKeys,
  OfflineOptions,
  OfflinePutOptions,
  OfflineResult,
  PendingEdit,
  RedoOptions,
} from './api/offline/offline-session.ts'
export {
  UNKNOWN_BASE,
  type OfflineAnswer,
  type OfflineConflict,
} from './api/offline/offline-resolve.ts'
export {
  isRedoFailed,
  type OfflineKey,
  type ReceiptExpiredDetails,
  type RedoFailedDetails,
} from './api/offline/offline-settle.ts'
export {
  describeConflict,
  type Conflict,
  type ConflictField,
  type ConflictSide,
  type LoggedConflict,
} from './wire/conflicts.ts'
export { Lock, type LockOptions } from './recipes/lock.ts'
export type { HeldLock } from './recipes/held-lock.ts'
export { Election } from './recipes/election.ts'
export {
  WorkQueue,
  type CancelOptions,
  type DeadLetter,
  type WorkQueueOptions,
} from './recipes/work-queue.ts'
export type { EnqueueOptions, ReplaceOptions } from './recipes/queue-enqueue.ts'
export type {
  Backlog,
  JobCounts,
  JobInfo,
  JobPage,
  JobState,
  ListJobsOptions,
} from './recipes/queue-listing.ts'
export type { FailOptions, Job } from './recipes/job.ts'
export type { ProcessOptions } from './recipes/queue-worker.ts'
export type { SignalOptions, WaitOptions } from './recipes/arguments.ts'
export { isLeaseLost } from './recipes/lease-lost.ts'
export type { ConflictHistory, ConflictsOptions } from './api/reads/conflict-history.ts'
export type { HistoryOptions, KeyHistory, KeyVersion } from './api/reads/history.ts'
export {
  isConflict,
  isOutcomeUnknown,
  type ConflictDetails,
  type OperationKey,
  type RetryAfterDetails,
  type UnresolvedOperation,
} from './wire/errors.ts'
export { RingKvError, type ErrorCode, type RetryAdvice } from '../base/errors.ts'
export type { OperationId } from '../base/ids.ts'
export type { ConflictReason, ConflictRelation, Policy, WriteOutcome } from '../versions/version.ts'
