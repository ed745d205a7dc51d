/** Reads the retained MVCC versions of a key, page by page. */
import { hasCode, invalid } from '../../../base/errors.ts'
import { keyBytes } from '../../../base/ids.ts'
import type { ClientCore } from '../client-core.ts'
import type { WireResponse } from '../../dispatch/session.ts'
import { decodeClock, type VectorClock } from '../../wire/clocks.ts'
import { toKey, type KeyInput } from '../../wire/keys.ts'
import { readTime, type KeyspaceOptions } from '../options/options.ts'
import { decodeValue, type Value } from '../../wire/values.ts'
import type { DateInput } from '../../wire/times.ts'

const VERSIONS_MAX = 100

/** Options of `history`. */
export interface HistoryOptions extends KeyspaceOptions {
  /** Maximum number of versions to return, newest first; 1 to 100. Default: 20. */
  readonly limit?: number | undefined
  /**
   * Return only versions written at or before this date or timestamp (microseconds). Default: now.
   */
  readonly at?: number | DateInput | undefined
}

/** One version of a key. */
export interface KeyVersion<V = Value> {
  /** Write timestamp of the version, in microseconds since 1970. */
  readonly timestamp: number
  /**
   * The value. `undefined` for a deletion or, if `expiry` is set, for a value that had expired
   * before the next version was written.
   */
  readonly value: V | undefined
  /** The `actor` of the client that wrote the version; empty if it had none. */
  readonly author: string
  /** Expiry time, in microseconds since 1970; 0 means never. */
  readonly expiry: number
  /** The version's vector clock. */
  readonly clock?: VectorClock
}

/** The result of `history`. */
export interface KeyHistory<V = Value> {
  /** The versions, newest first. */
  readonly versions: readonly KeyVersion<V>[]
  /**
   * True if no older version can be read: the key's first version, or the start of the retained
   * history, was reached.
   */
  readonly complete: boolean
}

/** See `RingKvClient.history`. */
export async function readHistory(
  core: ClientCore,
  keyInput: KeyInput,
  options: HistoryOptions,
): Promise<KeyHistory> {
  const key = toKey(keyInput)
  const keyspace = core.keyspaceOf(options)
  const { limit = 20 } = options
  if (!(Number.isInteger(limit) && limit > 0 && limit <= VERSIONS_MAX)) {
    throw invalid(`limit must be from 1 to ${VERSIONS_MAX}, not ${limit}`)
  }
  const deadline = core.deadline(options)
  const fetchPage = (at: number, maxVersions: number): Promise<KeyHistory> => {
    const request = { history: { keyspace, key: keyBytes(key), limit: maxVersions, at } }
    return core.invoke({ kind: 'read', request, keyspace, key }, deadline, options.signal, decode)
  }
  let page = await fetchPage(readTime(options.at), limit)
  const versions = [...page.versions]
  // Responses are limited in size, so large values take several pages.
  while (!page.complete && page.versions.length > 0 && versions.length < limit) {
    page = await fetchPage(versions.at(-1)!.timestamp - 1, limit - versions.length).catch(
      endOfHistory,
    )
    versions.push(...page.versions)
  }
  return { versions, complete: page.complete }
}

function endOfHistory(error: unknown): KeyHistory {
  if (!hasCode(error, 'SNAPSHOT_TOO_OLD')) throw error
  return { versions: [], complete: true }
}

function decode({ history }: WireResponse): KeyHistory {
  return {
    versions: (history?.rows ?? []).map((row) => ({
      timestamp: row.timestamp ?? 0,
      value: decodeValue(row.value),
      author: row.author ?? '',
      expiry: row.expiry ?? 0,
      ...(row.clock ? { clock: decodeClock(row.clock) } : undefined),
    })),
    complete: history?.complete ?? false,
  }
}
