/**
 * Loads the rows that a shard's state machine has requested from the storage engine, and passes
 * them to it.
 */
import type { RowFetch } from '../../../shard/reads/row-fetch.ts'
import type { ShardMachine } from '../../../shard/machine.ts'
import type { EngineReader, Row } from '../../../storage/engine.ts'

/** Number of point keys per engine read. Each value can be up to 1 MiB. */
export const KEYS_PER_READ = 64
/** Lets the caller see the size of the first values before the others are loaded. */
export interface LoadControl {
  /** The number of keys in the first engine read. */
  readonly firstKeys: number
  /** Called between engine reads, with the mean size of the values so far, in bytes. */
  mayContinue(meanBytes: number): boolean
}

const NO_RANGES: readonly (readonly Row[])[] = []

/**
 * Passes no rows to the state machine if the values of the point keys exceed `bytesMax` in total,
 * or if `control` stops the load.
 */
export async function loadRows(
  engine: EngineReader,
  machine: ShardMachine,
  fetch: RowFetch,
  bytesMax: number,
  control: LoadControl,
): Promise<'loaded' | 'too-large' | 'stopped'> {
  const values: (Buffer | undefined)[] = []
  let bytes = 0
  for (
    let from = 0, to = control.firstKeys;
    from < fetch.keys.length;
    from = to, to += KEYS_PER_READ
  ) {
    if (from > 0 && !control.mayContinue(bytes / from)) return 'stopped'
    const batch = await engine.multiGet(fetch.keys.slice(from, to))
    for (const value of batch) {
      values.push(value)
      bytes += value?.length ?? 0
    }
    if (bytes > bytesMax) return 'too-large'
  }
  const ranges =
    fetch.ranges.length === 0
      ? NO_RANGES
      : await Promise.all(
          fetch.ranges.map(({ gte, lt, limit }) => engine.iterate({ gte, lt, limit })),
        )
  machine.fill(fetch, values, ranges)
  return 'loaded'
}
