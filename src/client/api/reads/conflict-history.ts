/** Reads a key's entries from the conflict log of its shard. */
import { invalid } from '../../../base/errors.ts'
import { keyBytes } from '../../../base/ids.ts'
import { decodeLogged, type LoggedConflict } from '../../wire/conflicts.ts'
import type { ClientCore } from '../client-core.ts'
import { toKey, type KeyInput } from '../../wire/keys.ts'
import { checkTimestamp, type KeyspaceOptions } from '../options/options.ts'

/** The result of `conflicts`. */
export interface ConflictHistory {
  /** The key's recent conflicts, newest first. */
  readonly conflicts: readonly LoggedConflict[]
  /**
   * Timestamp, in microseconds, of the oldest conflict of any key in the shard's conflict log; 0 if
   * the log is empty. The log is limited in size, so older conflicts have been discarded.
   */
  readonly since: number
}

/** Options of `conflicts`. */
export interface ConflictsOptions extends KeyspaceOptions {
  /** Maximum number of conflicts to return, newest first; at most 1,000. Default: 20. */
  readonly limit?: number | undefined
  /**
   * Return only the conflict logged at this timestamp (`LoggedConflict.at`), with untruncated
   * values if history still has them. Default: all conflicts.
   */
  readonly at?: number | undefined
}

const LIMIT_MAX = 1000

/** See `RingKvClient.conflicts`. */
export async function readConflicts(
  core: ClientCore,
  keyInput: KeyInput,
  options: ConflictsOptions,
): Promise<ConflictHistory> {
  const key = toKey(keyInput)
  const keyspace = core.keyspaceOf(options)
  const { limit = 0, at = 0 } = options
  if (!Number.isSafeInteger(limit) || limit < 0 || limit > LIMIT_MAX) {
    throw invalid(`limit must be an integer from 0 to ${LIMIT_MAX}, not ${limit}`)
  }
  const conflicts = { keyspace, key: keyBytes(key), limit, at: checkTimestamp('at', at) }
  return core.invoke(
    { kind: 'read', request: { conflicts }, keyspace, key },
    core.deadline(options),
    options.signal,
    (response) => ({
      conflicts: (response.conflicts?.conflicts ?? []).map(decodeLogged),
      since: response.conflicts?.since ?? 0,
    }),
  )
}
