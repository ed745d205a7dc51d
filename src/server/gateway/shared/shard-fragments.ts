/** Groups the keys of a transaction by shard, using the current shard map. Pure functions. */
import type { Key, KeyRef, KeyspaceId, Token } from '../../../base/ids.ts'
import { appended } from '../../../base/short-list.ts'
import type { ShardMap } from '../../../placement/map/shard-map.ts'
import type { WriteOperation } from '../../../shard/messages/command.ts'
import type { Participant, RangeCheck, ReadCheck } from '../../../txn/types.ts'

/** Maps keys to tokens and tokens to shards. */
export interface KeyLocator {
  readonly shards: ShardMap
  /** @throws RingKvError KEYSPACE_UNKNOWN if the keyspace was dropped */
  tokenOf(keyspace: KeyspaceId, key: Key): Token
}

/** The reads, ranges and writes of a transaction that belong to one participant. */
export interface ShardFragment {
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
export function qualifiedKey(keyspace: KeyspaceId, key: Key): string {
  return `${keyspace}/${key}`
}

export function tokensOf(locator: KeyLocator, refs: readonly KeyRef[]): Token[] {
  return refs.map(({ keyspace, key }) => locator.tokenOf(keyspace, key))
}

/** The distinct keys of each keyspace, in order of first occurrence. */
export function keysByKeyspace(refs: readonly KeyRef[]): Map<KeyspaceId, Set<Key>> {
  const byKeyspace = new Map<KeyspaceId, Set<Key>>()
  for (const { keyspace, key } of refs) {
    const keys = byKeyspace.get(keyspace)
    if (keys === undefined) byKeyspace.set(keyspace, new Set([key]))
    else keys.add(key)
  }
  return byKeyspace
}

/** Whether one shard owns all these tokens. */
export function isSingleShard(shards: ShardMap, tokens: readonly Token[]): boolean {
  let slot: number | undefined
  for (let i = 1; i < tokens.length; i++) {
    // The keys of one partition have one token.
    if (tokens[i] === tokens[i - 1]) continue
    slot ??= shards.slotOf(tokens[0]!)
    if (shards.slotOf(tokens[i]!) !== slot) return false
  }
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
export function groupByShard(
  locator: KeyLocator,
  reads: readonly ReadCheck[],
  ranges: readonly RangeCheck[],
  writes: readonly WriteOperation[],
): readonly ShardFragment[] {
  const fragments = new Map<number, ShardFragment>()
  const { shards } = locator
  const fragmentFor = (token: Token): ShardFragment => {
    const slot = shards.slotOf(token)
    let fragment = fragments.get(slot)
    if (fragment === undefined) {
      const participant = { shard: shards.shardAt(slot), token }
      fragment = { participant, tokens: [], reads: [], ranges: [], writes: [], positions: [] }
      fragments.set(slot, fragment)
    }
    fragment.tokens = appended(fragment.tokens, token)
    return fragment
  }
  for (const read of reads) {
    const fragment = fragmentFor(locator.tokenOf(read.keyspace, read.key))
    fragment.reads = appended(fragment.reads, read)
  }
  for (const range of ranges) {
    const fragment = fragmentFor(range.token)
    fragment.ranges = appended(fragment.ranges, range)
  }
  writes.forEach((write, position) => {
    const fragment = fragmentFor(locator.tokenOf(write.keyspace, write.key))
    fragment.writes = appended(fragment.writes, write)
    fragment.positions = appended(fragment.positions, position)
  })
  return [...fragments.values()]
}
