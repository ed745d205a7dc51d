/** Options of the client and its calls, with defaults and checks in one place. */
import { inspect, types } from 'node:util'
import { RingKvError } from '../../base/errors.ts'
import { wire } from '../../net/wire/protobuf.ts'
import { actorProblem } from '../../versions/actor.ts'
import { POLICIES, type Policy } from '../../versions/version.ts'
import { keyspaceName } from '../wire/keys.ts'
import type { LoginOptions } from './login-options.ts'
import type { ClientFiles } from './tls.ts'
import { WRITE_TIMEOUT_MS_MAX } from '../../base/operation-ids.ts'

const TIMEOUT_MS_DEFAULT = 10_000

/** Options of `RingKv.connect`. */
export interface ConnectOptions extends LoginOptions {
  /**
   * Name of this client: the author of the versions that it writes, and the actor of its offline
   * edits. At most 64 bytes. Default: none.
   */
  readonly actor?: string
  /** Milliseconds that a call may take when it does not say otherwise. Default 10 000. */
  readonly timeoutMs?: number
  /** Milliseconds that `connect` may take. Default `timeoutMs`. */
  readonly connectTimeoutMs?: number
  /** Keyspace of calls that name none. Default `default`. */
  readonly keyspace?: string
  /**
   * Files of a secure cluster: its CA, this user's certificate, and the key. With a password or a
   * token the CA is enough. They are read again before each connection, so that they can be
   * renewed. Default: none, for an insecure cluster.
   */
  readonly tls?: ClientFiles | undefined
  /**
   * The id of the cluster, as `kvctl status` shows it. Nodes of other clusters are never used.
   * Default: the cluster that most of the first addresses belong to.
   */
  readonly clusterId?: string | undefined
  /** Ends `connect`. */
  readonly signal?: AbortSignal
}

/** Options of `RingKv.connectAdmin`. */
export type AdminConnectOptions = Pick<
  ConnectOptions,
  keyof LoginOptions | 'tls' | 'clusterId' | 'timeoutMs'
>

/** Options of every call. */
export interface CallOptions {
  /** Milliseconds; default that of `connect`. */
  readonly timeoutMs?: number
  /**
   * Ends the call. A write already sent ends with `OUTCOME_UNKNOWN`, since it may have happened.
   */
  readonly signal?: AbortSignal
}

export interface KeyspaceOptions extends CallOptions {
  /** Default that of `connect`. */
  readonly keyspace?: string
}

/**
 * - `strict` (default): linearizable, by the leaders.
 * - `snapshot`: one consistent cut as of `at`, or of now; serializable, may trail by clock skew.
 *   Any replica that has everything up to that time answers.
 * - `stale`: one consistent cut as of a recent time, up to which a replica nearby has everything.
 *   Cheapest; works without leaders.
 */
export type Consistency = 'strict' | 'snapshot' | 'stale'

export interface ReadOptions extends KeyspaceOptions {
  /**
   * Read the past: as of this date, or version timestamp (microseconds). Below the time from which
   * history is kept: `SNAPSHOT_TOO_OLD`; more than the clocks' tolerance ahead: `CLOCK_AHEAD`.
   * Default: now, linearizable.
   *
   * Versions differ by microseconds, and a `Date` has milliseconds: only the timestamp names one of
   * them exactly.
   */
  readonly at?: number | Date
  /** How fresh the answer must be. Default `strict`. */
  readonly consistency?: Consistency
  /** How old a `stale` answer may be at most, by the asked node's clock. Default 10 000. */
  readonly maxStalenessMs?: number
  /**
   * A `snapshot` or `stale` answer is not older than this hybrid timestamp in microseconds. Give
   * the timestamp of what another client read or wrote. The answer always has this client's own
   * writes.
   */
  readonly floor?: number
}

/** Options of a write that overwrites. */
export interface OverwriteOptions extends KeyspaceOptions {
  /**
   * The context of the read that this write builds on. The write then conflicts (or merges) with
   * versions written since that read.
   */
  readonly context?: Uint8Array
  /** Counters of own edits made offline on top of `context`, rising; needs an `actor`. */
  readonly ownDots?: readonly number[]
  /** How to resolve a conflict; default: the keyspace's policy. */
  readonly onConflict?: Policy
}

