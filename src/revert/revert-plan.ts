/**
 * The plan of a revert: the difference between two MVCC snapshots of a prefix. Both scans return
 * their rows in (token, key) order and are merged as they arrive, so memory does not grow with the
 * number of keys. Snapshots never change, so the same plan can be computed any number of times.
 */
import { isDeepStrictEqual } from 'node:util'
import { RingKvError } from '../base/errors.ts'
import { usageError } from '../base/exit.ts'
import {
  byPosition,
  DEFAULT_KEYSPACE,
  keyOfBytes,
  keyspaceId,
  type KeyspaceId,
  type Position,
} from '../base/ids.ts'
import { tokenOf, type PartitionRule } from '../model/token.ts'
import type { AdminClient } from '../client/api/admin/admin-client.ts'
import type { KeyedEntry, RingKvClient } from '../client/index.ts'
import type { wire } from '../net/wire/protobuf.ts'
import { formatTimestamp, parseTime } from '../syntax/times.ts'
import { formatSeconds } from '../syntax/units.ts'

export interface RevertScope {
  readonly keyspace: {
    readonly name: string
    readonly id: KeyspaceId
    readonly partition: PartitionRule
    readonly hasQuota?: boolean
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
  /** The version that is replaced; undefined = the key has no value. */
  readonly current: KeyedEntry | undefined
  /** The key had a value at the earlier time, but that value has expired since. */
  readonly hasExpired: boolean
}

export async function scopeOf(
  admin: AdminClient,
  kv: RingKvClient,
  prefix: Uint8Array,
  times: { readonly to: string; readonly plannedAt?: string },
): Promise<RevertScope> {
  // Imported lazily, like everything that loads protobuf.
  const { decodePartitionRule } = await import('../client/dispatch/routes.ts')
  const name = kv.core.keyspaceOf({}) || 'default'
  const info = (await admin.call('ShowKeyspace', { name })).keyspace!
  const now = await currentTimestamp(kv, name, prefix)
  const to = parseTime(times.to, now)
  const plannedAt = times.plannedAt === undefined ? now : parseTime(times.plannedAt, now)
  if (to > now) throw usageError(`--to ${formatTimestamp(to)} is in the future`)
  if (plannedAt > now)
    throw usageError(`--planned-at ${formatTimestamp(plannedAt)} is in the future`)
  if (to > plannedAt) throw usageError('--to must not be after --planned-at')
  const retentionMs = info.retentionMs ?? 0
  const oldest = now - retentionMs * 1000
  if (to < oldest) {
    throw new RingKvError(
      'SNAPSHOT_TOO_OLD',
      `cannot revert to ${formatTimestamp(to)}: keyspace "${name}" retains ${formatSeconds(retentionMs / 1000)} of history, back to ${formatTimestamp(oldest)}; restore a backup instead`,
    )
  }
  checkSameKeyspace(info, to)
  const hasQuota = (info.quotaBytes ?? 0) > 0
  const partition = decodePartitionRule(info.partition)
  const keyspace = { name, id: keyspaceId(info.id!), partition, hasQuota }
  return { keyspace, prefix, to, plannedAt }
}

/** A timestamp at or after every write that has been acknowledged. */
export async function currentTimestamp(
  kv: RingKvClient,
  keyspace: string,
  prefix: Uint8Array,
): Promise<number> {
  return (await probe(kv, keyspace, prefix)).readAt
}

/** The SDK's scan exposes neither the timestamp that it reads at nor the keyspace's id. */
function probe({ core }: RingKvClient, keyspace: string, prefix: Uint8Array) {
  const request = { scan: { keyspace, prefix, limit: 1, keysOnly: true } }
  return core.invoke({ kind: 'read', request }, core.deadline({}), undefined, ({ scan }) => {
    return { readAt: scan?.readAt ?? 0, keyspaceId: scan?.keyspaceId }
  })
}

/**
 * A keyspace's history shows what its name held only for the time in which no other had the name.
 * @throws RingKvError SNAPSHOT_TOO_OLD
 */
export function checkSameKeyspace(info: wire.KeyspaceInfo.$Properties, to: number): void {
  const refusal = (why: string): RingKvError =>
    new RingKvError('SNAPSHOT_TOO_OLD', `cannot revert to ${formatTimestamp(to)}: ${why}`)
  const holder = info.formerHolders?.find(({ until }) => until! > to)
  if (holder !== undefined && holder.id !== info.id) {
    throw refusal(
      `the name "${info.name!}" belonged to another keyspace (id ${holder.id!}) until ${formatTimestamp(holder.until!)}; rename that keyspace back, or restore a backup`,
    )
  }
  // Reverting a new keyspace to before its creation empties it, which is right only if its name has
  // no earlier holder. The cluster's first keyspace has none.
  const isFirstHolder = info.id === DEFAULT_KEYSPACE || holder === undefined
  if (to < info.createdAt! && !isFirstHolder) {
    throw refusal(
      `keyspace "${info.name!}" was created or restored at ${formatTimestamp(info.createdAt!)}; if it replaced another, rename that one back or restore a backup`,
    )
  }
}

function replacedError(): RingKvError {
  return new RingKvError('KEYSPACE_UNKNOWN', 'the keyspace was replaced during the revert')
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
    // From here on, their cursors tie the scans to one keyspace.
    const probed = await probe(kv, scope.keyspace.name, scope.prefix)
    if (probed.keyspaceId !== scope.keyspace.id) throw replacedError()
    while (then !== undefined || now !== undefined) {
      const order = then === undefined ? 1 : now === undefined ? -1 : byPosition(then, now)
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
    return now && { action: 'delete', key: now.keyBytes, target, current: now, hasExpired }
  }
  const key = target.keyBytes
  if (now === undefined) return { action: 'restore', key, target, current: now, hasExpired }
  if (now.expiry === target.expiry && isDeepStrictEqual(now.value, target.value)) return undefined
  return { action: 'overwrite', key, target, current: now, hasExpired }
}

interface PlacedRow extends Position {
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
    order: 'ring',
    ...(signal && { signal }),
  })) {
    const key = keyOfBytes(row.keyBytes)
    const placed = { token: tokenOf(keyspace.id, key, keyspace.partition), key, row }
    // Tokens depend on the keyspace id. In another order, the merge would pair the wrong rows.
    if (last !== undefined && byPosition(last, placed) >= 0) {
      throw replacedError()
    }
    yield (last = placed)
  }
  return undefined
}
