/**
 * Which cluster versions this software speaks, and what each of them switches on
 * (docs/design/14-versions.md). The cluster has one version, which placement keeps. Whatever an
 * older node could not follow waits until that has risen: a new row here, and a line where it is
 * gated.
 */

/** The cluster versions in which a program can take part, both included. */
export interface VersionRange {
  readonly oldest: number
  readonly newest: number
}

/** A version of the cluster, as placement keeps it. */
export interface ClusterVersion {
  readonly number: number
  /** The first RingKV that speaks it: for who does not. */
  readonly software: string
  /** Whether it stays as it is until a person raises it. */
  readonly held: boolean
  /** Undefined = operation ids are not bound to users yet. */
  readonly idBinding?: IdBinding
}

/** Which operation ids a secure cluster binds to users (src/placement/id-binding.ts). */
export interface IdBinding {
  /** Timestamp. Ids that expire at or before it are not bound. */
  readonly cutoff: number
  /** True = ids that expire later are bound. False = they are rejected; the cutoff may move. */
  readonly final: boolean
}

interface Step {
  /** The first RingKV that speaks this version. */
  readonly software: string
  /** The rules by which leaders have their entries evaluated. */
  readonly evaluation: number
  /** Values of so many bytes get rows of their own; undefined = none do. */
  readonly largeBytes?: number
}

/** What a program speaks. The simulator runs nodes of older and newer ones. */
export interface Release {
  readonly speaks: VersionRange
  /** That of cluster version 1 comes first. */
  readonly steps: readonly Step[]
}

/** The present release. Never change a row that was released. */
export const RELEASE: Release = releaseOf([
  { software: '0.1.0', evaluation: 1 },
  // Nodes say which versions they speak, and placement keeps the cluster's.
  { software: '0.2.0', evaluation: 1 },
  { software: '0.3.0', evaluation: 1, largeBytes: 65_536 },
  // Operation ids are bound to users, and a revocation can name one certificate exactly.
  { software: '0.4.0', evaluation: 1, largeBytes: 65_536 },
])

/**
 * The version of a cluster that says none. It was founded by software that could not hold it, so it
 * is held.
 */
export const FIRST_VERSION: ClusterVersion = {
  number: 1,
  software: RELEASE.steps[0]!.software,
  held: true,
}

/** A release with these steps that takes part in clusters from version `oldest` on. */
export function releaseOf(steps: readonly Step[], oldest = 1): Release {
  return { speaks: { oldest, newest: steps.length }, steps }
}

/** What every node of a cluster of this version knows. */
export function stepAt({ steps }: Release, version: number): Step {
  return steps[Math.min(version, steps.length) - 1]!
}

/** The first RingKV that speaks a version; undefined if this release does not know it. */
export function softwareOf({ steps }: Release, version: number): string | undefined {
  return steps[version - 1]?.software
}

export function speaks({ oldest, newest }: VersionRange, version: number): boolean {
  return version >= oldest && version <= newest
}

/** Of software that is older than cluster versions. */
export const UNSAID: VersionRange = { oldest: 1, newest: 1 }

/** What a node said of itself; 0 = nothing. */
export function rangeOf(oldest: number, newest: number): VersionRange {
  return newest === 0 ? UNSAID : { oldest, newest }
}

/** Why software that speaks these versions cannot take part in the cluster; undefined = it can. */
export function rangeProblem(
  range: VersionRange,
  { number, software }: Pick<ClusterVersion, 'number' | 'software'>,
): string | undefined {
  if (speaks(range, number)) return undefined
  const { oldest, newest } = range
  const spoken = oldest === newest ? `${newest}` : `${oldest} to ${newest}`
  const problem = `the cluster has version ${number}, and this software speaks ${spoken}`
  return newest < number
    ? `${problem}: install RingKV ${software} or newer; the data is intact`
    : `${problem}: install RingKV ${software}, and newer software when the cluster's version has been raised`
}
