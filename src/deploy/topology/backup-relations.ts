/** Cross-field validation of the `backup` section. */
import { isOnS3, millisecondsOf, type BackupSection } from './backup-schema.ts'
import { contains, INSTALLED, TEMPORARY, type Problem } from './relations.ts'
import type { Host, Topology } from './topology.ts'

/** Selects the backup service in commands that take nodes and hosts. */
export const BACKUP_NAME = 'backup'

/** Directories whose contents `ringkv-deploy` deletes. */
const MANAGED = [INSTALLED, '/etc/ringkv', '/var/cache/ringkv']

export function backupProblems({ backup, hosts }: Topology): readonly Problem[] {
  if (backup === undefined) return []
  const { credentialsFile, segmentEvery, maxAge } = backup
  const host = hosts.find(({ address }) => address === backup.host)
  const addresses = hosts.map(({ address }) => address)
  const messages = {
    host: addresses.includes(BACKUP_NAME)
      ? `a host has the address "${BACKUP_NAME}", which names the service in commands; use its full name or IP address`
      : host === undefined && `is not one of the hosts; use one of ${addresses.join(', ')}`,
    repository: host !== undefined && !isOnS3(backup) && directoryProblem(backup, host),
    credentialsFile: isOnS3(backup)
      ? credentialsFile === undefined && 'is missing: an S3 repository needs credentials'
      : credentialsFile !== undefined && 'has no effect on a directory; remove it',
    segmentEvery:
      millisecondsOf(segmentEvery) * 2 > millisecondsOf(maxAge) &&
      `must be at most half of maxAge, which is ${maxAge}`,
  }
  return Object.entries(messages).flatMap(([key, message]) =>
    message === false ? [] : [{ path: ['backup', key], message }],
  )
}

function directoryProblem({ repository }: BackupSection, { nodes }: Host): string | false {
  const temporary = [...TEMPORARY, '/run', '/dev'].find((each) => contains(each, repository))
  if (temporary !== undefined) {
    return `the system deletes files in ${temporary}; choose a permanent directory`
  }
  // Derived nodes are not all known yet, but their directories have this form.
  const derived = /^.*\/ringkv-\d+(?=\/|$)/.exec(repository) ?? []
  const other = [...MANAGED, ...nodes.map(({ data }) => data), ...derived].find(
    (each) => contains(each, repository) || contains(repository, each),
  )
  return other !== undefined && `overlaps ${other}; give the repository a directory of its own`
}
