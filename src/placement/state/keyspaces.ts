/**
 * Keyspaces are named sets of keys. Each has its own partition rule (immutable, since it determines
 * where keys are stored), conflict policy, history retention and quota. `default` exists from
 * bootstrap.
 *
 * Ids increase and are never reused, so any id below a known one is either live or dropped. That
 * lets shards distinguish rows of a dropped keyspace from rows of one that they do not know yet. A
 * name can be reused immediately.
 */
import type { Collection } from '../../model/collections.ts'
import type { KeyspaceId, Timestamp } from '../../base/ids.ts'
import { isInteger } from '../../base/is-integer.ts'
import type { PartitionRule } from '../../model/token.ts'
import { describeValue } from '../../base/describe-value.ts'

type KeyspacePolicy = 'auto' | 'lww' | 'abort' | 'text'

export interface Keyspace {
  readonly id: KeyspaceId
  readonly name: string
  readonly partition: PartitionRule
  /** Conflict policy for writes that do not specify one. */
  readonly policy: KeyspacePolicy
  /**
   * How long a superseded version stays readable, in milliseconds; at least the transaction
   * lifetime.
   */
  readonly retentionMs: number
  /** Maximum bytes of live keys and values; 0 = no quota. */
  readonly quotaBytes: number
  /** Usage in bytes when the keyspace was found to have reached its quota; 0 = not full. */
  readonly fullBytes: number
  /** For a restored keyspace, this is when it was published. */
  readonly createdAt: Timestamp
  /** Set while a restore loads the keyspace. Its `name` is then a placeholder. */
  readonly hidden?: {
    /** Identifies the import. */
    readonly label: string
    /** Free text of the caller. */
    readonly note: string
    /** The moment that is restored. */
    readonly asOf: Timestamp
    readonly updatedAt: Timestamp
  }
  /** Set once a restore has published the keyspace. */
  readonly restored?: true
  /** Its latest former names, oldest first. */
  readonly formerNames?: readonly { readonly name: string; readonly until: Timestamp }[]
  /** Sorted by prefix; absent if there are none. No prefix starts with another. */
  readonly collections?: readonly Collection[]
  /** A map has the last change of `collections` if its version is at least this; absent = 0. */
  readonly collectionsVersion?: number
  /** Likewise for the last change of their merge rules. */
  readonly rulesVersion?: number
}

/** The record that remains of a dropped keyspace. A stored one may lack `partition`. */
export interface DroppedKeyspace extends Partial<Pick<Keyspace, 'partition' | 'formerNames'>> {
  readonly id: KeyspaceId
  readonly name: string
  readonly droppedAt: Timestamp
  readonly wasHidden?: true
}

/** The options that are chosen when a keyspace is created. */
export type KeyspaceSpec = Omit<
  Keyspace,
  | 'id'
  | 'createdAt'
  | 'fullBytes'
  | 'hidden'
  | 'restored'
  | 'formerNames'
  | 'collections'
  | 'collectionsVersion'
  | 'rulesVersion'
>

export const DEFAULT_KEYSPACE_SPEC: KeyspaceSpec = Object.freeze({
  name: 'default',
  partition: Object.freeze({ kind: 'key' }),
  policy: 'auto',
  retentionMs: 3_600_000,
  quotaBytes: 0,
})

/** Maximum number of dropped keyspaces that are remembered by name and kept for backups. */
export const DROPPED_KEYSPACES_MAX = 256

/** The value of `fullBytes` for a keyspace that has `usedBytes`. */
export function fullBytesOf({ quotaBytes }: KeyspaceSpec, usedBytes: number): number {
  return quotaBytes !== 0 && usedBytes >= quotaBytes ? usedBytes : 0
}

/** Describes each difference between `spec` and the existing keyspace; empty if they match. */
export function differencesOf(known: KeyspaceSpec, spec: KeyspaceSpec): string[] {
  const differences: string[] = []
  const compare = (what: string, is: unknown, asked: unknown): void => {
    const [now, wanted] = [JSON.stringify(is), JSON.stringify(asked)]
    if (now !== wanted) differences.push(`its ${what} is ${now}, not ${wanted}`)
  }
  compare('partition rule', known.partition, canonicalRule(spec.partition))
  compare('policy', known.policy, spec.policy)
  compare('retention in milliseconds', known.retentionMs, spec.retentionMs)
  compare('quota in bytes', known.quotaBytes, spec.quotaBytes)
  return differences
}

/** Copies only the known fields, in a fixed order: external input may carry extra ones. */
export function canonicalRule(rule: PartitionRule): PartitionRule {
  return rule.kind === 'first'
    ? { kind: 'first', parts: rule.parts, separator: rule.separator }
    : { kind: rule.kind }
}

const POLICIES: readonly unknown[] = ['auto', 'lww', 'abort', 'text'] satisfies KeyspacePolicy[]
const NAME = /^[A-Za-z][A-Za-z0-9._-]{0,63}$/
const PARTS_MAX = 64
const SEPARATOR = /^[\x20-\x7e]{1,16}$/
const RETENTION_MS_MAX = 100 * 365 * 86_400_000

/** Validates a keyspace's options. Returns the error message, or undefined if they are valid. */
export function keyspaceProblem(spec: KeyspaceSpec, retentionMsMin: number): string | undefined {
  return (
    keyspaceNameProblem(spec.name) ??
    partitionProblem(spec.partition) ??
    policyProblem(spec.policy) ??
    retentionProblem(spec.retentionMs, retentionMsMin) ??
    quotaProblem(spec.quotaBytes)
  )
}

export function keyspaceNameProblem(name: unknown): string | undefined {
  return typeof name === 'string' && NAME.test(name)
    ? undefined
    : 'a keyspace name must be a letter, then up to 63 letters, digits, dots, dashes or underscores'
}

function partitionProblem(rule: PartitionRule | null | undefined): string | undefined {
  // The rule comes from a log entry, so its static type cannot be trusted.
  const kind: unknown = rule?.kind
  if (kind === 'key' || kind === 'all') return undefined
  if (kind !== 'first') return "a partition rule must be 'key', 'first' or 'all'"
  const { parts, separator } = rule as Extract<PartitionRule, { kind: 'first' }>
  if (!isInteger(parts, 1, PARTS_MAX)) {
    return `a partition rule must use 1 to ${PARTS_MAX} parts, not ${describeValue(parts)}`
  }
  if (typeof separator !== 'string' || !SEPARATOR.test(separator)) {
    return 'a separator must be 1 to 16 printable ASCII characters'
  }
  if (separator.includes('{') || separator.includes('}')) {
    return 'a separator cannot contain { or }, which mark the partition inside a key'
  }
  return undefined
}

function policyProblem(policy: unknown): string | undefined {
  return POLICIES.includes(policy)
    ? undefined
    : `a conflict policy must be one of ${POLICIES.join(', ')}, not ${describeValue(policy)}`
}

function retentionProblem(retentionMs: unknown, min: number): string | undefined {
  return isInteger(retentionMs, min, RETENTION_MS_MAX)
    ? undefined
    : `retention must be ${min} ms (the transaction lifetime) or more, not ${describeValue(retentionMs)}`
}

function quotaProblem(quotaBytes: unknown): string | undefined {
  return isInteger(quotaBytes, 0, Number.MAX_SAFE_INTEGER)
    ? undefined
    : `a quota must be a number of bytes (0 for none), not ${describeValue(quotaBytes)}`
}
