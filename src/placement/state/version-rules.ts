/**
 * The commands of the placement group at each cluster version, and the rules by which they are
 * applied. Logs still contain older commands, and a replica that replays one must reach the state
 * that the others have, so a released row never changes. state/older-settings.ts has the settings.
 */

/** For each rule of apply, the cluster version that introduced it. */
const INTRODUCED_IN = {
  /** A node registers only if it supports the cluster version. */
  checksSupport: 2,
  /** A cluster that reaches this version before it has shards binds all operation ids. */
  bindsIds: 4,
  /** Failure domains are a hard rule. Before: a preference, since no setting could lift it. */
  enforcesDomains: 5,
  /** Five replicas on five hosts give the placement group five voters. */
  followsReplicationFactor: 5,
  /** Changes of keyspaces are dated, and recorded for backups. */
  recordsKeyspaceEvents: 6,
  /** The record of the earliest drop is evicted first. Before: that of the lowest id. */
  evictsEarliestDrop: 6,
  /** The protected timestamp of a backup has its problem. */
  storesBackupProblems: 8,
  /** A keyspace keeps its former names, and a dropped one its partition rule. */
  keepsFormerNames: 8,
  /** Ending a plan cancels its moves. Before: only if none of its splits remained. */
  cancelsDespiteSplits: 13,
  /** Initial shards avoid unlabeled nodes of one machine. Before: addresses were ignored. */
  avoidsSharedMachines: 15,
  /** An imported user keeps the time from which its certificates count. */
  importsCertificateTimes: 15,
}

export function hasRule(
  clusterVersion: { readonly number: number },
  rule: keyof typeof INTRODUCED_IN,
): boolean {
  return clusterVersion.number >= INTRODUCED_IN[rule]
}

/**
 * The cluster version that introduced each command. A replica stops when it finds an unknown
 * command in the log, so the leader proposes none below its version. A missing row is a compile
 * error.
 */
export const COMMAND_GATES = {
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
  'define-collection': 10,
  'drop-collection': 10,
  'create-fewest-shards': 12,
  'store-plan': 13,
}

type CommandKind = keyof typeof COMMAND_GATES

/** Whether software that supports cluster versions up to `newest` knows the command. */
export function isKnownTo(newest: number, kind: string): kind is CommandKind {
  return Object.hasOwn(COMMAND_GATES, kind) && COMMAND_GATES[kind as CommandKind] <= newest
}
