/** Options of the client and its calls, with their defaults, validation and wire encoding. */
import { inspect } from 'node:util'
import { invalid } from '../../../base/errors.ts'
import { describeTyped, describeValue } from '../../../base/describe-value.ts'
import { WIRE_POLICIES } from '../../../net/wire/policy-codec.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import { actorProblem } from '../../../versions/actor.ts'
import { timeUnitProblem } from '../../../versions/expiry.ts'
import { POLICIES, type Policy } from '../../../versions/version.ts'
import { keyspaceName } from '../../wire/keys.ts'
import {
  isDateInput,
  microsOf,
  millisecondsOf,
  type DateInput,
  type DurationInput,
} from '../../wire/times.ts'
import type { LoginOptions } from '../connection/login-options.ts'
import type { ClientFiles } from '../connection/tls.ts'
import { WRITE_TIMEOUT_MS_MAX } from '../../../base/operation-ids.ts'

const TIMEOUT_MS_DEFAULT = 10_000

/** Options of `RingKv.connect`. */
export interface ConnectOptions extends LoginOptions {
  /**
   * Name of this client, at most 64 bytes. It is recorded as the author of the versions that the
   * client writes, and names its offline edits in vector clocks. Default: none.
   */
  readonly actor?: string | undefined
  /**
   * Default timeout of each call, in milliseconds, including retries; at most 570,000.
   * Default: 10,000.
   */
  readonly timeoutMs?: DurationInput | undefined
  /** Timeout of `connect` itself, in milliseconds. Default: `timeoutMs`. */
  readonly connectTimeoutMs?: DurationInput | undefined
  /** The keyspace of calls that do not specify one. Default: `default`. */
  readonly keyspace?: string | undefined
  /**
   * Paths of the TLS files for a secure cluster: `ca`, and for mTLS the user's `certificate` and
   * `key`. With a password or a token, `ca` is enough. The files are reread before each connection,
   * so they can be rotated. Default: no TLS, for an insecure cluster.
   */
  readonly tls?: ClientFiles | undefined
  /**
   * The expected cluster id, as shown by `kvctl status`. Nodes of other clusters are never used.
   * Default: the cluster that most of the first three addresses belong to.
   */
  readonly clusterId?: string | undefined
  /** Aborts `connect`. It has no effect on later calls. */
  readonly signal?: AbortSignal | undefined
}

/** Options of `RingKv.connectAdmin`. */
export type AdminConnectOptions = Pick<
  ConnectOptions,
  keyof LoginOptions | 'tls' | 'clusterId' | 'timeoutMs'
>

/** Options of every call. */
export interface CallOptions {
  /**
   * Timeout of the call in milliseconds, including retries. Default: the `timeoutMs` of `connect`.
   */
  readonly timeoutMs?: DurationInput | undefined
  /**
   * Aborts the call, which then rejects with the signal's reason. A write that was already sent
   * rejects with `OUTCOME_UNKNOWN` instead, because it may have taken effect.
   */
  readonly signal?: AbortSignal | undefined
}

/** Options of a call that addresses one keyspace. */
export interface KeyspaceOptions extends CallOptions {
  /** The keyspace to use. Default: the `keyspace` option of `connect`. */
  readonly keyspace?: string | undefined
}

/**
 * The consistency level of a read.
 *
 * - `strict` (default): linearizable; served by shard leaders.
 * - `snapshot`: a consistent snapshot as of `at`, or of now. Serializable, but may lag by the clock
 *   skew. Served by any replica that is up to date for that time.
 * - `stale`: a consistent snapshot at a recent time that a nearby replica can serve. The cheapest
 *   level; it works without leaders.
 */
export type Consistency = 'strict' | 'snapshot' | 'stale'

/** Options of a read. */
export interface ReadOptions extends KeyspaceOptions {
  /**
   * Read as of this date, or this timestamp in microseconds. Fails with `SNAPSHOT_TOO_OLD` if it is
   * outside the keyspace's retention, and with `CLOCK_AHEAD` if it is further in the future than
   * the tolerated clock offset. Default: now.
   *
   * A `Date` has only millisecond precision, so use a timestamp to address one version exactly. A
   * number that is evidently in seconds or milliseconds is rejected.
   */
  readonly at?: number | DateInput | undefined
  /** The consistency level. Default: `strict`. */
  readonly consistency?: Consistency | undefined
  /**
   * For `stale` reads only: the maximum age of the data in milliseconds, by the serving node's
   * clock. Default: 10,000.
   */
  readonly maxStalenessMs?: DurationInput | undefined
  /**
   * The minimum timestamp of a `snapshot` or `stale` read, in microseconds. Pass a timestamp that
   * another client read or wrote to observe at least that state. Default: the timestamp of this
   * client's last write, which the read always includes.
   */
  readonly floor?: number | undefined
}

