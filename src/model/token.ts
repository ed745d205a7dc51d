/**
 * Consistent hashing of keys onto the ring. A key's token is the 32-bit xxHash of its partition
 * part, seeded with its keyspace id. The client, the gateway and every replica compute it for each
 * request and must always agree. The function can never change: every stored key would become
 * unreachable. placement/map/ring.ts follows a token on to its shard and nodes.
 *
 * All keys of a partition have the same token, and therefore the same shard. The partition part is
 * the key's hash tag, as in Redis Cluster: the non-empty text between the first `{` and the next
 * `}`. Without a tag, the keyspace's partition rule decides. The rule `all` ignores tags: the whole
 * keyspace is one partition.
 *
 * The hash is computed in place and in JavaScript, because the client must run without native code.
 */
import { token, type Key, type KeyspaceId, type Token } from '../base/ids.ts'
import { FIRST_COMPANION, ownerOf, WRITER_BYTES } from './receipts.ts'

/**
 * Selects the part of a key that determines its partition, for keys without a `{…}` hash tag. It
 * is fixed when the keyspace is created.
 *
 * - `key`: the whole key.
 * - `first`: the first `parts` (≥ 1) components when the key is split at `separator` (non-empty
 *   ASCII), without a trailing separator. With 2 and `:`, `user:17:name` and `user:17` both belong
 *   to `user:17`. A key with fewer components is its own partition.
 * - `all`: the whole keyspace is one partition, and hash tags are ignored.
 */
export type PartitionRule =
  | { readonly kind: 'key' }
  | { readonly kind: 'first'; readonly parts: number; readonly separator: string }
  | { readonly kind: 'all' }

/** The bytes of `key` that decide its token; `''` under the rule `all`. */
export function partitionOf(key: Key, rule: PartitionRule): Key {
  if (rule.kind === 'all') return '' as Key
  const open = key.indexOf('{')
  const close = tagEnd(key, open)
  return (close > 0 ? key.slice(open + 1, close) : key.slice(0, ruleEnd(key, rule))) as Key
}

/**
 * The token of `key`: `xxh32(partitionOf(key, rule), seed = keyspace)`. Allocates nothing for
 * typical keys. A receipt has the token of its key.
 */
export function tokenOf(keyspace: KeyspaceId, key: Key, rule: PartitionRule): Token {
  if (keyspace >= FIRST_COMPANION)
    return tokenOf(ownerOf(keyspace), key.slice(WRITER_BYTES) as Key, rule)
  if (rule.kind === 'all') return token(xxh32('', 0, 0, keyspace))
  const open = key.indexOf('{')
  const close = tagEnd(key, open)
  return close > 0
    ? token(xxh32(key, open + 1, close, keyspace))
    : token(xxh32(key, 0, ruleEnd(key, rule), keyspace))
}

/** The 32-bit hash of a whole key, for tables in memory. */
export function hashOf(key: Key): number {
  return xxh32(key, 0, key.length, 0)
}

/**
 * Whether all keys that start with `prefix` are in one partition. The rule `first` alone never
 * guarantees that: `user:17:{x}` is not in the partition `user:17`.
 */
export function determinesPartition(prefix: Key, rule: PartitionRule): boolean {
  return rule.kind === 'all' || tagEnd(prefix, prefix.indexOf('{')) > 0
}

/** Index of the `}` that closes the tag at `open`; −1 if the tag is missing or empty. */
function tagEnd(key: string, open: number): number {
  if (open < 0) return -1
  const close = key.indexOf('}', open + 1)
  return close > open + 1 ? close : -1
}

/** Length of the partition part of a key without a tag. */
function ruleEnd(key: string, rule: Exclude<PartitionRule, { kind: 'all' }>): number {
  if (rule.kind === 'key') return key.length
  const { separator } = rule
  let end = -separator.length
  for (let part = 0; part < rule.parts; part++) {
    end = key.indexOf(separator, end + separator.length)
    if (end < 0) return key.length
  }
  return end
}

// The algorithm of https://github.com/Cyan4973/xxHash/blob/dev/doc/xxhash_spec.md, "XXH32", on the
// characters of a string; all arithmetic is modulo 2^32 in signed 32-bit integers, which the engine
// keeps unboxed.
const PRIME_1 = 0x9e3779b1 | 0
const PRIME_2 = 0x85ebca77 | 0
const PRIME_3 = 0xc2b2ae3d | 0
const PRIME_4 = 0x27d4eb2f
const PRIME_5 = 0x165667b1
const STRIPE = 16

function xxh32(text: string, start: number, end: number, seed: number): number {
  let at = start
  let hash = (seed + PRIME_5) | 0
  if (end - start >= STRIPE) {
    let a = (seed + PRIME_1 + PRIME_2) | 0
    let b = (seed + PRIME_2) | 0
    let c = seed | 0
    let d = (seed - PRIME_1) | 0
    do {
      a = mixLane(a, word(text, at))
      b = mixLane(b, word(text, at + 4))
      c = mixLane(c, word(text, at + 8))
      d = mixLane(d, word(text, at + 12))
      at += STRIPE
    } while (at + STRIPE <= end)
    hash = (rotate(a, 1) + rotate(b, 7) + rotate(c, 12) + rotate(d, 18)) | 0
  }
  hash = (hash + (end - start)) | 0
  for (; at + 4 <= end; at += 4) {
    hash = (hash + Math.imul(word(text, at), PRIME_3)) | 0
    hash = Math.imul(rotate(hash, 17), PRIME_4)
  }
  for (; at < end; at++) {
    hash = (hash + Math.imul(text.charCodeAt(at), PRIME_5)) | 0
    hash = Math.imul(rotate(hash, 11), PRIME_1)
  }
  hash = Math.imul(hash ^ (hash >>> 15), PRIME_2)
  hash = Math.imul(hash ^ (hash >>> 13), PRIME_3)
  return (hash ^ (hash >>> 16)) >>> 0
}

function mixLane(lane: number, input: number): number {
  return Math.imul(rotate((lane + Math.imul(input, PRIME_2)) | 0, 13), PRIME_1)
}

function rotate(value: number, bits: number): number {
  return (value << bits) | (value >>> (32 - bits))
}

/** Four bytes, little-endian. */
function word(text: string, at: number): number {
  return (
    text.charCodeAt(at) |
    (text.charCodeAt(at + 1) << 8) |
    (text.charCodeAt(at + 2) << 16) |
    (text.charCodeAt(at + 3) << 24)
  )
}
