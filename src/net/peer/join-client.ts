/**
 * One-off calls to a node that is known only by address: for joining, and for peer discovery after
 * addresses have changed.
 */
import { once } from 'node:events'
import type { ChannelCredentials, MethodDefinition, ServiceError } from '@grpc/grpc-js'
import type { Clock } from '../../base/clock.ts'
import type { Contacts } from '../../base/contacts.ts'
import { PLACEMENT_SHARD, type NodeId } from '../../base/ids.ts'
import { dial } from '../grpc/channel.ts'
import { INTERNAL_SERVICE } from '../grpc/services.ts'
import { wire } from '../wire/protobuf.ts'
import { decodeContacts, decodeJoinResponse, encodeJoin } from './join-codec.ts'
import { failureOf } from './peer-rpc-client.ts'
import type { JoinResponse, JoinRequest } from './transport.ts'
import { toWire } from './mirrored.ts'

/** Milliseconds; longer than placement waits for an election. */
const CALL_TIMEOUT_MS = 5_000
const WINDOW_BYTES = 1 << 20

export interface DialOptions {
  readonly clock: Clock
  readonly credentials: ChannelCredentials
}

/** Rejects if no node responds at the address in time. */
export async function requestJoin(
  address: string,
  request: JoinRequest,
  dialOptions: DialOptions,
): Promise<JoinResponse> {
  const message = new wire.JoinRequest(encodeJoin(request))
  return decodeJoinResponse(await callOnce(address, INTERNAL_SERVICE.Join, message, dialOptions))
}

/** Rejects if no node of this cluster responds at the address in time. */
export async function exchangeContacts(
  address: string,
  clusterId: string,
  contacts: Contacts,
  dialOptions: DialOptions,
): Promise<Contacts> {
  const message = new wire.MeetRequest({ clusterId, contacts: toWire(contacts) })
  const response = await callOnce(address, INTERNAL_SERVICE.Meet, message, dialOptions)
  return decodeContacts(response.contacts)
}

/**
 * Rejects unless this specific node responds at the address. `Survivor` serves as the probe: it
 * names its recipient, and for the placement group it does nothing.
 */
export async function probeNode(
  node: NodeId,
  address: string,
  clusterId: string,
  dialOptions: DialOptions,
): Promise<void> {
  const message = new wire.SurvivorRequest({ clusterId, to: node, shard: PLACEMENT_SHARD })
  await callOnce(address, INTERNAL_SERVICE.Survivor, message, dialOptions)
}

/** The first message of a stream on a new connection. Rejects if none arrives in time. */
export async function firstResponse<Request, Response>(
  address: string,
  method: MethodDefinition<Request, Response>,
  request: Request,
  { credentials }: DialOptions,
): Promise<Response> {
  const client = dial(address, credentials, WINDOW_BYTES)
  // Cancelling the call emits an error too.
  const call = client.serverStream(method, request).on('error', () => undefined)
  try {
    const signal = AbortSignal.timeout(CALL_TIMEOUT_MS)
    return ((await once(call, 'data', { signal })) as [Response])[0]
  } finally {
    call.cancel()
    client.close()
  }
}

/** Makes one call on a new connection. Rejects with the error from `failureOf`. */
export async function callOnce<Request, Response>(
  address: string,
  method: MethodDefinition<Request, Response>,
  request: Request,
  { clock, credentials }: DialOptions,
): Promise<Response> {
  const client = dial(address, credentials, WINDOW_BYTES)
  try {
    return await client.unary(method, request, clock.wallMicros() / 1000 + CALL_TIMEOUT_MS)
  } catch (error) {
    throw failureOf(error as ServiceError)
  } finally {
    client.close()
  }
}
