/**
 * Unary calls to one peer, and the stream of shard map updates. Most calls address the placement
 * leader; some address a node that has a replica of a shard.
 */
import { status, type ChannelCredentials, type ServiceError } from '@grpc/grpc-js'
import { MalformedBytes } from '../../base/bytes.ts'
import type { Clock } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import { dial } from '../grpc/channel.ts'
import type { Connection } from '../grpc/connection.ts'
import { INTERNAL_SERVICE } from '../grpc/services.ts'
import { ERROR_TRAILER } from '../wire/error-codec.ts'
import { wire } from '../wire/protobuf.ts'
import { fromWire } from './mirrored.ts'
import type { PeerAddresses } from './peer-addresses.ts'
import { PEER_RPCS, type PeerRpc } from './peer-calls.ts'
import type { Identity } from './peer-identity.ts'
import {
  CallFailed,
  CallNotSent,
  RejectedByPeer,
  type MapUpdate,
  type PeerCall,
  type RequestOf,
  type ResponseOf,
} from './transport.ts'

/** Timeout of one call, in milliseconds. */
const CALL_TIMEOUT_MS = 5_000
const WINDOW_BYTES = 1 << 20
/** After an error with one of these codes, the next call redials. */
const CONNECTION_FAILURES: ReadonlySet<status> = new Set([
  status.UNAVAILABLE,
  status.DEADLINE_EXCEEDED,
])

export interface PeerRpcClientOptions extends Identity {
  readonly clock: Clock
  readonly credentials: ChannelCredentials
}

export class PeerRpcClient {
  private readonly peer: NodeId
  private readonly addresses: PeerAddresses
  private readonly options: PeerRpcClientOptions
  private client: Connection | undefined
  private dialedAddress = ''
  /** The last connection on which the peer has responded. */
  private established: Connection | undefined
  private readonly dialFailed: () => void
  /** The number of open calls, and whether one has ended since the last `takeIdle`. */
  private openCalls = 0
  private wasUsed = false

  constructor(
    peer: NodeId,
    addresses: PeerAddresses,
    options: PeerRpcClientOptions,
    dialFailed: () => void,
  ) {
    this.dialFailed = dialFailed
    this.peer = peer
    this.addresses = addresses
    this.options = options
  }

  get isConnected(): boolean {
    return this.client !== undefined && this.client === this.established
  }

  /** Rejects if the peer does not respond in time, or rejects the call. */
  async call<Name extends PeerCall>(
    name: Name,
    request: RequestOf<Name>,
  ): Promise<ResponseOf<Name>> {
    const { clusterId, clock } = this.options
    const rpc: PeerRpc<Name> = PEER_RPCS[name]
    const message = { ...rpc.request[0](request), clusterId, to: this.peer }
    const deadlineMs = clock.wallMicros() / 1000 + CALL_TIMEOUT_MS + (rpc.extraMs?.(request) ?? 0)
    const connection = this.connection()
    const decode = (response: object): ResponseOf<Name> => {
      this.responded(connection)
      return rpc.response[1](response)
    }
    return connection
      .unary(rpc.method, message, deadlineMs)
      .finally(this.callStarted())
      .then(decode, (error: unknown) => {
        this.failed(connection, error as ServiceError)
        const failure = failureOf(error as ServiceError)
        // A connection keeps presenting the certificate that it was opened with, so redial.
        const isRevoked = failure instanceof RejectedByPeer && failure.isRevoked
        if (isRevoked || CONNECTION_FAILURES.has((error as ServiceError).code)) this.close()
        if (wasNotSent(error as ServiceError))
          throw new CallNotSent(failure.message, { cause: error })
        if (failure instanceof RejectedByPeer || !isResponse(error as ServiceError)) throw failure
        throw new CallFailed((error as ServiceError).details, { cause: error })
      })
  }

  /** Resolves when the peer ends the stream or `cancelled` is aborted, rejects when it breaks. */
  watchMap(
    since: number,
    onUpdate: (update: MapUpdate) => void,
    cancelled: AbortSignal,
  ): Promise<void> {
    const { clusterId, node } = this.options
    const request = new wire.WatchMapRequest({ clusterId, node, since, to: this.peer })
    const connection = this.connection()
    const call = connection.serverStream(INTERNAL_SERVICE.WatchMap, request)
    return new Promise<void>((resolve, reject) => {
      const cancel = () => call.cancel()
      cancelled.addEventListener('abort', cancel)
      if (cancelled.aborted) cancel()
      call.on('metadata', () => this.responded(connection))
      call.on('data', (update: wire.MapUpdate) => {
        if (cancelled.aborted) return
        try {
          onUpdate(fromWire(update))
        } catch (error) {
          // After a malformed update, another node may send a valid one. Any other error is a local
          // bug.
          if (!(error instanceof MalformedBytes)) throw error
          call.destroy(error)
          call.cancel()
        }
      })
      call.on('error', (error: Error) => {
        cancelled.removeEventListener('abort', cancel)
        if (cancelled.aborted) resolve()
        else {
          this.failed(connection, error as ServiceError)
          this.close()
          reject(error)
        }
      })
      call.on('end', () => {
        cancelled.removeEventListener('abort', cancel)
        resolve()
      })
    }).finally(this.callStarted())
  }

  /** Whether it has had no call since this was last called. */
  takeIdle(): boolean {
    const isIdle = this.openCalls === 0 && !this.wasUsed
    this.wasUsed = false
    return isIdle
  }

  /** Returns the function to call when the call has ended. */
  private callStarted(): () => void {
    this.openCalls++
    return () => {
      this.openCalls--
      this.wasUsed = true
    }
  }

  private responded(connection: Connection): void {
    if (connection === this.client) this.established = connection
  }

  private failed(connection: Connection, error: ServiceError): void {
    if (isResponse(error)) this.responded(connection)
    else if (connection !== this.established && isConnectionFailure(error)) this.dialFailed()
  }

  private connection(): Connection {
    const { current } = this.addresses
    if (this.dialedAddress !== current) this.close()
    this.dialedAddress = current
    this.client ??= dial(current, this.options.credentials, WINDOW_BYTES)
    return this.client
  }

  /** Closes the connection so that the next call redials, instead of waiting for gRPC's backoff. */
  close(): void {
    this.client?.close()
    this.client = undefined
  }
}

export function isConnectionFailure(error: ServiceError): boolean {
  return CONNECTION_FAILURES.has(error.code) && !isResponse(error)
}

/** grpc-js gives these details only to a call for which it had no connection. */
function wasNotSent(error: ServiceError): boolean {
  return isConnectionFailure(error) && error.details.startsWith('No connection established')
}

/** Whether the error comes from the peer's handler or from its message, not from the connection. */
function isResponse({ code, details, metadata }: Partial<ServiceError>): boolean {
  if ((metadata?.get(ERROR_TRAILER).length ?? 0) > 0) return true
  // grpc-js uses this code for a stream that was reset, and for a codec that throws.
  if (code === status.INTERNAL) return details?.includes('RST_STREAM') !== true
  return code === status.RESOURCE_EXHAUSTED
}

/**
 * Converts a failed call to an error: `RejectedByPeer` if the peer does not accept the caller as a
 * member.
 */
export function failureOf(error: ServiceError): Error {
  // Nodes return this code to callers from another cluster, and to those whose certificate is
  // revoked (peer-identity.ts).
  if (error.code !== status.FAILED_PRECONDITION) return error
  return new RejectedByPeer(error.details, { cause: error })
}
