/**
 * Feature gates: the feature that each command requires. A placement replica stops when it
 * finds an unknown command in the log, so the leader proposes a command only once every node
 * supports it. New fields and settings that older replicas would drop need a gate too.
 */
import { FEATURES, type Feature } from '../../base/features.ts'

/** The feature that introduced each command. A missing entry is a compile error. */
export const COMMAND_GATES = {
  bootstrap: 'base',
  'register-node': 'base',
  'set-node-liveness': 'base',
  'set-node-intent': 'base',
  'rest-node': 'base',
  'create-initial-shards': 'base',
  'create-keyspace': 'base',
  'alter-keyspace': 'base',
  'drop-keyspace': 'base',
  'rename-keyspace': 'keyspaceRenames',
  'protect-backup': 'backups',
  'release-backup': 'backups',
  'export-metadata': 'backups',
  'begin-import': 'backups',
  'note-import': 'backups',
  'abort-import': 'backups',
  'publish-imports': 'backups',
  'take-hold': 'base',
  'renew-hold': 'base',
  'release-hold': 'base',
  'judge-quota': 'base',
  'set-settings': 'base',
  'operator-add': 'base',
  'operator-advance': 'base',
  'operator-cancel': 'base',
  'task-add': 'base',
  'task-end': 'base',
  'settle-placement': 'base',
  'set-maintenance': 'base',
  'update-descriptor': 'base',
  'give-up-shard': 'base',
  'replace-lost-shard': 'base',
  'set-cluster-version': 'versionTracking',
  'change-access': 'users',
  'bind-operation-ids': 'boundIds',
  'set-replicas': 'replicationFactor',
  'create-initial-copysets': 'copysets',
  'define-collection': 'collections',
  'drop-collection': 'collections',
  'create-fewest-shards': 'fewShards',
  'store-plan': 'storedPlans',
} as const satisfies Record<string, Feature>

export type CommandKind = keyof typeof COMMAND_GATES

/** Whether software that supports cluster versions up to `newest` knows the command. */
export function isKnownTo(newest: number, kind: string): kind is CommandKind {
  return (
    Object.hasOwn(COMMAND_GATES, kind) &&
    FEATURES[COMMAND_GATES[kind as CommandKind]].since <= newest
  )
}
