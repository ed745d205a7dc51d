/**
 * The temporary server of a joining node. A member dials the advertised address before it registers
 * the node, and recognizes this server by its empty address book. Every other call gets
 * UNAVAILABLE, as if the port were still closed.
 */
import {
  Server,
  status,
  type sendUnaryData,
  type ServiceDefinition,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js'
import type { EventEmitter } from 'node:events'
import { withoutDecoding } from '../grpc/checked-service.ts'
import { ADMIN_SERVICE, INTERNAL_SERVICE, KV_SERVICE, RAFT_SERVICE } from '../grpc/services.ts'
import type { wire } from '../wire/protobuf.ts'

const NOT_JOINED = { code: status.UNAVAILABLE, details: 'this node has not joined a cluster yet' }
/** The largest request is the member's probe, which has no content. */
const MESSAGE_BYTES_MAX = 1 << 20

/** The caller binds the server, and shuts it down before the node's own server starts. */
export function joinListener(): Server {
  const server = new Server({ 'grpc.max_receive_message_length': MESSAGE_BYTES_MAX })
  for (const service of [KV_SERVICE, ADMIN_SERVICE, RAFT_SERVICE]) {
    server.addService(withoutDecoding(service), unavailable(service))
  }
  server.addService(withoutDecoding(INTERNAL_SERVICE), {
    ...unavailable(INTERNAL_SERVICE),
    Meet: (_call: unknown, respond: sendUnaryData<wire.MeetResponse.$Properties>) => {
      respond(null, {})
    },
  })
  return server
}

function unavailable(service: ServiceDefinition): UntypedServiceImplementation {
  const reject = (call: EventEmitter, respond?: sendUnaryData<unknown>): void => {
    if (respond === undefined) call.emit('error', NOT_JOINED)
    else respond(NOT_JOINED)
  }
  return Object.fromEntries(Object.keys(service).map((method) => [method, reject]))
}
