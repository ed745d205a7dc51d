/**
 * One request on its way, over all its tries. The object itself receives the answer, so a request
 * costs no closure inside the client; the caller's callback is the only one.
 */
import type { Timer } from '../../base/clock.ts'
import type { RingKvError } from '../../base/errors.ts'
import type { Key } from '../../base/ids.ts'
import type { SentId } from '../../base/operation-ids.ts'
import type { OperationKey } from '../wire/errors.ts'
import type { Receiver, WireRequest, WireResponse } from './session.ts'
import type { SessionSlot } from './session-pool.ts'

/**
 * What may be done when it is unclear whether a request arrived:
 * - `read`: send it again.
 * - `once`: never send it again, as it would mean something else: end with the error.
 * - `write`: send it again under its id, marked as sent before; the shard knows the id.
 * - `transaction`: do not send it again (another gateway may already have prepared it,
 *   docs/design/05-transactions.md "One id, one participant list"): end with `OUTCOME_UNKNOWN` at
 *   once, and let the caller resolve the id.
 */
export type CallKind = 'read' | 'once' | 'write' | 'transaction'

/** Exactly one argument is defined. The response is only valid during the call. */
export type Done = (error: RingKvError | undefined, response: WireResponse | undefined) => void

/** A write's header as it is sent; the dispatcher fills in the changing parts at every send. */
export interface Header {
  readonly id: SentId
  lowWater: number
  resent: boolean
}

/** What a call reports to its dispatcher. `way` says on which session. */
export interface CallOwner {
  answered(call: Call, response: WireResponse, way: Way): void
  broken(call: Call, way: Way): void
}

/** A call on one session. */
export interface Way extends Receiver {
  /** The session on which the call waits for its answer. */
  slot: SessionSlot | undefined
}

/** The second way of a call whose first session has fallen silent. The first may still answer. */
export class Detour implements Way {
  slot: SessionSlot | undefined = undefined
  private readonly call: Call
  private readonly owner: CallOwner

  constructor(call: Call, owner: CallOwner) {
    this.call = call
    this.owner = owner
  }

  answered(response: WireResponse): void {
    this.owner.answered(this.call, response, this)
  }

  broken(): void {
    this.owner.broken(this.call, this)
  }
}

export class Call implements Way {
  readonly kind: CallKind
  readonly request: WireRequest
  /** Only for a write or transaction. */
  readonly header: Header | undefined
  /** Where the request belongs: the leader of this key's shard. Empty key = any node. */
  readonly keyspace: string
  readonly key: Key
  /** Address of the node that it goes to, if that can be reached. */
  readonly node: string | undefined
  /** Any replica of the key's shard may answer. */
  readonly anyReplica: boolean
  /** On the monotonic clock. */
  readonly deadlineMs: number
  readonly done: Done
  /** For `OUTCOME_UNKNOWN` of a transaction; a single-key write's keys are keyspace and key. */
  readonly keys: readonly OperationKey[] | undefined

  finished = false
  /** How often it was handed to a session. */
  sends = 0
  /** An earlier send may have reached a shard, and no answer has said what became of it. */
  uncertain: boolean
  /** Tries that ended without a final answer. */
  failures = 0
  lastError: RingKvError | undefined = undefined
  /** Runs until the next try. */
  retryTimer: Timer | undefined = undefined
  /** A watch's long poll. It waits at the node without being work there. */
  readonly isLongPoll: boolean
  /** Whether its first send waits for room in its node's window. */
  readonly mayBeHeld: boolean
  /** It waits in the client because its node is too busy. */
  isHeld = false
  /** The session of the call's first way. */
  slot: SessionSlot | undefined = undefined
  /** The newest way. A refusal or a broken session counts only if it comes from this one. */
  way: Way = this
  /** Neighbours in the dispatcher's list of open calls. */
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
    this.anyReplica = init.anyReplica
    this.deadlineMs = init.deadlineMs
    this.done = init.done
    this.keys = init.keys
    this.uncertain = init.sentBefore
    this.isLongPoll = init.request.watch !== undefined
    this.mayBeHeld =
      !init.sentBefore && init.completes !== true && init.kind !== 'once' && !this.isLongPoll
  }

  answered(response: WireResponse): void {
    this.owner.answered(this, response, this)
  }

  broken(): void {
    this.owner.broken(this, this)
  }
}

export interface CallInit {
  readonly kind: CallKind
  readonly request: WireRequest
  readonly header: Header | undefined
  readonly keyspace: string
  readonly key: Key
  readonly node: string | undefined
  readonly anyReplica: boolean
  readonly deadlineMs: number
  readonly done: Done
  readonly keys: readonly OperationKey[] | undefined
  /** The header's id was sent in an earlier call. */
  readonly sentBefore: boolean
  /** It completes work that nodes have begun, which would be lost if it were held back. */
  readonly completes?: boolean | undefined
}
