/** Older and newer releases for rig nodes to run in mixed-version tests. */
import { OLDEST_SERVED, RELEASE, releaseOf, type Release } from '../../../src/base/release.ts'
import { EVALUATION_VERSION } from '../../../src/shard/messages/command.ts'

/**
 * The release whose newest cluster version is `version`. Below `OLDEST_SERVED` it lacks the gates
 * of the real release, and only serves to create a cluster that must be migrated.
 */
export function releaseAt(version: number): Release {
  return releaseOf(RELEASE.versions.slice(0, version))
}

/** The previous release, which lacks the newest cluster version. */
export const BEFORE = releaseAt(RELEASE.supported.newest - 1)

/**
 * The current release, with the large-value threshold lowered to `largeBytes`.
 * @param hasOutlines false = head rows hold bare pointers, as at cluster version 14
 */
export function withLargeFrom(largeBytes: number, hasOutlines = true): Release {
  return releaseOf(
    RELEASE.versions.map((row, at) => {
      return at + 1 < OLDEST_SERVED ? row : { ...row, largeBytes, hasOutlines }
    }),
  )
}

/** A release that serves clients, but writes the entries and rows of a version that is migrated. */
export function servedWithRulesOf(version: number): Release {
  const rules = RELEASE.versions[version - 1]!
  return releaseOf(releaseAt(OLDEST_SERVED).versions.with(-1, rules))
}

/** A future release with new evaluation rules. */
export const NEXT = releaseOf([
  ...RELEASE.versions,
  { software: '7.0.0', evaluation: EVALUATION_VERSION + 1 },
])

/** A distant release that no longer supports the current cluster version. */
export const FAR = releaseOf(
  [...NEXT.versions, { software: '8.0.0', evaluation: EVALUATION_VERSION + 1 }],
  NEXT.supported.newest,
)
