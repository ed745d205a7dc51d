/**
 * The cluster versions that this software supports. The placement group stores one version for the
 * whole cluster. Any behavior that some node could not follow stays disabled until that version
 * has been raised; features.ts lists what each version enables. See docs/internals/upgrades.md.
 */

/** The inclusive range of cluster versions that a program supports. */
export interface VersionRange {
  readonly oldest: number
  readonly newest: number
}

/** The cluster version as the placement group stores it. */
export interface ClusterVersion {
  readonly number: number
  /**
   * The first RingKV release that supports it, so that older software can name the release to
   * install.
   */
  readonly software: string
  /** Whether the version is pinned until an administrator raises it. */
  readonly held: boolean
  /** Undefined = operation ids are not bound to users yet. */
  readonly idBinding?: IdBinding
}

/** Which operation ids a secure cluster binds to users (src/placement/commands/id-binding.ts). */
export interface IdBinding {
  /** Timestamp. Ids that expire at or before it are not bound. */
  readonly cutoff: number
  /** True = ids that expire later are bound. False = they are rejected; the cutoff may move. */
  readonly final: boolean
}

interface VersionFeatures {
  /** The first RingKV release that supports this cluster version. */
  readonly software: string
  /** The evaluation version that leaders put on their log entries. */
  readonly evaluation: number
  /** Size in bytes from which a value is stored in a separate row; undefined = never. */
  readonly largeBytes?: number
  /** Whether the head row of such a value holds the rest of its version. */
  readonly hasOutlines?: boolean
}

/** The cluster versions that a build supports. The simulator also runs older and newer releases. */
export interface Release {
  readonly supported: VersionRange
  /** A supported version below this one is migrated (src/migrations/cluster.ts). */
  readonly oldestServed: number
  /** One item per cluster version, starting with version 1. */
  readonly versions: readonly VersionFeatures[]
}

/** A cluster below this version serves nobody until it has raised itself to it. */
export const OLDEST_SERVED = 16

/** The current release. Never change a row that has been released. */
export const RELEASE: Release = releaseOf([
  { software: '0.1.0', evaluation: 1 },
  { software: '0.2.0', evaluation: 1 },
  { software: '0.3.0', evaluation: 1, largeBytes: 65_536 },
  { software: '0.4.0', evaluation: 1, largeBytes: 65_536 },
  { software: '0.5.0', evaluation: 1, largeBytes: 65_536 },
  { software: '0.6.0', evaluation: 2, largeBytes: 65_536 },
  { software: '0.7.0', evaluation: 3, largeBytes: 65_536 },
  { software: '0.8.0', evaluation: 4, largeBytes: 65_536 },
  { software: '0.9.0', evaluation: 5, largeBytes: 65_536 },
  { software: '0.10.0', evaluation: 6, largeBytes: 65_536 },
  { software: '0.11.0', evaluation: 7, largeBytes: 65_536 },
  { software: '0.12.0', evaluation: 8, largeBytes: 65_536 },
  { software: '0.13.0', evaluation: 9, largeBytes: 65_536 },
  { software: '0.14.0', evaluation: 10, largeBytes: 65_536 },
  { software: '0.16.0', evaluation: 11, largeBytes: 2048, hasOutlines: true },
  { software: '0.17.0', evaluation: 12, largeBytes: 2048, hasOutlines: true },
  { software: '0.18.0', evaluation: 13, largeBytes: 2048, hasOutlines: true },
])

/**
 * The version of a cluster that has none recorded. The software that bootstrapped it had no way to
 * pin the version, so it counts as pinned.
 */
export const FIRST_VERSION: ClusterVersion = {
  number: 1,
  software: RELEASE.versions[0]!.software,
  held: true,
}

/** Creates a release with these versions that can join clusters from version `oldest` on. */
export function releaseOf(versions: readonly VersionFeatures[], oldest = 1): Release {
  const newest = versions.length
  return { supported: { oldest, newest }, oldestServed: Math.min(OLDEST_SERVED, newest), versions }
}

/** The features that every node supports in a cluster of this version. */
export function featuresAt({ versions }: Release, version: number): VersionFeatures {
  return versions[Math.min(version, versions.length) - 1]!
}

/**
 * The first RingKV release that supports a cluster version; undefined if this release does not know
 * the version.
 */
export function softwareOf({ versions }: Release, version: number): string | undefined {
  return versions[version - 1]?.software
}

export function supportsVersion({ oldest, newest }: VersionRange, version: number): boolean {
  return version >= oldest && version <= newest
}

/** Returns why software that supports `range` cannot join the cluster, or undefined if it can. */
export function rangeProblem(
  range: VersionRange,
  { number, software }: Pick<ClusterVersion, 'number' | 'software'>,
): string | undefined {
  if (supportsVersion(range, number)) return undefined
  const { oldest, newest } = range
  const supportedText = oldest === newest ? `${newest}` : `${oldest} to ${newest}`
  const problem = `the cluster has version ${number}, but this software supports ${supportedText}`
  return newest < number
    ? `${problem}: install RingKV ${software} or newer; the data is intact`
    : `${problem}: install RingKV ${software}, and upgrade further after the cluster version has been raised`
}
