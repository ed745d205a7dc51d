/**
 * Deletes a prefix across partitions: lists its keys page by page, and deletes those of each shard
 * in one-shot transactions. Each page is read from a new snapshot, so the deletion may take longer
 * than the keyspace's retention.
 */
import { hasCode, invalid, RingKvError } from '../../../base/errors.ts'
import { keyBytes, keyOfBytes } from '../../../base/ids.ts'
import { inParallel } from '../../../base/parallel.ts'
import type { KeyedEntry } from '../../wire/entries.ts'
import { isOutcomeUnknown } from '../../wire/errors.ts'
import { toKey, type KeyInput } from '../../wire/keys.ts'
import type { ClientCore } from '../client-core.ts'
import { actorOf, type WriteOptions } from '../options/options.ts'
import { markPartial } from './resolve.ts'
import { scanPage } from '../reads/scan-page.ts'
import { transactOnce } from '../transactions/transact-once.ts'

const PAGE_KEYS = 5000
/** Maximum keys per transaction. It is halved if the cluster's limits are lower. */
const BATCH_KEYS = 500
const BATCHES_IN_FLIGHT = 8

/** Options of `deletePrefix`. `timeoutMs` applies to each batch. */
export interface DeletePrefixOptions extends WriteOptions {
  /** Called after each batch, with the number of keys deleted so far. Default: none. */
  readonly onProgress?: ((deleted: number) => void) | undefined
}

/** The result of `deletePrefix`. */
export interface DeletePrefixResult {
  /** Number of keys that were found and deleted. */
  readonly deleted: number
}

/** See `RingKvClient.deletePrefix`. */
export async function deletePrefix(
  core: ClientCore,
  given: KeyInput,
  { onProgress, ...options }: DeletePrefixOptions,
): Promise<DeletePrefixResult> {
  const prefix = keyBytes(toKey(given, 'the prefix'))
  actorOf(options)
  if (onProgress !== undefined && typeof onProgress !== 'function')
    throw invalid('onProgress must be a function')
  const keyspace = core.keyspaceOf(options)
  let deleted = 0
  let keyspaceId: number | undefined

  const deleteBatch = async (keys: readonly Uint8Array[]): Promise<void> => {
    const then = keys.map((key) => ({
      op: 'delete' as const,
      key,
      keyspace: keyspace || 'default',
    }))
    try {
      await transactOnce(core, { then }, options, keyspaceId)
    } catch (error) {
      if (!hasCode(error, 'TXN_TOO_LARGE') || keys.length === 1) throw error
      await deleteBatch(keys.slice(0, keys.length >> 1))
      return deleteBatch(keys.slice(keys.length >> 1))
    }
    deleted += keys.length
    onProgress?.(deleted)
  }

  for (let after: Uint8Array | undefined; ;) {
    const page = await scanPage(core, {
      ...options,
      prefix,
      after,
      limit: PAGE_KEYS,
      keysOnly: true,
    })
    // The deletion must not follow the name to another keyspace, such as a restored one.
    keyspaceId ??= page.keyspaceId
    if (page.keyspaceId !== keyspaceId)
      throw new RingKvError('KEYSPACE_UNKNOWN', 'the keyspace was replaced during the deletion')
    const deletedAfterPage = deleted + page.rows.length
    const batches = batchesOf(core, keyspace, page.rows)
    await inParallel(batches, BATCHES_IN_FLIGHT, deleteBatch).catch((error: unknown) => {
      const inDoubt = isOutcomeUnknown(error) ? error.details.keys.length : 0
      if (page.cursor !== undefined || deleted + inDoubt < deletedAfterPage) markPartial(error)
      throw error
    })
    if (page.cursor === undefined) return { deleted }
    after = page.rows.at(-1)!.keyBytes
  }
}

/** With outdated routes a batch spans shards, which only makes it slower. */
function batchesOf(
  core: ClientCore,
  keyspace: string,
  rows: readonly KeyedEntry[],
): Uint8Array[][] {
  const batches: Uint8Array[][] = []
  const open = new Map<number | undefined, Uint8Array[]>()
  for (const { keyBytes: key } of rows) {
    const shard = core.dispatcher.routes.shardOf(keyspace, keyOfBytes(key))
    let batch = open.get(shard)
    if (batch === undefined || batch.length === BATCH_KEYS) {
      open.set(shard, (batch = []))
      batches.push(batch)
    }
    batch.push(key)
  }
  return batches
}
