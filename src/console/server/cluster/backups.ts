/** The state of backups, as their writers have reported it to the cluster. */
import type { BackupInfo } from '../../../client/api/admin/backup-client.ts'
import type { Backup, Backups, BackupState } from '../../api/cluster.ts'
import { shortened } from '../replies.ts'
import type { Source } from '../source.ts'

/** The state for each kind of finding, the worst first. */
const STATES: readonly (readonly [string, BackupState])[] = [
  ['backup-broken', 'broken'],
  ['backup-protection-lapsed', 'lapsed'],
  ['backup-stale', 'stale'],
  ['backup-protection-aging', 'aging'],
]
const PROBLEM_LENGTH_MAX = 500

export async function readBackups({ admin, hints, backupFindings }: Source): Promise<Backups> {
  const infos = (await admin.list('backups')) as BackupInfo[]
  return {
    backups: infos.map((info) => backupOf(info, backupFindings(info))),
    command: hints.command('backup create', ['./backups']),
  }
}

function backupOf(info: BackupInfo, findings: readonly string[]): Backup {
  const { name, at, maxAgeMs, backedUpTo, now, problem } = info
  const worst = STATES.find(([kind]) => findings.includes(kind))?.[1]
  return {
    name: shortened(name),
    state: worst ?? (backedUpTo === 0 ? 'pending' : 'current'),
    backedUpTo,
    ageSeconds: Math.max(0, now - backedUpTo) / 1e6,
    protectedFrom: at,
    lapsesAt: at + maxAgeMs * 1000,
    problem: shortened(problem, PROBLEM_LENGTH_MAX),
  }
}
