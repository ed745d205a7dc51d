/**
 * Converts operation ids between the wire form (a 16-byte client id) and the internal form (32
 * hexadecimal digits). On a session the client sends its id only in the hello, so it is converted
 * once per session and not per request.
 */
import { invalid } from '../../base/errors.ts'
import { timestamp, type OperationId } from '../../base/ids.ts'
import { CLIENT_BYTES } from '../../base/operation-ids.ts'
import type { wire } from './protobuf.ts'
import { bytesOf } from './request-context.ts'

/** A decoded write header. */
export interface WriteHeader {
  /** Undefined if a unary request has none; the gateway then generates one. */
  readonly id: OperationId | undefined
  readonly lowWater: number
  /**
   * True if the write was sent before, on any connection. It may have taken effect, so only a reply
   * recorded by the shard is conclusive.
   */
  readonly resent: boolean
}

const NO_HEADER: WriteHeader = { id: undefined, lowWater: 0, resent: false }

/**
 * Converts a client id to text.
 * @throws RingKvError INVALID_ARGUMENT unless it has 16 bytes
 */
export function decodeClientId(bytes: Uint8Array | null | undefined): string {
  const client = bytesOf(bytes)
  if (client.length !== CLIENT_BYTES) {
    throw invalid(`a client id must have ${CLIENT_BYTES} bytes, not ${client.length}`)
  }
  return Buffer.from(client.buffer, client.byteOffset, client.length).toString('hex')
}

/**
 * `ownClient` is the session's client id, empty on a unary call.
 * @throws RingKvError INVALID_ARGUMENT for a malformed id, and on a session for a missing one
 */
export function decodeHeader(
  header: wire.WriteHeader.$Properties | null | undefined,
  ownClient: string,
): WriteHeader {
  if (header === null || header === undefined) {
    if (ownClient === '') return NO_HEADER
    throw invalid('a write on a session needs a header with its operation id')
  }
  const { id } = header
  const present = id !== null && id !== undefined
  if (!present && ownClient !== '') throw invalid('the header of a write needs an operation id')
  return {
    id: present ? decodeOperationId(id, ownClient) : undefined,
    lowWater: header.lowWater ?? 0,
    resent: header.resent ?? false,
  }
}

/** @throws RingKvError INVALID_ARGUMENT */
export function decodeOperationId(
  id: wire.OperationId.$Properties | null | undefined,
  ownClient: string,
): OperationId {
  const named = id?.client
  const foreign = named !== null && named !== undefined && named.length > 0
  if (!foreign && ownClient === '') throw invalid('an operation id must name its client')
  const expiry = id?.expiry ?? 0
  if (expiry === 0) throw invalid('an operation id must have an expiry')
  const sequence = id?.sequence ?? 0
  if (sequence === 0) {
    throw invalid(
      `an operation id must have a sequence from 1 to ${Number.MAX_SAFE_INTEGER} (2^53 - 1), not 0`,
    )
  }
  return {
    client: foreign ? decodeClientId(named) : ownClient,
    sequence,
    expiry: timestamp(expiry),
  }
}

/**
 * Encodes the id as its client knows it, without the user name that a gateway may have appended.
 */
export function encodeOperationId(id: OperationId): wire.OperationId.$Properties {
  const client = Buffer.from(id.client.slice(0, 2 * CLIENT_BYTES), 'hex')
  return { client, sequence: id.sequence, expiry: id.expiry }
}
