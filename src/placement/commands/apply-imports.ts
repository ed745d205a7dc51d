/**
 * Applies the commands for hidden keyspaces. A restore loads its rows into a hidden keyspace, which
 * has an id but no name, so no client request can refer to it. Publishing gives it a name.
 */
import { timestamp, type KeyspaceId } from '../../base/ids.ts'
import { HIDDEN_KEYSPACES_MAX } from '../../model/backup-metadata.ts'
import type { ClusterView } from '../map/cluster-view.ts'
import {
  differencesOf,
  keyspaceNameProblem,
  keyspaceProblem,
  type Keyspace,
} from '../state/keyspaces.ts'
import { DONE, reject, type Outcome, type PlacementState } from '../state/placement-state.ts'
import { withDefinitions } from './apply-collections.ts'
import { changed, newKeyspace } from './apply-keyspaces.ts'
import type { BackupCommandOf, Publication } from './backup-command.ts'
import { renamedRecord } from '../map/name-history.ts'

export function beginImport(
  state: PlacementState,
  command: BackupCommandOf<'begin-import'>,
): Outcome {
  const { view, next } = state
  const { at, label, note, asOf, collections = [] } = command
  const spec = { ...command, name: 'hidden' }
  const problem = keyspaceProblem(spec, view.settings.transactionLifetimeMs)
  if (problem !== undefined) return reject('INVALID_ARGUMENT', problem)
  const hidden = view.allKeyspaces().filter((keyspace) => keyspace.hidden !== undefined)
  const known = hidden.find((keyspace) => keyspace.hidden!.label === label)
  if (known !== undefined) {
    const differences = differencesOf(known, spec)
    if (known.hidden!.asOf !== asOf) differences.push(`it restores ${known.hidden!.asOf}`)
    if (differences.length > 0) {
      return reject(
        'ALREADY_EXISTS',
        `the import "${label}" already exists: ${differences.join(', ')}`,
      )
    }
    // The import may have begun without its collections.
    const resumed = withDefinitions(state, known, collections)
    if ('reply' in resumed) return resumed
    return resumed === known
      ? { reply: { kind: 'keyspace', keyspace: known, existed: true } }
      : changed(resumed)
  }
  if (hidden.length >= HIDDEN_KEYSPACES_MAX) {
    return reject(
      'CONFLICT',
      `unfinished restores have ${hidden.length} keyspaces, which is the limit: abort unused ones`,
    )
  }
  // Contexts, cursors and watch tokens are bound to a keyspace id. A cluster id does not tell them
  // apart, because a new cluster may reuse the old one's.
  const counters = { ...next, keyspace: Math.max(next.keyspace, command.lastSourceId + 1) }
  const draft = { ...state, next: counters }
  const created = withDefinitions(draft, newKeyspace(draft, spec, at), collections)
  if ('reply' in created) return created
  Object.assign(next, counters)
  return changed({
    ...created,
    name: `#${created.id}`,
    hidden: { label, note, asOf, updatedAt: at },
  })
}

export function noteImport(
  { view }: PlacementState,
  { id, note, at }: BackupCommandOf<'note-import'>,
): Outcome {
  const known = view.keyspace(id)
  if (known?.hidden === undefined) return notHidden(view, id)
  const updatedAt = timestamp(Math.max(at, known.hidden.updatedAt))
  return changed({ ...known, hidden: { ...known.hidden, note, updatedAt } })
}

export function abortImport(
  { view }: PlacementState,
  { id, at }: BackupCommandOf<'abort-import'>,
): Outcome {
  if (view.isDropped(id)) return DONE
  const known = view.keyspace(id)
  if (known?.hidden === undefined) return notHidden(view, id)
  const dropped = { id, name: known.name, droppedAt: at, wasHidden: true } as const
  return { ...DONE, changes: { droppedKeyspaces: [dropped] } }
}

/** Publishes all keyspaces or none. Those that a restore has already published are skipped. */
export function publishImports(
  { view }: PlacementState,
  { at, keyspaces: publications }: BackupCommandOf<'publish-imports'>,
): Outcome {
  const keyspaces: Keyspace[] = []
  for (const publication of publications) {
    const known = view.keyspace(publication.id)
    if (known?.restored === true) continue
    if (known?.hidden === undefined) return notHidden(view, publication.id)
    const rejection = nameRejection(view, publication)
    if (rejection !== undefined) return rejection
    const replaced = view.keyspaceNamed(publication.name)
    if (replaced !== undefined)
      keyspaces.push(renamedRecord(view, replaced, publication.replacedName, at))
    const { id, partition, policy, retentionMs, quotaBytes, collections } = known
    const rules = {
      partition,
      policy,
      retentionMs,
      quotaBytes,
      fullBytes: 0,
      ...(collections && { collections }),
    }
    keyspaces.push({ id, name: publication.name, ...rules, createdAt: at, restored: true })
  }
  const names = new Set(keyspaces.map(({ name }) => name))
  const ids = new Set(keyspaces.map(({ id }) => id))
  if (names.size < keyspaces.length || ids.size < keyspaces.length) {
    return reject('INVALID_ARGUMENT', 'a keyspace or a name appears twice')
  }
  return keyspaces.length === 0 ? DONE : { ...DONE, changes: { keyspaces } }
}

function nameRejection(
  view: ClusterView,
  { name, replacedName }: Publication,
): Outcome | undefined {
  const isReplacing = replacedName !== '' && view.keyspaceNamed(name) !== undefined
  const wanted = isReplacing ? replacedName : name
  const problem = keyspaceNameProblem(wanted)
  if (problem !== undefined) return reject('INVALID_ARGUMENT', problem)
  if (view.keyspaceNamed(wanted) === undefined) return undefined
  return reject('ALREADY_EXISTS', `keyspace "${wanted}" already exists`)
}

function notHidden(view: ClusterView, id: KeyspaceId): Outcome {
  const known = view.keyspace(id)
  return known === undefined
    ? reject('KEYSPACE_UNKNOWN', `there is no hidden keyspace ${id}: its restore may be aborted`)
    : reject('CONFLICT', `keyspace ${id} is not hidden: it is visible as "${known.name}"`)
}
