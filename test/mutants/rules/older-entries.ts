/**
 * Old log entries keep their results. The rules of shard entries need no mutant each, because
 * their test flips one at a time.
 */
import type { Mutant, MutantGroup } from '../mutant.ts'

const SHARD = 'test/shard/evaluation-rules.test.ts'
const PLACEMENT = 'test/placement/commands/older-versions.test.ts'

type Check = readonly [name: string, file: string, find: string, put: string]

/** Each removes one check of the cluster version. Two more are in other groups. */
const PLACEMENT_CHECKS: readonly Check[] = [
  ['id-binding', 'commands/cluster-version', " && isKnownTo(to, 'bind-operation-ids')", ''],
  ['group-size', 'state/group-size', " && hasFeature(view, 'domainRule')", ''],
  ['keyspace-events', 'commands/keyspace-events', '!keepsHistory || ', ''],
  [
    'drop-order',
    'map/cluster-view',
    "isKnownTo(this.currentClusterVersion.number, 'protect-backup')",
    'true',
  ],
  ['backup-problem', 'commands/apply-backups', "hasFeature(view, 'backupProblems')", 'true'],
  [
    'former-name',
    'map/name-history',
    "if (!hasFeature(view, 'formerNames')) return { ...keyspace, name }",
    '',
  ],
  [
    'dropped-partition',
    'map/name-history',
    "if (!hasFeature(view, 'formerNames')) return { id, name, droppedAt }",
    '',
  ],
  ['setting', 'commands/apply-cluster', '.since > number', '.since < 0'],
  ['split-size', 'state/settings', 'version < FEATURES.fewShards.since', 'false'],
  ['cancellation', 'commands/apply-tasks', "!hasFeature(view, 'storedPlans')", 'false'],
  ['imported-users', 'commands/apply-access', "hasFeature(view, 'droppedUsers')", 'true'],
  ['machines', 'commands/apply-cluster', "hasFeature(view, 'sharedMachines')", 'true'],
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
      where: `src/placement/${file}.ts`,
      find,
      put,
      caughtBy: { tests: [PLACEMENT] },
    })),
  ],
}
