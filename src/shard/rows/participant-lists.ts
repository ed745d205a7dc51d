/**
 * Decodes participant lists. Every participant's commands, votes and records carry the whole list,
 * so a node with replicas of 1,024 participants would hold a million elements for one transaction.
 * Equal long lists therefore decode to one shared array.
 */
import type { ByteReader } from '../../base/bytes.ts'
import type { Participant } from '../../txn/types.ts'
import { readParticipant } from './field-codecs.ts'

/** Lists with more participants than this are shared. */
export const UNSHARED_PARTICIPANTS_MAX = 32
/** The participants of all cached lists together, which take about 6 MiB. */
const CACHED_PARTICIPANTS_MAX = 100_000
const TOKEN_BYTES = 4

/** The latest long lists by their encoding, oldest first. */
const cached = new Map<string, readonly Participant[]>()
let cachedParticipants = 0

export function readParticipants(reader: ByteReader): readonly Participant[] {
  const count = reader.varint()
  if (count <= UNSHARED_PARTICIPANTS_MAX) return readElements(reader, count)
  const ahead = reader.fork()
  for (let i = 0; i < count; i++) {
    ahead.varint()
    ahead.skip(TOKEN_BYTES)
  }
  const start = reader.fork()
  const encoded = reader.rawLatin1(ahead.offset - reader.offset)
  return cached.get(encoded) ?? remember(encoded, readElements(start, count))
}

function readElements(reader: ByteReader, count: number): Participant[] {
  const list = new Array<Participant>(count)
  for (let i = 0; i < count; i++) list[i] = readParticipant(reader)
  return list
}

function remember(encoded: string, list: readonly Participant[]): readonly Participant[] {
  cached.set(encoded, list)
  cachedParticipants += list.length
  for (const [oldest, { length }] of cached) {
    if (cachedParticipants <= CACHED_PARTICIPANTS_MAX) break
    cached.delete(oldest)
    cachedParticipants -= length
  }
  return list
}
