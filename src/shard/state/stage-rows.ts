/**
 * Adds a shard's changes to an engine write batch: every row that changed since the last batch, and
 * always the `meta` row, so that the engine holds the state at exactly one applied index.
 */
import { assert } from '../../base/assert.ts'
import { NEVER, type KeyspaceId } from '../../base/ids.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import { isOutline, storedBytes, whole } from '../../versions/outline.ts'
import { timestampOf, unpackVersion, type PackedVersion } from '../../versions/packed-version.ts'
import { copyAhead, isWrittenAhead, putAhead } from '../rows/around-batch.ts'
import type { IndexWriter } from '../rows/index-writer.ts'
import { encodeHistoryRow } from '../rows/history-rows.ts'
import {
  garbageBounds,
  headKey,
  historyKey,
  largeKeyFor,
  metaKey,
  versionRangesOf,
} from '../rows/keys.ts'
import {
  encodeHeadPointer,
  encodeHistoryPointer,
  pointerBy,
  type Pointer,
} from '../rows/large-rows.ts'
import { encodeOutlineRow, omittedAbove } from '../rows/outlines.ts'
import { encodeHead, encodeHeadInParts } from '../rows/rows.ts'
import type { DirtyHistory, HeadEntry } from './head-entry.ts'
import { encodeMeta } from './meta-row.ts'
import type { ShardState } from './shard-state.ts'

/** @param sequence the batch's number, which must increase with each call */
export function stageRows(
  state: ShardState,
  sequence: number,
  batch: WriteBatch,
  index: IndexWriter | undefined,
): void {
  const { segment, shard, garbage, fieldRows } = state
  const fields = index?.fields.isEmpty === false ? index.fields : undefined
  state.extraIndexRows.stage(batch, segment)
  const { pendingRows } = state.heads
  if (pendingRows > 0) state.storedUpTo = state.newestTimestamp
  state.heads.stage(sequence, (entry, superseded) => {
    const head = putHead(batch, state, entry)
    if (entry.isNew && index?.covers(entry.keyspace) === true)
      index.table.put(batch, segment, entry)
    if (fields) fieldRows.stage(batch, fields.of(entry.keyspace, entry.key), entry, superseded)
    // A head that superseded a version is found through that version's history row.
    const supersedesNone = superseded.length === 0 || superseded.at(-1)!.successor !== head
    // An imported version ends up below the keyspace's GC point, so no reader of changes needs it.
    const isCreated = supersedesNone && entry.loadedAt !== timestampOf(head)
    if (isCreated) garbage.created(entry, timestampOf(head))
    garbage.headWritten(entry)
    putHistory(batch, state, entry, movePointer(batch, state, entry, superseded))
  })
  fieldRows.staged(pendingRows)
  garbage.stage(sequence, batch, index)
  // Range deletes must follow all puts of versions, because a later put would resurrect a row.
  for (const keyspace of state.purges.splice(0)) purge(batch, state, keyspace)
  for (const range of state.disowned.splice(0)) {
    for (const { gte, lt } of versionRangesOf(segment, [...state.gcPoints.keys()], range)) {
      batch.deleteRange(gte, lt)
    }
  }
  state.preparedRows.stage(state, batch)
  state.outcomes.stage(batch)
  state.conflicts.stage(sequence, batch)
  batch.put(metaKey(shard), encodeMeta(state.meta()))
}

function putHead(batch: WriteBatch, state: ShardState, entry: HeadEntry): PackedVersion {
  const { keyspace, token, key } = entry
  const version = whole(entry.packed)
  assert(version !== undefined, 'a written head has no version')
  const rowKey = headKey(state.segment, keyspace, token, key)
  const { loadedAt } = entry
  // An overwritten import moves to history inline, but an earlier copy may have a large row.
  if (loadedAt !== undefined && loadedAt !== entry.timestamp) {
    batch.delete(largeKeyFor(rowKey, loadedAt))
  }
  const pointer = pointerBy(state.large, entry)
  const { incarnation } = state
  if (pointer === undefined) {
    batch.put(rowKey, encodeHeadInParts(version, incarnation))
    return version
  }
  batch.put(
    rowKey,
    state.large!.hasOutlines
      ? encodeOutlineRow(unpackVersion(version, incarnation), pointer.bytes, incarnation)
      : encodeHeadPointer(pointer),
  )
  const large = largeKeyFor(rowKey, pointer.at)
  const encode = (): Buffer => encodeHead(version, incarnation)
  if (isWrittenAhead(version)) putAhead(batch, { key: large, bytes: pointer.bytes, encode })
  else batch.put(large, encodeHeadInParts(version, incarnation))
  return version
}

