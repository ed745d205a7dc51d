/**
 * What a transaction reserves before an attempt: the keys of `lock`, and the keys and ranges that
 * it has used.
 */
import { RingKvError } from '../../../base/errors.ts'
import { keyBytes, type Key } from '../../../base/ids.ts'
import { RESERVED_KEYS_MAX } from '../../../base/reservation-limits.ts'
import { wire } from '../../../net/wire/protobuf.ts'
import { toKey, type KeyInput } from '../../wire/keys.ts'
import { itemsOf } from '../../wire/iterables.ts'
import type { ClientCore } from '../client-core.ts'
import { KnownKeys } from '../options/known-keys.ts'

/** A key to reserve, or an idempotency key: in the client's keyspace unless it names another. */
export type LockedKey =
  | KeyInput
  | { readonly key: KeyInput; readonly keyspace?: string | undefined }

export interface KeyName {
  readonly keyspace: string
  readonly key: Key
}

/** How a transaction uses a key. */
export interface KeyUse extends KeyName {
  /** The use is of these keys in the partition of `key`. */
  readonly range?: { readonly start: Key; readonly end: Key }
  readonly reads: boolean
  readonly writes: boolean
  /** The program has asked for the reservation, so a missing permission is an error. */
  readonly isExplicit: boolean
}

const NAMED_KEY = new KnownKeys<Exclude<LockedKey, KeyInput>>('a key with its keyspace', {
  key: 1,
  keyspace: 1,
})

export function pointId({ keyspace, key }: KeyName): string {
  return `${keyspace}\0${key}`
}

/** The `pointId` of a key. That of a range differs from all of those. */
export function useId(use: KeyName & Pick<KeyUse, 'range'>): string {
  const { keyspace, key, range } = use
  return range ? JSON.stringify([keyspace, key, range.start, range.end]) : pointId(use)
}

export function forUpdate({ keyspace, key }: KeyName): KeyUse {
  return { keyspace, key, reads: true, writes: true, isExplicit: true }
}

/** @throws RingKvError INVALID_ARGUMENT, KEY_INVALID, TXN_TOO_LARGE */
export function lockedKeys(core: ClientCore, lock: Iterable<LockedKey>): KeyUse[] {
  return explicitUses(itemsOf('lock', lock).map((locked) => keyNameOf(core, locked)))
}

/** @param what names the key in an error */
export function keyNameOf(core: ClientCore, given: LockedKey, what?: string): KeyName {
  const named = isNamed(given) ? given : { key: given }
  NAMED_KEY.require(named)
  return { keyspace: core.keyspaceOf(named), key: toKey(named.key, what) }
}

/** @throws RingKvError TXN_TOO_LARGE */
export function explicitUses(names: readonly KeyName[]): KeyUse[] {
  if (names.length > RESERVED_KEYS_MAX) {
    const message = `${names.length} keys to lock, more than the limit of ${RESERVED_KEYS_MAX}`
    throw new RingKvError('TXN_TOO_LARGE', message)
  }
  return merged(names.map(forUpdate))
}

function isNamed(locked: LockedKey): locked is Exclude<LockedKey, KeyInput> {
  return typeof locked === 'object' && (locked as unknown) !== null && 'key' in locked
}

/** One use per key. If there are too many, the first ones are kept. */
export function merged(uses: readonly KeyUse[]): KeyUse[] {
  const byKey = new Map<string, KeyUse>()
  for (const use of uses) {
    const id = useId(use)
    const known = byKey.get(id)
    if (known !== undefined) {
      const { reads, writes, isExplicit } = use
      byKey.set(id, {
        ...known,
        reads: reads || known.reads,
        writes: writes || known.writes,
        isExplicit: isExplicit || known.isExplicit,
      })
    } else if (byKey.size < RESERVED_KEYS_MAX) byKey.set(id, use)
  }
  return [...byKey.values()]
}

export function encodeKeyUse(use: KeyUse): wire.ReserveKey.$Properties {
  const { MODE_READ, MODE_UPDATE, MODE_WRITE } = wire.ReserveKey.Mode
  const mode = !use.writes ? MODE_READ : use.reads ? MODE_UPDATE : MODE_WRITE
  return { ...encodeTarget(use), mode, optional: !use.isExplicit }
}

export function encodeTarget({ keyspace, key, range }: KeyUse): wire.ReserveKey.$Properties {
  const bounds = range && { range: { start: keyBytes(range.start), end: keyBytes(range.end) } }
  return { keyspace, key: keyBytes(key), ...bounds }
}
