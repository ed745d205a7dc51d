/** Applies the commands that protect history for a backup repository and that export metadata. */
import type { BackupMetadata } from '../../model/backup-metadata.ts'
import { hasRule } from '../state/version-rules.ts'
import { timestamp } from '../../base/ids.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import { keyspacesAt, selectedSince } from '../state/keyspace-history.ts'
import { DONE, reject, type Outcome, type PlacementState } from '../state/placement-state.ts'
import {
  PROTECTED_TIMESTAMPS_MAX,
  protects,
  type ProtectedTimestamp,
} from '../state/protected-timestamps.ts'
import { recoveryEpochOf } from '../state/recovery-epoch.ts'
import { abortImport, beginImport, noteImport, publishImports } from './apply-imports.ts'
import { renameKeyspace } from './apply-keyspaces.ts'
import type { BackupCommand, BackupCommandOf } from './backup-command.ts'

export function applyBackupCommand(state: PlacementState, command: BackupCommand): Outcome {
  switch (command.kind) {
    case 'protect-backup':
      return protectBackup(state, command)
    case 'release-backup':
      return releaseBackup(state.view, command.name)
    case 'export-metadata':
      return exportMetadata(state, command)
    case 'begin-import':
      return beginImport(state, command)
    case 'note-import':
      return noteImport(state, command)
    case 'abort-import':
      return abortImport(state, command)
    case 'publish-imports':
      return publishImports(state, command)
    case 'rename-keyspace':
      return renameKeyspace(state, command)
  }
}

function protectBackup(state: PlacementState, command: BackupCommandOf<'protect-backup'>): Outcome {
  const { view } = state
  const { at, name, maxAgeMs, staleAfterMs, keyspaces: names } = command
  const known = backupNamed(view, name)
  const active = known !== undefined && known.expiresAt > at ? known : undefined
  const readAt = timestamp(Math.max(command.readAt, active?.readAt ?? 0))
  const expiresAt = timestamp(readAt + maxAgeMs * 1000)
  if (expiresAt <= at) {
    return reject('SNAPSHOT_TOO_OLD', `${readAt} is older than the maximum age of ${maxAgeMs} ms`)
  }
  const isSelected = (each: string): boolean => names.length === 0 || names.includes(each)
  const needed = selectedSince(state.keyspaceHistory, view, readAt, isSelected)
  const exposed = view.keyspaces().find(({ id, retentionMs }) => {
    const wasProtected = active !== undefined && protects(active, id)
    return !wasProtected && (needed.get(id) ?? at) < at - retentionMs * 1000
  })
  if (exposed !== undefined) {
    return reject(
      'SNAPSHOT_TOO_OLD',
      `the history of keyspace "${exposed.name}" at ${readAt} may already be garbage-collected`,
    )
  }
  const others = view.protectedTimestamps.filter((record) => record !== known)
  if (others.length >= PROTECTED_TIMESTAMPS_MAX) {
    return reject(
      'OVERLOADED',
      `the limit of ${others.length} protected timestamps is reached: release unused ones`,
    )
  }
  const except = view.keyspaces().flatMap(({ id }) => (needed.has(id) ? [] : [id]))
  const backedUpTo = Math.max(command.backedUpTo, known?.backup?.backedUpTo ?? 0)
  const problem = hasRule(view.clusterVersion, 'storesBackupProblems') ? command.problem : undefined
  const record: ProtectedTimestamp = {
    id: known?.id ?? state.next.hold++,
    keyspace: 0,
    readAt,
    purpose: name,
    takenAt: known?.takenAt ?? at,
    expiresAt,
    backup: { except, backedUpTo, staleAfterMs, ...(problem !== undefined && { problem }) },
  }
  const holds = [...others, record].sort((a, b) => a.id - b.id)
  return { reply: { kind: 'hold', hold: record }, changes: { holds } }
}

function releaseBackup(view: ClusterView, name: string): Outcome {
  const known = backupNamed(view, name)
  if (known === undefined) return DONE
  return { ...DONE, changes: { holds: view.protectedTimestamps.filter((each) => each !== known) } }
}

function backupNamed(view: ClusterView, name: string): ProtectedTimestamp | undefined {
  return view.protectedTimestamps.find(({ backup, purpose }) => backup && purpose === name)
}

function exportMetadata(
  state: PlacementState,
  { at, after }: BackupCommandOf<'export-metadata'>,
): Outcome {
  const { view, keyspaceHistory: history } = state
  if (after > at) return reject('INVALID_ARGUMENT', `the interval ends at ${at}, before ${after}`)
  if ((after || at) < history.since) {
    return reject(
      'SNAPSHOT_TOO_OLD',
      `placement has the keyspace events only since ${history.since}, not since ${after || at}`,
    )
  }
  state.keyspaceHistory = { ...history, closed: Math.max(history.closed, at) }
  const { access } = view
  const { id, createdAt } = state.cluster!
  const metadata: BackupMetadata = {
    clusterId: `${id}@${createdAt}`,
    at,
    keyspaces: keyspacesAt(history, view, at),
    events: history.events.filter((event) => after > 0 && event.at > after && event.at <= at),
    lastKeyspaceId: state.next.keyspace - 1,
    lineage: `${recoveryEpochOf(view.placement)}.${view.lostShards.length}`,
    settings: { ...view.settings },
    ...(access && {
      access: {
        users: access.users.map(({ name, roles, password, certificatesFrom }) => {
          return { name, roles, password, certificatesFrom }
        }),
        roles: access.roles,
        dropped: access.dropped,
        revoked: access.revoked,
      },
    }),
  }
  return { reply: { kind: 'metadata', metadata } }
}
