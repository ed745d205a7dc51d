/**
 * Reads the newest versions of many keys from one snapshot, including the contexts of deleted keys.
 */
import { hasFeature, type Feature } from '../../../base/features.ts'
import { keyBytes } from '../../../base/ids.ts'
import { slicesOf } from '../../../base/iterators.ts'
import { addTo } from '../../../base/maps.ts'
import type { KeyName } from '../transactions/wanted-keys.ts'
import { inParts, KEYS_PER_REQUEST } from '../writes/batch.ts'
import type { ClientCore } from '../client-core.ts'
import type { WireRow } from '../../wire/entries.ts'
import type { CallOptions } from '../options/options.ts'
import { decodeValue, typedValue } from '../../wire/values.ts'
import type { OfflineVersion } from './offline-key.ts'

export interface FetchedVersion extends KeyName {
  readonly read: OfflineVersion
  readonly author: string
}

/** Returns one version per target, in no particular order. */
export async function readVersions(
  core: ClientCore,
  targets: readonly KeyName[],
  options: CallOptions,
): Promise<FetchedVersion[]> {
  const deadlineMs = core.deadline(options)
  const begin = { floor: core.dispatcher.newestTimestamp }
  const at = await core.invoke(
    { kind: 'read', request: { begin } },
    deadlineMs,
    options.signal,
    (response) => response.begin?.timestamp ?? 0,
  )
  return readAt(core, targets, at, deadlineMs, options.signal)
}

export async function readVersionAt(
  core: ClientCore,
  target: KeyName,
  at: number,
  options: CallOptions,
): Promise<OfflineVersion> {
  return (await readVersionsAt(core, [target], at, options))[0]!.read
}

export function readVersionsAt(
  core: ClientCore,
  targets: readonly KeyName[],
  at: number,
  options: CallOptions,
): Promise<FetchedVersion[]> {
  return readAt(core, targets, at, core.deadline(options), options.signal)
}

/** Asks a node for the cluster version. */
export async function clusterHas(
  core: ClientCore,
  feature: Feature,
  options: CallOptions,
): Promise<boolean> {
  const number = await core.invoke(
    { kind: 'read', request: { begin: {} } },
    core.deadline(options),
    options.signal,
    ({ begin }) => begin?.clusterVersion ?? 0,
  )
  return hasFeature({ clusterVersion: { number } }, feature)
}

async function readAt(
  core: ClientCore,
  targets: readonly KeyName[],
  at: number,
  deadlineMs: number,
  signal: AbortSignal | undefined,
): Promise<FetchedVersion[]> {
  const byKeyspace = new Map<string, KeyName[]>()
  for (const target of targets) {
    addTo(byKeyspace, target.keyspace, target)
  }
  const found: FetchedVersion[] = []
  const read = (keyspace: string, group: readonly KeyName[]): Promise<void> =>
    core.invoke(
      {
        kind: 'read',
        request: {
          batchGet: {
            keyspace,
            keys: group.map(({ key }) => keyBytes(key)),
            at,
            contextIfMissing: true,
          },
        },
        keyspace,
        key: group[0]!.key,
      },
      deadlineMs,
      signal,
      ({ batchGet }) => {
        group.forEach(({ key }, index) => {
          const row = batchGet?.rows?.[index] ?? {}
          found.push({ keyspace, key, read: versionOf(row), author: row.author ?? '' })
        })
      },
    )
  const reads = [...byKeyspace].flatMap(([keyspace, group]) =>
    slicesOf(group, KEYS_PER_REQUEST).map((chunk) =>
      inParts(chunk, (part) => read(keyspace, part)),
    ),
  )
  await Promise.all(reads)
  return found
}

function versionOf(row: WireRow): OfflineVersion {
  return {
    timestamp: row.timestamp ?? 0,
    value: typedValue(decodeValue(row.value)),
    context: new Uint8Array(row.context ?? []),
    expiry: row.expiry ?? 0,
  }
}
