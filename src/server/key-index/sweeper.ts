/**
 * Deletes rows of the key index that have no head. The index is ordered by key, so the rows of a
 * replica that was removed, replaced by a snapshot or never installed are scattered over all of it.
 * A paced pass reads the whole index to find them.
 *
 * A row must not be deleted while its head may be created:
 *
 * - A row that no writer owns is deleted directly. Its segment is first excluded from reuse.
 * - A row of an open replica is deleted by that replica (shard/state/extra-index-rows.ts).
 * - A row of an incoming snapshot or of a replica that is being created is left alone.
 */
import type { Key, KeyspaceId, Segment } from '../../base/ids.ts'
import { slicesOf } from '../../base/iterators.ts'
import { addTo } from '../../base/maps.ts'
import type { ShardMachine } from '../../shard/machine.ts'
import {
  decodeIndexRow,
  INDEX_BOUNDS,
  INDEX_ROWS_PER_TRIP,
  indexBounds,
  indexKey,
  type IndexRow,
} from '../../shard/rows/index-rows.ts'
import { headKey } from '../../shard/rows/keys.ts'
import type { HeadPlace } from '../../shard/state/head-entry.ts'
import { rangeAfter, reachedEnd, type Engine } from '../../storage/engine.ts'
import { WriteBatch } from '../../storage/write-batch.ts'
import type { KeyIndex } from './key-index.ts'

const PAGE = { limit: 500, maxBytes: 1 << 20, rowsPerTrip: INDEX_ROWS_PER_TRIP }
/** Heads read at once. Their values may be large. */
const HEADS_PER_READ = 64
const NO_BOUND = '' as Key

/** Who may write the head of a row: an open replica, `busy` for any other writer, or none. */
export type RowOwner = (row: IndexRow) => ShardMachine | 'busy' | undefined

export interface SweeperOptions {
  readonly index: KeyIndex
  /** The raw engine: large values need not be read. */
  readonly engine: Pick<Engine, 'iterate' | 'multiGet' | 'write'>
  /** The result is valid in the current turn only. */
  readonly owners: () => RowOwner
  /** Keeps the segment from being allocated again in this process. */
  readonly retireSegment: (segment: Segment) => void
  /** Whether the keyspace is dropped, and no local replica has rows of it any more. */
  readonly isPurged: (keyspace: KeyspaceId) => boolean
  readonly markDirty: (machine: ShardMachine) => void
  /** Rejects when the node stops. */
  readonly pace: (rows: number) => Promise<void>
}

/** @param isThorough also look for extra rows of open replicas, which costs a get per row */
export async function sweepIndex(options: SweeperOptions, isThorough: boolean): Promise<void> {
  const { index, engine, isPurged, pace } = options
  let range = { ...INDEX_BOUNDS, ...PAGE }
  for (let isFirst = true; ; isFirst = false) {
    if (!isFirst) await pace(PAGE.limit)
    const stored = await engine.iterate(range)
    if (stored.length === 0) return
    const all = stored.map(decodeIndexRow)
    const { keyspace } = all[0]!
    if (isPurged(keyspace) || !index.covers(keyspace)) {
      const { gte, lt } = indexBounds(keyspace, NO_BOUND, NO_BOUND)
      await engine.write(new WriteBatch().deleteRange(gte, lt))
      index.deletedRows = Infinity
      range = { ...range, gte: lt }
      continue
    }
    const rows = all.filter((row) => row.keyspace === keyspace)
    await sweepRows(options, rows, isThorough)
    if (rows.length === all.length && reachedEnd(range, stored)) return
    range = rangeAfter(range, stored[rows.length - 1]!)
  }
}

async function sweepRows(
  { index, engine, owners, retireSegment, markDirty }: SweeperOptions,
  rows: readonly IndexRow[],
  isThorough: boolean,
): Promise<void> {
  const ownerOf = owners()
  const unowned: IndexRow[] = []
  const owned = new Map<ShardMachine, IndexRow[]>()
  for (const row of rows) {
    const owner = ownerOf(row)
    if (owner === undefined) {
      retireSegment(row.segment)
      unowned.push(row)
    } else if (owner !== 'busy' && isThorough) {
      addTo(owned, owner, row)
    }
  }
  // All searches start in the turn that determined the owners.
  const searches = [...owned].map(([machine, places]) => {
    return { machine, suspects: machine.extraIndexRows.suspects(places) }
  })
  for (const { machine, suspects } of searches) {
    const places = await withoutHead(engine, suspects.places, () => machine.segment)
    if (places.length === 0) continue
    machine.extraIndexRows.remove({ ...suspects, places })
    markDirty(machine)
  }
  // A replica that is being removed owns nothing, but returns after a crash if it has its heads.
  const stale = await withoutHead(engine, unowned, ({ segment }) => segment)
  if (stale.length === 0) return
  const batch = new WriteBatch()
  for (const row of stale) batch.delete(indexKey(row.segment, row))
  await engine.write(batch)
  index.deletedRows += stale.length
}

async function withoutHead<Place extends HeadPlace>(
  engine: Pick<Engine, 'multiGet'>,
  places: readonly Place[],
  segmentOf: (place: Place) => Segment,
): Promise<Place[]> {
  const found: Place[] = []
  for (const some of slicesOf(places, HEADS_PER_READ)) {
    const keys = some.map((each) => headKey(segmentOf(each), each.keyspace, each.token, each.key))
    const heads = await engine.multiGet(keys)
    found.push(...some.filter((_, at) => heads[at] === undefined))
  }
  return found
}
