/**
 * Every feature that an older node could not follow, with the cluster version that enables it. The
 * table of versions in docs/operations/upgrade.md is generated from this one. See
 * docs/internals/upgrades.md "Adding a gated feature".
 */
import { RingKvError } from './errors.ts'
import { RELEASE, softwareOf } from './release.ts'

interface FeatureRow {
  /** The first cluster version that has the feature. */
  readonly since: number
  /** The feature's name in the manual. */
  readonly title: string
}

/** A feature that changes what a shard computes when it applies an entry. */
interface AppliedFeatureRow extends FeatureRow {
  /** Apply knows only the entry's evaluation version (migrations/shard-entries.ts). */
  readonly evaluation: number
}

function gated(since: number, title: string): FeatureRow {
  return { since, title }
}

function applied(since: number, title: string): AppliedFeatureRow {
  return { since, title, evaluation: RELEASE.versions[since - 1]!.evaluation }
}

export const FEATURES = {
  base: gated(1, 'the base feature set'),
  versionTracking: gated(2, 'tracking of the versions that nodes support'),
  users: gated(2, 'users and roles'),
  parallelScans: gated(2, 'parallel scans'),
  largeValues: gated(3, 'separate storage rows for large values'),
  boundIds: gated(4, 'operation ids that are bound to users'),
  fingerprints: gated(4, 'revocation of one specific certificate'),
  replicationFactor: gated(5, 'changing the replication factor'),
  // The scheduler obeys the rule at any version, since only its results are logged.
  domainRule: gated(5, 'failure domains as a hard rule'),
  backups: applied(6, 'backup and restore'),
  keyspaceRenames: gated(6, 'renaming keyspaces'),
  changeIndex: gated(6, 'the watch options for partitions and progress'),
  reservations: gated(7, 'reservations'),
  reverseScans: gated(7, 'reverse scans'),
  listQueues: gated(7, 'list pop, length, range and wait'),
  listDeltas: applied(7, 'storing list edits as deltas'),
  partitionRanges: applied(7, 'validating the scans of a transaction by partition'),
  relativeTtls: gated(8, 'TTLs that count from the write'),
  correctedMerges: applied(8, 'conflicts for list elements that both sides moved'),
  skewedDots: applied(8, 'offline edits that are dated by the fastest accepted clock'),
  formerNames: gated(8, 'retries across a keyspace rename'),
  backupProblems: gated(8, 'alarms for broken backups'),
  catchUpAlarms: gated(8, 'alarms for lagging voters'),
  documents: applied(9, 'JSON documents and patches, and contexts of writes and of missing keys'),
  writeOptions: gated(9, 'the actor of a single call, and the TTL of an increment'),
  keyIndex: gated(9, 'scans in key order across partitions, and deletion of a prefix'),
  largeShards: gated(9, 'the growing split size'),
  copysets: gated(9, 'copysets'),
  // An older placement leader would take such a voter for damaged and remove it.
  noRoomAlarms: gated(9, 'alarms for voters without room for a snapshot'),
  fieldMerges: applied(10, 'merge rules in every position, and `lww` by the time of each field'),
  requestHashes: gated(10, 'refusing an operation id that is reused for another request'),
  reuseFences: applied(10, 'atomic transactions under a sequence number that is used again'),
  nameFences: applied(
    10,
    'fencing the nodes that have missed a swap, rename or drop of a keyspace',
  ),
  patchIfExists: applied(10, 'patches that require an existing value'),
  collections: gated(10, 'collections: stored merge rules, indexes and queries'),
  supersededRules: gated(11, 'merge rules that survive the start of an older application'),
  // An older node would report the alarm as a difference between replicas.
  pausedIndexAlarms: gated(11, 'alarms for paused index builds'),
  typedIndexes: gated(11, 'index fields with types, and the corrected order of index rows'),
  readIntervals: gated(11, 'reads in transactions without a Begin request or a log entry'),
  unloggedQueries: gated(11, 'queries of unchanged data without log entries'),
  manyParticipants: gated(11, 'transactions on up to 1,024 shards by default'),
  // Every gateway does this at once. The version tells the SDK that all of them do.
  validatedRefusals: gated(12, 'refusing a transaction only if its reads on all shards hold'),
  fewShards: gated(12, 'one initial shard per replica set, and plans that split shards'),
  seenDeletions: applied(
    12,
    'conflicts with unseen deletions and expiries, merges after pruning, and `max` of times',
  ),
  partitionQueries: gated(12, 'queries of one partition, and queries in transactions'),
  emptyRanges: applied(12, 'validating an empty scan within its own partition'),
  gatheredLeaders: gated(12, 'one leader for the shards of a replica set'),
  actualDeletions: applied(13, 'conflicts with exactly the deletions and expiries that took place'),
  dialAlarms: gated(13, 'alarms for nodes that cannot dial a peer'),
  slowNodes: gated(13, 'a health flag and alarms for nodes that are much slower than their peers'),
  successors: gated(13, 'replacing a node with a successor'),
  rebalanceBrake: gated(13, 'pausing rebalancing, and one snapshot rate for the cluster'),
  storedPlans: gated(13, 'automatic plans that survive a change of the placement leader'),
  loadPolicy: gated(13, 'splits for load that divide transactions, and the causes of splits'),
  keyWalks: gated(13, 'pages in key order that a node without a key index selects itself'),
  rangeReservations: gated(13, 'reservations of ranges'),
  filteredRanges: applied(13, 'validating a query despite expiries outside its filter'),
  rewriteLimit: applied(13, 'one limit on the stored bytes that a transaction rewrites'),
  seenExpiries: applied(14, 'conflicts for late puts, and for edits after an assumed expiry'),
  actualRewrites: applied(14, 'counting a patched document once, and not deferring small commands'),
  lastMarks: applied(14, 'dropping the outcomes of clients that are idle or closed'),
  adoptedMoves: gated(14, 'plans that adopt running moves, and drains that start together'),
  intendedMerges: applied(15, 'conflicts for puts of integers and for ambiguous edits of lists'),
  pairedContexts: applied(15, 'contexts that vouch only for a value that their holder knows'),
  droppedUsers: gated(15, "refusing a dropped user's certificates for the next user of that name"),
  orderedByDefault: gated(15, 'key order as the default of a gRPC scan with a bound or a limit'),
  offlineReceipts: applied(15, 'receipts of offline edits'),
  namedCoordinators: gated(15, 'recovering the transactions of a failed node without a delay'),
  sharedMachines: gated(15, 'initial shards that avoid unlabeled nodes of one machine'),
  popSizes: gated(15, 'large pops that wait for the memory of their responses'),
  otherSenders: gated(15, "refusing to report another user's write as aborted"),
  keptOutcomes: applied(15, 'keeping an unknown outcome without the later ones of its client'),
}

export type Feature = keyof typeof FEATURES

/** Anything that knows the cluster version, such as a view of the cluster map. */
export interface Versioned {
  readonly clusterVersion: { readonly number: number; readonly held?: boolean }
  nodes?(): readonly { readonly intent: string; readonly version: string }[]
}

export function hasFeature({ clusterVersion }: Versioned, feature: Feature): boolean {
  return clusterVersion.number >= FEATURES[feature].since
}

/**
 * Why the feature is not available yet; undefined if it is.
 * @param what the subject of the message, such as "a reverse scan"
 */
export function featureProblem(
  view: Versioned,
  feature: Feature,
  what = 'this',
): string | undefined {
  return versionProblem(view, FEATURES[feature].since, what)
}

/** Why something that needs cluster version `since` is not available yet; undefined if it is. */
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
  const problem = featureProblem(view, feature, what)
  if (problem !== undefined) throw new RingKvError('UNIMPLEMENTED', problem)
}
