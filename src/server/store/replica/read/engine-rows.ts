/**
 * Loads the rows that a shard's state machine has requested from the storage engine, and passes
 * them to it.
 */
import { slicesOf } from '../../../../base/iterators.ts'
import type { ApplyLimits } from '../../../../shard/evaluation/apply-limits.ts'
import type { RowFetch } from '../../../../shard/reads/row-fetch.ts'
import { HISTORY_ROW_BYTES } from '../../../../shard/rows/history-rows.ts'
import { targetBytes } from '../../../../shard/rows/large-rows.ts'
import type { EngineReader, Row } from '../../../../storage/engine.ts'
import { RowSlices } from '../../../../storage/row-slices.ts'

/** Number of point keys per engine read. Each value can be up to 1 MiB. */
export const KEYS_PER_READ = 64
/** A read of large values ends here, so that the rest is charged before it is loaded. */
const BYTES_PER_READ = 2 << 20

/** Lets the caller see the size of the first values before the others are loaded. */
export interface LoadControl {
  /** The number of keys in the first engine read. */
  readonly firstKeys: number
  /** Called between engine reads, with the mean size of the values so far, in bytes. */
  mayContinue(meanBytes: number): boolean
}

/** Superseded versions that are read at once. */
const VERSIONS_PER_READ = 16

/**
 * Loads the rows of a get, which needs all their values together. Passes none to the state machine
 * if they exceed `bytesMax` in total, or if `control` stops the load.
 */
export async function loadRows(
  engine: EngineReader,
  fetch: RowFetch,
  bytesMax: number,
  control: LoadControl,
): Promise<'loaded' | 'too-large' | 'stopped'> {
  const values: (Buffer | undefined)[] = []
  let bytes = 0
  for (let count = control.firstKeys; values.length < fetch.keys.length; count = KEYS_PER_READ) {
    const from = values.length
    if (from > 0 && !control.mayContinue(bytes / from)) return 'stopped'
    const keys = fetch.keys.slice(from, from + count)
    for (const value of await engine.multiGet(keys, BYTES_PER_READ)) {
      values.push(value)
      bytes += value?.length ?? 0
    }
    if (bytes > bytesMax) return 'too-large'
  }
  const pages: Row[][] = []
  for (const ranges of slicesOf(fetch.ranges, VERSIONS_PER_READ)) {
    const count = values.length + pages.length
    if (pages.length > 0 && !control.mayContinue(bytes / count)) return 'stopped'
    for (const rows of await Promise.all(ranges.map((range) => engine.iterate(range)))) {
      pages.push(rows)
      // A row may have many versions, of which the read returns one.
      bytes += Math.max(0, (rows[0]?.value.length ?? 0) - HISTORY_ROW_BYTES)
    }
    if (bytes > bytesMax) return 'too-large'
  }
  fetch.fill(values, pages)
  return 'loaded'
}

/** About the size of a head's value, without loading a large one; 0 if there is no head. */
export async function storedSize(engine: EngineReader, headKey: Buffer): Promise<number> {
  const lt = Buffer.concat([headKey, Buffer.of(0)])
  const [row] = await engine.iterate({ gte: headKey, lt, limit: 1, needsValue: () => false })
  return row === undefined ? 0 : (targetBytes(row.key, row.value) ?? row.value.length)
}

/**
 * Loads the rows of a fetch that does not keep their values.
 * @param mayContinue called before each slice, with its estimated bytes
 */
export async function loadInSlices(
  engine: EngineReader,
  fetch: RowFetch,
  limits: Pick<ApplyLimits, 'sliceBytes'>,
  mayContinue: (bytes: number) => boolean,
): Promise<'loaded' | 'stopped'> {
  for (const slices = new RowSlices(fetch); !slices.isDone;) {
    const { sliceBytes } = limits
    const { keys, ranges, bytes } = slices.next(sliceBytes)
    if (!mayContinue(bytes)) return 'stopped'
    const [values, pages] = await Promise.all([
      keys.length === 0
        ? []
        : engine.multiGet(keys, sliceBytes, (key, stored) => fetch.needsValue(key, stored)),
      Promise.all(ranges.map((range) => engine.iterate(range))),
    ])
    slices.observe(values, pages)
    fetch.fill(values, pages)
  }
  return 'loaded'
}
