/** Reads from the engine the rows that a shard machine asked for, and hands them over. */
import type { RowFetch } from '../../shard/reads/row-fetch.ts'
import type { ShardMachine } from '../../shard/machine.ts'
import type { EngineReader, Row } from '../../storage/engine.ts'

/** Point keys that are read at once: values have up to 1 MiB each. */
export const KEYS_AT_ONCE = 64
const NO_RANGES: readonly (readonly Row[])[] = []

/**
 * False: the values of the point keys have more than `bytesMax` together, and the machine was given
 * none.
 */
export async function loadRows(
  engine: EngineReader,
  machine: ShardMachine,
  fetch: RowFetch,
  bytesMax: number,
): Promise<boolean> {
  const values: (Buffer | undefined)[] = []
  let bytes = 0
  for (let from = 0; from < fetch.keys.length; from += KEYS_AT_ONCE) {
    const some = await engine.multiGet(fetch.keys.slice(from, from + KEYS_AT_ONCE))
    for (const value of some) {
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
