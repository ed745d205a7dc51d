/**
 * Feature gates: the cluster version that each command requires. A placement replica stops when it
 * finds an unknown command in the log, so the leader proposes a command only once every node
 * supports it. New fields and settings that older replicas would drop need a gate too.
 */

/** The cluster version that introduced each command. A missing entry is a compile error. */
const SINCE = {
  bootstrap: 1,
  'register-node': 1,
  'set-node-liveness': 1,
  'set-node-intent': 1,
  'rest-node': 1,
  'create-initial-shards': 1,
  'create-keyspace': 1,
  'alter-keyspace': 1,
  'drop-keyspace': 1,
  'rename-keyspace': 6,
  'protect-backup': 6,
  'release-backup': 6,
  'export-metadata': 6,
  'begin-import': 6,
  'note-import': 6,
  'abort-import': 6,
  'publish-imports': 6,
  'take-hold': 1,
  'renew-hold': 1,
  'release-hold': 1,
  'judge-quota': 1,
  'set-settings': 1,
  'operator-add': 1,
  'operator-advance': 1,
  'operator-cancel': 1,
  'task-add': 1,
  'task-end': 1,
  'settle-placement': 1,
  'set-maintenance': 1,
  'update-descriptor': 1,
  'give-up-shard': 1,
  'replace-lost-shard': 1,
  'set-cluster-version': 2,
  'change-access': 2,
  'bind-operation-ids': 4,
  'set-replicas': 5,
  'create-initial-copysets': 9,
} as const

/** The cluster version from which placement members store the fingerprint of a revocation. */
export const FINGERPRINTS_SINCE = 4

/**
 * The cluster version from which apply knows the failure-domain rule and its setting. The scheduler
 * obeys the rule at any version, since only its results are logged.
 */
export const DOMAIN_RULE_SINCE = 5

/** The cluster version from which leaders know reservations. */
export const RESERVATIONS_SINCE = 7

/** The cluster version from which placement members store the problem that a backup reports. */
export const BACKUP_PROBLEMS_SINCE = 8

/** The cluster version from which the split size grows. Older nodes cannot handle large shards. */
export const LARGE_SHARDS_SINCE = 9

/** The cluster version from which placement bounds the scatter width. */
export const COPYSETS_SINCE = 9

export type CommandKind = keyof typeof SINCE

/** Whether software that supports cluster versions up to `newest` knows the command. */
export function isKnownTo(newest: number, kind: string): kind is CommandKind {
  return Object.hasOwn(SINCE, kind) && SINCE[kind as CommandKind] <= newest
}

/**
 * Why the command may not be proposed yet; undefined if it may.
 * @param reached the cluster version once the command is applied
 */
export function gateProblem(kind: CommandKind, reached: number): string | undefined {
  return versionProblem(SINCE[kind], reached)
}

/** Why a feature of cluster version `needed` is not available yet; undefined if it is. */
export function versionProblem(needed: number, reached: number): string | undefined {
  return reached >= needed
    ? undefined
    : `this requires cluster version ${needed}, but the cluster is at version ${reached}: ` +
        '"kvctl cluster show" lists the nodes that run older software'
}
