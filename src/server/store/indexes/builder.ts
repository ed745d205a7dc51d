/**
 * Builds indexes from the heads in the engine, in all segments, whether or not a replica has them
 * installed. Each batch has the progress, so a restart continues where the engine is.
 *
 * A head may change between the read and the write of its page. The replica's batch then has the
 * new rows, and the builder's are extra.
 */
import type { Key, KeyspaceId, Segment } from '../../../base/ids.ts'
import { addTo } from '../../../base/maps.ts'
import type { NodeLog } from '../../../base/node-log.ts'
import { INDEX_ROWS_PER_TRIP, indexRowOfHead } from '../../../shard/rows/index-rows.ts'
import { decodeHeadKey, headKey, tableBounds } from '../../../shard/rows/keys.ts'
import { BLOB_MIN_BYTES, rangeAfter, reachedEnd, type Engine } from '../../../storage/engine.ts'
import { WriteBatch } from '../../../storage/write-batch.ts'
import type { BuildProgress, LocalIndex } from './local-index.ts'

/** Heads per batch. A batch blocks the event loop for a few milliseconds. */
const PAGE = { limit: 1000, maxBytes: 1 << 20 }
/** A batch takes no more heads once it has this many rows or bytes. */
const BATCH = { rows: 2000, bytes: 2 << 20 }

export interface BuilderOptions {
  /** It joins large values. */
  readonly engine: Pick<Engine, 'iterate' | 'write' | 'flush'>
  /** Resolves when the batches with heads that have been built so far are written. */
  readonly earlierWrites: () => Promise<void>
  /** Whether further rows would bring the disk close to its reserve. */
  readonly isDiskShort: () => boolean
  /** Rejects when the node stops. */
  readonly pace: (heads: number) => Promise<void>
  readonly log: NodeLog
}

export class IndexBuilder {
  private readonly options: BuilderOptions
  /** The indexes whose last page had no large values. */
  private readonly withSmallRows = new WeakSet<LocalIndex>()
  /** The indexes whose builds have found the disk short of space. */
  private readonly paused = new WeakSet<LocalIndex>()

  constructor(options: BuilderOptions) {
    this.options = options
  }

  /** Whether the index is incomplete, and its build is not waiting for disk space. */
  canAdvance(index: LocalIndex): boolean {
    if (index.build === undefined) return false
    return !(index.isBuildPrepared && this.paused.has(index) && this.options.isDiskShort())
  }

  /**
   * Walks one page for each incomplete index, so that a short build does not wait for a long one.
   * Indexes that are equally far share their page.
   */
  async step(indexes: readonly LocalIndex[]): Promise<void> {
    const groups = new Map<string, LocalIndex[]>()
    for (const index of indexes) {
      if (index.build === undefined) continue
      if (!index.isBuildPrepared) await this.prepare(index, index.build)
      const name = `${index.keyspace}/${index.build.from.toString('latin1')}`
      addTo(groups, name, index)
    }
    for (const group of groups.values()) await this.walkPage(group)
  }

  private async prepare(index: LocalIndex, progress: BuildProgress): Promise<void> {
    const { engine, earlierWrites } = this.options
    const batch = new WriteBatch()
    index.putState(batch, progress)
    await engine.write(batch)
    // A damaged index must not count as complete again after a crash.
    if (progress.isRepair) await engine.flush()
    await earlierWrites()
    index.isBuildPrepared = true
  }

  private async walkPage(group: readonly LocalIndex[]): Promise<void> {
    const { engine, isDiskShort, pace } = this.options
    const first = group[0]!
    const range = {
      ...tableBounds('heads'),
      gte: first.build!.from,
      ...PAGE,
      rowsPerTrip: this.withSmallRows.has(first) ? INDEX_ROWS_PER_TRIP / 4 : undefined,
      needsValue: (key: Buffer) =>
        group.some((index) => index.readsValues && index.lists(decodeHeadKey(key))),
    }
    const heads = await engine.iterate(range)
    if (heads.length > 0 && isDiskShort()) {
      for (const index of group) this.paused.add(index)
      return
    }
    const batch = new WriteBatch()
    let taken = 0
    while (taken < heads.length && batch.size < BATCH.rows && batch.byteSize < BATCH.bytes) {
      const head = heads[taken++]!
      for (const index of group) index.putRowsOf(batch, head)
    }
    if (heads.every(({ value }) => value.length < BLOB_MIN_BYTES)) this.withSmallRows.add(first)
    else this.withSmallRows.delete(first)
    if (taken === heads.length && reachedEnd(range, heads))
      return this.advance(group, batch, undefined, taken)
    const last = heads[taken - 1]!
    const from = nextOfKeyspace(first.keyspace, last.key) ?? rangeAfter(range, last).gte
    await this.advance(group, batch, from, taken)
    // A page with fewer heads has large values or many rows, and costs as much.
    await pace(PAGE.limit)
  }

  /** Writes `batch` together with the progress that it makes; no `from` = the walk has ended. */
  private async advance(
    group: readonly LocalIndex[],
    batch: WriteBatch,
    from: Buffer | undefined,
    heads: number,
  ): Promise<void> {
    const { engine, log } = this.options
    const advanced = group.map((index) => {
      const walked = index.build!.heads + heads
      const next = from && { ...index.build!, from, heads: walked }
      index.putState(batch, next)
      return { index, next, walked }
    })
    await engine.write(batch)
    for (const { index, next, walked } of advanced) {
      index.build = next
      if (next === undefined && walked > 0) log('info', `built the ${index.name}`, { keys: walked })
    }
  }
}

/** Where the heads of `wanted` continue, if the head with this key is of another keyspace. */
function nextOfKeyspace(wanted: KeyspaceId | undefined, key: Buffer): Buffer | undefined {
  const { segment, keyspace } = indexRowOfHead(key)
  if (wanted === undefined || keyspace === wanted) return undefined
  return headKey((keyspace < wanted ? segment : segment + 1) as Segment, wanted, 0, '' as Key)
}
