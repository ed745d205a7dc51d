/**
 * Which rows an engine batch gets from a shard: all that changed since the last batch, and always
 * the `meta` row, so that the engine holds the state as of exactly one applied index.
 */
import { assert } from '../../base/assert.ts'
import { timestamp, type KeyspaceId, type Segment } from '../../base/ids.ts'
import type { WriteBatch } from '../../storage/write-batch.ts'
import { timestampOf } from '../../versions/packed-version.ts'
import { encodeHistoryRow } from '../rows/history-rows.ts'
import {
  garbageBounds,
  headKey,
  historyKey,
  keyspaceBounds,
  metaKey,
  preparedKey,
  versionRangesOf,
} from '../rows/keys.ts'
import { encodeHead, encodePrepareRecord } from '../rows/rows.ts'
import type { DirtyHistory, HeadEntry } from './head-entry.ts'
import { encodeMeta } from './meta-row.ts'
import type { ShardState } from './shard-state.ts'

const NEVER = timestamp(0)

/** @param sequence the batch's number; numbers rise */
export function sealRows(state: ShardState, sequence: number, batch: WriteBatch): void {
  const { segment, shard, incarnation, garbage } = state
  state.heads.seal(sequence, (entry, superseded) => {
    putHead(batch, segment, entry, incarnation)
    garbage.headWritten(entry)
    putHistory(batch, state, entry, superseded)
  })
  garbage.seal(sequence, batch)
  // Delete ranges after all puts of versions: a put behind them would bring a row back.
  for (const keyspace of state.purges.splice(0)) purge(batch, state, keyspace)
  for (const range of state.disowned.splice(0)) {
    for (const { gte, lt } of versionRangesOf(segment, [...state.gcPoints.keys()], range)) {
      batch.deleteRange(gte, lt)
    }
  }
  state.prepared.drainChanges((id, record) => {
    const key = preparedKey(segment, shard, id)
    if (record === undefined) batch.delete(key)
    else batch.put(key, encodePrepareRecord(record, incarnation))
  })
  state.outcomes.seal(batch)
  state.conflicts.seal(sequence, batch)
  batch.put(metaKey(shard), encodeMeta(state.meta()))
}

function putHead(batch: WriteBatch, segment: Segment, entry: HeadEntry, incarnation: string): void {
  const { keyspace, token, key, packed: version } = entry
  assert(version !== undefined, 'a head that was written has a version')
  batch.put(headKey(segment, keyspace, token, key), encodeHead(version, incarnation))
}

/** Removes every row of a keyspace. */
function purge(batch: WriteBatch, state: ShardState, keyspace: KeyspaceId): void {
  const { segment, shard, descriptor } = state
  for (const { gte, lt } of [
    keyspaceBounds('heads', segment, keyspace, descriptor.range),
    keyspaceBounds('history', segment, keyspace, descriptor.range),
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
  const versions = superseded.map(({ packed, successor }) => {
    return { version: packed, supersededAt: timestampOf(successor) }
  })
  let first = 0
  while (first < versions.length) {
    const { value, next } = encodeHistoryRow(versions, first, incarnation)
    const at = timestampOf(versions[first]!.version)
    batch.put(historyKey(segment, keyspace, token, key, at), value)
    garbage.superseded(entry, at, versions[next - 1]!.supersededAt)
    first = next
  }
}
