/** The versions of a key that history still has. */
import { RingKvError } from '../../base/errors.ts'
import { keyBytes } from '../../base/ids.ts'
import type { ClientCore } from './core.ts'
import type { WireResponse } from '../dispatch/session.ts'
import { toKey, type KeyInput } from '../wire/keys.ts'
import { invalid, readTime, type KeyspaceOptions } from './options.ts'
import { decodeValue, type Value } from '../wire/values.ts'

const VERSIONS_MAX = 100

export interface HistoryOptions extends KeyspaceOptions {
  /** How many versions to return, the newest ones. Default 20, at most 100. */
  readonly limit?: number
  /** Only what was written at or before this date or timestamp. */
  readonly at?: number | Date
}

export interface KeyVersion {
  /** Hybrid timestamp of the version, microseconds. */
  readonly timestamp: number
  /**
   * `undefined` = deleted, or (with an `expiry`) expired by the time that the next version came.
   */
  readonly value: Value | undefined
  /** Name of the client that wrote the version; empty if it gave none. */
  readonly author: string
  /** Absolute, microseconds; 0 = never. */
  readonly expiry: number
}

export interface KeyHistory {
  /** Newest first. */
  readonly versions: readonly KeyVersion[]
  /** True if there is no older version: the key began here, or the keyspace's history does. */
  readonly complete: boolean
}

/** See `RingKv.history`. */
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
  const ask = (at: number, most: number): Promise<KeyHistory> => {
    const request = { history: { keyspace, key: keyBytes(key), limit: most, at } }
    return core.invoke({ kind: 'read', request, keyspace, key }, deadline, options.signal, decode)
  }
  let page = await ask(readTime(options.at), limit)
  const versions = [...page.versions]
  // An answer has only a few large values.
  while (!page.complete && page.versions.length > 0 && versions.length < limit) {
    page = await ask(versions.at(-1)!.timestamp - 1, limit - versions.length).catch(endOfHistory)
    versions.push(...page.versions)
  }
  return { versions, complete: page.complete }
}

function endOfHistory(error: unknown): KeyHistory {
  if (!(error instanceof RingKvError && error.code === 'SNAPSHOT_TOO_OLD')) throw error
  return { versions: [], complete: true }
}

function decode({ history }: WireResponse): KeyHistory {
  return {
    versions: (history?.rows ?? []).map((row) => ({
      timestamp: row.timestamp ?? 0,
      value: decodeValue(row.value),
      author: row.author ?? '',
      expiry: row.expiry ?? 0,
    })),
    complete: history?.complete ?? false,
  }
}