export interface PutOptions extends OverwriteOptions {
  /** Refuse with `CONFLICT`, reason `EXISTS`, if the key has a value. */
  readonly ifAbsent?: boolean
  /** The value disappears after this many milliseconds of cluster time. Default: never. */
  readonly ttlMs?: number
  /** As `ttlMs`, but as absolute hybrid timestamp in microseconds. */
  readonly expiry?: number
}

/** The connection's options, complete and checked. */
export interface ClientDefaults {
  readonly actor: string
  readonly timeoutMs: number
  readonly connectTimeoutMs: number
  /** The keyspace's name in its one spelling (keys.ts). */
  readonly keyspace: string
}

export function resolveConnectOptions(options: ConnectOptions): ClientDefaults {
  const actor = options.actor ?? ''
  const problem = actor === '' ? undefined : actorProblem(actor)
  if (problem !== undefined) throw invalid(`the actor "${actor}" is not valid: ${problem}`)
  const timeoutMs = checkTimeout(options.timeoutMs ?? TIMEOUT_MS_DEFAULT)
  const connectTimeoutMs = checkTimeout(options.connectTimeoutMs ?? timeoutMs)
  return { actor, timeoutMs, connectTimeoutMs, keyspace: keyspaceName(options.keyspace ?? '') }
}

/** Throws `INVALID_ARGUMENT` unless positive and short enough for an operation id to outlive it. */
export function checkTimeout(timeoutMs: number): number {
  if (!(timeoutMs > 0 && timeoutMs <= WRITE_TIMEOUT_MS_MAX)) {
    throw invalid(`timeoutMs must be above 0 and at most ${WRITE_TIMEOUT_MS_MAX}, not ${timeoutMs}`)
  }
  return timeoutMs
}

/**
 * A read's time on the wire: 0 = now. Throws `INVALID_ARGUMENT` for anything but a time since 1970.
 */
export function readTime(at: ReadOptions['at']): number {
  if (at === undefined) return 0
  const micros = types.isDate(at) ? at.getTime() * 1000 : at
  if (Number.isSafeInteger(micros) && micros > 0) return micros
  throw invalid(
    `at must be a Date after 1970, or a number of whole microseconds, not ${inspect(at)}`,
  )
}

const WIRE_POLICIES = {
  auto: wire.ConflictPolicy.CONFLICT_POLICY_AUTO,
  lww: wire.ConflictPolicy.CONFLICT_POLICY_LWW,
  abort: wire.ConflictPolicy.CONFLICT_POLICY_ABORT,
  text: wire.ConflictPolicy.CONFLICT_POLICY_TEXT,
} as const satisfies Record<Policy, wire.ConflictPolicy>

const CONSISTENCIES = {
  strict: wire.Consistency.CONSISTENCY_STRICT,
  snapshot: wire.Consistency.CONSISTENCY_SNAPSHOT,
  stale: wire.Consistency.CONSISTENCY_STALE,
} as const satisfies Record<Consistency, wire.Consistency>

const STALENESS_MS_MAX = 2 ** 32 - 1

/**
 * The consistency of a read as its request says it. `ownWrites` is the timestamp of the client's
 * newest write.
 */
export function encodeConsistency(
  { consistency = 'strict', maxStalenessMs = 0, floor = 0 }: ReadOptions,
  ownWrites: number,
): { consistency?: wire.Consistency; maxStalenessMs?: number; floor?: number } {
  if (!Object.hasOwn(CONSISTENCIES, consistency)) {
    const known = Object.keys(CONSISTENCIES).join(', ')
    throw invalid(`a consistency must be one of ${known}, not ${consistency as string}`)
  }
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
    floor: Math.max(floor, ownWrites),
  }
}

/** Whether any replica may answer. */
export function anyReplicaOf({ consistency = 'strict' }: ReadOptions): boolean {
  return consistency !== 'strict'
}

/** A policy on the wire. Throws `INVALID_ARGUMENT` for an unknown one. */
export function encodePolicy(policy: Policy): wire.ConflictPolicy {
  if (!POLICIES.includes(policy)) {
    throw invalid(
      `a conflict policy must be one of ${POLICIES.join(', ')}, not ${policy as string}`,
    )
  }
  return WIRE_POLICIES[policy]
}

export function invalid(message: string): RingKvError {
  return new RingKvError('INVALID_ARGUMENT', message)
}

/** A time, a dot or a count, as the wire takes it. */
export function counted(what: string, value: number): number {
  if (Number.isSafeInteger(value) && value >= 0) return value
  throw invalid(`${what} must be an integer from 0 to ${Number.MAX_SAFE_INTEGER}, not ${value}`)
}