/**
 * Moves the pointer that the head row held to history. If its version was collected rather than
 * superseded, or becomes a delta, deletes the large row instead. Returns the superseded versions
 * that remain to be written.
 */
function movePointer(
  batch: WriteBatch,
  state: ShardState,
  entry: HeadEntry,
  superseded: readonly DirtyHistory[],
): readonly DirtyHistory[] {
  const { segment, garbage } = state
  const { keyspace, token, key } = entry
  const replaced = entry.replaced ?? pointerToCopy(batch, state, entry, superseded[0])
  if (replaced === undefined) return superseded
  assert(replaced.at < entry.timestamp!, 'two versions of a key would share a large row')
  const rowKey = historyKey(segment, keyspace, token, key, replaced.at)
  const [oldest, ...others] = superseded
  if (
    oldest === undefined ||
    timestampOf(oldest.packed) !== replaced.at ||
    oldest.delta !== undefined
  ) {
    batch.delete(largeKeyFor(rowKey, replaced.at))
    return superseded
  }
  const supersededAt = timestampOf(oldest.successor)
  batch.put(rowKey, encodeHistoryPointer(replaced, supersededAt))
  garbage.superseded('pointer', entry, replaced.at, supersededAt)
  return others
}

/**
 * If the engine's head is superseded without its value, has it copied to a large row before the
 * batch, and returns a pointer to that. No reader sees the copy without the pointer.
 */
function pointerToCopy(
  batch: WriteBatch,
  { segment, large, loadedUpTo }: ShardState,
  { keyspace, token, key }: HeadEntry,
  oldest: DirtyHistory | undefined,
): Pointer | undefined {
  if (oldest === undefined || oldest.delta !== undefined || large === undefined) return undefined
  const { packed } = oldest
  const bytes = typeof packed === 'string' ? packed.length : storedBytes(packed)
  if (bytes <= omittedAbove(large)) return undefined
  const at = timestampOf(packed)
  const isOmitted = isOutline(packed)
  if (!isOmitted && at > loadedUpTo) return undefined
  const rowKey = headKey(segment, keyspace, token, key)
  if (isOmitted) {
    copyAhead(batch, { key: rowKey, at, bytes })
    return { at, bytes }
  }
  // Such a copy may be left from before a crash, or have come with a snapshot.
  batch.delete(largeKeyFor(rowKey, at))
  return undefined
}

/** Removes every row of a keyspace. */
function purge(batch: WriteBatch, state: ShardState, keyspace: KeyspaceId): void {
  const { segment, shard, descriptor } = state
  for (const { gte, lt } of [
    ...versionRangesOf(segment, [keyspace], descriptor.range),
    garbageBounds(segment, shard, keyspace, NEVER),
  ]) {
    batch.deleteRange(gte, lt)
  }
}

function putHistory(
  batch: WriteBatch,
  { segment, incarnation, garbage }: ShardState,
  entry: HeadEntry,
  superseded: readonly DirtyHistory[],
): void {
  const { keyspace, token, key } = entry
  const versions = superseded.map(({ packed, successor, delta }) => {
    if (typeof packed !== 'string' && isWrittenAhead(packed))
      batch.delete(largeKeyFor(headKey(segment, keyspace, token, key), packed.timestamp))
    return { version: packed, supersededAt: timestampOf(successor), delta }
  })
  let first = 0
  while (first < versions.length) {
    const { value, next } = encodeHistoryRow(versions, first, incarnation)
    const at = timestampOf(versions[first]!.version)
    batch.put(historyKey(segment, keyspace, token, key, at), value)
    garbage.superseded('history', entry, at, versions[next - 1]!.supersededAt)
    first = next
  }
}
