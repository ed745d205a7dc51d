/**
 * Deletes index rows that no head needs. An index is not ordered by token, so the rows of a replica
 * that was removed, replaced by a snapshot or never installed are scattered over all of it. A paced
 * pass reads the whole index to find them.
 *
 * A row must not be deleted while a head that needs it may be written:
 *
 * - A row that no writer owns is deleted directly. Its segment is first excluded from reuse.
 * - A row of an open replica is deleted by that replica (shard/state/extra-index-rows.ts).
 * - A row of an incoming snapshot or of a replica that is being created is left to a later pass.
 */
import type { KeyspaceId, Segment } from '../../../base/ids.ts'
import { addTo } from '../../../base/maps.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import {
  decodeIndexRow,
  INDEX_ROWS_PER_TRIP,
  inTableOf,
  type IndexRow,
} from '../../../shard/rows/index-rows.ts'
import { headKey, type KeyBounds } from '../../../shard/rows/keys.ts'
import { rangeAfter, reachedEnd, type Engine } from '../../../storage/engine.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'
import type { LocalIndex } from './local-index.ts'
import { NeededRows } from './needed-rows.ts'

const PAGE = { limit: 500, maxBytes: 1 << 20, rowsPerTrip: INDEX_ROWS_PER_TRIP }
/** Heads read at once. Their values may be large. */
const HEADS_READ = { limit: 64, maxBytes: 1 << 20 }
/** For the pacer, reading this many bytes of heads costs as much as an index row. */
const BYTES_PER_ROW = 1024
/** Extracting this many elements from documents costs as much as a page. */
const ELEMENTS_PER_PAGE = 10_000

/** Who may write the head of a row: an open replica, `busy` for any other writer, or none. */
export type RowOwner = (row: IndexRow) => ShardMachine | 'busy' | undefined

export interface SweeperOptions {
  readonly index: LocalIndex
  /** It must join large values if the index reads them. */
  readonly engine: Pick<Engine, 'iterate' | 'multiGet' | 'write'>
  /** Resolves when the batches with heads that have been built so far are written. */
  readonly earlierWrites: () => Promise<void>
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
  const { index } = options
  const needed = isThorough ? new NeededRows(index) : undefined
  for (const bounds of index.table.allBounds) await sweepRange(options, bounds, needed)
}

async function sweepRange(
  options: SweeperOptions,
  bounds: KeyBounds,
  needed: NeededRows | undefined,
): Promise<void> {
  const { index, engine, isPurged, pace } = options
  let range = { ...bounds, ...PAGE }
  for (let isFirst = true; ; isFirst = false) {
    if (!isFirst) await pace(PAGE.limit)
    const stored = await engine.iterate(range)
    if (stored.length === 0 || index.table.isClosed) return
    const all = stored.map(decodeIndexRow)
    const { keyspace } = all[0]!
    if (isPurged(keyspace) || !index.covers(keyspace)) {
      const { gte, lt } = inTableOf(bounds.gte, index.table.between(keyspace, '', undefined))
      await engine.write(new WriteBatch().deleteRange(gte, lt))
      index.table.deletedRows = Infinity
      range = { ...range, gte: lt }
      continue
    }
    const rows = all.filter((row) => row.keyspace === keyspace)
    await sweepRows(options, rows, needed)
    if (rows.length === all.length && reachedEnd(range, stored)) return
    range = rangeAfter(range, stored[rows.length - 1]!)
  }
}

/** @param needed undefined unless the sweep is thorough */
async function sweepRows(
  options: SweeperOptions,
  rows: readonly IndexRow[],
  needed: NeededRows | undefined,
): Promise<void> {
  const { index, engine, owners, retireSegment, markDirty } = options
  const ownerOf = owners()
  const unowned: IndexRow[] = []
  const owned = new Map<ShardMachine, IndexRow[]>()
  for (const row of rows) {
    const owner = ownerOf(row)
    if (owner === undefined) {
      retireSegment(row.segment)
      unowned.push(row)
    } else if (owner !== 'busy' && needed !== undefined) {
      addTo(owned, owner, row)
    }
  }
  // All searches start in the turn that determined the owners.
  const searches = [...owned].map(([machine, places]) => {
    return { machine, suspects: machine.extraIndexRows.suspects(index.table, places) }
  })
  for (const { machine, suspects } of searches) {
    const extra = await unneeded(options, suspects.rows, needed)
    if (extra.length === 0) continue
    machine.extraIndexRows.remove({ ...suspects, rows: extra })
    markDirty(machine)
  }
  if (unowned.length === 0) return
  // A replica that is being removed owns nothing, but returns after a crash if it has its heads.
  await options.earlierWrites()
  const stale = await unneeded(options, unowned)
  if (stale.length === 0) return
  const batch = new WriteBatch()
  for (const row of stale) index.table.delete(batch, row.segment, row)
  await engine.write(batch)
}

/** The rows that have no head, or with `needed`, one that does not need them. */
async function unneeded(
  { engine, pace }: SweeperOptions,
  rows: readonly IndexRow[],
  needed?: NeededRows,
): Promise<IndexRow[]> {
  const found: IndexRow[] = []
  for (let from = 0; from < rows.length;) {
    const some = rows.slice(from, from + HEADS_READ.limit)
    const keys = some.map((each) => headKey(each.segment, each.keyspace, each.token, each.key))
    const heads = await engine.multiGet(keys, HEADS_READ.maxBytes)
    let bytes = 0
    for (const [at, value] of heads.entries()) {
      bytes += value?.length ?? 0
      if (value === undefined || needed?.has(some[at]!, { key: keys[at]!, value }) === false)
        found.push(some[at]!)
      if (needed === undefined || needed.extracted < ELEMENTS_PER_PAGE) continue
      needed.extracted = 0
      await pace(PAGE.limit)
    }
    from += heads.length
    if (bytes >= HEADS_READ.maxBytes) await pace(bytes / BYTES_PER_ROW)
  }
  return found
}