/** Names the author of a call's writes. */
export interface ActorOption {
  /**
   * The author to record, at most 64 bytes. Default: the `actor` option of
   * `connect`.
   */
  readonly actor?: string | undefined
}

/** Options of a write. */
export interface WriteOptions extends KeyspaceOptions, ActorOption {}

/** Options of `increment`. */
export interface IncrementOptions extends WriteOptions {
  /**
   * Time to live in milliseconds if this increment creates the value. An existing value keeps its
   * expiry. Default: none.
   */
  readonly ttlMs?: DurationInput | undefined
}

/**
 * How to merge a field of a document that both sides changed.
 *
 * - `counter`: integers; both changes add up.
 * - `max`: the greater number or string.
 * - `lww`: the later write.
 * - `atomic`: equal values, or a conflict; for fields that must change together.
 * - `set`: arrays; both sides' additions and removals, distinct and sorted.
 * - `list`: arrays; both sides' insertions and deletions, with duplicates.
 * - `position`: arrays whose length no side has changed; the elements at each index are merged.
 * - `key:NAME`: arrays of objects that the member NAME identifies, in place of `id`.
 */
export type MergeRule =
  | 'counter'
  | 'max'
  | 'lww'
  | 'atomic'
  | 'set'
  | 'list'
  | 'position'
  | `key:${string}`

/**
 * Merge rules by JSON Pointer, at most 32. In a pointer, `*` matches any member or element. The
 * first match applies, except that a pointer never hides a more specific one.
 */
export type MergeRules = Readonly<Record<string, MergeRule>>

/** Options of `put` and `delete`. */
export interface OverwriteOptions extends WriteOptions {
  /**
   * The `context` of the read or write that this write is based on. A version written since then is
   * a conflict, which `onConflict` resolves or rejects. Default: none, which overwrites
   * unconditionally.
   */
  readonly context?: Uint8Array | undefined
  /** The conflict policy for this write. Default: the keyspace's policy. */
  readonly onConflict?: Policy | undefined
}

/** Options of `put`. */
export interface PutOptions extends OverwriteOptions {
  /** Fail with `CONFLICT`, reason `EXISTS`, if the key has a value. Default: false. */
  readonly ifAbsent?: boolean | undefined
  /**
   * Time to live in milliseconds of cluster time; above 0. It counts from the write's timestamp.
   * Default: the value never expires.
   */
  readonly ttlMs?: DurationInput | undefined
  /**
   * Absolute expiry time: a date, or microseconds since 1970. A number that is evidently in
   * seconds or milliseconds is rejected. Cannot be combined with `ttlMs`. With a `context`, the
   * expiry that was read asks for no change of the stored one. Default: never.
   */
  readonly expiry?: number | DateInput | undefined
  /**
   * For a document: how to merge the fields that both sides changed. For an integer,
   * `{ '': 'counter' }` adds up both changes. For a list, `{ '': 'position' }` merges index by
   * index. Default: no rules.
   */
  readonly merge?: MergeRules | undefined
}

/** The connection's options, validated and with defaults applied. */
export interface ClientDefaults {
  readonly actor: string
  readonly timeoutMs: number
  readonly connectTimeoutMs: number
  /** The canonical name of the keyspace (keys.ts). */
  readonly keyspace: string
}

export function resolveConnectOptions(options: ConnectOptions): ClientDefaults {
  const actor = actorOf(options)
  const timeoutMs = checkTimeout(options.timeoutMs ?? TIMEOUT_MS_DEFAULT)
  const connectTimeoutMs = checkTimeout(options.connectTimeoutMs ?? timeoutMs, 'connectTimeoutMs')
  return { actor, timeoutMs, connectTimeoutMs, keyspace: keyspaceName(options.keyspace ?? '') }
}

/** The validated `actor` option; empty = none. */
export function actorOf(options: ActorOption): string {
  const actor: unknown = options.actor ?? ''
  if (typeof actor !== 'string')
    throw invalid(`the actor must be a string, not ${describeTyped(actor)}`)
  const problem = actor === '' ? undefined : actorProblem(actor)
  if (problem !== undefined) throw invalid(`the actor "${actor}" is not valid: ${problem}`)
  return actor
}

/** The `actor` field of a request, if the call has that option. */
export function actorField(options: ActorOption): { actor: string } | undefined {
  return options.actor === undefined ? undefined : { actor: actorOf(options) }
}

