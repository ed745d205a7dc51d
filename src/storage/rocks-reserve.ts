/**
 * The disk space that a node keeps free, so that it can still compact when it rejects writes.
 *
 * The space of deleted data returns only through a compaction, which writes its output before it
 * deletes its input. One step of it merges a table with all that it overlaps in the next level, and
 * a table of recent writes overlaps nearly everything. The binding has no option that makes a step
 * smaller, so the reserve grows with the SSTables instead.
 */
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'

const MIB = 2 ** 20
/** RocksDB's `max_compaction_bytes`: it frees the input of one such step before the next. */
export const STEP_BYTES_MAX = 1600 * MIB
/**
 * Kept free beside a step, in bytes: for writes in flight, deletes, the next log files, and the
 * values that blob GC relocates.
 */
const BESIDE_STEP_BYTES = 192 * MIB
/** A smaller `diskReserve` than this default was chosen for a small disk, and does not grow. */
const GROWS_FROM_BYTES = 256 * MIB

/** The most that one step of a compaction writes to SSTables. */
export function stepBytes(tableBytes: number): number {
  return Math.min(tableBytes, STEP_BYTES_MAX)
}

/**
 * @param configured the setting `diskReserve`
 * @param takenBytes what running compactions have written: that space returns when they end
 */
export function reserveBytes(configured: number, tableBytes: number, takenBytes = 0): number {
  if (configured < GROWS_FROM_BYTES) return configured
  return Math.max(configured, stepBytes(tableBytes) + BESIDE_STEP_BYTES - takenBytes)
}

/** The disk space of the SSTables from this file number on, with what they have preallocated. */
export async function spaceOfTablesFrom(directory: string, firstNumber: number): Promise<number> {
  let bytes = 0
  for (const name of await readdir(directory)) {
    if (!name.endsWith('.sst') || Number.parseInt(name) < firstNumber) continue
    // RocksDB may have deleted it since.
    const found = await stat(join(directory, name)).catch(() => undefined)
    bytes += (found?.blocks ?? 0) * 512
  }
  return bytes
}
