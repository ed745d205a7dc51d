/**
 * Loads the rows that a shard's state machine has requested from the storage engine, and passes
 * them to it.
 */
import type { RowFetch } from '../../shard/reads/row-fetch.ts'
import type { ShardMachine } from '../../shard/machine.ts'
import type { EngineReader, Row } from '../../storage/engine.ts'

/** Number of point keys per engine read. Each value can be up to 1 MiB. */
export const KEYS_PER_READ = 64
const NO_RANGES: readonly (readonly Row[])[] = []

/**
 * Returns false, without passing any rows to the state machine, if the values of the point keys
 * exceed `bytesMax` in total.
 */
export async function loadRows(
  engine: EngineReader,
  machine: ShardMachine,
  fetch: RowFetch,
  bytesMax: number,
): Promise<boolean> {
  const values: (Buffer | undefined)[] = []
  let bytes = 0
  for (let from = 0; from < fetch.keys.length; from += KEYS_PER_READ) {
    const batch = await engine.multiGet(fetch.keys.slice(from, from + KEYS_PER_READ))
    for (const value of batch) {
      values.push(value)
      bytes += value?.length ?? 0
    }
    if (bytes > bytesMax) return false
  }
  const ranges =
    fetch.ranges.length === 0
      ? NO_RANGES
      : await Promise.all(
          fetch.ranges.map(({ gte, lt, limit }) => engine.iterate({ gte, lt, limit })),
        )
  machine.fill(fetch, values, ranges)
  return true
}
