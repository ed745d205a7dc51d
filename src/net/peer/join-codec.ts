/** Wire encoding of join requests and address books. */
import type { Contacts } from '../../base/contacts.ts'
import { nodeId } from '../../base/ids.ts'
import type { wire } from '../wire/protobuf.ts'
import { decodeRange, decodeRejection, encodeRange, encodeRejection } from './placement-codec.ts'
import type { JoinResponse, JoinRequest } from './transport.ts'
import { fromWire, toWire } from './mirrored.ts'

export function encodeJoin(request: JoinRequest): wire.JoinRequest.$Properties {
  const { addresses, labels, boot, speaks, ...plain } = request
  return {
    ...plain,
    ...encodeRange(speaks),
    labels: { ...labels },
    address: addresses.rpc,
    httpAddress: addresses.http,
    bootCounter: boot.counter,
    bootId: boot.id,
  }
}

export function decodeJoin(request: wire.JoinRequest): JoinRequest {
  const { clusterId, identity, node, protocol, capacity, version, listening } = request
  return {
    clusterId,
    identity,
    protocol,
    capacity,
    version,
    listening,
    speaks: decodeRange(request),
    node: node === 0 ? 0 : nodeId(node),
    labels: { ...request.labels },
    addresses: { rpc: request.address, http: request.httpAddress },
    boot: { counter: request.bootCounter, id: request.bootId },
  }
}

export function encodeJoinResponse(response: JoinResponse): wire.JoinResponse.$Properties {
  if (response.kind === 'rejected') return encodeRejection(response.rejection)
  const { clusterId, node, contacts } = response
  return { clusterId, node, contacts: toWire(contacts) }
}

export function decodeJoinResponse(response: wire.JoinResponse): JoinResponse {
  const rejection = decodeRejection(response)
  if (rejection !== undefined) return { kind: 'rejected', rejection }
  const { clusterId, node, contacts } = response
  return { kind: 'member', clusterId, node: nodeId(node), contacts: decodeContacts(contacts) }
}

export function decodeContacts(contacts: wire.Contacts.$Properties | null | undefined): Contacts {
  return { placement: [], nodes: [], ...(contacts && fromWire(contacts)) }
}
