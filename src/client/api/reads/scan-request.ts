/** The options of scans, their request, and the checks of its response. */
import { describeTyped, describeValue } from '../../../base/describe-value.ts'
import { invalid } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes, type Key } from '../../../base/ids.ts'
import { determinesPartition } from '../../../model/token.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { toKey, toKeyBound, type KeyInput } from '../../wire/keys.ts'
import type { ClientCore, Invocation } from '../client-core.ts'
import {
  anyReplicaOf,
  checkNumber,
  flagOf,
  readTime,
  type ReadOptions,
} from '../options/options.ts'

export const PAGE_ROWS_MAX = 10_000

export type ScanRequest = wire.ScanRequest.$Properties
export type ScanResponse = wire.ScanResponse.$Properties

/**
 * The keys that `scan` and `scanPage` read. A key must satisfy all bounds that are set; without
 * any, the whole keyspace is read.
 */
export interface ScanRange extends ReadOptions {
  /** Only keys with this prefix. Default: any. */
  readonly prefix?: KeyInput | undefined
  /** Inclusive lower bound of the keys. Default: none. */
  readonly start?: KeyInput | undefined
  /** Exclusive upper bound of the keys. Default: none. */
  readonly end?: KeyInput | undefined
  /**
   * Only keys that follow this one in the direction of the scan. Pass the last key of a page to get
   * the next one from a new snapshot: its `keyBytes`, because `key` is escaped if it is not UTF-8.
   * Implies key order, even if it is `undefined`. Default: none.
   */
  readonly after?: KeyInput | undefined
  /**
   * Only the partition of this key, in key order. A prefix that contains a complete `{tag}` selects
   * its partition by itself. Default: all partitions.
   */
  readonly partitionOf?: KeyInput | undefined
  /** Descending key order; `start` and `end` keep their meaning. Default: false. */
  readonly reverse?: boolean | undefined
  /** Do not fetch values; `value` is then an empty string. Default: false. */
  readonly keysOnly?: boolean | undefined
}

/** @param keyOrder request key order across partitions, and cursors of that kind */
export function scanRequest(core: ClientCore, options: ScanRange, keyOrder: boolean): ScanRequest {
  const { prefix, start, end, after, partitionOf, keysOnly } = options
  return {
    keyspace: core.keyspaceOf(options),
    reverse: isReverse(options),
    keyOrder,
    prefix: boundBytes(prefix, 'the prefix'),
    start: boundBytes(start, 'start'),
    end: boundBytes(end, 'end'),
    after: boundBytes(after, 'after'),
    at: readTime(options.at),
    keysOnly: flagOf('keysOnly', keysOnly),
    partitionOf: boundBytes(partitionOf, 'partitionOf'),
    // A list must show what this client has just written, even if the gateway's clock is behind.
    floor: keyOrder ? core.dispatcher.newestWriteTimestamp : 0,
    ...core.consistency(options),
  }
}

/** @throws `INVALID_ARGUMENT` unless a page can have this many rows. `what` names the option. */
export function checkPageRows(what: string, rows: number): number {
  checkNumber(what, rows)
  if (Number.isInteger(rows) && rows > 0 && rows <= PAGE_ROWS_MAX) return rows
  throw invalid(`${what} must be from 1 to ${PAGE_ROWS_MAX}, not ${rows}`)
}

export function checkLimit(limit: number = Infinity): number {
  if (limit === Infinity || (Number.isSafeInteger(limit) && limit > 0)) return limit
  throw invalid(`the limit must be an integer above 0, not ${describeTyped(limit)}`)
}

/** @throws `INVALID_ARGUMENT` if the option is not a boolean. */
export function isReverse({ reverse = false }: Pick<ScanRange, 'reverse'>): boolean {
  if (typeof reverse !== 'boolean') throw invalid('reverse must be true or false')
  return reverse
}

/** Whether the scan must ask for key order. A scan of one partition has that order anyway. */
export function needsKeyOrder(
  options: ScanRange & { readonly order?: unknown; readonly limit?: number | undefined },
): boolean {
  const { order, prefix, start, end, limit } = options
  if (order !== undefined && order !== 'key' && order !== 'ring') {
    throw invalid(`a scan's order must be "key" or "ring", not ${describeValue(order)}`)
  }
  const isPartition = Boolean(options.partitionOf?.length)
  const implied =
    options.after !== undefined ? 'after' : !isPartition && isReverse(options) && 'reverse'
  if (implied && order === 'ring') throw invalid(`"${implied}" needs key order, not ring order`)
  if (implied !== false) return true
  if (isPartition || order !== undefined) return !isPartition && order === 'key'
  // The first page of a loop has no position yet, and must be in the order of the others.
  if ('after' in options) return true
  if (determinesPartition(toKeyBound(prefix ?? '', 'the prefix'), { kind: 'key' })) return false
  return (prefix ?? start ?? end ?? limit) !== undefined
}

/** `what` names the bound in errors. */
export function boundBytes(bound: KeyInput | undefined, what: string): Uint8Array {
  return keyBytes(toKeyBound(bound ?? '', what))
}

/** Whether the options restrict the scan to one partition, whatever the keyspace's rule. */
function isOfOnePartition({ partitionOf, prefix }: ScanRequest): boolean {
  return Boolean(partitionOf?.length) || determinesPartition(keyOfBytes(prefix!), { kind: 'key' })
}

/**
 * The routing fields of a page request.
 * @param near a key of the shard in which the page starts, if known
 */
export function routeOf(
  options: ScanRange,
  request: ScanRequest,
  near?: Key,
): Pick<Invocation, 'keyspace' | 'key' | 'anyReplica'> {
  const anyReplica = anyReplicaOf(options)
  const { partitionOf } = options
  const partition = partitionOf === undefined ? undefined : toKey(partitionOf, 'partitionOf')
  const key =
    near ?? partition ?? (isOfOnePartition(request) ? keyOfBytes(request.prefix!) : undefined)
  return key === undefined ? { anyReplica } : { keyspace: request.keyspace!, key, anyReplica }
}
