/**
 * The plan of a revert: the difference between two MVCC snapshots of a prefix. Both scans return
 * their rows in (token, key) order and are merged as they arrive, so memory does not grow with the
 * number of keys. Snapshots never change, so the same plan can be computed any number of times.
 */
import { isDeepStrictEqual } from 'node:util'
import { RingKvError } from '../../../base/errors.ts'
import { keyOfBytes, type Key, type KeyspaceId } from '../../../base/ids.ts'
import { tokenOf, type PartitionRule } from '../../../base/token.ts'
import type { KeyedEntry, RingKvClient } from '../../../client/index.ts'

export interface RevertScope {
  readonly keyspace: {
    readonly name: string
    readonly id: KeyspaceId
    readonly partition: PartitionRule
  }
  /** Empty = all keys. */
  readonly prefix: Uint8Array
  /** The timestamp whose state is brought back. */
  readonly to: number
  /** The timestamp of the state that is replaced. Keys that changed after it are skipped. */
  readonly plannedAt: number
}

export type RevertAction = 'restore' | 'overwrite' | 'delete'

export interface RevertStep {
  /** `restore` = the key has no value now, `overwrite` = it has another. */
  readonly action: RevertAction
  readonly key: Uint8Array
  /** The version to bring back; undefined = the key is deleted. */
  readonly target: KeyedEntry | undefined
  /** The key had a value at the earlier time, but that value has expired since. */
  readonly hasExpired: boolean
}

/** A timestamp at or after every write that has been acknowledged. */
export function currentTimestamp(
  { core }: RingKvClient,
  keyspace: string,
  prefix: Uint8Array,
): Promise<number> {
  // The SDK's scan does not expose the timestamp that it reads at.
  const request = { scan: { keyspace, prefix, limit: 1, keysOnly: true } }
  return core.invoke({ kind: 'read', request }, core.deadline({}), undefined, ({ scan }) => {
    return scan?.readAt ?? 0
  })
}

/** Yields one step for each key whose value or expiry differs between the two snapshots. */
export async function* planRevert(
  kv: RingKvClient,
  scope: RevertScope,
  signal?: AbortSignal,
): AsyncGenerator<RevertStep, void, undefined> {
  const earlier = rowsAt(kv, scope, scope.to, signal)
  const later = rowsAt(kv, scope, scope.plannedAt, signal)
  try {
    let then = (await earlier.next()).value
    let now = (await later.next()).value
    while (then !== undefined || now !== undefined) {
      const order = then === undefined ? 1 : now === undefined ? -1 : compare(then, now)
      const step = stepOf(
        order <= 0 ? then!.row : undefined,
        order >= 0 ? now!.row : undefined,
        scope,
      )
      if (step !== undefined) yield step
      if (order <= 0) then = (await earlier.next()).value
      if (order >= 0) now = (await later.next()).value
    }
  } finally {
    await Promise.all([earlier.return(undefined), later.return(undefined)])
  }
}

function stepOf(
  then: KeyedEntry | undefined,
  now: KeyedEntry | undefined,
  { plannedAt }: RevertScope,
): RevertStep | undefined {
  const hasExpired = then !== undefined && then.expiry !== 0 && then.expiry <= plannedAt
  const target = hasExpired ? undefined : then
  if (target === undefined) {
    return now && { action: 'delete', key: now.keyBytes, target, hasExpired }
  }
  const key = target.keyBytes
  if (now === undefined) return { action: 'restore', key, target, hasExpired }
  if (now.expiry === target.expiry && isDeepStrictEqual(now.value, target.value)) return undefined
  return { action: 'overwrite', key, target, hasExpired }
}

interface PlacedRow {
  readonly token: number
  readonly key: Key
  readonly row: KeyedEntry
}

async function* rowsAt(
  kv: RingKvClient,
  { keyspace, prefix }: RevertScope,
  at: number,
  signal: AbortSignal | undefined,
): AsyncGenerator<PlacedRow, undefined, undefined> {
  let last: PlacedRow | undefined
  for await (const row of kv.scan({
    keyspace: keyspace.name,
    prefix,
    at,
    ...(signal && { signal }),
  })) {
    const key = keyOfBytes(row.keyBytes)
    const placed = { token: tokenOf(keyspace.id, key, keyspace.partition), key, row }
    // Tokens depend on the keyspace id. In another order, the merge would pair the wrong rows.
    if (last !== undefined && compare(last, placed) >= 0) {
      throw new RingKvError('KEYSPACE_UNKNOWN', 'the keyspace was replaced during the revert')
    }
    yield (last = placed)
  }
  return undefined
}

function compare(a: PlacedRow, b: PlacedRow): number {
  if (a.token !== b.token) return a.token - b.token
  if (a.key === b.key) return 0
  return a.key < b.key ? -1 : 1
}