/** Throws `INVALID_ARGUMENT` unless positive and short enough for an operation id to outlive it. */
export function checkTimeout(timeout: DurationInput, name = 'timeoutMs'): number {
  const timeoutMs = millisecondsOf(name, timeout)
  if (!(timeoutMs > 0 && timeoutMs <= WRITE_TIMEOUT_MS_MAX)) {
    throw invalid(`${name} must be above 0 and at most ${WRITE_TIMEOUT_MS_MAX}, not ${timeoutMs}`)
  }
  return timeoutMs
}

/** Encodes a read time: 0 = now. Throws `INVALID_ARGUMENT` for anything but a time after 1970. */
export function readTime(at: ReadOptions['at']): number {
  if (at === undefined) return 0
  const micros = isDateInput(at) ? microsOf(at) : at
  if (Number.isSafeInteger(micros) && micros > 0) return checkUnit('at', micros)
  throw invalid(
    `at must be a Date or an instant after 1970, or a number of whole microseconds, not ${inspect(at)}`,
  )
}

const CONSISTENCIES = {
  strict: wire.Consistency.CONSISTENCY_STRICT,
  snapshot: wire.Consistency.CONSISTENCY_SNAPSHOT,
  stale: wire.Consistency.CONSISTENCY_STALE,
} as const satisfies Record<Consistency, wire.Consistency>

const STALENESS_MS_MAX = 2 ** 32 - 1

/**
 * Encodes the consistency fields of a read. `ownWrites` is the timestamp of the client's newest
 * write.
 */
export function encodeConsistency(
  { consistency = 'strict', maxStalenessMs: staleness = 0, floor = 0 }: ReadOptions,
  ownWrites: number,
): { consistency?: wire.Consistency; maxStalenessMs?: number; floor?: number } {
  if (!Object.hasOwn(CONSISTENCIES, consistency)) {
    const known = Object.keys(CONSISTENCIES).join(', ')
    throw invalid(`a consistency must be one of ${known}, not ${consistency as string}`)
  }
  const maxStalenessMs = millisecondsOf('maxStalenessMs', staleness)
  if (maxStalenessMs !== 0 && consistency !== 'stale') {
    throw invalid('maxStalenessMs is for stale reads only')
  }
  if (!(maxStalenessMs >= 0 && maxStalenessMs <= STALENESS_MS_MAX)) {
    throw invalid(`maxStalenessMs must be from 1 to ${STALENESS_MS_MAX}, not ${maxStalenessMs}`)
  }
  if (consistency === 'strict') return {}
  return {
    consistency: CONSISTENCIES[consistency],
    maxStalenessMs: Math.ceil(maxStalenessMs),
    floor: Math.max(checkUnit('floor', floor), ownWrites),
  }
}

/** Whether any replica may serve the read. */
export function anyReplicaOf({ consistency = 'strict' }: ReadOptions): boolean {
  return consistency !== 'strict'
}

/** Encodes a policy. Throws `INVALID_ARGUMENT` for an unknown one. */
export function encodePolicy(policy: Policy): wire.ConflictPolicy {
  if (!POLICIES.includes(policy)) {
    throw invalid(
      `a conflict policy must be one of ${POLICIES.join(', ')}, not ${policy as string}`,
    )
  }
  return WIRE_POLICIES[policy]
}

/** Undefined if the field is not set. */
export function decodePolicy(encoded: wire.ConflictPolicy | null | undefined): Policy | undefined {
  return POLICIES.find((policy) => WIRE_POLICIES[policy] === encoded)
}

/** Validates a timestamp, dot or count for a uint64 field. */
export function checkUnsigned(what: string, value: number): number {
  if (Number.isSafeInteger(value) && value >= 0) return value
  throw invalid(`${what} must be an integer from 0 to ${Number.MAX_SAFE_INTEGER}, not ${value}`)
}

/** Validates a timestamp in microseconds. */
export function checkTimestamp(what: string, micros: number): number {
  return checkUnit(what, checkUnsigned(what, micros))
}

function checkUnit(what: string, micros: number): number {
  const problem = timeUnitProblem(what, micros)
  if (problem === undefined) return micros
  throw invalid(problem)
}

/** @throws RingKvError INVALID_ARGUMENT unless the option is a boolean or absent */
export function flagOf(name: string, value: unknown): boolean {
  if (value === undefined || typeof value === 'boolean') return value === true
  throw invalid(`${name} must be true or false, not ${describeValue(value)}`)
}

/** @throws `INVALID_ARGUMENT` for any other type, including a bigint and a numeric string. */
export function checkNumber(what: string, value: unknown): void {
  if (typeof value === 'number') return
  throw invalid(`${what} must be a number, not ${describeTyped(value)}`)
}
