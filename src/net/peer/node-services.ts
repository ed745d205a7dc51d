/**
 * gRPC handlers for the node-to-node services, `Raft` and `Internal`, which delegate to
 * `NodeHandlers`. Every call except `Join` is verified to come from the same cluster before any of
 * its content is used.
 */
import {
  Metadata,
  status,
  type sendUnaryData,
  type Server,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
} from '@grpc/grpc-js'
import { messageOf } from '../../base/message-of.ts'
import { decodeMembersRequest } from './members-codec.ts'
import { RingKvError } from '../../base/errors.ts'
import { unknownRequest } from '../../base/version.ts'
import { nodeId, shardId, type NodeId } from '../../base/ids.ts'
import { asRingKvError, encodeError, statusOfError } from '../wire/error-codec.ts'
import { ForwardServer, type ForwardServerOptions } from './forward-server.ts'
import { decodeContacts, decodeJoin, encodeJoinResponse } from './join-codec.ts'
import { forNodesOnly, rejectMisdirected, type Introduction } from './peer-identity.ts'
import { decodeStatusReport, encodeStatusReportResponse, encodeReports } from './placement-codec.ts'
import {
  decodeCheckRequest,
  decodeDigestRequest,
  encodeDigestResponse,
  encodeReport,
} from './check-codec.ts'
import type { Revocations } from '../grpc/revocations.ts'
import type { wire } from '../wire/protobuf.ts'
import type { ListenCall } from './raft-streams.ts'
import { INTERNAL_SERVICE, RAFT_SERVICE, type Handlers } from '../grpc/services.ts'
import { decodeSnapshotRequest, sendSnapshot, type SnapshotServerCall } from './snapshot-stream.ts'
import { encodeSurvivor } from './survivor-codec.ts'
import type { NodeHandlers } from './transport.ts'
import { toWire } from './mirrored.ts'
import type { Clock } from '../../base/clock.ts'

export interface NodeServices {
  readonly options: ForwardServerOptions & { readonly clock: Clock }
  readonly handlers: NodeHandlers
  /** Whether callers must present a node certificate. */
  readonly secure: boolean
  /** Certificates that are rejected even though a trusted CA signed them. */
  readonly revocations: Revocations
  /** A peer has opened a stream for this node's Raft messages. */
  listening(peer: NodeId, call: ListenCall): void
}

/** Adds `Raft` and `Internal` to `server`. */
export function addNodeServices(server: Server, services: NodeServices): void {
  const admitted = <Service>(handlers: Handlers<Service>): Handlers<Service> =>
    services.secure ? forNodesOnly(handlers, services.options, services.revocations) : handlers
  server.addService(RAFT_SERVICE, admitted(raftHandlers(services)))
  server.addService(INTERNAL_SERVICE, admitted(internalHandlers(services)))
}

function raftHandlers(services: NodeServices): Handlers<typeof RAFT_SERVICE> {
  const { options, handlers } = services
  return {
    Listen: (call: ListenCall) => {
      const { clusterId, node, to } = call.request
      const rejection = rejectMisdirected(options, { clusterId, to }, call.getPeer(), options.log)
      if (rejection !== undefined) call.emit('error', rejection)
      else services.listening(nodeId(node), call)
    },
    FetchSnapshot: (call: SnapshotServerCall) => {
      const rejection = rejectMisdirected(options, call.request, call.getPeer(), options.log)
      call.on('error', () => undefined)
      if (rejection !== undefined) {
        call.emit('error', rejection)
        return
      }
      handlers
        .snapshot(decodeSnapshotRequest(call.request))
        .then((source) => sendSnapshot(call, source))
        .catch((error: unknown) => {
          const details = messageOf(error)
          const coded = error instanceof RingKvError ? statusOfError(encodeError(error)) : undefined
          call.emit('error', coded ?? { code: status.UNAVAILABLE, details })
        })
    },
  }
}

type Unary<Request, Response> = ServerUnaryCall<Request, Response>

/** Handles an exception in a handler's promise, which nothing else would catch. */
function failed({ log }: ForwardServerOptions, where: string, callback: sendUnaryData<never>) {
  return (error: unknown): void => {
    log({ kind: 'handler-failed', where, error })
    callback(statusOfError(encodeError(asRingKvError(error))))
  }
}

