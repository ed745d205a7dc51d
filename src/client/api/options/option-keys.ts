/** The keys of each options object of the client. */
import type { ClientFiles } from '../connection/tls.ts'
import type { ConflictsOptions } from '../reads/conflict-history.ts'
import type {
  CountOptions,
  CountPrefixOptions,
  QueryAllOptions,
  QueryOptions,
} from '../reads/query.ts'
import type { BatchOptions } from '../writes/batch.ts'
import type { DeletePrefixOptions } from '../writes/delete-prefix.ts'
import type { DeleteRangeOptions } from '../writes/delete-range.ts'
import type { PatchOptions } from './document-options.ts'
import type { UpdateOptions } from '../writes/edit-loop.ts'
import { OVERWRITE_KEYS, PUT_KEYS } from '../../../net/wire/operation-table.ts'
import { KnownKeys, RANGE_KEYS } from './known-keys.ts'
import type {
  AdminConnectOptions,
  CallOptions,
  ConnectOptions,
  IncrementOptions,
  OverwriteOptions,
  PutOptions,
  ReadOptions,
} from './options.ts'
import type { ScanPageOptions } from '../reads/scan-page.ts'
import type { ScanOptions } from '../reads/scan.ts'
import type { OneShotOptions } from '../transactions/transact-once.ts'
import type { TransactOptions } from '../transactions/transact.ts'
import type { SyncedWatchOptions } from '../reads/watch.ts'

const CALL = { timeoutMs: 1, signal: 1 }
const KEYSPACE = { ...CALL, keyspace: 1 }
const WRITE = { ...KEYSPACE, actor: 1 }
const TRANSACT = { ...CALL, actor: 1, lock: 1 }
const READ = { ...KEYSPACE, at: 1, consistency: 1, maxStalenessMs: 1, floor: 1 }
const SCAN = { ...READ, ...RANGE_KEYS, after: 1, partitionOf: 1, limit: 1, keysOnly: 1, reverse: 1 }
const FILTER = { equals: 1, gt: 1, gte: 1, lt: 1, lte: 1, startsWith: 1 }
const COUNT = { ...KEYSPACE, ...FILTER, partition: 1, limit: 1 }
const QUERY = { ...COUNT, reverse: 1, keysOnly: 1 }
const CREDENTIALS = { tls: 1, user: 1, password: 1, token: 1, clusterId: 1 }

export const OPTIONS = {
  connect: new KnownKeys<ConnectOptions>('the options of connect', {
    ...KEYSPACE,
    ...CREDENTIALS,
    actor: 1,
    connectTimeoutMs: 1,
  }),
  connectAdmin: new KnownKeys<AdminConnectOptions>('the options of connectAdmin', {
    ...CREDENTIALS,
    timeoutMs: 1,
  }),
  tls: new KnownKeys<ClientFiles>('the option tls', { ca: 1, certificate: 1, cert: 1, key: 1 }),
  call: new KnownKeys<CallOptions>('the options of this call', CALL),
  transact: new KnownKeys<TransactOptions>('the options of transact', {
    ...TRANSACT,
    consistency: 1,
    idempotencyKey: 1,
    idempotencyTtlMs: 1,
  }),
  transactOnce: new KnownKeys<OneShotOptions>('the options of transactOnce', {
    ...TRANSACT,
    contexts: 1,
  }),
  batchPut: new KnownKeys<BatchOptions>('the options of batchPut', { ...WRITE, settled: 1 }),
  increment: new KnownKeys<IncrementOptions>('the options of this write', { ...WRITE, ttlMs: 1 }),
  patch: new KnownKeys<PatchOptions>('the options of a patch', {
    ...WRITE,
    omitValue: 1,
    ifExists: 1,
  }),
  update: new KnownKeys<UpdateOptions>('the options of update', { ...WRITE, ttlMs: 1 }),
  read: new KnownKeys<ReadOptions>('the options of a read', READ),
  put: new KnownKeys<PutOptions>('the options of put', { ...WRITE, ...PUT_KEYS }),
  delete: new KnownKeys<OverwriteOptions>('the options of delete', {
    ...WRITE,
    ...OVERWRITE_KEYS,
  }),
  deleteRange: new KnownKeys<DeleteRangeOptions>('the options of deleteRange', {
    ...WRITE,
    ...RANGE_KEYS,
    partitionOf: 1,
  }),
  deletePrefix: new KnownKeys<DeletePrefixOptions>('the options of deletePrefix', {
    ...WRITE,
    onProgress: 1,
  }),
  scan: new KnownKeys<ScanOptions>('the options of scan', { ...SCAN, pageRows: 1, order: 1 }),
  scanPage: new KnownKeys<ScanPageOptions>('the options of scanPage', { ...SCAN, cursor: 1 }),
  query: new KnownKeys<QueryOptions>('the options of query', { ...QUERY, cursor: 1 }),
  queryAll: new KnownKeys<QueryAllOptions & { tx: unknown }>('the options of queryAll', {
    ...QUERY,
    pageRows: 1,
    tx: 1,
  }),
  count: new KnownKeys<CountOptions>('the options of a count by an index', COUNT),
  countPrefix: new KnownKeys<CountPrefixOptions>('the options of a count of keys', {
    ...KEYSPACE,
    prefix: 1,
    partition: 1,
    limit: 1,
  }),
  past: new KnownKeys<ConflictsOptions>('the options of history and conflicts', {
    ...KEYSPACE,
    limit: 1,
    at: 1,
  }),
  watch: new KnownKeys<SyncedWatchOptions>('the options of watch', {
    ...RANGE_KEYS,
    keyspace: 1,
    key: 1,
    from: 1,
    initial: 1,
    partitionOf: 1,
    progress: 1,
    progressIntervalMs: 1,
    signal: 1,
  }),
}
