/**
 * Unary calls to one peer, and the stream of shard map updates. Most calls address the placement
 * leader; some address a node that has a replica of a shard.
 */
import {
  Metadata,
  status,
  type ChannelCredentials,
  type Client,
  type MethodDefinition,
  type ServiceError,
} from '@grpc/grpc-js'
import { MalformedBytes } from '../../base/bytes.ts'
import type { Clock } from '../../base/clock.ts'
import type { NodeId, ShardId } from '../../base/ids.ts'
import { dial } from '../grpc/channel.ts'
import type { PeerAddresses } from './peer-addresses.ts'
import type { Identity } from './peer-identity.ts'
import { decodeStatusReportResponse, decodeReports, encodeStatusReport } from './placement-codec.ts'
import { encodeMembersRequest } from './members-codec.ts'
import { ERROR_TRAILER } from '../wire/error-codec.ts'
import { wire } from '../wire/protobuf.ts'
import { INTERNAL_SERVICE } from '../grpc/services.ts'
import type { DigestRequest } from '../../shard/range-digest.ts'
import {
  decodeDigestResponse,
  decodeReport,
  encodeCheckRequest,
  encodeDigestRequest,
  type CheckReport,
  type CheckRequest,
  type DigestResponse,
} from './check-codec.ts'
import { decodeSurvivor, type Survivor } from './survivor-codec.ts'
import {
  InspectionFailed,
  RejectedByPeer,
  type ClusterReports,
  type Inspection,
  type InspectionResult,
  type StatusReportResponse,
  type MapUpdate,
  type MembersResponse,
  type MembersRequest,
  type StatusReport,
  type PlacementResponse,
} from './transport.ts'
import { fromWire } from './mirrored.ts'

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
  private client: Client | undefined
  private dialedAddress = ''

  constructor(peer: NodeId, addresses: PeerAddresses, options: PeerRpcClientOptions) {
    this.peer = peer
    this.addresses = addresses
    this.options = options
  }

  /** Rejects if the peer does not respond in time, or rejects the call. */
  async reportStatus(reportStatus: StatusReport): Promise<StatusReportResponse> {
    const fields = encodeStatusReport(this.options.clusterId, reportStatus)
    const request = new wire.HeartbeatRequest({ ...fields, to: this.peer })
    return decodeStatusReportResponse(await this.call(INTERNAL_SERVICE.Heartbeat, request))
  }

  /**
   * Rejects if the peer does not respond in time; the command may still have been appended to the
   * log.
   */
  async propose(command: Uint8Array): Promise<PlacementResponse> {
    const { clusterId } = this.options
    const request = new wire.PlacementRequest({ clusterId, command, to: this.peer })
    return fromWire(await this.call(INTERNAL_SERVICE.ProposePlacement, request))
  }

  /** Rejects if the peer does not respond in time. */
  async reports(): Promise<ClusterReports> {
    const { clusterId } = this.options
    const request = new wire.ReportsRequest({ clusterId, to: this.peer })
    return decodeReports(await this.call(INTERNAL_SERVICE.Reports, request))
  }

  /** Rejects if the peer does not respond in time. */
  async work(): Promise<PlacementResponse> {
    const { clusterId } = this.options
    const request = new wire.ReportsRequest({ clusterId, to: this.peer })
    return fromWire(await this.call(INTERNAL_SERVICE.Work, request))
  }

  /** Rejects if the peer does not respond in time; the step may still have been executed. */
  async changeMembers(request: MembersRequest): Promise<MembersResponse> {
    const fields = encodeMembersRequest(this.options.clusterId, request)
    const message = new wire.ChangeMembersRequest({ ...fields, to: this.peer })
    return fromWire(await this.call(INTERNAL_SERVICE.ChangeMembers, message))
  }

  /** Rejects if the peer does not respond in time. */
  async digest(digest: DigestRequest): Promise<DigestResponse> {
    const { clusterId } = this.options
    const fields = { ...encodeDigestRequest(digest), clusterId, to: this.peer }
    const request = new wire.DigestRequest(fields)
    return decodeDigestResponse(await this.call(INTERNAL_SERVICE.DigestRange, request))
  }

  /** Rejects if the peer does not respond in time. */
  async checkReplicas(check: CheckRequest): Promise<CheckReport> {
    const { clusterId } = this.options
    const request = new wire.CheckReplicasRequest({
      ...encodeCheckRequest(check),
      clusterId,
      to: this.peer,
    })
    return decodeReport(await this.call(INTERNAL_SERVICE.CheckReplicas, request))
  }

  /** Rejects if the peer does not respond in time. */
  async survivor(shard: ShardId): Promise<Survivor | undefined> {
    const { clusterId } = this.options
    const request = new wire.SurvivorRequest({ shard, clusterId, to: this.peer })
    return decodeSurvivor(await this.call(INTERNAL_SERVICE.Survivor, request))
  }

  /** Rejects if the peer does not respond in time. A release without the call has no result. */
  async inspect(inspection: Inspection): Promise<InspectionResult> {
    const { clusterId } = this.options
    const request = new wire.InspectRequest({ ...inspection, clusterId, to: this.peer })
    const timeoutMs = CALL_TIMEOUT_MS + (inspection.profile?.seconds ?? 0) * 1000
    try {
      return await this.call(INTERNAL_SERVICE.Inspect, request, timeoutMs)
    } catch (error) {
      const { code, message, metadata } = error as Partial<ServiceError>
      if (code === status.UNIMPLEMENTED) return {}
      const isFromHandler = (metadata?.get(ERROR_TRAILER).length ?? 0) > 0
      if (isFromHandler || code === status.RESOURCE_EXHAUSTED) throw new InspectionFailed(message)
      throw error
    }
  }

  /** Resolves when the peer ends the stream or `cancelled` is aborted, rejects when it breaks. */
  watchMap(
    since: number,
    onUpdate: (update: MapUpdate) => void,
    cancelled: AbortSignal,
  ): Promise<void> {
    const { clusterId, node } = this.options
    const { path, requestSerialize, responseDeserialize } = INTERNAL_SERVICE.WatchMap
    const call = this.connection().makeServerStreamRequest(
      path,
      requestSerialize,
      responseDeserialize,
      new wire.WatchMapRequest({ clusterId, node, since, to: this.peer }),
      new Metadata(),
    )
    return new Promise((resolve, reject) => {
      const cancel = () => call.cancel()
      cancelled.addEventListener('abort', cancel)
      if (cancelled.aborted) cancel()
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
          this.reconnect()
          reject(error)
        }
      })
      call.on('end', () => {
        cancelled.removeEventListener('abort', cancel)
        resolve()
      })
    })
  }

  close(): void {
    this.reconnect()
  }

  private call<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    timeoutMs = CALL_TIMEOUT_MS,
  ): Promise<Response> {
    const { path, requestSerialize, responseDeserialize } = method
    const deadline = this.options.clock.wallMicros() / 1000 + timeoutMs
    return new Promise((resolve, reject) => {
      const onResponse = (error: ServiceError | null, response?: Response) => {
        if (error === null && response !== undefined) resolve(response)
        else {
          const failure = failureOf(error)
          // A connection keeps presenting the certificate that it was opened with, so redial.
          const isRevoked = failure instanceof RejectedByPeer && failure.isRevoked
          const isBroken = error !== null && CONNECTION_FAILURES.has(error.code)
          if (isBroken || isRevoked) this.reconnect()
          reject(failure)
        }
      }
      this.connection().makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        request,
        new Metadata(),
        { deadline },
        onResponse,
      )
    })
  }

  private connection(): Client {
    const { current } = this.addresses
    if (this.dialedAddress !== current) this.reconnect()
    this.dialedAddress = current
    this.client ??= dial(current, this.options.credentials, WINDOW_BYTES)
    return this.client
  }

  /** Closes the connection so that the next call redials, instead of waiting for gRPC's backoff. */
  private reconnect(): void {
    this.client?.close()
    this.client = undefined
  }
}

/**
 * Converts a failed call to an error: `RejectedByPeer` if the peer does not accept the caller as a
 * member.
 */
export function failureOf(error: ServiceError | null): Error {
  if (error === null) return new Error('the response is empty')
  // Nodes return this code to callers from another cluster, and to those whose certificate is
  // revoked (peer-identity.ts).
  if (error.code !== status.FAILED_PRECONDITION) return error
  return new RejectedByPeer(error.details, { cause: error })
}
