/**
 * Authenticates node-to-node calls. Every stream starts with the cluster id, the caller's id and
 * the id of the intended node. Two clusters that share an address by mistake must not exchange any
 * message, and a node that took over another node's address must not respond in its name. In a
 * secure cluster these services also require a node certificate (mTLS).
 */
import { status, type sendUnaryData, type ServerUnaryCall } from '@grpc/grpc-js'
import type { NodeId } from '../../base/ids.ts'
import { textPrefix } from '../../base/text.ts'
import { isNodeCertificate, peerNameOf } from '../../security/subject.ts'
import type { NetLog } from '../grpc/net-log.ts'
import { REVOKED, type Revocations } from '../grpc/revocations.ts'
import type { Handlers } from '../grpc/services.ts'
import { verifiedPeerOf } from '../grpc/verified-peer.ts'
import type { Clock } from '../../base/clock.ts'

export interface Identity {
  readonly clusterId: string
  readonly node: NodeId
}

export interface Introduction {
  readonly clusterId: string
  /** Id of the intended node; 0 = any. */
  readonly to: number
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
): { readonly code: status; readonly details: string } | undefined {
  if (caller.clusterId !== own.clusterId) {
    log({ kind: 'foreign-cluster', peer, clusterId: caller.clusterId })
    return {
      code: status.FAILED_PRECONDITION,
      details: `this node belongs to cluster ${own.clusterId}, not to ${textPrefix(caller.clusterId, 64)}`,
    }
  }
  if (caller.to !== 0 && caller.to !== own.node) {
    // Not the caller's fault: the intended node has another address, or is down.
    return {
      code: status.UNAVAILABLE,
      details: `this is node ${own.node}, not node ${caller.to}`,
    }
  }
  return undefined
}

type Handler = (call: ServerUnaryCall<unknown, unknown>, callback?: sendUnaryData<unknown>) => void

/**
 * Restricts the handlers to callers with a node certificate. A closed connection no longer has a
 * certificate, so its pending calls are rejected too.
 */
export function forNodesOnly<Service>(
  handlers: Handlers<Service>,
  { log, clock }: { readonly log: NetLog; readonly clock: Clock },
  revocations: Revocations,
): Handlers<Service> {
  const guarded = Object.entries(handlers).map(([name, handler]) => {
    const guard: Handler = (call, callback) => {
      const { certificate, id } = verifiedPeerOf(call) ?? {}
      const isRevoked = revocations.covers(id)
      if (isNodeCertificate(certificate) && !isRevoked) {
        ;(handler as Handler)(call, callback)
        return
      }
      const peer = call.getPeer()
      if (!isRevoked) {
        log({ kind: 'not-a-node', peer, name: peerNameOf(certificate) ?? '' })
      } else if (revocations.isLogDue(clock.monotonicMs())) {
        log({ kind: 'revoked-certificate', peer, serial: certificate!.serialNumber })
      }
      const rejection = {
        code: status.PERMISSION_DENIED,
        details:
          'only nodes may call this method: it requires a certificate from kvctl cert create-node',
        ...(isRevoked ? { code: status.FAILED_PRECONDITION, details: REVOKED } : {}),
      }
      if (callback !== undefined) callback(rejection)
      else {
        call.on('error', () => undefined)
        call.emit('error', rejection)
      }
    }
    return [name, guard]
  })
  return Object.fromEntries(guarded) as Handlers<Service>
}
