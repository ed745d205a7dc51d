/** Reads the chains of list deltas (shard/rows/delta-rows.ts) to rebuild their history rows. */
import { MalformedBytes } from '../../../base/bytes.ts'
import type { Segment } from '../../../base/ids.ts'
import { decodeDelta, isDelta, Rebuild } from '../../../shard/rows/delta-rows.ts'
import { firstVersionOf } from '../../../shard/rows/history-rows.ts'
import {
  decodeHistoryKey,
  headKey,
  historyAbove,
  historyKey,
  SEGMENT_OFFSET,
} from '../../../shard/rows/keys.ts'
import { versionOfHead } from '../../../shard/rows/rows.ts'
import { scanPages, type EngineReader, type Row } from '../../../storage/engine.ts'
import { outlineOf } from '../../../versions/row-block.ts'

/** Limits of one read of a chain. */
const PAGE = { limit: 256, maxBytes: 1 << 16 }

/** Reads rows as they are stored, and single rows with their pointer resolved. */
export interface ChainSource extends Pick<EngineReader, 'iterate'> {
  joinedValue(key: Buffer, stored?: Buffer): Promise<Buffer | undefined>
}

/**
 * The full history rows for these delta rows. An item is undefined if its chain is broken: the
 * version is collected, the engine changed between two reads, or a row is corrupt.
 */
export async function rebuildRows(
  source: ChainSource,
  rows: readonly Row[],
): Promise<(Buffer | undefined)[]> {
  const rebuilt = new Map<string, Buffer | undefined>()
  const nameOf = (key: Buffer): string => key.toString('latin1')
  const known = (key: Buffer): Buffer | undefined => rebuilt.get(nameOf(key))
  // Key order is newest first, so each of a run of versions is rebuilt from the one before it.
  for (const row of [...rows].sort((a, b) => a.key.compare(b.key))) {
    rebuilt.set(nameOf(row.key), await rebuildRow(source, row, known).catch(ignoreCorruption))
  }
  return rows.map(({ key }) => known(key))
}

async function rebuildRow(
  source: ChainSource,
  row: Row,
  known: (key: Buffer) => Buffer | undefined,
): Promise<Buffer | undefined> {
  const { keyspace, token, key, timestamp } = decodeHistoryKey(row.key)
  const segment = row.key.readUInt32BE(SEGMENT_OFFSET) as Segment
  const rebuild = new Rebuild(decodeDelta(row.value))
  const completed = (version: Buffer | undefined): Buffer | undefined => {
    if (version === undefined || outlineOf(version).timestamp !== rebuild.needs) return undefined
    rebuild.addVersion(version)
    return rebuild.row
  }
  const successor = known(historyKey(segment, keyspace, token, key, rebuild.needs))
  if (successor !== undefined) return completed(firstVersionOf(successor))
  const newer = { ...historyAbove(segment, keyspace, token, key, timestamp), reverse: true }
  for await (const page of scanPages(source, { ...newer, ...PAGE })) {
    for (const next of page) {
      if (decodeHistoryKey(next.key).timestamp !== rebuild.needs) return undefined
      if (!isDelta(next.value)) {
        const full = await source.joinedValue(next.key, next.value)
        return completed(full && firstVersionOf(full))
      }
      rebuild.addDelta(decodeDelta(next.value))
      if (rebuild.isComplete) return rebuild.row
    }
  }
  const head = await source.joinedValue(headKey(segment, keyspace, token, key))
  return completed(head && versionOfHead(head))
}

/** The reader gets the bare delta instead, and handles it like any other corrupt row. */
function ignoreCorruption(error: unknown): undefined {
  if (!(error instanceof MalformedBytes)) throw error
  return undefined
}
