/** The backup repository, and kvctl's side of backup and restore. */
import type { MutantGroup } from '../mutant.ts'

const BACKUP = 'test/backup/backup.test.ts'
const CONTINUITY = 'test/backup/continuity.test.ts'
const REPOSITORY = 'test/backup/repository.test.ts'

export const BACKUP_REPOSITORY: MutantGroup = {
  title: 'Backup repository',
  mutants: [
    {
      name: 'backup-file-checksum-ignored',
      rule: 'a backup file whose checksum is wrong is rejected',
      where: 'src/backup/repository/file-format.ts',
      find: 'if (!checksumOf(identity, content).equals(file.subarray(-CHECKSUM_BYTES))) {',
      put: 'if (checksumOf(identity, content).length === 0) {',
      caughtBy: { tests: [REPOSITORY] },
    },
    {
      name: 'successor-continues-repository',
      rule: 'a new cluster with the id of a lost one does not write to its repository',
      where: 'src/placement/commands/apply-backups.ts',
      find: '@${createdAt}`',
      put: '@${createdAt * 0}`',
      caughtBy: { tests: [BACKUP] },
    },
    {
      name: 'lock-ignores-pid-namespace',
      rule: 'a writer in another container is not taken for dead',
      where: 'src/backup/repository/lock.ts',
      find: ' && holder.pidNamespace === pidNamespace',
      put: '',
      caughtBy: { tests: [REPOSITORY] },
    },
    {
      name: 's3-endpoint-follows-partial-file',
      rule: 'a half-written profile does not redirect a backup to another server',
      where: 'src/backup/store/rotating-settings.ts',
      find: '{ ...this.known, credentials',
      put: '{ ...found, credentials',
      caughtBy: { tests: ['test/backup/stores.test.ts'] },
    },
    {
      name: 'paused-writer-regains-lock',
      rule: 'a writer does not renew a lock that another has taken over',
      where: 'src/backup/repository/lock.ts',
      find: 'if (isOurs && (await advance(',
      put: 'if ((await advance(',
      caughtBy: { tests: [REPOSITORY] },
    },
    {
      name: 'manifest-lists-truncated-file',
      rule: 'a manifest is written only if the store has all its files in full',
      where: 'src/backup/write/commit.ts',
      find: 'if (absent.get(path) === bytes) absent.delete(path)',
      put: 'if (bytes > 0) absent.delete(path)',
      caughtBy: { tests: [BACKUP] },
    },
    {
      name: 'expiry-relies-on-damaged-snapshot',
      rule: 'expiry deletes only what precedes an intact snapshot',
      where: 'src/backup/repository/garbage.ts',
      find: 'catalog.intact.findLast(',
      put: 'catalog.entries.findLast(',
      caughtBy: { tests: [BACKUP] },
    },
    {
      name: 'restore-includes-later-changes',
      rule: 'a restore ignores the changes after its moment',
      where: 'src/backup/restore/load-keyspace.ts',
      find: 'return timestamp > after && timestamp <= upTo',
      put: 'return timestamp > after && timestamp <= upTo + 1',
      caughtBy: { tests: [BACKUP] },
    },
    {
      name: 'restore-publishes-wrong-rows',
      rule: "a restored keyspace becomes visible only if its checksum equals the repository's",
      where: 'src/backup/restore/restore.ts',
      find: ' || totals.checksum !== loaded.totals.checksum',
      put: '',
      caughtBy: { tests: [BACKUP] },
    },
    {
      name: 'restore-inherits-foreign-moment',
      rule: 'a restore takes the moment of an interrupted one only if it is the same request',
      where: 'src/backup/restore/imports.ts',
      find: ' && label.endsWith(suffix)',
      put: " && suffix !== ''",
      caughtBy: { tests: [CONTINUITY] },
    },
    {
      name: 'expiry-trusts-cached-snapshot',
      rule: "a snapshot's manifest is read again before expiry relies on it",
      where: 'src/backup/repository/catalog.ts',
      find: '.filter((manifest) => !isSnapshot(manifest))',
      put: '',
      caughtBy: { tests: ['test/backup/catalog.test.ts'] },
    },
    {
      name: 'backup-outlives-repository',
      rule: 'a backup is reported only while its repository exists',
      where: 'src/backup/write/commit.ts',
      find: '  await repository.checkPresent()\n',
      put: '',
      caughtBy: { tests: [CONTINUITY] },
    },
  ],
}
