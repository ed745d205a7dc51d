/**
 * Which commands need which version of the cluster. Members of the placement group that do not know
 * a command stop when they meet it in the log, so its leader logs it only when every node knows it.
 * Fields and settings that older members would not take in need a gate too.
 */

/** The cluster version that brought each command. The compiler asks for missing ones. */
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
} as const

/** The cluster version from which placement members store the fingerprint of a revocation. */
export const FINGERPRINTS_SINCE = 4

export type CommandKind = keyof typeof SINCE

/** Whether software that speaks cluster versions up to `newest` knows the command. */
export function isKnownTo(newest: number, kind: string): kind is CommandKind {
  return Object.hasOwn(SINCE, kind) && SINCE[kind as CommandKind] <= newest
}

/**
 * Why a command may not be logged yet, as a phrase; undefined = it may.
 * @param reached the cluster's version once the command is applied
 */
export function gateProblem(kind: CommandKind, reached: number): string | undefined {
  const needed = SINCE[kind]
  return reached >= needed
    ? undefined
    : `this needs version ${needed} of the cluster, which has ${reached}: "kvctl cluster show" ` +
        'says which nodes run older software'
}
