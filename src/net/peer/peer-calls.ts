/** One row for each of the `PeerCalls`: its RPC, and the codecs of its request and its response. */
import { RingKvError } from '../../base/errors.ts'
import { shardId } from '../../base/ids.ts'
import { unknownRequest } from '../../base/version.ts'
import { INTERNAL_SERVICE, type Method } from '../grpc/services.ts'
import * as check from './check-codec.ts'
import { decodeMembersRequest, encodeMembersRequest } from './members-codec.ts'
import { fromWire, toWire } from './mirrored.ts'
import * as placement from './placement-codec.ts'
import { decodeSurvivor, encodeSurvivor } from './survivor-codec.ts'
import type { PeerCall, RequestOf, ResponseOf } from './transport.ts'

type Codec<Value, Message> = readonly [
  encode: (value: Value) => Partial<Message> | object,
  decode: (message: Message) => Value,
]

export interface PeerRpc<Name extends PeerCall, Request = object, Response = object> {
  readonly method: Method<Request, Response>
  readonly request: Codec<RequestOf<Name>, Request>
  readonly response: Codec<ResponseOf<Name>, Response>
  /** The time that the request asks for beyond the usual timeout, in milliseconds. */
  readonly extraMs?: (request: RequestOf<Name>) => number
}

/** Checks the codecs against the messages of the method. */
function rpc<Name extends PeerCall, Request, Response>(
  _name: Name,
  method: Method<Request, Response>,
  row: Omit<PeerRpc<Name, Request, Response>, 'method'>,
): PeerRpc<Name> {
  return { method, ...row } as unknown as PeerRpc<Name>
}

const NOTHING = [(): object => ({}), (): undefined => undefined] as const

export const PEER_RPCS: { readonly [Name in PeerCall]: PeerRpc<Name> } = {
  statusReport: rpc('statusReport', INTERNAL_SERVICE.Heartbeat, {
    request: [placement.encodeStatusReport, placement.decodeStatusReport],
    response: [placement.encodeStatusReportResponse, placement.decodeStatusReportResponse],
  }),
  proposePlacement: rpc('proposePlacement', INTERNAL_SERVICE.ProposePlacement, {
    request: [(command) => ({ command }), ({ command }) => command],
    response: [toWire, fromWire],
  }),
  reports: rpc('reports', INTERNAL_SERVICE.Reports, {
    request: NOTHING,
    response: [placement.encodeReports, placement.decodeReports],
  }),
  work: rpc('work', INTERNAL_SERVICE.Work, { request: NOTHING, response: [toWire, fromWire] }),
  changeMembers: rpc('changeMembers', INTERNAL_SERVICE.ChangeMembers, {
    request: [encodeMembersRequest, (message) => decodeMembersRequest(message) ?? unknownStep()],
    response: [toWire, fromWire],
  }),
  digest: rpc('digest', INTERNAL_SERVICE.DigestRange, {
    request: [check.encodeDigestRequest, check.decodeDigestRequest],
    response: [check.encodeDigestResponse, check.decodeDigestResponse],
  }),
  checkReplicas: rpc('checkReplicas', INTERNAL_SERVICE.CheckReplicas, {
    request: [check.encodeCheckRequest, check.decodeCheckRequest],
    response: [check.encodeReport, check.decodeReport],
  }),
  survivor: rpc('survivor', INTERNAL_SERVICE.Survivor, {
    request: [(shard) => ({ shard }), ({ shard }) => shardId(shard)],
    response: [encodeSurvivor, decodeSurvivor],
  }),
  inspect: rpc('inspect', INTERNAL_SERVICE.Inspect, {
    request: [toWire, toWire],
    response: [toWire, toWire],
    extraMs: ({ profile }) => (profile?.seconds ?? 0) * 1000,
  }),
}

function unknownStep(): never {
  throw new RingKvError('UNIMPLEMENTED', unknownRequest('a step'))
}
