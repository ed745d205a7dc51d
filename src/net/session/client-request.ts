/**
 * The scope of one client request: it turns an exception into a log entry and an error response.
 */
import { RingKvError } from '../../base/errors.ts'
import type { OperationId } from '../../base/ids.ts'
import type { RequestScope } from '../../base/request-scope.ts'
import type { NetLog } from '../grpc/net-log.ts'
import { asRingKvError, encodeError } from '../wire/error-codec.ts'
import type { wire } from '../wire/protobuf.ts'

/** The session or call on which a request arrived. */
export interface RequestOwner {
  /** Sends the error, unless the request already has a response. */
  requestFailed(request: ClientRequest, error: wire.Error.$Properties): void
}

export class ClientRequest implements RequestScope {
  readonly id: number
  readonly body: wire.Request['body']
  /** Encoded size in bytes, as charged to its session; 0 on other calls. */
  readonly size: number
  private readonly owner: RequestOwner
  private readonly log: NetLog
  private cleanUp: (() => void) | undefined = undefined
  private mayBeLogged = false
  private operation: OperationId | undefined = undefined

  constructor(owner: RequestOwner, log: NetLog, { id, body }: wire.Request, size = 0) {
    this.owner = owner
    this.log = log
    this.id = id
    this.body = body
    this.size = size
  }

  commandSent(id: OperationId | undefined): void {
    this.mayBeLogged = true
    // Each put of a batch has its own id, so none of them identifies the request.
    if (this.body !== 'batchPut') this.operation ??= id
  }

  onFailure(cleanUp: () => void): void {
    this.cleanUp = cleanUp
  }

  failed(error: unknown): void {
    this.cleanUp?.()
    this.log({ kind: 'handler-failed', where: `request ${this.body ?? ''}`, error })
    this.owner.requestFailed(this, this.errorFor(error))
  }

  /** The error to return to the client for an exception. */
  errorFor(error: unknown): wire.Error.$Properties {
    return this.mayBeLogged ? this.unknownOutcome() : encodeError(asRingKvError(error))
  }

  /** The response to send. `INTERNAL` would hide that a write may have been applied. */
  checked(response: wire.Response.$Properties): wire.Response.$Properties {
    return this.mayBeLogged && response.error?.name === 'INTERNAL'
      ? { error: this.unknownOutcome() }
      : response
  }

  private unknownOutcome(): wire.Error.$Properties {
    const message =
      "the server failed on this request, which may have been applied; see the node's log"
    return encodeError(new RingKvError('OUTCOME_UNKNOWN', message, { operation: this.operation }))
  }
}
