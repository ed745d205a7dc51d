/**
 * A bounded log of keyspace events, from which a backup learns the keyspaces as they were at any
 * moment since its last run. Only the placement group keeps it.
 *
 * A command carries its proposer's clock reading, and may be committed after a backup has read the
 * log up to a later time. Each read therefore closes its timestamp, and later events are dated
 * above it.
 */
import {
  collectionsBefore,
  type BackupKeyspace,
  type KeyspaceEvent,
} from '../../model/backup-metadata.ts'
import { indexSpec, type CollectionSpec } from '../../model/collections.ts'
import type { ClusterView, MapDelta } from '../map/cluster-view.ts'
import type { Keyspace } from './keyspaces.ts'

export interface KeyspaceHistory {
  /** Every event after this timestamp is in `events`. */
  readonly since: number
  /** No further event is dated at or before this timestamp. */
  readonly closed: number
  /** Oldest first. */
  readonly events: readonly KeyspaceEvent[]
}

export const NO_HISTORY: KeyspaceHistory = { since: 0, closed: 0, events: [] }

export const EVENTS_MAX = 2048
/** Minimum time for which an event is kept if no backup needs it, in microseconds. */
const KEPT_MICROS = 3_600_000_000

/** Appends the events that `changes` cause in `view`, and drops those that are no longer needed. */
export function withEvents(
  history: KeyspaceHistory,
  view: ClusterView,
  at: number,
  changes: Partial<Pick<MapDelta, 'keyspaces' | 'droppedKeyspaces'>>,
): KeyspaceHistory {
  const added = [
    ...(changes.keyspaces ?? []).map((next) => eventOf(at, next.id, view.keyspace(next.id), next)),
    ...(changes.droppedKeyspaces ?? []).map(({ id }) => eventOf(at, id, view.keyspace(id))),
  ].filter(({ before, after }) => before !== undefined || after !== undefined)
  if (added.length === 0) return history
  const backups = view.protectedTimestamps.filter(({ backup }) => backup !== undefined)
  const needed = Math.min(at - KEPT_MICROS, ...backups.map(({ readAt }) => readAt))
  const all = [...history.events, ...added]
  const events = all.filter((event) => event.at > needed).slice(-EVENTS_MAX)
  const since = all[all.length - events.length - 1]?.at ?? history.since
  return { since, closed: at, events }
}

/** The visible keyspaces at `at`, which must not be below `history.since`, sorted by id. */
export function keyspacesAt(
  history: KeyspaceHistory,
  view: ClusterView,
  at: number,
): BackupKeyspace[] {
  const keyspaces = new Map<number, BackupKeyspace>(
    view.keyspaces().map((keyspace) => [keyspace.id, described(keyspace)]),
  )
  const collections = new Map<number, readonly CollectionSpec[]>(
    view.keyspaces().map((keyspace) => [keyspace.id, specsOf(keyspace)]),
  )
  for (const event of history.events.filter((each) => each.at > at).reverse()) {
    const { id, before } = event
    if (before === undefined) keyspaces.delete(id)
    else keyspaces.set(id, before)
    collections.set(id, collectionsBefore(event, collections.get(id)))
  }
  return [...keyspaces.values()]
    .map((keyspace) => {
      const specs = collections.get(keyspace.id)!
      return specs.length === 0 ? keyspace : { ...keyspace, collections: specs }
    })
    .sort((a, b) => a.id - b.id)
}

/**
 * For each keyspace that has had a selected name at or after `from`, the first such time. A backup
 * that ends at `from` still has to read that keyspace, whatever its name is now.
 */
export function selectedSince(
  history: KeyspaceHistory,
  view: ClusterView,
  from: number,
  isSelected: (name: string) => boolean,
): Map<number, number> {
  const initial = keyspacesAt(history, view, from).filter(({ name }) => isSelected(name))
  const since = new Map(initial.map(({ id }) => [id, from]))
  for (const { at, id, after } of history.events) {
    if (at > from && after !== undefined && isSelected(after.name) && !since.has(id)) {
      since.set(id, at)
    }
  }
  return since
}

/** A hidden keyspace counts as absent. */
function eventOf(at: number, id: number, before?: Keyspace, after?: Keyspace): KeyspaceEvent {
  const [former, next] = [specsOf(before), specsOf(after)]
  const notIn = (others: readonly CollectionSpec[]) => {
    const texts = new Set(others.map((spec) => JSON.stringify(spec)))
    return (spec: CollectionSpec): boolean => !texts.has(JSON.stringify(spec))
  }
  const replaced = former.filter(notIn(next))
  const changed = new Set([...replaced, ...next.filter(notIn(former))].map(({ name }) => name))
  return {
    at,
    id,
    ...(before && !before.hidden && { before: described(before) }),
    ...(after && !after.hidden && { after: described(after) }),
    ...(changed.size > 0 && { collections: { changed: [...changed], before: replaced } }),
  }
}

/** Without the ids of the indexes, which a restore allocates anew. */
function specsOf(keyspace: Keyspace | undefined): CollectionSpec[] {
  if (keyspace === undefined || keyspace.hidden) return []
  return (keyspace.collections ?? []).map((collection) => ({
    ...collection,
    indexes: collection.indexes.map(indexSpec),
  }))
}

function described(keyspace: Keyspace): BackupKeyspace {
  const { id, name, partition, policy, retentionMs, quotaBytes, createdAt } = keyspace
  const restored = keyspace.restored === true
  return { id, name, partition, policy, retentionMs, quotaBytes, createdAt, restored }
}
