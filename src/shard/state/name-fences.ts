/**
 * Name fences. Gateways translate names to keyspace ids by their own cluster map, which may be
 * arbitrarily old. A fence says that a keyspace lost its name by some version of the map, so a
 * request that was decoded with an older map may mean another keyspace now.
 */
import { keyspaceId, type KeyspaceId } from '../../base/ids.ts'

export interface NameFence {
  /** 0 = every keyspace. */
  readonly keyspace: KeyspaceId
  readonly mapVersion: number
}

/** In ascending order of map version, with at most one fence per keyspace. */
export type NameFences = readonly NameFence[]

export const NO_FENCES: NameFences = []

const EVERY_KEYSPACE = keyspaceId(0)
/** Beyond this number, the oldest fences are replaced by one for every keyspace. */
const FENCES_MAX = 16

export function withFences(
  fences: NameFences,
  keyspaces: readonly KeyspaceId[],
  mapVersion: number,
): NameFences {
  const versions = new Map(fences.map((fence) => [fence.keyspace, fence.mapVersion]))
  for (const keyspace of keyspaces)
    versions.set(keyspace, Math.max(mapVersion, versions.get(keyspace) ?? 0))
  const all = [...versions]
    .map(([keyspace, version]) => ({ keyspace, mapVersion: version }))
    .sort((a, b) => a.mapVersion - b.mapVersion || a.keyspace - b.keyspace)
  if (all.length <= FENCES_MAX) return all
  const kept = all.filter(({ keyspace }) => keyspace !== EVERY_KEYSPACE).slice(1 - FENCES_MAX)
  const newestMerged = all.filter((fence) => !kept.includes(fence)).at(-1)!
  return [{ ...newestMerged, keyspace: EVERY_KEYSPACE }, ...kept]
}

/** Whether any fence is newer than this version of the map. */
export function hasFenceAfter(fences: NameFences, mapVersion: number): boolean {
  return fences.length > 0 && fences[fences.length - 1]!.mapVersion > mapVersion
}

/** Whether the keyspace may have lost its name after this version of the map. */
export function isFenced(fences: NameFences, keyspace: KeyspaceId, mapVersion: number): boolean {
  return fences.some(
    (fence) =>
      fence.mapVersion > mapVersion &&
      (fence.keyspace === keyspace || fence.keyspace === EVERY_KEYSPACE),
  )
}
