/**
 * The gRPC services of proto/ as grpc-js needs them, built from the generated method tables.
 * Streams that carry frames pass bytes through untouched: the owner of the stream encodes each
 * frame once and decodes it by its own rules.
 */
import type { MethodDefinition, UntypedServiceImplementation } from '@grpc/grpc-js'
import { contiguous } from '../../base/gather-list.ts'
import { Admin, Internal, Kv, Raft } from '../../gen/methods.js'
import { REQUEST_BYTES_MAX } from './channel.ts'
import type { Frame } from './frame-builder.ts'
import { encodeMessage, type MessageType, type WireReader } from '../wire/protobuf.ts'
import { decodeChecked } from '../wire/request-check.ts'

/** A method whose messages are typed on both sides. */
export type Method<Request, Response> = MethodDefinition<Request, Response>

/** An entry of a generated method table. */
interface Rpc {
  readonly path: string
  readonly request: MessageType<unknown, unknown>
  readonly response: MessageType<unknown, unknown>
  readonly requestStream: boolean
  readonly responseStream: boolean
}

type Decoded<Type> = Type extends { prototype: infer Message } ? Message : never

type ServiceOf<Table extends Record<string, Rpc>> = {
  [Name in keyof Table]: Method<Decoded<Table[Name]['request']>, Decoded<Table[Name]['response']>>
}

function serviceOf<Table extends Record<string, Rpc>>(
  table: Table,
  define: (rpc: Rpc) => Method<unknown, unknown>,
): ServiceOf<Table> {
  const methods = Object.entries(table).map(([name, rpc]) => [name, define(rpc)])
  return Object.fromEntries(methods) as ServiceOf<Table>
}

function method({ request, response, ...rpc }: Rpc): Method<unknown, unknown> {
  return {
    ...rpc,
    requestSerialize: (message) => encodeMessage(request, message),
    requestDeserialize: (bytes) => request.decode(bytes),
    responseSerialize: (message) => encodeMessage(response, message),
    responseDeserialize: (bytes) => response.decode(bytes),
  }
}

/**
 * A method that clients call. Its requests are validated, and an invalid one gets a regular error
 * response.
 */
function checked(rpc: Rpc): Method<unknown, unknown> {
  const decode = (reader: WireReader) => rpc.request.decode(reader)
  return {
    ...method(rpc),
    // A response that the handler has already encoded, to measure its size, is passed through.
    responseSerialize: (message) =>
      message instanceof EncodedResponse
        ? asIs(message.bytes)
        : encodeMessage(rpc.response, message),
    // Must not throw, because gRPC would respond without an error code. The handler reports the
    // error.
    requestDeserialize: (bytes) => decodeChecked(rpc.path, decode, bytes, REQUEST_BYTES_MAX),
  }
}

/** Responses are frames that are encoded already. */
function framesOut<Request, Response>(typed: Method<Request, Response>): Method<Request, Buffer> {
  return { ...typed, responseSerialize: asIs, responseDeserialize: asIs }
}

/** Both directions are frames that are encoded already. */
function framesBothWays(rpc: Rpc): Method<Buffer, Buffer> {
  return { ...framesOut(method(rpc)), requestSerialize: asIs, requestDeserialize: asIs }
}

/** A response that is already encoded. */
export class EncodedResponse {
  readonly bytes: Frame

  constructor(bytes: Frame) {
    this.bytes = bytes
  }
}

function asIs(frame: Frame): Buffer {
  return contiguous<Buffer>(frame)
}

export const KV_SERVICE = { ...serviceOf(Kv, checked), Session: framesBothWays(Kv.Session) }

export const ADMIN_SERVICE = serviceOf(Admin, checked)

const raft = serviceOf(Raft, method)

export const RAFT_SERVICE = {
  ...raft,
  Listen: framesOut(raft.Listen),
  Exchange: framesBothWays(Raft.Exchange),
}

export const INTERNAL_SERVICE = {
  ...serviceOf(Internal, method),
  Forward: framesBothWays(Internal.Forward),
}

/** Handlers for a service: one per method of its table. */
export type Handlers<Service> = {
  readonly [Name in keyof Service]: UntypedServiceImplementation[string]
}
