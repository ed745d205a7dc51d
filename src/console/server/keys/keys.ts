/** The Data page: keyspaces, one key, and hot keys. */
import { RingKvError } from '../../../base/errors.ts'
import type { Hints } from '../../../base/hints.ts'
import { keyOfBytes, keyText } from '../../../base/ids.ts'
import type { KeyVersion } from '../../../client/index.ts'
import { clockOf } from '../../../client/wire/clocks.ts'
import type { wire } from '../../../net/wire/protobuf.ts'
import { bytesOfName } from '../../../syntax/key-names.ts'
import { POLICIES } from '../../../versions/version.ts'
import type * as api from '../../api/data.ts'
import { allows, namedKeyspaces, readablePrefixes } from '../permissions.ts'
import { shortened } from '../replies.ts'
import type { AdminReader, KeyReader } from '../source.ts'
import { changedFields } from './changed-fields.ts'
import { clockEntries, previewOf, shownValue } from './values.ts'

/** Characters shown of a key's current value. */
const VALUE_LENGTH = 16_384
const VERSIONS_SHOWN = 20
const HOT_KEYS_SHOWN = 10

/** Null if the key is hidden from the user, or its keyspace has been dropped. */
export function keyRefOf(seen: wire.ObservedKey.$Properties | null | undefined): api.KeyRef | null {
  if (!seen?.keyspace || seen.hidden === true) return null
  return { keyspace: seen.keyspace, key: keyText(keyOfBytes(seen.key ?? new Uint8Array())) }
}

/** The value of `--keyspace` in a command; undefined for the default keyspace. */
export function keyspaceOption(keyspace: string): string | undefined {
  return keyspace === 'default' ? undefined : keyspace
}

export async function readKeyspaces(
  admin: AdminReader,
  user: wire.WhoAmIResponse,
): Promise<api.KeyspaceRow[]> {
  const rowOf = (name: string) => ({ name, readable: readablePrefixes(user, name), usage: null })
  if (!allows(user, 'observe')) return namedKeyspaces(user).map(rowOf)
  return (await admin.list('keyspaces')).map((info) => ({
    ...rowOf(info.name ?? ''),
    usage: {
      keys: info.usageUnknown === true ? null : (info.keys ?? 0),
      bytes: info.usageUnknown === true ? null : (info.bytes ?? 0),
      quotaBytes: info.quotaBytes ?? 0,
      policy: POLICIES[(info.policy ?? 0) - 1] ?? 'auto',
      retentionMs: info.retentionMs ?? 0,
    },
  }))
}

export async function readKey(
  kv: KeyReader,
  hints: Hints,
  { keyspace, key }: api.KeyRef,
): Promise<api.KeyDetail> {
  const [entry, { versions, complete }] = await Promise.all([
    kv.get(bytesOfName(key), { keyspace }),
    kv.history(bytesOfName(key), { keyspace, limit: VERSIONS_SHOWN }),
  ])
  return {
    current: entry
      ? versionOf(
          { ...entry, clock: clockOf(entry.context) },
          shownValue(entry.value, VALUE_LENGTH),
        )
      : null,
    history: versions.map((version, at) => ({
      ...versionOf(version, previewOf(version.value)),
      changes: changedFields(versions[at + 1]?.value, version.value),
      readAt: lastReadableAt(version, versions[at - 1]),
    })),
    isHistoryComplete: complete,
    command: hints.command('get', [key], { keyspace: keyspaceOption(keyspace) }),
  }
}

/** A version stays for the retention after it ends, so its own timestamp may be too old to read. */
function lastReadableAt({ value, expiry }: KeyVersion, successor: KeyVersion | undefined): number {
  if (value === undefined && expiry !== 0) return expiry - 1
  return successor === undefined ? 0 : successor.timestamp - 1
}

/** The whole value of a row of the history. */
export async function readValue(
  kv: KeyReader,
  { keyspace, key }: api.KeyRef,
  { timestamp, readAt }: Pick<api.HistoryRow, 'timestamp' | 'readAt'>,
): Promise<api.ShownValue> {
  const entry = await kv.get(bytesOfName(key), { keyspace, ...(readAt > 0 && { at: readAt }) })
  if (entry?.timestamp !== timestamp) {
    throw new RingKvError('NOT_FOUND', 'the key has changed since it was opened: open it again')
  }
  return shownValue(entry.value, Infinity)
}

function versionOf(
  { timestamp, author, expiry, clock }: KeyVersion,
  value: api.ShownValue,
): api.Version {
  return {
    timestamp,
    expiry,
    author: shortened(author),
    value: value.type === 'deleted' && expiry !== 0 ? { ...value, type: 'expired' } : value,
    clock: clock ? clockEntries(Object.entries(clock.counters)) : null,
    clockDropped: clock?.dropped ?? 0,
  }
}

export async function readHotKeys(admin: AdminReader): Promise<api.HotKeys> {
  const { keys, missing } = await admin.call('ListHotKeys', { limit: HOT_KEYS_SHOWN })
  const shown = keys.map(({ key, shard, requests, lockWaits, conflicts }) => ({
    key: keyRefOf(key),
    shard: shard ?? 0,
    requests: requests ?? 0,
    lockWaits: lockWaits ?? 0,
    conflicts: conflicts ?? 0,
  }))
  return { keys: shown, missingNodes: missing.length }
}
