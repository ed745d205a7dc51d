/** Writes a change segment: everything that happened between the repository's end and now. */
import {
  collectionsBefore,
  type BackupKeyspace,
  type BackupMetadata,
  type KeyspaceEvent,
} from '../../model/backup-metadata.ts'
import {
  rowSetOf,
  withCompanion,
  withoutRepeats,
  type DataFile,
  type Keyspace,
  type Manifest,
  type RowSet,
} from '../repository/manifest.ts'
import { directoryOf, type Span } from '../repository/paths.ts'
import type { Repository } from '../repository/repository.ts'
import { commit } from './commit.ts'
import { exportRows, startCursors, type Export, type WriteContext } from './export-rows.ts'
import { checkLineage, keyspaceOf, manifestOf } from './metadata.ts'
import { isSelected } from '../repository/scope.ts'

interface History {
  readonly timeline: Manifest['keyspaces']
  /** The keyspaces that enter the backup. One that was just created is known to be empty. */
  readonly added: readonly { keyspace: number; at: number; isEmpty: boolean }[]
  /** The interval in which each keyspace is part of the backup. */
  readonly spans: ReadonlyMap<number, Span>
}

/** Returns undefined if the cluster's time has not passed the end of `previous`. */
export async function writeSegment(
  context: WriteContext,
  previous: Manifest,
): Promise<Manifest | undefined> {
  const { repository, client } = context
  const from = previous.to
  const metadata = await client.metadata({ after: from })
  const current = manifestOf(repository, metadata)
  const span = { from, to: metadata.at }
  if (span.to <= from) return undefined
  const history = historyOf(repository, span, previous.keyspaces.at(-1)!.list, metadata)
  for (const { id, name } of history.timeline.at(-1)!.list) {
    const isSwapped = history.timeline[0]!.list.some((old) => old.name === name && old.id !== id)
    if (!isSwapped || repository.descriptor.keyspaces === null) continue
    context.runtime.notify(`another keyspace is now named ${name}; the backup follows the name`)
  }
  const copies: Manifest['copies'] = []
  const changes: RowSet[] = []
  context.progress.step = 'changes'
  await discardingOnFailure(repository, span, async (written) => {
    const save = async (what: Pick<Export, 'keyspace' | 'at' | 'after'>): Promise<RowSet> => {
      const first = written.length
      const cursors = startCursors(context.workers)
      await exportRows(context, {
        ...what,
        span,
        cursors,
        onFile: (file) => void written.push(file),
      })
      return rowSetOf(what.keyspace, written.slice(first))
    }
    for (const { keyspace: id, at, isEmpty } of history.added) {
      for (const keyspace of withCompanion(id, current.clusterVersion)) {
        const copy = isEmpty ? rowSetOf(keyspace, []) : await save({ keyspace, at })
        if (keyspace === id || copy.files.length > 0) copies.push({ ...copy, at })
      }
    }
    for (const [id, { from: after, to: at }] of history.spans) {
      for (const keyspace of withCompanion(id, current.clusterVersion))
        if (at > after) changes.push(await save({ keyspace, after, at }))
    }
    await checkLineage(context, previous.lineage)
  })
  return commit(context, {
    ...current,
    ...span,
    keyspaces: history.timeline,
    cluster: withoutRepeats([{ ...previous.cluster.at(-1)!, at: from }, ...current.cluster]),
    copies,
    changes: changes.filter(({ files }) => files.length > 0),
  })
}

/** Deletes the data files of a segment that fails before its manifest is attempted. */
export async function discardingOnFailure(
  { store }: Repository,
  span: Span,
  work: (written: DataFile[]) => Promise<void>,
): Promise<void> {
  const written: DataFile[] = []
  try {
    await work(written)
  } catch (error) {
    try {
      for (const { name } of written) await store.delete(directoryOf(span) + name)
    } catch {
      // The first failure is the one to report. What is left here becomes garbage later.
    }
    throw error
  }
}

function historyOf(
  repository: Repository,
  span: Span,
  previous: readonly Keyspace[],
  { keyspaces, events }: BackupMetadata,
): History {
  // An event has only the definitions that it replaces, so they are found from the end.
  const collections = new Map(keyspaces.map((keyspace) => [keyspace.id, keyspace.collections]))
  const collectionsAfter = new Map<KeyspaceEvent, BackupKeyspace['collections']>()
  for (const event of events.toReversed()) {
    collectionsAfter.set(event, collections.get(event.id))
    collections.set(event.id, collectionsBefore(event, collections.get(event.id)))
  }
  const initial = previous.map((keyspace) => keyspaceOf(keyspace, collections.get(keyspace.id)))
  const current = new Map(initial.map((keyspace) => [keyspace.id, keyspace]))
  const timeline = [{ at: span.from, list: [...initial] }]
  const added: History['added'][number][] = []
  const spans = new Map(initial.map(({ id }) => [id, span]))
  for (const event of events) {
    const { at, id, before, after } = event
    const from = spans.get(id)?.from ?? at
    if (after !== undefined && isSelected(repository, after)) {
      if (!current.has(id)) {
        added.push({ keyspace: id, at, isEmpty: before === undefined && !after.restored })
        spans.set(id, { from, to: span.to })
      }
      current.set(id, keyspaceOf(after, collectionsAfter.get(event)))
    } else if (current.delete(id)) spans.set(id, { from, to: at })
    // The events of a swap share their time, and only the state after all of them ever existed.
    if (timeline.at(-1)!.at === at) timeline.pop()
    timeline.push({ at, list: [...current.values()].sort((a, b) => a.id - b.id) })
  }
  return { timeline: withoutRepeats(timeline), added, spans }
}
