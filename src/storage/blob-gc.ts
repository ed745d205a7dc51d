/**
 * Garbage collection of RocksDB's blob files, which reclaims the space of dead values.
 *
 * A blob file is deleted once none of its values is live. RocksDB's built-in blob GC achieves this
 * by rewriting the values of the oldest files in every compaction, whether or not any of them is
 * dead. That write amplification slows writes down as a node's data grows, so the built-in GC is
 * disabled. Values are relocated only while a third of the database is garbage, while small files
 * accumulate, or while the disk is short of space.
 *
 * A *pass* relocates the live values of the oldest blob files, as many as the free space holds. It
 * rewrites only the SSTables that refer to these files, and one at a time, because a compaction
 * needs space for its output and cannot be canceled when the engine closes.
 */
import { largestStepAt, type BlobFile, type Layout, type Table } from './rocks-layout.ts'

export interface Sizes {
  /** Bytes on disk of the SSTables, of the blob files, and of the dead values in the blob files. */
  readonly tables: number
  readonly blobs: number
  readonly dead: number
  readonly blobFiles: number
}

export interface DiskRoom {
  /** Free bytes, less those that the SSTables of a compaction may need. May be negative. */
  readonly spareBytes: number
  /** Whether the free space is near the reserve, or below it. */
  readonly isShort: boolean
}

export interface MoveCost {
  /** The most bytes of values that are relocated. */
  readonly liveBytes: number
  /** The most bytes of SSTables that are rewritten at once. */
  readonly tableBytes: number
}

/** The database operations that blob GC needs. */
export interface BlobDatabase {
  sizes(): Promise<Sizes>
  layout(): Promise<Layout>
  room(): Promise<DiskRoom>
  /**
   * Rewrites the table, and relocates its values out of the oldest `share` (0 to 1) of the blob
   * files. Resolves to false, and does nothing, if the disk has too little free space.
   */
  moveValues(table: Table, share: number, cost: MoveCost): Promise<boolean>
}

const MIB = 2 ** 20
/** The share of the database that may be garbage. */
const DEAD_SHARE_MAX = 1 / 3
/** The share of the blob files that may be garbage while the disk is short of space. */
const DEAD_SHARE_IF_SHORT = 1 / 10
/** Minimum bytes of garbage that justify a pass. */
const DEAD_BYTES_MIN = 4 * MIB
/**
 * Each flush may create a blob file. `FILES_SPARE` files are tolerated, plus one for every
 * `BYTES_PER_FILE` of data.
 */
const FILES_SPARE = 1000
const BYTES_PER_FILE = 4 * MIB
/** Bytes of values per pass, unless the SSTables that it rewrites are larger: a few seconds. */
const PASS_BYTES = 256 * MIB
/**
 * Maximum fraction of the spare disk space that a pass may use. A compaction that runs out of space
 * stalls writes.
 */
const SPARE_SPACE_SHARE = 1 / 3

/**
 * Runs passes while they are worthwhile and disk space allows, until every blob file has been
 * covered once.
 */
export async function freeBlobSpace(database: BlobDatabase): Promise<void> {
  let newest: number | undefined
  let wasShort = false
  for (let done = -1; done < (newest ?? Infinity);) {
    const sizes = await database.sizes()
    if (!isWasteful(sizes, true)) return
    const { spareBytes, isShort } = await database.room()
    wasShort ||= isShort
    if (!isWasteful(sizes, wasShort)) return
    const { tables, blobFiles } = await database.layout()
    newest ??= blobFiles.at(-1)?.number
    const referring = tables.filter(({ oldestBlob }) => oldestBlob < Infinity)
    const tableBytes = referring.reduce((sum, { bytes }) => sum + bytes, 0)
    const bytes = Math.min(spareBytes * SPARE_SPACE_SHARE, Math.max(PASS_BYTES, tableBytes))
    const last = lastToMove(blobFiles, bytes)
    if (last === undefined || last <= done) return
    await pass(database, last, referring.length)
    done = last
  }
}

function isWasteful({ tables, blobs, dead, blobFiles }: Sizes, isShort: boolean): boolean {
  const all = tables + blobs
  if (blobFiles > FILES_SPARE + all / BYTES_PER_FILE) return true
  const tolerated = isShort ? blobs * DEAD_SHARE_IF_SHORT : all * DEAD_SHARE_MAX
  return dead >= Math.max(DEAD_BYTES_MIN, tolerated)
}

/** The number of the newest file in a pass that should move `bytes`. It has at least one file. */
function lastToMove(files: readonly BlobFile[], bytes: number): number | undefined {
  let sum = 0
  const fitting = files.findIndex((file) => (sum += file.liveBytes) > bytes)
  // A compaction proceeds level by level. Once one level has freed the selected files, the next
  // level selects as many again, so select only half.
  const count = fitting < 0 ? files.length : Math.max(1, Math.ceil(fitting / 2))
  return files[count - 1]?.number
}

/** Ends when no table refers to the blob files up to `last`, or none can be rewritten. */
async function pass(database: BlobDatabase, last: number, tableCount: number): Promise<void> {
  const tried = new Set<number>()
  // Background compactions may divide a table meanwhile.
  while (tried.size < 2 * tableCount) {
    const { tables, blobFiles } = await database.layout()
    const table = tables.find(({ number, oldestBlob }) => oldestBlob <= last && !tried.has(number))
    if (table === undefined) return
    tried.add(table.number)
    const left = blobFiles.filter(({ number }) => number <= last)
    // RocksDB rounds down.
    const share = Math.min(1, (left.length + 0.5) / blobFiles.length)
    const liveBytes = left.reduce((sum, file) => sum + file.liveBytes, 0)
    const tableBytes = largestStepAt(tables, table.firstKey)
    if (!(await database.moveValues(table, share, { liveBytes, tableBytes }))) return
  }
}