function internalHandlers(services: NodeServices): Handlers<typeof INTERNAL_SERVICE> {
  const { options, handlers } = services
  const rejectionOf = (call: { getPeer(): string; readonly request: Introduction }) =>
    rejectMisdirected(options, call.request, call.getPeer(), options.log) ?? null
  /** A handler that responds at once, unless the call is meant for another node or cluster. */
  const checked =
    <Request extends Introduction, Response>(respond: (request: Request) => Response) =>
    (call: { getPeer(): string; readonly request: Request }, callback: sendUnaryData<Response>) => {
      const rejection = rejectionOf(call)
      if (rejection === null) callback(null, respond(call.request))
      else callback(rejection)
    }
  return {
    Forward: (call: ServerDuplexStream<Buffer, Buffer>) => {
      new ForwardServer(call, options, handlers)
    },
    WatchMap: (call: ServerWritableStream<wire.WatchMapRequest, wire.MapUpdate.$Properties>) => {
      const rejection = rejectionOf(call)
      call.on('error', () => undefined)
      if (rejection === null) watchMap(call, handlers)
      else call.emit('error', rejection)
    },
    Heartbeat: (
      call: Unary<wire.HeartbeatRequest, wire.HeartbeatResponse>,
      callback: sendUnaryData<wire.HeartbeatResponse.$Properties>,
    ) => {
      const rejection = rejectionOf(call)
      if (rejection === null) {
        const response = handlers.statusReport(decodeStatusReport(call.request))
        callback(null, encodeStatusReportResponse(response))
      } else callback(rejection)
    },
    ProposePlacement: (
      call: Unary<wire.PlacementRequest, wire.PlacementResponse>,
      callback: sendUnaryData<wire.PlacementResponse.$Properties>,
    ) => {
      const rejection = rejectionOf(call)
      if (rejection !== null) {
        callback(rejection)
        return
      }
      handlers
        .proposePlacement(call.request.command)
        .then(
          (response) => callback(null, response),
          (error: unknown) => {
            const details = messageOf(error)
            callback({ code: status.UNAVAILABLE, details })
          },
        )
        .catch(failed(options, 'ProposePlacement', callback))
    },
    Reports: checked(() => encodeReports(handlers.reports())),
    Work: checked(() => handlers.work()),
    ChangeMembers: (
      call: Unary<wire.ChangeMembersRequest, wire.ChangeMembersResponse>,
      callback: sendUnaryData<wire.ChangeMembersResponse.$Properties>,
    ) => {
      const rejection = rejectionOf(call)
      const request = rejection === null ? decodeMembersRequest(call.request) : undefined
      if (request !== undefined) callback(null, { ...handlers.changeMembers(request) })
      else callback(rejection ?? { code: status.UNIMPLEMENTED, details: unknownRequest('a step') })
    },
    // No cluster check: a joining node may not know the cluster id yet.
    Join: (
      call: Unary<wire.JoinRequest, wire.JoinResponse>,
      callback: sendUnaryData<wire.JoinResponse.$Properties>,
    ) => {
      handlers
        .join(decodeJoin(call.request))
        .then((response) => callback(null, encodeJoinResponse(response)))
        .catch(failed(options, 'Join', callback))
    },
    Meet: (
      call: Unary<wire.MeetRequest, wire.MeetResponse>,
      callback: sendUnaryData<wire.MeetResponse.$Properties>,
    ) => {
      const { clusterId, contacts } = call.request
      const sender = { clusterId, to: 0 }
      const rejection = rejectMisdirected(options, sender, call.getPeer(), options.log)
      if (rejection === undefined) {
        const known = handlers.exchangeContacts(decodeContacts(contacts))
        callback(null, { contacts: toWire(known) })
      } else callback(rejection)
    },
    DigestRange: checked((request: wire.DigestRequest) =>
      encodeDigestResponse(handlers.digest(decodeDigestRequest(request))),
    ),
    CheckReplicas: checked((request: wire.CheckReplicasRequest) =>
      encodeReport(handlers.checkReplicas(decodeCheckRequest(request))),
    ),
    Survivor: checked(({ shard }: wire.SurvivorRequest) =>
      encodeSurvivor(handlers.survivor(shardId(shard))),
    ),
    Inspect: (
      call: Unary<wire.InspectRequest, wire.InspectResponse>,
      callback: sendUnaryData<wire.InspectResponse.$Properties>,
    ) => {
      const rejection = rejectionOf(call)
      if (rejection === null) {
        handlers
          .inspect(call.request)
          .then((result) => callback(null, result))
          .catch(failed(options, 'Inspect', callback))
      } else callback(rejection)
    },
  }
}

/**
 * Maximum number of map updates queued for a slow watcher. Beyond it the stream ends, and the
 * watcher resumes from the last update that it received.
 */
const MAP_UPDATES_QUEUED_MAX = 10_000

function watchMap(
  call: ServerWritableStream<wire.WatchMapRequest, wire.MapUpdate.$Properties>,
  handlers: NodeHandlers,
): void {
  const cancelled = new AbortController()
  call.on('cancelled', () => cancelled.abort())
  call.on('close', () => cancelled.abort())
  call.sendMetadata(new Metadata())
  handlers.watchMap(
    call.request.since,
    (update) => {
      if (cancelled.signal.aborted) return
      if (call.writableLength >= MAP_UPDATES_QUEUED_MAX) {
        cancelled.abort()
        call.emit('error', { code: status.RESOURCE_EXHAUSTED, details: 'the watcher is too slow' })
        return
      }
      call.write(toWire(update))
    },
    cancelled.signal,
  )
}
