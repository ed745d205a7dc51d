/**
 * The state shared by all SDK methods: the dispatcher and the connection's defaults. This is the
 * only place where callbacks become promises; the layers below use none.
 */
import { assert } from '../../base/assert.ts'
import { RingKvError } from '../../base/errors.ts'
import type { Key } from '../../base/ids.ts'
import type { CallInit, CallKind, Header } from '../dispatch/call.ts'
import type { Dispatcher } from '../dispatch/dispatcher.ts'
import { closedError, type OperationKey } from '../wire/errors.ts'
import { onAbort, reasonOf } from './abort.ts'
import type { AdminClient } from './admin/admin-client.ts'
import { failedCall } from './caller-stack.ts'
import { keyspaceOr } from './writes/operations.ts'
import {
  checkTimeout,
  encodeConsistency,
  type CallOptions,
  type ClientDefaults,
  type ReadOptions,
} from './options/options.ts'
import type { WireRequest, WireResponse } from '../dispatch/session.ts'

/** One request to send. */
export interface Invocation extends Pick<CallInit, 'isPinned' | 'onSent' | 'copiesResponse'> {
  readonly kind: CallKind
  readonly request: WireRequest
  /** Only for a write or transaction. */
  readonly header?: Header
  readonly keyspace?: string
  /** The request is routed to the leader of this key's shard; absent = any node. */
  readonly key?: Key
  /** Address of the preferred node, used if it is reachable. */
  readonly node?: string | undefined
  /** True for a read that any replica of the key's shard may serve. */
  readonly anyReplica?: boolean
  /** All keys of a transaction. */
  readonly keys?: readonly OperationKey[]
  /** The header's id was sent in an earlier call. */
  readonly sentBefore?: boolean
  /** The request completes work that nodes have started, so it bypasses the request window. */
  readonly completes?: boolean
}

/** Opens connections to the Admin service, whose calls have this timeout. */
export type AdminDialer = (timeoutMs: number) => AdminSession

/** The connections of one operation to the Admin service. */
export type AdminSession = Pick<AdminClient, 'call' | 'close'>

const NO_KEY = '' as Key

export class ClientCore {
  readonly dispatcher: Dispatcher
  readonly defaults: ClientDefaults
  /** Until this monotonic time, transactions do not ask for reservations. */
  noReservationsUntilMs = -Infinity
  /** The `Transaction.updatedKey` of the interactive commits in flight. */
  readonly committing = new Set<string>()
  private readonly dialAdmin: AdminDialer | undefined

  constructor(dispatcher: Dispatcher, defaults: ClientDefaults, dialAdmin?: AdminDialer) {
    this.dialAdmin = dialAdmin
    this.dispatcher = dispatcher
    this.defaults = defaults
  }

  /** The monotonic deadline of a call that starts now. */
  deadline(options: CallOptions): number {
    return this.dispatcher.nowMs() + this.timeoutMs(options)
  }

  timeoutMs(options: CallOptions): number {
    return options.timeoutMs === undefined
      ? this.defaults.timeoutMs
      : checkTimeout(options.timeoutMs)
  }

  /** The canonical name of the keyspace that a call addresses. */
  keyspaceOf(options: { readonly keyspace?: string | undefined }): string {
    return keyspaceOr(options, this.defaults.keyspace)
  }

  /** A header with a new operation id, for a call that ends at `deadlineMs`. */
  newHeader(deadlineMs: number): Header {
    return this.dispatcher.newHeader(Math.max(1, deadlineMs - this.dispatcher.nowMs()))
  }

  /** Throws `WRONG_CLUSTER` if `what` belongs to another cluster than this client. */
  checkCluster(what: string, clusterId: string | undefined, advice = ''): void {
    const own = this.dispatcher.clusterId
    if (clusterId === undefined || own === undefined || clusterId === own) return
    throw new RingKvError(
      'WRONG_CLUSTER',
      `${what} belongs to cluster ${clusterId}, and this client is connected to ${own}${advice}`,
    )
  }

