/**
 * The state of one request across all its attempts. The object itself receives the response, so a
 * request allocates no closure inside the client besides the caller's callback.
 */
import type { Timer } from '../../base/clock.ts'
import type { RingKvError } from '../../base/errors.ts'
import type { Key } from '../../base/ids.ts'
import type { SentId } from '../../base/operation-ids.ts'
import type { OperationKey } from '../wire/errors.ts'
import type { Receiver, WireRequest, WireResponse } from './session.ts'
import type { SessionSlot } from './session-pool.ts'

/**
 * The retry policy for a request that may or may not have arrived:
 * - `read`: resend it.
 * - `once`: never resend it, because its meaning would change; fail with the error.
 * - `write`: resend it under the same id, marked as resent; the shard deduplicates it.
 * - `transaction`: do not resend it, because another gateway may already have prepared it, and one
 *   id must have only one participant list. Fail with `OUTCOME_UNKNOWN` immediately, and let the
 *   caller resolve the id.
 */
export type CallKind = 'read' | 'once' | 'write' | 'transaction'

/** Exactly one argument is defined. Byte strings in the response are views of its frame. */
export type Done = (error: RingKvError | undefined, response: WireResponse | undefined) => void

/** A write's header as it is sent. The dispatcher updates the variable fields at every send. */
export interface Header {
  readonly id: SentId
  lowWater: number
  resent: boolean
  /** If set, the write fails unless its keyspace has this id. */
  keyspaceId?: number
}

/** Callbacks from a call to its dispatcher. `attempt` identifies the session. */
export interface CallOwner {
  onResponse(call: Call, response: WireResponse, attempt: Attempt): void
  onBroken(call: Call, attempt: Attempt): void
}

/** A call's attempt on one session. */
export interface Attempt extends Receiver {
  /** The session on which the call waits for its response. */
  slot: SessionSlot | undefined
}

/**
 * A hedged attempt of a call whose first session has become unresponsive. The first attempt may
 * still get a response.
 */
export class HedgedAttempt implements Attempt {
  slot: SessionSlot | undefined = undefined
  private readonly call: Call
  private readonly owner: CallOwner

  constructor(call: Call, owner: CallOwner) {
    this.call = call
    this.owner = owner
  }

  onResponse(response: WireResponse): void {
    this.owner.onResponse(this.call, response, this)
  }

  onBroken(): void {
    this.owner.onBroken(this.call, this)
  }
}

export class Call implements Attempt {
  readonly kind: CallKind
  readonly request: WireRequest
  /** Only for a write or transaction. */
  readonly header: Header | undefined
  /** The request is routed to the leader of this key's shard. Empty key = any node. */
  readonly keyspace: string
  readonly key: Key
  /** Address of the preferred node, used if it is reachable. */
  readonly node: string | undefined
  /** Only `node` may get the request, even while it is suspect. It ends with that session. */
  readonly isPinned: boolean | undefined
  /** Called with the node's address after each send. */
  readonly onSent: ((address: string) => void) | undefined
  /** Any replica of the key's shard may serve the request. */
  readonly anyReplica: boolean
  /** Deadline on the monotonic clock. */
  readonly deadlineMs: number
  readonly done: Done
  /** `done` keeps no view of the response. */
  readonly copiesResponse: boolean
  /** For `OUTCOME_UNKNOWN` of a transaction; a single-key write's keys are keyspace and key. */
  readonly keys: readonly OperationKey[] | undefined

  finished = false
  /** Number of times the call was passed to a session. */
  sends = 0
  /** An earlier send may have reached a shard, and its outcome is unknown. */
  uncertain: boolean
  /** Number of attempts that ended without a final response. */
  failures = 0
  lastError: RingKvError | undefined = undefined
  /** The timeout of the first attempt that was rejected, in milliseconds. */
  firstTimeoutMs = 0
  /** Backoff timer for the next attempt. */
  retryTimer: Timer | undefined = undefined
  /** The long poll of a watch or a list wait, which waits at the node without adding load. */
  readonly isLongPoll: boolean
  /** Whether the first send is subject to the node's request window. */
  readonly mayBeQueued: boolean
  /** The call is queued in the client because its node's request window is full. */
  isQueued = false
  /** The session of the call's first attempt. */
  slot: SessionSlot | undefined = undefined
  /**
   * The latest attempt. A rejection or a broken session counts only if it comes from this attempt.
   */
  attempt: Attempt = this
  /** Neighbors in the dispatcher's list of open calls. */
  previous: Call | undefined = undefined
  next: Call | undefined = undefined

  private readonly owner: CallOwner

  constructor(owner: CallOwner, init: CallInit) {
    this.owner = owner
    this.kind = init.kind
    this.request = init.request
    this.header = init.header
    this.keyspace = init.keyspace
    this.key = init.key
    this.node = init.node
    this.isPinned = init.isPinned
    this.onSent = init.onSent
    this.anyReplica = init.anyReplica
    this.deadlineMs = init.deadlineMs
    this.done = init.done
    this.copiesResponse = init.copiesResponse === true
    this.keys = init.keys
    this.uncertain = init.sentBefore
    this.isLongPoll = init.request.watch !== undefined || init.request.listWait !== undefined
    this.mayBeQueued =
      !init.sentBefore && init.completes !== true && init.kind !== 'once' && !this.isLongPoll
  }

  onResponse(response: WireResponse): void {
    this.owner.onResponse(this, response, this)
  }

  onBroken(): void {
    this.owner.onBroken(this, this)
  }
}

export interface CallInit extends Pick<
  Call,
  | 'kind'
  | 'request'
  | 'header'
  | 'keyspace'
  | 'key'
  | 'node'
  | 'anyReplica'
  | 'deadlineMs'
  | 'done'
  | 'keys'
> {
  /** The header's id was sent in an earlier call. */
  readonly sentBefore: boolean
  /**
   * The request completes work that nodes have started, which would be wasted if it were queued.
   */
  readonly completes?: boolean | undefined
  readonly copiesResponse?: boolean | undefined
  readonly isPinned?: Call['isPinned']
  readonly onSent?: Call['onSent']
}
