/**
 * Decides which nodes may call each other. Every stream begins with the cluster's id, the caller's
 * id and the id of the node that it wants: two clusters that share an address by mistake must not
 * exchange a single message, and a node that took over another node's address must not answer in
 * its name. In a secure cluster only the certificate of a node opens these services at all.
 */
import { status, type sendUnaryData, type ServerUnaryCall } from '@grpc/grpc-js'
import type { NodeId } from '../../base/ids.ts'
import { textPrefix } from '../../base/text.ts'
import { isNodeCertificate, peerNameOf } from '../../security/subject.ts'
import type { NetLog } from '../grpc/net-log.ts'
import { REVOKED, type Revocations } from '../grpc/revocations.ts'
import type { Handlers } from '../grpc/services.ts'
import { verifiedPeerOf } from '../grpc/verified-peer.ts'

export interface Identity {
  readonly clusterId: string
  readonly node: NodeId
}

export interface Introduction {
  readonly clusterId: string
  /** The node that the caller wants; 0 = any. */
  readonly to: number
}

/** What is wrong with a caller, as the status to refuse the call with; undefined if nothing is. */
export function refuseStranger(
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
    // Not the caller's fault: the node that it wants has another address, or is down.
    return {
      code: status.UNAVAILABLE,
      details: `this is node ${own.node}, not node ${caller.to}`,
    }
  }
  return undefined
}

type Handler = (call: ServerUnaryCall<unknown, unknown>, callback?: sendUnaryData<unknown>) => void

/**
 * The same handlers, for callers with the certificate of a node. A connection that is gone has no
 * certificate any more, so what it had asked for is refused too.
 */
export function forNodesOnly<Service>(
  handlers: Handlers<Service>,
  log: NetLog,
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
      } else if (revocations.isLogDue()) {
        log({ kind: 'revoked-certificate', peer, serial: certificate!.serialNumber })
      }
      const refusal = {
        code: status.PERMISSION_DENIED,
        details: 'only nodes may ask for this: it needs a certificate of kvctl cert create-node',
        ...(isRevoked ? { code: status.FAILED_PRECONDITION, details: REVOKED } : {}),
      }
      if (callback !== undefined) callback(refusal)
      else {
        call.on('error', () => undefined)
        call.emit('error', refusal)
      }
    }
    return [name, guard]
  })
  return Object.fromEntries(guarded) as Handlers<Service>
}
