/**
 * What a client's gRPC request passes before it is decoded: its caller is authenticated, its
 * elements are counted, and it waits for their memory. Permissions depend on its content, so the
 * handlers check them afterward.
 */
import type { ServerInterceptor } from '@grpc/grpc-js'
import type { RingKvError } from '../../../base/errors.ts'
import { credentialsOf, type Call, type Identity } from '../../../net/grpc/caller.ts'
import { REQUEST_BYTES_MAX } from '../../../net/grpc/channel.ts'
import type { CallCheck, EncodedCall } from '../../../net/grpc/checked-service.ts'
import { limitDecompression } from '../../../net/grpc/grpc-internals.ts'
import { verifiedPeerOf } from '../../../net/grpc/verified-peer.ts'
import { ADMIN_CALLS, type AdminMethod } from '../../../net/wire/admin-calls.ts'
import { encodeError, statusOfError } from '../../../net/wire/error-codec.ts'
import { ANONYMOUS_REQUEST_BYTES_MAX, countElements } from '../../../net/wire/request-bounds.ts'
import { tooLarge } from '../../../net/wire/request-check.ts'
import { isNodeCertificate } from '../../../security/subject.ts'
import type { ClusterView } from '../../../placement/map/cluster-view.ts'
import type { AccessControl } from '../../gateway/access/access-control.ts'
import type { Intake } from '../intake/intake.ts'
import { METHODS } from './kv-service.ts'

/** Enough for most requests, so that a client whose token has expired is told just that. */
const ANONYMOUS_DECOMPRESSED_BYTES_MAX = 2 << 20

export class RequestChecks {
  private readonly access: AccessControl
  private readonly cluster: { readonly view: ClusterView }
  private readonly intake: Intake

  constructor(access: AccessControl, cluster: { readonly view: ClusterView }, intake: Intake) {
    this.access = access
    this.cluster = cluster
    this.intake = intake
  }

  readonly kv: CallCheck = (call, { name, requestType }, done) => {
    const { request } = call
    // A session checks each of its requests.
    if (request === undefined) {
      done()
      return
    }
    const [body] = METHODS[name as keyof typeof METHODS]
    const counted = this.authenticate(call, 'kv.', body) ?? this.count(requestType, request)
    this.awaitRoom(call, counted, (problem) => {
      if (problem !== undefined) {
        this.intake.bytes.received += request.length
        this.intake.rejected(body, problem.code)
      }
      done(problem && statusOfError(encodeError(problem)))
    })
  }

  /** An admin call has no ticket, so it holds its elements itself. */
  readonly admin: CallCheck = (call, { name, requestType }, done) => {
    const counted =
      ADMIN_CALLS[name as AdminMethod].permission === 'none'
        ? this.count(requestType, call.request!, ANONYMOUS_REQUEST_BYTES_MAX)
        : (this.authenticate(call, '', name) ?? this.count(requestType, call.request!))
    this.awaitRoom(call, counted, (problem) => {
      if (problem === undefined && !call.cancelled) {
        const { decoding } = this.intake
        decoding.hold(call, counted as number)
        // gRPC also emits `cancelled` after the last byte has been sent.
        call.on('cancelled', () => decoding.release(call))
      }
      done(problem && statusOfError(encodeError(problem)))
    })
  }

  /** Why the caller is not a user, which is reported as a denial; undefined if it is one. */
  callerProblem(
    identity: Identity | undefined,
    describe: () => { readonly address: string; readonly action: string },
  ): RingKvError | undefined {
    const problem = this.access.authenticationProblem(identity)
    if (problem === undefined) return undefined
    const { code, message: reason } = problem
    this.access.denials.notify({ ...describe(), user: identity?.user ?? '', code, reason })
    return problem
  }

  /** The elements of a request, or why it must not be decoded. */
  count(type: string, bytes: Uint8Array, bytesMax = REQUEST_BYTES_MAX): number | RingKvError {
    if (bytes.length > bytesMax) return tooLarge(bytes.length, bytesMax)
    // A request that arrives before the cluster's settings waits for them in the gateway.
    const { shards, settings } = this.cluster.view
    return countElements(type, bytes, shards.size > 0 ? settings.transactionOperations : Infinity)
  }

  /** Leaves the number of elements on the call, for its ticket. */
  private awaitRoom(
    call: EncodedCall & { elements?: number },
    elements: number | RingKvError,
    done: (problem?: RingKvError) => void,
  ): void {
    const { decoding, options } = this.intake
    if (typeof elements !== 'number') {
      done(elements)
      return
    }
    if (elements > 0) call.elements = elements
    if (decoding.hasRoom(elements)) {
      done()
      return
    }
    const timeoutMs = Number(call.getDeadline()) - options.clock.wallMicros() / 1000
    decoding.wait({ size: call.request!.length, timeoutMs }, (refusal) => {
      if (!call.cancelled) done(refusal)
    })
  }

  /** Leaves the identity on the call, so that its handler need not verify a token again. */
  private authenticate(
    call: EncodedCall & Call,
    service: string,
    name: string,
  ): RingKvError | undefined {
    if (!this.access.isSecure) return undefined
    call.identity = this.access.identify(credentialsOf(call))
    return this.callerProblem(call.identity, () => ({
      address: call.getPeer(),
      action: service + name,
    }))
  }
}

/** The interceptor that lets only users and nodes send messages that decompress to much. */
export function decompressionCheck(accessOf: () => AccessControl): ServerInterceptor {
  return limitDecompression(ANONYMOUS_DECOMPRESSED_BYTES_MAX, (call) => {
    if (isNodeCertificate(verifiedPeerOf(call)?.certificate)) return true
    const access = accessOf()
    return access.authenticationProblem(access.identify(credentialsOf(call))) === undefined
  })
}
