/**
 * Range deletes. One request is atomic and deletes a limited number of keys. A longer range is
 * deleted in batches, so a reader may see it partly deleted.
 */
import { hasCode, RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes, type Key } from '../../../base/ids.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import type { ClientCore } from '../client-core.ts'
import { boundsOf, toKey, type KeyInput, type KeyRange } from '../../wire/keys.ts'
import { actorField, type WriteOptions } from '../options/options.ts'
import { markPartial } from './resolve.ts'
import { scan } from '../reads/scan.ts'
import { checkPartition } from '../reads/partition-bounds.ts'

/** Initial number of keys per batch. */
const BATCH_KEYS = 1000

/**
 * Options of `deleteRange`. Without `prefix`, `start` and `end`, the whole partition is deleted.
 */
export interface DeleteRangeOptions extends WriteOptions, KeyRange {
  /** Any key of the partition to delete from. The key need not exist. */
  readonly partitionOf: KeyInput
}

/** The result of `deleteRange`. */
export interface DeleteRangeResult {
  /** Number of deleted keys that had a value; `undefined` if a response with a count was lost. */
  readonly deleted: number | undefined
  /** Timestamp at which the last batch was deleted, in microseconds. */
  readonly timestamp: number
}

/** See `RingKvClient.deleteRange`. `timeoutMs` applies to each batch. */
export async function deleteRange(
  core: ClientCore,
  options: DeleteRangeOptions,
): Promise<DeleteRangeResult> {
  const { start: first, end } = boundsOf(options)
  if ((options as Partial<DeleteRangeOptions>).partitionOf === undefined) {
    throw new RingKvError(
      'KEY_INVALID',
      'deleteRange needs partitionOf; to delete a prefix in all partitions, use deletePrefix',
    )
  }
  const partitionOf = keyBytes(toKey(options.partitionOf, 'partitionOf'))
  const bounds = { partitionOf, start: keyBytes(first), end: keyBytes(end) }
  const checkBounds = (): void => {
    const rule = core.dispatcher.routes.ruleOf(core.keyspaceOf(options))
    if (rule !== undefined) checkPartition(bounds, rule)
  }
  checkBounds()
  let start = first
  let total: number | undefined = 0
  let batchKeys = BATCH_KEYS
  let bound = end
  let keyspaceId: number | undefined
  for (;;) {
    try {
      const { deleted, timestamp } = await deleteBatch(core, options, start, bound, keyspaceId)
      total = total === undefined || deleted === undefined ? undefined : total + deleted
      // The rule of a new keyspace may have arrived only with the response.
      if (bound === end && total === 0) checkBounds()
      if (bound === end) return { deleted: total, timestamp }
      start = bound
    } catch (error) {
      if (bound !== end) markPartial(error)
      if (!hasCode(error, 'TXN_TOO_LARGE')) throw error
      // Other clients have written into the range, or the server's limit is lower.
      if (bound !== end) batchKeys = Math.max(1, Math.floor(batchKeys / 2))
    }
    // The remaining batches must not follow the name to another keyspace, such as a restored one.
    keyspaceId ??= await keyspaceIdOf(core, options, start, end)
    bound = (await boundAfter(core, options, start, end, batchKeys)) ?? end
  }
}

function keyspaceIdOf(
  core: ClientCore,
  options: DeleteRangeOptions,
  start: Key,
  end: Key,
): Promise<number> {
  const key = toKey(options.partitionOf, 'partitionOf')
  const keyspace = core.keyspaceOf(options)
  const range = { partitionOf: keyBytes(key), start: keyBytes(start), end: keyBytes(end) }
  const request = { scan: { keyspace, ...range, limit: 1, keysOnly: true } }
  return core.invoke(
    { kind: 'read', request, keyspace, key },
    core.deadline(options),
    options.signal,
    (response) => response.scan?.keyspaceId ?? 0,
  )
}

/** The exclusive bound after the first `count` keys; undefined if there are fewer. */
async function boundAfter(
  core: ClientCore,
  options: DeleteRangeOptions,
  start: Key,
  end: Key,
  count: number,
): Promise<Key | undefined> {
  const { partitionOf, keyspace, timeoutMs, signal } = options
  const rows = scan(core, {
    partitionOf,
    start: keyBytes(start),
    end: keyBytes(end),
    limit: count,
    pageRows: count,
    keysOnly: true,
    ...(keyspace === undefined ? {} : { keyspace }),
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
    ...(signal === undefined ? {} : { signal }),
  })
  let seen = 0
  let last: Uint8Array | undefined
  for await (const row of rows) {
    seen++
    last = row.keyBytes
  }
  return seen < count ? undefined : (`${keyOfBytes(last!)}\0` as Key)
}

function deleteBatch(
  core: ClientCore,
  options: DeleteRangeOptions,
  start: Key,
  end: Key,
  keyspaceId: number | undefined,
): Promise<DeleteRangeResult> {
  const key = toKey(options.partitionOf, 'partitionOf')
  const keyspace = core.keyspaceOf(options)
  const deadlineMs = core.deadline(options)
  const actor = actorField(options)
  const header = core.newHeader(deadlineMs)
  if (keyspaceId !== undefined) header.keyspaceId = keyspaceId
  const request: wire.DeleteRangeRequest.$Properties = {
    ...actor,
    header,
    keyspace,
    partitionOf: keyBytes(key),
    start: keyBytes(start),
    end: keyBytes(end),
  }
  return core.invoke(
    { kind: 'write', request: { deleteRange: request }, header, keyspace, key },
    deadlineMs,
    options.signal,
    ({ rangeDeleted }) => ({
      deleted: rangeDeleted?.counted === true ? (rangeDeleted.deleted ?? 0) : undefined,
      timestamp: rangeDeleted?.timestamp ?? 0,
    }),
  )
}
