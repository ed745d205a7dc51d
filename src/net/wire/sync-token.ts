/**
 * The resume token of a watch that is still delivering its initial rows. Once the watch is in sync,
 * its tokens are the gateway's. The checksum detects damage, not forgery: the requests that a token
 * leads to are authorized like any other.
 */
import { ByteReader, ByteWriter, MalformedBytes } from '../../base/bytes.ts'
import { invalid, RingKvError } from '../../base/errors.ts'
import { CHECKSUM_START, checksumOf, sumBytes, sumU32 } from '../../versions/checksum.ts'

/** Other watch tokens start with 1 to 3. In base64 this byte is a letter, so it is no time. */
const VERSION = 0x10
const CHECKSUM_BYTES = 4
const RESTART = 'start a new watch without it'

/** What a token is valid for. */
export interface SyncScope {
  readonly clusterId: string
  /** The fields of the request that select keys. */
  readonly selection: readonly Uint8Array[]
}

export interface SyncPosition {
  readonly keyspaceId: number
  /** Of the keyspace; 0 = not known. */
  readonly retentionMs: number
  /** The timestamp of the snapshot that rows are read from; 0 = none yet. */
  readonly at: number
  /** The last row that was delivered; empty = none. */
  readonly after: Uint8Array
  /** The rows up to this key came from earlier snapshots; empty = none. */
  readonly earlierUpTo: Uint8Array
  /** The least timestamp of the next snapshot; 0 = the current one is still in use. */
  readonly nextAt: number
  readonly hasAllRows: boolean
  /** The gateway's token for the changes; empty = they start after `resolved`. */
  readonly changes: Uint8Array
  /** Every change of a delivered row at or below this timestamp has been delivered. */
  readonly resolved: number
}

export function isSyncToken(token: Uint8Array): boolean {
  return token[0] === VERSION
}

export function encodeSyncToken(scope: SyncScope, position: SyncPosition): Uint8Array {
  const writer = new ByteWriter(64).u8(VERSION)
  writer.u32be(hashOf([Buffer.from(scope.clusterId)])).u32be(hashOf(scope.selection))
  writer.varint(position.keyspaceId).varint(position.retentionMs)
  writer.varint(position.at).varint(position.nextAt)
  writer.bytes(position.after).bytes(position.earlierUpTo).bool(position.hasAllRows)
  writer.bytes(position.changes).varint(position.resolved)
  return new Uint8Array(writer.u32be(hashOf([writer.view()])).view())
}

/** @throws RingKvError INVALID_ARGUMENT, WRONG_CLUSTER */
export function decodeSyncToken(scope: SyncScope, token: Uint8Array): SyncPosition {
  try {
    const body = token.subarray(0, Math.max(token.length - CHECKSUM_BYTES, 0))
    const isIntact = new ByteReader(token, body.length).u32be() === hashOf([body])
    const reader = new ByteReader(body)
    if (!isIntact || reader.u8() !== VERSION) throw new MalformedBytes('checksum')
    if (reader.u32be() !== hashOf([Buffer.from(scope.clusterId)])) {
      const message = `the watch token belongs to another cluster: check the addresses, or ${RESTART}`
      throw new RingKvError('WRONG_CLUSTER', message)
    }
    if (reader.u32be() !== hashOf(scope.selection)) {
      throw invalid(`the token belongs to the initial rows of other keys: ${RESTART}`)
    }
    const position = {
      keyspaceId: reader.varint(),
      retentionMs: reader.varint(),
      at: reader.varint(),
      nextAt: reader.varint(),
      after: reader.bytes(),
      earlierUpTo: reader.bytes(),
      hasAllRows: reader.bool(),
      changes: reader.bytes(),
      resolved: reader.varint(),
    }
    reader.expectEnd()
    return position
  } catch (error) {
    if (!(error instanceof MalformedBytes)) throw error
    throw invalid(`the token is damaged: pass it unchanged, or ${RESTART}`)
  }
}

function hashOf(parts: readonly Uint8Array[]): number {
  const add = (sum: number, part: Uint8Array): number =>
    sumBytes(sumU32(sum, part.length), part, part.length)
  return checksumOf(parts.reduce(add, CHECKSUM_START))
}
