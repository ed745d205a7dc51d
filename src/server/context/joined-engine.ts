/**
 * A wrapper of the storage engine that resolves large values on read. A large value is stored in a
 * row of its own, and its version's row holds a pointer to it (shard/rows/large-rows.ts). Readers
 * of this wrapper get the two joined. Rows without a pointer need no second read, and neither do
 * rows whose values a scan does not need.
 *
 * A large row is immutable, but it may be deleted between the two reads. Both reads are then
 * repeated in an engine snapshot. If the row is missing there too, the engine is corrupt: the
 * reader gets the bare pointer, fails to decode it, and handles it like any other corrupt row.
 */
import { joined, targetOf, type Target } from '../../shard/rows/large-rows.ts'
import {
  rowBytes,
  type Engine,
  type EngineReader,
  type Row,
  type ScanRange,
} from '../../storage/engine.ts'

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
  return {
    ...joinedReader(engine, retryInSnapshot),
    snapshot,
    write: (batch) => engine.write(batch),
    flush: () => engine.flush(),
    approximateSize: (gte, lt) => engine.approximateSize(gte, lt),
    compact: (gte, lt, liveShare) => engine.compact(gte, lt, liveShare),
    property: (name) => engine.property(name),
    close: () => engine.close(),
  }
}

/** @param retryInSnapshot undefined if the reader already is a snapshot */
function joinedReader(
  reader: EngineReader,
  retryInSnapshot: RetryInSnapshot | undefined,
): EngineReader {
  async function multiGet(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
    const values = await reader.multiGet(keys)
    if (!values.some((value, i) => value && targetOf(keys[i]!, value))) return values
    const targets = values.map((value, i) => value && targetOf(keys[i]!, value))
    const isComplete = await join(reader, targets, values)
    return isComplete || retryInSnapshot === undefined
      ? values
      : retryInSnapshot((frozen) => frozen.multiGet(keys))
  }

  async function iterate(range: ScanRange): Promise<Row[]> {
    const stored = await reader.iterate(range)
    if (!stored.some((row) => neededTarget(row, range))) return stored
    const rows = pageOf(stored, range)
    const targets = rows.map((row) => neededTarget(row, range))
    const values = rows.map(({ value }) => value)
    const isComplete = await join(reader, targets, values)
    if (!isComplete && retryInSnapshot !== undefined)
      return retryInSnapshot((frozen) => frozen.iterate(range))
    const joinedRows = rows.map(({ key }, i) => ({ key, value: values[i]! }))
    return pageOf(joinedRows, range)
  }

  return { multiGet, iterate, get: async (key) => (await multiGet([key]))[0] }
}

function neededTarget({ key, value }: Row, { needsValue }: ScanRange): Target | undefined {
  const target = targetOf(key, value)
  return target !== undefined && (needsValue?.(key) ?? true) ? target : undefined
}

/**
 * Replaces the pointers in `values` with the joined values. Returns whether every target exists.
 */
async function join(
  reader: EngineReader,
  targets: readonly (Target | undefined)[],
  values: (Buffer | undefined)[],
): Promise<boolean> {
  const wanted = targets.flatMap((target, index) => (target ? [{ index, key: target.key }] : []))
  const found = await reader.multiGet(wanted.map(({ key }) => key))
  wanted.forEach(({ index }, i) => {
    const large = found[i]
    if (large !== undefined) values[index] = joined(values[index]!, large)
  })
  return !found.includes(undefined)
}

/**
 * The rows up to and including the one that reaches `maxBytes`. A pointer that will be resolved
 * counts with the size of its target.
 */
function pageOf(rows: Row[], range: ScanRange): Row[] {
  const { maxBytes = Infinity } = range
  let bytes = 0
  const last = rows.findIndex((row) => {
    bytes += neededTarget(row, range)?.bytes ?? rowBytes(row)
    return bytes >= maxBytes
  })
  return last < 0 ? rows : rows.slice(0, last + 1)
}
