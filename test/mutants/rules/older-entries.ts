/**
 * Old log entries keep their results. The rules of shard entries need no mutant each, because
 * their test flips one at a time.
 */
import { posix } from 'node:path'
import type { Mutant, MutantGroup } from '../mutant.ts'

const SHARD = 'test/shard/evaluation-rules.test.ts'
const PLACEMENT = 'test/placement/commands/older-versions.test.ts'

type Check = readonly [name: string, file: string, find: string, put: string]

/** Each removes one check of the cluster version. */
const PLACEMENT_CHECKS: readonly Check[] = [
  ['id-binding', 'commands/cluster-version', " && hasRule({ number: to }, 'bindsIds')", ''],
  ['domain-rule', 'state/enforced-rule', " || !hasRule(clusterVersion, 'enforcesDomains')", ''],
  [
    'group-size',
    'state/group-size',
    "hasRule(view.clusterVersion, 'followsReplicationFactor')",
    'true',
  ],
  ['keyspace-events', 'commands/keyspace-events', '!keepsHistory || ', ''],
  [
    'drop-order',
    'map/cluster-view',
    "hasRule(this.currentClusterVersion, 'evictsEarliestDrop')",
    'true',
  ],
  [
    'backup-problem',
    'commands/apply-backups',
    "hasRule(view.clusterVersion, 'storesBackupProblems')",
    'true',
  ],
  ['former-name', 'map/name-history', 'return { ...keyspace, name }', '{}'],
  ['dropped-partition', 'map/name-history', 'return { id, name, droppedAt }', '{}'],
  ['setting', 'commands/apply-cluster', 'versionOfSetting(name) > number', 'false'],
  ['participants', 'state/older-settings', 'version < 11', 'false'],
  ['split-size', 'state/older-settings', 'version < 12', 'false'],
  ['cancellation', 'commands/apply-tasks', '!mayCancelEarly', 'false'],
  [
    'imported-users',
    'commands/apply-access',
    "hasRule(view.clusterVersion, 'importsCertificateTimes')",
    'true',
  ],
  [
    'machines',
    'commands/apply-cluster',
    "hasRule(view.clusterVersion, 'avoidsSharedMachines')",
    'true',
  ],
]

export const OLDER_ENTRIES: MutantGroup = {
  title: 'Older log entries',
  mutants: [
    {
      name: 'old-recreation-ignored',
      rule: 'an older entry conflicts with a re-creation that the GC point has passed',
      where: 'src/versions/deletions.ts',
      find: ' && input.evaluation.datesCreations',
      put: '',
      caughtBy: { tests: [SHARD] },
    },
    {
      name: 'creation-dated-at-prepare',
      rule: 'a value that a two-phase commit creates dates from the commit',
      where: 'src/shard/commands/commit.ts',
      find: 'isCreation ? { ...version, recreatedAt: at } : version',
      put: 'version',
      caughtBy: { tests: [SHARD] },
    },
    {
      name: 'old-creation-redated',
      rule: 'an older commit leaves the time of a re-creation as it was prepared',
      where: 'src/shard/commands/commit.ts',
      find: 'evaluation.datesCreations && ',
      put: '',
      caughtBy: { tests: [SHARD] },
    },
    ...PLACEMENT_CHECKS.map(([name, file, find, put]): Mutant => ({
      name: `ungated-${name}`,
      rule: `placement applies a command as its cluster version did (${name})`,
      where: posix.join('src/placement', `${file}.ts`),
      find,
      put,
      caughtBy: { tests: [PLACEMENT] },
    })),
  ],
}
