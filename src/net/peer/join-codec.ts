/**
 * Wire encoding of join requests and address books. The fields mirror the types in transport.ts.
 */
import type { Contacts } from '../../base/contacts.ts'
import { nodeId } from '../../base/ids.ts'
import type { wire } from '../wire/protobuf.ts'
import { decodeRange, decodeRejection, encodeRange, encodeRejection } from './placement-codec.ts'
import type { JoinResponse, JoinRequest } from './transport.ts'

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
    ...{ clusterId, identity, protocol, capacity, version, listening },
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
  return { clusterId, node, contacts: encodeContacts(contacts) }
}

export function decodeJoinResponse(response: wire.JoinResponse): JoinResponse {
  const rejection = decodeRejection(response)
  if (rejection !== undefined) return { kind: 'rejected', rejection }
  const { clusterId, node, contacts } = response
  return { kind: 'member', clusterId, node: nodeId(node), contacts: decodeContacts(contacts) }
}

export function encodeContacts({ placement, nodes }: Contacts): wire.Contacts.$Properties {
  return { placement: [...placement], nodes: nodes.map((each) => ({ ...each })) }
}

export function decodeContacts(contacts: wire.Contacts.$Properties | null | undefined): Contacts {
  return {
    placement: (contacts?.placement ?? []).map(nodeId),
    nodes: (contacts?.nodes ?? []).map(({ node, address, bootCounter }) => ({
      node: nodeId(node ?? 0),
      address: address ?? '',
      bootCounter: bootCounter ?? 0,
    })),
  }
}
