/**
 * The interceptor around the Admin service's handlers. It authenticates and authorizes each call,
 * and records changes and denials in the audit log.
 */
import type { sendUnaryData, ServerUnaryCall } from '@grpc/grpc-js'
import { errorCodeOfWire, RingKvError, type ErrorCode } from '../../../base/errors.ts'
import { credentialsOf, type Identity } from '../../../net/grpc/caller.ts'
import { ADMIN_CALLS, type AdminMethod } from '../../../net/wire/admin-calls.ts'
import {
  asRingKvError,
  encodeError,
  ERROR_TRAILER,
  statusOfError,
} from '../../../net/wire/error-codec.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import { UndecodableRequest } from '../../../net/wire/request-check.ts'
import { checkAdminCall } from '../../gateway/access/admin-permissions.ts'
import type { Node } from '../../node/node.ts'
import { auditEntryOf, type Audit } from './audit.ts'
import { AuditSampler } from './audit-sampler.ts'
import { idOfInvitation } from './invitation-id.ts'

type Call = ServerUnaryCall<unknown, unknown>
type Callback = sendUnaryData<unknown>
export type Handler = (call: Call, callback: Callback) => void
type Failure = Parameters<Callback>[0]

interface Caller {
  readonly identity: Identity
  /** The caller's address, without its port. */
  readonly host: string
  readonly beginAudit: () => void
}

/** The caller of each request, for handlers that need it. */
const CALLERS = new WeakMap<object, Caller>()

/** The identity of the request's caller; undefined in an insecure cluster. */
export function callerOf(request: object): Identity | undefined {
  return CALLERS.get(request)?.identity
}

/** The request's source address, without the port; undefined in an insecure cluster. */
export function hostOf(request: object): string | undefined {
  return CALLERS.get(request)?.host
}

/**
 * Logs the start of a change whose caller was allowed only provisionally (admin-permissions.ts).
 * Until then, a failure of the call is a denial, and a success has changed nothing.
 * @throws RingKvError PERMISSION_DENIED if auditing is required and fails
 */
export function acceptChange(request: object): void {
  CALLERS.get(request)?.beginAudit()
}

export function guarded(
  node: Node,
  name: AdminMethod,
  handler: Handler,
  audit: Audit | undefined,
): Handler {
  const { access } = node.requests
  const mode = ADMIN_CALLS[name].audit
  const sampler = mode === 'sampled' ? new AuditSampler(node.environment.clock) : undefined
  return (call, callback) => {
    const identity = access.isSecure ? identityOf(call) : undefined
    const user = identity?.user ?? ''
    const reject = (problem: RingKvError): void => {
      const { name: kind, message } = problem
      callback({ ...statusOfError(encodeError(problem)), name: kind, message })
    }
    const deny = (code: ErrorCode, reason: string): void =>
      access.denials.notify({ user, address: call.getPeer(), action: name, code, reason })
    const verdict = access.isSecure ? authorize(node, name, identity, call.request) : 'allowed'
    if (verdict instanceof RingKvError) {
      deny(verdict.code, verdict.message)
      reject(verdict)
      return
    }
    let logOutcome: ReturnType<Audit['begin']> | undefined
    const isAudited = sampler?.isDue(user, call.request) ?? mode === 'always'
    const isDecoded = !(call.request instanceof UndecodableRequest)
    const beginAudit = (): void => {
      logOutcome ??= audit?.begin(auditEntryOf(call, user, audit))
    }
    if (identity !== undefined) attachCaller(call, identity, beginAudit)
    if (isAudited && isDecoded && verdict === 'allowed') {
      try {
        beginAudit()
        sampler?.markRecorded(user, call.request)
      } catch (error) {
        reject(asRingKvError(error))
        return
      }
    }
    handler(call, (failure, ...response) => {
      const code = codeOf(failure)
      if (logOutcome !== undefined) logOutcome(code)
      else if (verdict === 'provisional' && code !== 'ok') deny(code, failure?.details ?? code)
      if (isDecoded && name === 'Login') auditLogin(call, code)
      if (isDecoded && name === 'TakeInvitation') auditInvitation(call, code)
      callback(failure, ...response)
    })
  }

  /** The HTTP API and request-checks.ts have authenticated their callers already. */
  function identityOf(call: Call & { readonly identity?: Identity }): Identity | undefined {
    return call.identity ?? access.identify(credentialsOf(call))
  }

  /** Anyone can cause many failures of these two, so they are denials, which are rate-limited. */
  function auditLogin(call: Call, code: 'ok' | ErrorCode): void {
    const entry = { address: call.getPeer(), action: name }
    const { user } = call.request as wire.LoginRequest
    if (code === 'ok') audit?.write({ ...entry, subject: user, outcome: code })
    else if (code === 'OVERLOADED') {
      // Without the claimed name, the audit log aggregates them by address.
      access.denials.notify({ ...entry, user: '', code, reason: 'the login was rate-limited' })
    } else access.denials.notify({ ...entry, user, code, reason: 'the login failed' })
  }

  function auditInvitation(call: Call, code: 'ok' | ErrorCode): void {
    const entry = { address: call.getPeer(), action: name }
    const { secretHash } = call.request as wire.TakeInvitationRequest
    const target = { invitation: idOfInvitation(secretHash) }
    if (code === 'ok') audit?.write({ ...entry, subject: '', target, outcome: code })
    else access.denials.notify({ ...entry, user: '', code, reason: 'the join token is invalid' })
  }
}

function authorize(
  node: Node,
  name: AdminMethod,
  identity: Identity | undefined,
  request: unknown,
): RingKvError | ReturnType<typeof checkAdminCall> {
  const { cluster } = node
  const { access } = node.requests
  // The handler reports the decoding error.
  if (request instanceof UndecodableRequest) return 'allowed'
  if (ADMIN_CALLS[name].permission === 'none') return 'allowed'
  if (!access.isReady) {
    return new RingKvError('NO_QUORUM', 'this node is starting and has not loaded the users yet')
  }
  try {
    return checkAdminCall(name, access.authorizerFor(identity), request, cluster.view)
  } catch (error) {
    if (error instanceof RingKvError) return error
    throw error
  }
}

/**
 * Records the caller, and overwrites `by` so that the event history names the authenticated user
 * instead of a claimed one.
 */
function attachCaller(call: Call, identity: Identity, beginAudit: () => void): void {
  const request = call.request as object
  CALLERS.set(request, { identity, beginAudit, host: call.getPeer().replace(/:\d+$/, '') })
  if ('by' in request) request.by = identity.user
}

function codeOf(failure: Failure): 'ok' | ErrorCode {
  if (failure === null) return 'ok'
  const [encoded] = failure.metadata?.get(ERROR_TRAILER) ?? []
  if (encoded === undefined || typeof encoded === 'string') return 'INTERNAL'
  return errorCodeOfWire(wire.Error.decode(encoded).code)
}
