/**
 * Authenticates node-to-node calls. Every stream starts with the cluster id, the caller's id and
 * the id of the intended node. Two clusters that share an address by mistake must not exchange any
 * message, and a node that took over another node's address must not respond in its name. In a
 * secure cluster these services also require a node certificate (mTLS).
 */
import {
  status,
  type sendUnaryData,
  type Server,
  type ServerUnaryCall,
  type ServiceDefinition,
  type StatusObject,
} from '@grpc/grpc-js'
import type { NodeId } from '../../base/ids.ts'
import { textPrefix } from '../../base/text.ts'
import { isNodeCertificate, peerNameOf } from '../../security/subject.ts'
import { addCheckedService, type EncodedCall } from '../grpc/checked-service.ts'
import type { NetLog } from '../grpc/net-log.ts'
import { REVOKED, type Revocations } from '../grpc/revocations.ts'
import type { Handlers } from '../grpc/services.ts'
import { verifiedPeerOf } from '../grpc/verified-peer.ts'
import { encodeError, statusOfError } from '../wire/error-codec.ts'
import { boundsProblem } from '../wire/request-bounds.ts'
import type { Clock } from '../../base/clock.ts'

export interface Identity {
  readonly clusterId: string
  readonly node: NodeId
}

export interface PeerChecks extends Identity {
  /** Whether the cluster uses mTLS. If so, only callers with a node certificate are served. */
  readonly secure: boolean
  readonly revocations: Revocations
  readonly clock: Clock
  readonly log: NetLog
}

type Rejection = Pick<StatusObject, 'code' | 'details'>

interface Introduction {
  readonly clusterId: string
  /** Id of the intended node; 0 or missing = any. */
  readonly to?: number
}

/**
 * Returns the status with which to reject a call meant for another cluster or node; undefined if
 * the call is accepted.
 */
export function rejectMisdirected(
  own: Identity,
  caller: Introduction,
  peer: string,
  log: NetLog,
): Rejection | undefined {
  if (caller.clusterId !== own.clusterId) {
    log({ kind: 'foreign-cluster', peer, clusterId: caller.clusterId })
    return {
      code: status.FAILED_PRECONDITION,
      details: `this node belongs to cluster ${own.clusterId}, not to ${textPrefix(caller.clusterId, 64)}`,
    }
  }
  if (caller.to && caller.to !== own.node) {
    // Not the caller's fault: the intended node has another address, or is down.
    return {
      code: status.UNAVAILABLE,
      details: `this is node ${own.node}, not node ${caller.to}`,
    }
  }
  return undefined
}

type Call = ServerUnaryCall<Introduction | undefined, unknown>
type Handler = (call: Call, callback?: sendUnaryData<unknown>) => void

/** Runs a handler only for a node of this cluster, and for a call that is meant for this node. */
export function addPeerService<Service extends ServiceDefinition>(
  server: Server,
  service: Service,
  handlers: Handlers<Service>,
  checks: PeerChecks,
): void {
  const guarded = Object.entries(handlers).map(([name, handler]) => {
    const guard: Handler = (call, callback) => {
      // A joining node may not know the cluster id yet. A request stream has it in its first frame.
      const caller = name === 'Join' ? undefined : call.request
      const rejection = caller && rejectMisdirected(checks, caller, call.getPeer(), checks.log)
      if (rejection === undefined) (handler as Handler)(call, callback)
      else if (callback === undefined) call.emit('error', rejection)
      else callback(rejection)
    }
    return [name, guard] as const
  })
  addCheckedService(server, service, Object.fromEntries(guarded), (call, { requestType }, done) => {
    const rejection = checks.secure ? rejectNonNode(call, checks) : undefined
    const problem = rejection ? undefined : call.request && boundsProblem(requestType, call.request)
    done(rejection ?? (problem && statusOfError(encodeError(problem))))
  })
}

/** A closed connection no longer has a certificate, so its pending calls are rejected too. */
function rejectNonNode(
  call: EncodedCall,
  { revocations, log, clock }: PeerChecks,
): Rejection | undefined {
  const { certificate, id } = verifiedPeerOf(call) ?? {}
  const peer = call.getPeer()
  if (revocations.covers(id)) {
    if (revocations.isLogDue(clock.monotonicMs()))
      log({ kind: 'revoked-certificate', peer, serial: certificate!.serialNumber })
    return { code: status.FAILED_PRECONDITION, details: REVOKED }
  }
  if (isNodeCertificate(certificate)) return undefined
  log({ kind: 'not-a-node', peer, name: peerNameOf(certificate) ?? '' })
  const details =
    'only nodes may call this method: it requires a certificate from kvctl cert create-node'
  return { code: status.PERMISSION_DENIED, details }
}
