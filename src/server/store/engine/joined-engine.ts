/**
 * A wrapper of the storage engine that resolves large values on read. A large value is stored in a
 * row of its own, and its version's row holds a pointer to it (shard/rows/large-rows.ts). Readers
 * of this wrapper get the two joined. Rows without a pointer need no second read, and neither do
 * rows whose values the caller does not need.
 *
 * A large row is immutable, but it may be deleted between the two reads. Both reads are then
 * repeated in an engine snapshot. If the row is missing there too, the engine is corrupt: the
 * reader gets the bare pointer, fails to decode it, and handles it like any other corrupt row.
 *
 * List deltas (shard/rows/delta-rows.ts) are resolved in the same way. The base of a collected
 * version may be gone even in a snapshot; its reader gets the bare delta and ignores it.
 */
import { isDelta, rebuiltBytes } from '../../../shard/rows/delta-rows.ts'
import { isHistoryKey } from '../../../shard/rows/keys.ts'
import { joined, targetBytes, targetOf } from '../../../shard/rows/large-rows.ts'
import {
  delegating,
  rangeAfter,
  rowBytes,
  type Engine,
  type EngineReader,
  type NeedsValue,
  type Row,
  type ScanRange,
} from '../../../storage/engine.ts'
import { rebuildRows, type ChainSource } from './delta-reader.ts'

/** Repeats a read in an engine snapshot. */
type RetryInSnapshot = <Result>(read: (reader: EngineReader) => Promise<Result>) => Promise<Result>

/** The result fulfills the contract of `Engine`. Page limits apply to the joined rows. */
export function joinedEngine(engine: Engine): Engine {
  const snapshot: Engine['snapshot'] = () => {
    const frozen = engine.snapshot()
    return { ...joinedReader(frozen, undefined), close: () => frozen.close() }
  }
  const retryInSnapshot: RetryInSnapshot = (read) => {
    const frozen = snapshot()
    return read(frozen).finally(() => frozen.close())
  }
  return { ...delegating(engine), ...joinedReader(engine, retryInSnapshot), snapshot }
}

/** @param retryInSnapshot undefined if the reader already is a snapshot */
function joinedReader(
  reader: EngineReader,
  retryInSnapshot: RetryInSnapshot | undefined,
): EngineReader {
  async function multiGet(
    keys: readonly Buffer[],
    maxBytes?: number,
    needsValue?: NeedsValue,
  ): Promise<(Buffer | undefined)[]> {
    const values = await reader.multiGet(keys)
    if (!values.some((value, i) => value && isIndirect(keys[i]!, value))) return values
    const rows = values.map((value, i) => {
      const row = value && { key: keys[i]!, value }
      return row && isNeeded(row, needsValue) ? row : undefined
    })
    if (maxBytes !== undefined) rows.length = values.length = fittingValues(rows, values, maxBytes)
    const isComplete = await resolve(reader, rows, values)
    return isComplete || retryInSnapshot === undefined
      ? values
      : retryInSnapshot((frozen) => frozen.multiGet(keys, maxBytes, needsValue))
  }

  async function iterate(range: ScanRange): Promise<Row[]> {
    const { needsValue, limit = Infinity, maxBytes = Infinity } = range
    const bytesOf = (row: Row): number =>
      isNeeded(row, needsValue) ? resolvedBytes(row) : rowBytes(row)
    const stored = await reader.iterate({ ...range, bytesOf })
    if (!stored.some((row) => isNeeded(row, needsValue))) return stored
    const values = stored.map(({ value }) => value)
    const needed = stored.map((row) => (isNeeded(row, needsValue) ? row : undefined))
    const isComplete = await resolve(reader, needed, values)
    if (!isComplete && retryInSnapshot !== undefined)
      return retryInSnapshot((frozen) => frozen.iterate(range))
    const page: Row[] = []
    let room = maxBytes
    do {
      page.push({ key: stored[page.length]!.key, value: values[page.length]! })
      room -= rowBytes(page.at(-1)!)
    } while (page.length < stored.length && room > 0)
    if (isComplete || room <= 0) return page
    // A row that stays unresolved is smaller than expected, and more rows must fill the page.
    const rest = { ...rangeAfter(range, page.at(-1)!), limit: limit - page.length, maxBytes: room }
    return page.concat(await iterate(rest))
  }

  return { multiGet, iterate, get: async (key) => (await multiGet([key]))[0] }
}

function isDeltaRow(key: Buffer, value: Buffer): boolean {
  return isHistoryKey(key) && isDelta(value)
}

/** Whether the row is a pointer or a delta. */
function isIndirect(key: Buffer, value: Buffer): boolean {
  return targetBytes(key, value) !== undefined || isDeltaRow(key, value)
}

function isNeeded({ key, value }: Row, needsValue: NeedsValue | undefined): boolean {
  return isIndirect(key, value) && (needsValue?.(key, value) ?? true)
}

/**
 * For each pointer or delta among `rows`, puts the full row at the same index of `values`. Returns
 * whether that succeeded for all.
 */
function resolve(
  reader: EngineReader,
  rows: readonly (Row | undefined)[],
  values: (Buffer | undefined)[],
): Promise<boolean> {
  const hasDeltas = rows.some((row) => row && isDeltaRow(row.key, row.value))
  return (hasDeltas ? joinAndRebuild : join)(reader, rows, values)
}

async function joinAndRebuild(
  reader: EngineReader,
  rows: readonly (Row | undefined)[],
  values: (Buffer | undefined)[],
): Promise<boolean> {
  const isJoined = await join(reader, rows, values)
  const deltas = rows.flatMap((row, index) =>
    row && isDeltaRow(row.key, row.value) ? [{ ...row, index }] : [],
  )
  const rebuilt = await rebuildRows(chainSource(reader), deltas)
  deltas.forEach(({ index, value }, i) => (values[index] = rebuilt[i] ?? value))
  return isJoined && !rebuilt.includes(undefined)
}

/** Like `resolve`, for pointers only. */
async function join(
  reader: EngineReader,
  rows: readonly (Row | undefined)[],
  values: (Buffer | undefined)[],
): Promise<boolean> {
  const indexes: number[] = []
  const keys: Buffer[] = []
  rows.forEach((row, index) => {
    const target = row && targetOf(row.key, row.value)
    if (target === undefined) return
    indexes.push(index)
    keys.push(target.key)
  })
  if (keys.length === 0) return true
  const found = await reader.multiGet(keys)
  indexes.forEach((index, i) => {
    const large = found[i]
    if (large !== undefined) values[index] = joined(rows[index]!, large)
  })
  return !found.includes(undefined)
}

function chainSource(reader: EngineReader): ChainSource {
  return {
    iterate: (range) => reader.iterate(range),
    async joinedValue(key, stored) {
      const value = stored ?? (await reader.get(key))
      const values = [value]
      return (await join(reader, [value && { key, value }], values)) ? values[0] : undefined
    },
  }
}

/**
 * The number of values up to and including the one that reaches `maxBytes`. Those of `needed` count
 * with the size that they will have once they are resolved.
 */
function fittingValues(
  needed: readonly (Row | undefined)[],
  values: readonly (Buffer | undefined)[],
  maxBytes: number,
): number {
  let bytes = 0
  const last = values.findIndex((value, i) => {
    const row = needed[i]
    bytes += row === undefined ? (value?.length ?? 0) : resolvedBytes(row)
    return bytes >= maxBytes
  })
  return last < 0 ? values.length : last + 1
}

/** A lower bound. */
function resolvedBytes({ key, value }: Row): number {
  return targetBytes(key, value) ?? rebuiltBytes(value)
}