  /** The caller must close the result. */
  openAdmin(timeoutMs: number): AdminSession {
    if (this.dispatcher.isClosed) throw closedError()
    assert(this.dialAdmin !== undefined, 'this client has no connection to the Admin service')
    return this.dialAdmin(timeoutMs)
  }

  /** The consistency fields of a read request. They guarantee read-your-writes for this client. */
  consistency(options: ReadOptions): ReturnType<typeof encodeConsistency> {
    return encodeConsistency(options, this.dispatcher.newestWriteTimestamp)
  }

  /** Sends the request. `decode` runs synchronously, while the response is still valid. */
  invoke<Result>(
    invocation: Invocation,
    deadlineMs: number,
    signal: AbortSignal | undefined,
    decode: (response: WireResponse) => Result,
  ): Promise<Result> {
    // An abort does not undo an operation that was sent before. That operation goes through the
    // dispatcher, which reports its outcome as unknown.
    if (signal?.aborted === true && invocation.sentBefore !== true) {
      if (invocation.header !== undefined) {
        this.dispatcher.ids.acknowledge(invocation.header.id)
      }
      return Promise.reject(reasonOf(signal))
    }
    return new Promise<Result>((resolve, reject) => {
      const call = this.dispatcher.submit({
        kind: invocation.kind,
        request: invocation.request,
        header: invocation.header,
        keyspace: invocation.keyspace ?? '',
        key: invocation.key ?? NO_KEY,
        node: invocation.node,
        isPinned: invocation.isPinned,
        onSent: invocation.onSent,
        anyReplica: invocation.anyReplica ?? false,
        keys: invocation.keys,
        sentBefore: invocation.sentBefore ?? false,
        completes: invocation.completes,
        copiesResponse: invocation.copiesResponse,
        deadlineMs,
        done: (error, response) => {
          unsubscribe?.()
          if (error !== undefined)
            resolve(failedCall(signal?.aborted === true ? aborted(error, signal) : error))
          else resolveDecoded(response!, decode, resolve, reject)
        },
      })
      const abort = (): void => this.dispatcher.cancel(call, 'the call was aborted')
      const unsubscribe = signal && onAbort(signal, abort)
      if (signal?.aborted === true) abort()
    })
  }

  /**
   * Waits for `delayMs`. Rejects early with the signal's reason, or with `SHUTTING_DOWN` when the
   * client closes.
   */
  pause(delayMs: number, signal: AbortSignal | undefined): Promise<void> {
    const { dispatcher } = this
    if (signal?.aborted === true) return Promise.reject(reasonOf(signal))
    if (dispatcher.isClosed) return Promise.reject(closedError())
    return new Promise((resolve, reject) => {
      const end = (error?: Error): void => {
        timer.cancel()
        stopOnClose()
        stopOnAbort?.()
        if (error === undefined) resolve()
        else reject(error)
      }
      const timer = dispatcher.scheduler.after(delayMs, () => end())
      const stopOnClose = dispatcher.onClose(() => end(closedError()))
      const stopOnAbort = signal && onAbort(signal, () => end(reasonOf(signal)))
    })
  }
}

function resolveDecoded<Result>(
  response: WireResponse,
  decode: (response: WireResponse) => Result,
  resolve: (result: Result) => void,
  reject: (error: Error) => void,
): void {
  try {
    resolve(decode(response))
  } catch (error) {
    reject(error as Error)
  }
}

/**
 * An aborted call fails with its signal's reason, except that a write that may have taken effect
 * keeps its `OUTCOME_UNKNOWN`.
 */
function aborted(error: RingKvError, signal: AbortSignal): Error {
  if (error.code !== 'OUTCOME_UNKNOWN') return reasonOf(signal)
  error.cause = signal.reason
  return error
}
