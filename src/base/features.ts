/**
 * Every feature that a node of the previous release could not follow, with the cluster version that
 * enables it. What apply computes has its own tables, which src/migrations/README.md lists. See
 * docs/internals/upgrades.md "Feature gates".
 */
import { RingKvError } from './errors.ts'
import { RELEASE, softwareOf } from './release.ts'

export const FEATURES = {
  /** The relations `<=` and `>=` in conditions. */
  inclusiveRelations: 17,
  /** Last steps and commit turns, and conditions that a shard checks by their result. */
  lastSteps: 17,
  /** An offline write may store only its receipts. */
  receiptsOnlyWrites: 17,
  /** A list gets its collection's rule `position`, under which equal changes counted once. */
  storedListRules: 17,
  /** A read can ask when each value was created. */
  creationTimes: 17,
}

type Feature = keyof typeof FEATURES

/** Anything that knows the cluster version, such as a view of the cluster map. */
export interface Versioned {
  readonly clusterVersion: { readonly number: number; readonly held?: boolean }
  nodes?(): readonly { readonly intent: string; readonly version: string }[]
}

export function hasFeature({ clusterVersion }: Versioned, feature: Feature): boolean {
  return clusterVersion.number >= FEATURES[feature]
}

/**
 * Why something that needs cluster version `since` is not available yet; undefined if it is.
 * @param what the subject of the message, such as "a read of receipts"
 */
export function versionProblem(view: Versioned, since: number, what = 'this'): string | undefined {
  const { number } = view.clusterVersion
  if (number >= since) return undefined
  const advice = upgradeAdvice(view, since)
  return `${what} requires cluster version ${since}, but the cluster is at version ${number}: ${advice}`
}

/** What an administrator must do for the cluster to reach this version. */
function upgradeAdvice(view: Versioned, version: number): string {
  const needed = softwareOf(RELEASE, version) ?? ''
  const isUpgraded = view.nodes?.().every(({ intent, version: software }) => {
    return intent === 'removed' || software.localeCompare(needed, 'en', { numeric: true }) >= 0
  })
  return view.clusterVersion.held === true && isUpgraded === true
    ? 'all nodes support it, so only "kvctl cluster finalize" is missing, which rules out a rollback'
    : '"kvctl cluster show" lists the nodes that run older software'
}

/** @throws RingKvError UNIMPLEMENTED */
export function requireFeature(view: Versioned, feature: Feature, what?: string): void {
  const problem = versionProblem(view, FEATURES[feature], what)
  if (problem !== undefined) throw new RingKvError('UNIMPLEMENTED', problem)
}
