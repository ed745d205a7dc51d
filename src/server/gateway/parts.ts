/** Groups the keys of a transaction by shard, using the current shard map. Pure functions. */
import type { Key, KeyspaceId, Token } from '../../base/ids.ts'
import { appended } from '../../base/short-list.ts'
import type { ShardMap } from '../../placement/map.ts'
import type { WriteOperation } from '../../shard/messages/command.ts'
import type { Participant, RangeCheck, ReadCheck } from '../../txn/types.ts'

export interface Located {
  readonly keyspace: KeyspaceId
  readonly key: Key
}

/** Maps keys to tokens and tokens to shards. */
export interface Places {
  readonly shards: ShardMap
  /** @throws RingKvError KEYSPACE_UNKNOWN if the keyspace was dropped */
  tokenOf(keyspace: KeyspaceId, key: Key): Token
}

/** The reads, ranges and writes of a transaction that belong to one participant. */
export interface Part {
  readonly participant: Participant
  /** The tokens of all its keys and ranges. */
  tokens: Token[]
  reads: ReadCheck[]
  ranges: RangeCheck[]
  writes: WriteOperation[]
  /** The index of each write among all writes of the transaction. */
  positions: number[]
}

/** A string that identifies a key across keyspaces, for use as a map key. */
export function locatedKey(keyspace: KeyspaceId, key: Key): string {
  return `${keyspace}/${key}`
}

export function tokensOf(places: Places, named: readonly Located[]): Token[] {
  return named.map(({ keyspace, key }) => places.tokenOf(keyspace, key))
}

/** The distinct keys of each keyspace, in order of first occurrence. */
export function keysByKeyspace(named: readonly Located[]): Map<KeyspaceId, Set<Key>> {
  const byKeyspace = new Map<KeyspaceId, Set<Key>>()
  for (const { keyspace, key } of named) {
    const keys = byKeyspace.get(keyspace)
    if (keys === undefined) byKeyspace.set(keyspace, new Set([key]))
    else keys.add(key)
  }
  return byKeyspace
}

/** Whether one shard owns all these tokens. */
export function areTogether(shards: ShardMap, tokens: readonly Token[]): boolean {
  if (tokens.length === 0) return true
  const slot = shards.slotOf(tokens[0]!)
  for (let i = 1; i < tokens.length; i++) if (shards.slotOf(tokens[i]!) !== slot) return false
  return true
}

/** One participant for each shard that owns any of these tokens. */
export function participantsOf(shards: ShardMap, tokens: readonly Token[]): readonly Participant[] {
  const participants = new Map<number, Participant>()
  for (const token of tokens) {
    const slot = shards.slotOf(token)
    if (!participants.has(slot)) participants.set(slot, { shard: shards.shardAt(slot), token })
  }
  return [...participants.values()]
}

/**
 * Returns one fragment for each shard that the transaction touches.
 * @throws RingKvError KEYSPACE_UNKNOWN
 */
export function partsOf(
  places: Places,
  reads: readonly ReadCheck[],
  ranges: readonly RangeCheck[],
  writes: readonly WriteOperation[],
): readonly Part[] {
  const parts = new Map<number, Part>()
  const { shards } = places
  const at = (token: Token): Part => {
    const slot = shards.slotOf(token)
    let part = parts.get(slot)
    if (part === undefined) {
      const participant = { shard: shards.shardAt(slot), token }
      part = { participant, tokens: [], reads: [], ranges: [], writes: [], positions: [] }
      parts.set(slot, part)
    }
    part.tokens = appended(part.tokens, token)
    return part
  }
  for (const read of reads) {
    const part = at(places.tokenOf(read.keyspace, read.key))
    part.reads = appended(part.reads, read)
  }
  for (const range of ranges) {
    const part = at(range.token)
    part.ranges = appended(part.ranges, range)
  }
  writes.forEach((write, position) => {
    const part = at(places.tokenOf(write.keyspace, write.key))
    part.writes = appended(part.writes, write)
    part.positions = appended(part.positions, position)
  })
  return [...parts.values()]
}
