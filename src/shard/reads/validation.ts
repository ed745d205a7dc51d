/**
 * Read-set validation for optimistic transactions. A version is identified by its timestamp, which
 * is unique per key.
 *
 * - A read of a version is valid while that version is the newest and, if it was live when read,
 *   has not expired.
 * - A read of an absent key is valid only while the GC point has not passed the read timestamp.
 *   Otherwise the key could have been created, deleted and collected in between (the ABA problem).
 * - A range read is valid if the range contains exactly the same live rows and nothing in it has
 *   been written since, which rules out phantoms. A row that is listed with timestamp 0 may expire.
 */
import { NEVER, type Key, type KeyspaceId, type Timestamp } from '../../base/ids.ts'
import { partitionOf, type PartitionRule } from '../../model/token.ts'
import { lesserExpiry } from '../../txn/participant.ts'
import type { RangeCheck, ReadCheck } from '../../txn/types.ts'
import { NEWEST_RULES, type EvaluationRules } from '../../versions/evaluation-rules.ts'
import { lastChangeOf } from '../../versions/expiry.ts'
import type { AnyVersion } from '../../versions/outline.ts'
import { isExpired, versionAt, type ShardState } from '../state/shard-state.ts'

export type Validity =
  /** `leastExpiry` is the earliest expiry of the live versions read; 0 = none. */
  | { readonly kind: 'valid'; readonly leastExpiry: Timestamp }
  | { readonly kind: 'changed'; readonly keyspace: KeyspaceId; readonly key: Key }

const VALID: Validity = { kind: 'valid', leastExpiry: NEVER }

/** @param head as it is stored, or its outline */
export function validateRead(
  state: ShardState,
  check: ReadCheck,
  head: AnyVersion | undefined,
  at: Timestamp,
  { datesExpiries }: EvaluationRules = NEWEST_RULES,
): Validity {
  const { keyspace, key } = check
  const gcPoint = state.gcPoint(keyspace)
  const version = head && versionAt(head, at, gcPoint)
  if (version === undefined) {
    return check.timestamp === 0 && gcPoint <= check.readAt ? VALID : changed(keyspace, key)
  }
  const isSame =
    version.timestamp === check.timestamp ||
    (datesExpiries && lastChangeOf(version) === check.timestamp)
  if (!isSame) return changed(keyspace, key)
  // Use the head as it was written, because `version` becomes a tombstone at its expiry.
  if (version.value === undefined && isExpired(head!, at)) {
    return head!.expiry <= check.readAt ? VALID : changed(keyspace, key)
  }
  return version.value === undefined || version.expiry === 0
    ? VALID
    : { kind: 'valid', leastExpiry: version.expiry }
}

/** Validates a range head by head, so that its rows need not be in memory together. */
export class RangeValidation {
  readonly check: RangeCheck
  private readonly state: ShardState
  private readonly at: Timestamp
  private readonly isScanned: (key: Key) => boolean
  /** The rows that were read and have not been visited. */
  private readonly unseen: Map<Key, Timestamp>
  /** Keys that must not have been written, but need not be live. */
  private readonly mayExpire: Set<Key>
  private leastExpiry = NEVER
  private changedKey: Key | undefined = undefined

  /** @param rule the keyspace's partition rule */
  constructor(
    state: ShardState,
    check: RangeCheck,
    at: Timestamp,
    rule: PartitionRule | undefined,
    evaluation: EvaluationRules = NEWEST_RULES,
  ) {
    const { validatesByPartition, validatesEmptyRanges, validatesFilteredRanges } = evaluation
    this.state = state
    this.check = check
    this.at = at
    this.isScanned = partitionFilter(check, validatesByPartition ? rule : undefined)
    this.unseen = new Map(
      check.rows
        .filter((row) => !validatesEmptyRanges || row.timestamp !== 0)
        .map((row) => [row.key, row.timestamp]),
    )
    const named = validatesFilteredRanges ? check.rows.filter((row) => row.timestamp === 0) : []
    this.mayExpire = new Set(named.map(({ key }) => key))
  }

  /** Call once for each head in the range, or its outline. Returns false once it has changed. */
  visit(key: Key, head: AnyVersion): boolean {
    if (!this.isScanned(key)) return true
    if (!this.isNotNewer(key, head)) return false
    if (this.mayExpire.has(key)) return true
    const version = versionAt(head, this.at, this.state.gcPoint(this.check.keyspace))
    if (version?.value === undefined) return true
    if (this.unseen.get(key) !== version.timestamp) return this.hasChanged(key)
    this.unseen.delete(key)
    this.leastExpiry = lesserExpiry(this.leastExpiry, version.expiry)
    return true
  }

  /** Like `visit`, for a head that may have been written since its key was visited. */
  isNotNewer(key: Key, head: AnyVersion): boolean {
    // This includes a key that has been deleted again, because the range changed in between.
    return head.timestamp <= this.check.readAt || !this.isScanned(key) || this.hasChanged(key)
  }

  /** @param now not below the timestamp at which the heads were visited */
  resultAt(now: Timestamp): Validity {
    const { leastExpiry, changedKey } = this
    const { keyspace, readAt, start } = this.check
    if (this.state.gcPoint(keyspace) > readAt) return changed(keyspace, start)
    if (changedKey !== undefined) return changed(keyspace, changedKey)
    for (const key of this.unseen.keys()) return changed(keyspace, key)
    if (leastExpiry !== NEVER && leastExpiry <= now) return changed(keyspace, start)
    return { kind: 'valid', leastExpiry }
  }

  private hasChanged(key: Key): false {
    this.changedKey ??= key
    return false
  }
}

/**
 * Partitions can share a token, and a scan returns the keys of only one. A check identifies that
 * partition only through its rows, so without rows every key with the token counts.
 */
function partitionFilter(
  { rows }: RangeCheck,
  rule: PartitionRule | undefined,
): (key: Key) => boolean {
  if (rule === undefined || rows.length === 0) return () => true
  const partition = partitionOf(rows[0]!.key, rule)
  return (key) => partitionOf(key, rule) === partition
}

function changed(keyspace: KeyspaceId, key: Key): Validity {
  return { kind: 'changed', keyspace, key }
}
