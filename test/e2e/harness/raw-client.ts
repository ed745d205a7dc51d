/**
 * A direct gRPC client for one node. Unlike the SDK, it does no validation, retries or routing, so
 * tests see exactly how the node handles a request.
 */
import {
  Client,
  credentials,
  Metadata,
  type ClientDuplexStream,
  type ServiceError,
  type StatusObject,
} from '@grpc/grpc-js'
import { errorCodeOfWire, RingKvError, type ErrorCode } from '../../../src/base/errors.ts'
import { ERROR_TRAILER } from '../../../src/net/wire/error-codec.ts'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'
import { KV_SERVICE, type Method } from '../../../src/net/grpc/services.ts'

export class RawClient {
  private readonly client: Client

  constructor(address: string) {
    this.client = new Client(address, credentials.createInsecure(), {
      'grpc.enable_retries': 0,
      'grpc.max_send_message_length': -1,
      'grpc.use_local_subchannel_pool': 1,
    })
  }

  /**
   * Makes a unary call. Throws `RingKvError` if the node sent a typed error, else the gRPC error.
   */
  call<Request, Response>(
    method: Method<Request, Response>,
    request: object,
    timeoutMs = 10_000,
  ): Promise<Response> {
    const serialize = (message: object) => method.requestSerialize(message as Request)
    return this.unary(method.path, serialize, method.responseDeserialize, request, timeoutMs)
  }

  /** Makes a unary call with arbitrary bytes as the request. */
  callBytes(path: string, request: Buffer, timeoutMs = 10_000): Promise<Buffer> {
    const asIs = (bytes: Buffer) => bytes
    return this.unary(path, asIs, asIs, request, timeoutMs)
  }

  /** Reads a stream to its end. Throws as `call` does. */
  readStream<Request, Response>(
    method: Method<Request, Response>,
    request: object,
    timeoutMs = 10_000,
  ): Promise<Response[]> {
    const responses: Response[] = []
    const stream = this.client.makeServerStreamRequest(
      method.path,
      (message: object) => method.requestSerialize(message as Request),
      method.responseDeserialize,
      request,
      new Metadata(),
      { deadline: Date.now() + timeoutMs },
    )
    return new Promise((resolve, reject) => {
      stream.on('data', (response: Response) => responses.push(response))
      stream.on('end', () => resolve(responses))
      stream.on('error', (error: ServiceError) => reject(codedError(error) ?? error))
    })
  }

  session(): RawSession {
    return new RawSession(this.stream(KV_SERVICE.Session.path))
  }

  /** Opens a bidirectional stream of raw bytes. */
  stream(path: string): ClientDuplexStream<Buffer, Buffer> {
    const asIs = (bytes: Buffer) => bytes
    return this.client.makeBidiStreamRequest(path, asIs, asIs)
  }

  close(): void {
    this.client.close()
  }

  private unary<Request, Response>(
    path: string,
    serialize: (request: Request) => Buffer,
    deserialize: (bytes: Buffer) => Response,
    request: Request,
    timeoutMs: number,
  ): Promise<Response> {
    const options = { deadline: Date.now() + timeoutMs }
    return new Promise((resolve, reject) => {
      this.client.makeUnaryRequest(
        path,
        serialize,
        deserialize,
        request,
        new Metadata(),
        options,
        (error, response) => {
          if (error === null) resolve(response!)
          else reject(codedError(error) ?? error)
        },
      )
    })
  }
}

export function codedError(error: ServiceError): RingKvError | undefined {
  const [trailer] = error.metadata.get(ERROR_TRAILER)
  if (!Buffer.isBuffer(trailer)) return undefined
  const { code, message, id } = wire.Error.decode(trailer)
  return new RingKvError(errorCodeOfWire(code), message, { operation: id ?? undefined })
}

type SessionResponse = wire.Response.$Properties

/** A session stream on which the test controls each frame. */
export class RawSession {
  /** Resolves with the final status of the stream. */
  readonly ended: Promise<StatusObject>
  private readonly call: ClientDuplexStream<Buffer, Buffer>
  private readonly responses = new Map<number, SessionResponse>()
  private readonly waiting = new Map<number, (responseTo: SessionResponse) => void>()
  private nextId = 1

  constructor(call: ClientDuplexStream<Buffer, Buffer>) {
    this.call = call
    call.on('data', (frame: Buffer) => this.received(wire.ServerFrame.decode(frame)))
    call.on('error', () => undefined)
    this.ended = new Promise((resolve) => call.on('status', resolve))
  }

  hello(actor = ''): this {
    const hello = { client: Buffer.alloc(16, 7), actor, wantRoutes: false }
    this.sendBytes(encodeMessage(wire.ClientFrame, { hello }))
    return this
  }

  sendBytes(frame: Buffer): void {
    this.call.write(frame)
  }

  /** Sends one request in its own frame, and resolves with the response. */
  request(request: Omit<wire.Request.$Properties, 'id'>): Promise<SessionResponse> {
    const id = this.nextId++
    this.sendBytes(encodeMessage(wire.ClientFrame, { requests: [{ ...request, id }] }))
    return this.responseTo(id)
  }

  /** Resolves with the response to the request with this id. */
  responseTo(id: number): Promise<SessionResponse> {
    this.nextId = Math.max(this.nextId, id + 1)
    const responseTo = this.responses.get(id)
    if (responseTo !== undefined) return Promise.resolve(responseTo)
    return new Promise((resolve) => this.waiting.set(id, resolve))
  }

  close(): void {
    this.call.cancel()
  }

  private received(frame: wire.ServerFrame): void {
    for (const responseTo of frame.responses) {
      const id = responseTo.id ?? 0
      this.responses.set(id, responseTo)
      this.waiting.get(id)?.(responseTo)
    }
  }
}

/** The error code of a response, or `undefined` if it succeeded. */
export function errorOf(response: SessionResponse): ErrorCode | undefined {
  const { error } = response
  return error === null || error === undefined ? undefined : errorCodeOfWire(error.code ?? 0)
}
