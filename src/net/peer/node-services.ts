/** gRPC handlers for the node-to-node services, which delegate to `NodeHandlers`. */
import { basename } from 'node:path/posix'
import {
  Metadata,
  status,
  type handleUnaryCall,
  type Server,
  type ServerDuplexStream,
  type ServerWritableStream,
} from '@grpc/grpc-js'
import { messageOf } from '../../base/message-of.ts'
import { RingKvError } from '../../base/errors.ts'
import { OLDEST_SERVED } from '../../base/release.ts'
import { asRingKvError, encodeError, statusOfError } from '../wire/error-codec.ts'
import { ForwardServer, type ForwardServerOptions } from './forward-server.ts'
import { decodeContacts, decodeJoin, encodeJoinResponse } from './join-codec.ts'
import { addPeerService, type PeerChecks } from './peer-identity.ts'
import { PEER_RPCS, type PeerRpc } from './peer-calls.ts'
import type { wire } from '../wire/protobuf.ts'
import type { ExchangeCall, ListenCall, RaftLinks } from './raft-links.ts'
import { INTERNAL_SERVICE, RAFT_SERVICE, type Handlers } from '../grpc/services.ts'
import { decodeSnapshotRequest, sendSnapshot, type SnapshotServerCall } from './snapshot-stream.ts'
import type { NodeHandlers, PeerCall } from './transport.ts'
import { toWire } from './mirrored.ts'

type WatchMapCall = ServerWritableStream<wire.WatchMapRequest, wire.MapUpdate.$Properties>
type Respond<Request> = (request: Request) => object | Promise<object>

/** Adds `Raft` and `Internal` to `server`. */
export function addNodeServices(
  server: Server,
  options: ForwardServerOptions & PeerChecks,
  handlers: NodeHandlers,
  links: Pick<RaftLinks, 'listen' | 'exchange'>,
): void {
  const unary =
    <Request>(respond: Respond<Request>): handleUnaryCall<Request, object> =>
    (call, callback) => {
      new Promise<object>((resolve) => resolve(respond(call.request)))
        .then((response) => callback(null, response))
        .catch((error: unknown) => {
          options.log({ kind: 'handler-failed', where: call.getPath(), error })
          callback(statusOfError(encodeError(asRingKvError(error))))
        })
    }
  const calls = (Object.keys(PEER_RPCS) as PeerCall[]).map((name) => {
    const { method, request, response } = PEER_RPCS[name] as PeerRpc<PeerCall>
    const respond: Respond<object> = (message) =>
      Promise.resolve(handlers[name](request[1](message) as never)).then(response[0])
    return [basename(method.path), unary(respond)]
  })
  const raft: Handlers<typeof RAFT_SERVICE> = {
    Listen: (call: ListenCall) => links.listen(call),
    Exchange: (call: ExchangeCall) => links.exchange(call),
    FetchSnapshot: (call: SnapshotServerCall) => {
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
  const internal: Handlers<typeof INTERNAL_SERVICE> = {
    ...(Object.fromEntries(calls) as Handlers<typeof INTERNAL_SERVICE>),
    Forward: (call: ServerDuplexStream<Buffer, Buffer>) =>
      new ForwardServer(call, options, handlers),
    WatchMap: (call: WatchMapCall) => watchMap(call, handlers),
    Join: unary((request: wire.JoinRequest) =>
      handlers.join(decodeJoin(request)).then(encodeJoinResponse),
    ),
    Meet: unary(({ contacts }: wire.MeetRequest) => ({
      contacts: handlers.exchangeContacts(decodeContacts(contacts)),
    })),
  }
  addPeerService(server, RAFT_SERVICE, raft, options)
  addPeerService(server, INTERNAL_SERVICE, internal, options)
}

/**
 * Maximum number of map updates queued for a slow watcher. Beyond it the stream ends, and the
 * watcher resumes from the last update that it received.
 */
const MAP_UPDATES_QUEUED_MAX = 10_000

function watchMap(call: WatchMapCall, handlers: NodeHandlers): void {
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
      call.write({ ...toWire(update), oldestServed: OLDEST_SERVED })
    },
    cancelled.signal,
  )
}
