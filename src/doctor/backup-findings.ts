/** `kvctl doctor` rules for backups and unfinished restores. */
import { isoTime } from '../base/clock.ts'
import type { BackupInfo } from '../client/api/admin/backup-client.ts'
import type { wire } from '../net/wire/protobuf.ts'
import { counted } from '../syntax/counted.ts'
import { finding, type Cluster, type Finding } from './finding.ts'

/** A restore counts as abandoned after this time without a checkpoint, in microseconds. */
const ABANDONED_MICROS = 3_600_000_000

export function backupFindings({ backups = [], imports }: Cluster): Finding[] {
  return [...backups.flatMap(findingsOfBackup), ...abandonedRestores(imports)]
}

export function findingsOfBackup(info: wire.BackupInfo.$Properties): Finding[] {
  const { name, at, maxAgeMs, backedUpTo, staleAfterMs, now } = info as BackupInfo
  const lapsesAt = at + maxAgeMs * 1000
  const next = 'kvctl backup status'
  const retire = 'If the repository is no longer used, run "kvctl backup release" with its name.'
  const findings: Finding[] = []
  if (info.problem) {
    findings.push(
      finding('error', 'backup-broken', {
        problem: `the backup "${name}" is broken: ${info.problem}`,
        impact: 'Current data cannot be restored from it.',
        advice: `Read the output of the job that takes it. ${retire}`,
        next,
      }),
    )
  } else if (backedUpTo > 0 && now - backedUpTo > staleAfterMs * 1000) {
    findings.push(
      finding('warning', 'backup-stale', {
        problem: `the backup "${name}" ends at ${isoTime(backedUpTo)}`,
        since: backedUpTo,
        impact: 'Later writes cannot be restored.',
        advice: 'Check the process or the job that takes it.',
        next,
      }),
    )
  }
  if (now >= lapsesAt) {
    findings.push(
      finding('error', 'backup-protection-lapsed', {
        problem: `the protected timestamp of the backup "${name}" lapsed at ${isoTime(lapsesAt)}`,
        since: lapsesAt,
        impact: 'The repository has a gap until its next snapshot.',
        advice: `Take a new snapshot. ${retire}`,
        next,
      }),
    )
  } else if (now - at > maxAgeMs * 500) {
    findings.push(
      finding('warning', 'backup-protection-aging', {
        problem: `the backup "${name}" has kept all history since ${isoTime(at)}`,
        since: at,
        impact: `That history takes disk space, and the repository gets a gap at ${isoTime(lapsesAt)}.`,
        advice: `Run the backup before then. ${retire}`,
        next,
      }),
    )
  }
  return findings
}

function abandonedRestores(listed: Cluster['imports']): Finding[] {
  const now = listed?.now ?? 0
  const idle = (listed?.imports ?? []).filter(
    ({ updatedAt }) => now - (updatedAt ?? 0) > ABANDONED_MICROS,
  )
  if (idle.length === 0) return []
  return [
    finding('warning', 'restore-abandoned', {
      problem: `a restore of ${counted(idle.length, 'keyspace')} has made no progress for over an hour`,
      since: Math.max(...idle.map(({ updatedAt }) => updatedAt ?? 0)),
      impact: 'Its hidden data takes disk space.',
      advice: 'Repeat the restore to resume it, or abort it.',
      next: 'kvctl restore --abort',
    }),
  ]
}
