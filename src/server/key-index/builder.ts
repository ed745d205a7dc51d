/**
 * Builds the key index from the heads in the engine, in all segments, whether or not a replica has
 * them installed. Each batch has the progress, so a restart continues where the engine is.
 */
import type { NodeLog } from '../../base/node-log.ts'
import { INDEX_ROWS_PER_TRIP } from '../../shard/rows/index-rows.ts'
import { tableBounds } from '../../shard/rows/keys.ts'
import { BLOB_MIN_BYTES, rangeAfter, reachedEnd, type Engine } from '../../storage/engine.ts'
import { WriteBatch } from '../../storage/write-batch.ts'
import type { BuildProgress, KeyIndex } from './key-index.ts'

/** Heads per batch. A batch blocks the event loop for a few milliseconds. */
const PAGE = { limit: 1000, maxBytes: 1 << 20 }
/** Interval between checks of a disk that is short of space, in milliseconds. */
const DISK_POLL_MS = 1000

export interface BuilderOptions {
  readonly index: KeyIndex
  /** The raw engine: large values need not be read. */
  readonly engine: Pick<Engine, 'iterate' | 'flush'>
  /** Whether further rows would bring the disk close to its reserve. */
  readonly isDiskShort: () => boolean
  /** This and `pace` reject when the node stops. */
  readonly pause: (delayMs: number) => Promise<void>
  readonly pace: (heads: number) => Promise<void>
  readonly log: NodeLog
}

/** Resolves when the index is complete. */
export async function buildIndex(options: BuilderOptions): Promise<void> {
  const { index, engine, isDiskShort, pause, pace, log } = options
  await index.advance(new WriteBatch(), index.build)
  // A damaged index must not count as complete again after a crash.
  if (index.build?.isRepair === true) await engine.flush()
  await index.earlierWrites()
  let walked = 0
  let hasSmallRows = false
  for (let progress = index.build; progress !== undefined; progress = index.build) {
    const range = { ...tableBounds('heads'), gte: progress.from, ...PAGE }
    const rowsPerTrip = hasSmallRows ? INDEX_ROWS_PER_TRIP / 4 : undefined
    const heads = await engine.iterate({ ...range, rowsPerTrip })
    if (heads.length > 0 && isDiskShort()) {
      await pause(DISK_POLL_MS)
      continue
    }
    const batch = new WriteBatch()
    for (const { key } of heads) index.addRowFor(batch, key)
    walked = progress.heads + heads.length
    hasSmallRows = heads.every(({ value }) => value.length < BLOB_MIN_BYTES)
    const next: BuildProgress | undefined = reachedEnd(range, heads)
      ? undefined
      : { ...progress, from: rangeAfter(range, heads.at(-1)!).gte, heads: walked }
    await index.advance(batch, next)
    // A page with fewer heads has large values, and costs as much.
    if (next !== undefined) await pace(PAGE.limit)
  }
  if (walked > 0) log('info', 'built the key index', { keys: walked })
}
