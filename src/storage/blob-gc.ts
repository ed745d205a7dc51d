/**
 * Garbage collection of RocksDB's blob files, which reclaims the space of dead values.
 *
 * A blob file is deleted once none of its values is live. RocksDB's built-in blob GC achieves this
 * by rewriting the values of the oldest files in every compaction, whether or not any of them is
 * dead. That write amplification slows writes down as a node's data grows, so the built-in GC is
 * disabled. Values are relocated only while a third of the database is garbage, or while small
 * files accumulate.
 *
 * A *pass* compacts all SSTables and relocates the live values of the oldest blob files. It moves
 * about as many bytes as the SSTables contain, or fewer if disk space is short. It proceeds in
 * key-range slices, because a compaction cannot be canceled when the engine closes.
 */

export interface BlobFile {
  /** The file number; newer files have higher numbers. */
  readonly number: number
  readonly bytes: number
}

export interface Sizes {
  /** Bytes on disk of the SSTables, of the blob files, and of the dead values in the blob files. */
  readonly tables: number
  readonly blobs: number
  readonly dead: number
  readonly blobFiles: number
}

/** The database operations that blob GC needs. */
export interface BlobDatabase {
  sizes(): Promise<Sizes>
  /** The blob files, oldest first. */
  files(): Promise<readonly BlobFile[]>
  /** Free bytes on the database's disk. */
  freeBytes(): Promise<number>
  /** Bytes of the SSTables in [gte, lt). */
  tableBytes(gte: Buffer, lt: Buffer): Promise<number>
  /**
   * Compacts [gte, lt), and relocates its values out of the oldest `share` (0 to 1) of the blob
   * files.
   * @param rewritesLastLevel also rewrites the last-level SSTables that no newer one overlaps. The
   *   others are then rewritten twice, and their values are relocated twice.
   */
  moveValues(gte: Buffer, lt: Buffer, share: number, rewritesLastLevel: boolean): Promise<void>
}

const MIB = 2 ** 20
const DEAD_SHARE_MAX = 1 / 3
/** Minimum bytes of garbage that justify a pass. */
const DEAD_BYTES_MIN = 4 * MIB
/**
 * Each flush may create a blob file. `FILES_SPARE` files are tolerated, plus one for every
 * `BYTES_PER_FILE` of data.
 */
const FILES_SPARE = 1000
const BYTES_PER_FILE = 4 * MIB
/**
 * SSTable bytes per slice, and blob bytes per pass when the SSTables are smaller: a few seconds of
 * work.
 */
const STEP_BYTES = 256 * MIB
/**
 * Maximum fraction of the free disk space that a pass may use. A compaction that runs out of space
 * stalls writes.
 */
const FREE_SPACE_SHARE = 1 / 3
/** Length in bytes of the key prefixes that serve as slice boundaries. */
const BOUNDARY_BYTES = 16
const KEYS_END = 1n << BigInt(8 * BOUNDARY_BYTES)

/**
 * Runs passes while they are worthwhile and disk space allows, until every blob file has been
 * covered once.
 */
export async function freeBlobSpace(database: BlobDatabase): Promise<void> {
  let newest: number | undefined
  for (let done = -1; done < (newest ?? Infinity);) {
    const sizes = await database.sizes()
    if (!isWasteful(sizes)) return
    const files = await database.files()
    newest ??= files.at(-1)?.number
    const usableBytes =
      (await database.freeBytes()) * FREE_SPACE_SHARE - Math.min(STEP_BYTES, sizes.tables)
    const last = lastToMove(files, Math.min(usableBytes, Math.max(STEP_BYTES, sizes.tables)))
    if (last === undefined || last <= done) return
    // Under writes, newer SSTables overlap all of a small last level, which leaves the second pass
    // no work. A large one has parts that nothing overlaps.
    if (sizes.tables < STEP_BYTES) await pass(database, last, false)
    // An iterator may keep freed files on the disk, so their presence alone is no reason.
    if (isWasteful(await database.sizes())) await pass(database, last, true)
    done = last
  }
}

function isWasteful({ tables, blobs, dead, blobFiles }: Sizes): boolean {
  const all = tables + blobs
  if (blobFiles > FILES_SPARE + all / BYTES_PER_FILE) return true
  return dead >= Math.max(DEAD_BYTES_MIN, all * DEAD_SHARE_MAX)
}

/** The number of the newest file in a pass that may move `bytes`; undefined if no file fits. */
function lastToMove(files: readonly BlobFile[], bytes: number): number | undefined {
  let sum = 0
  const fitting = files.findIndex((file) => (sum += file.bytes) > bytes)
  // A compaction proceeds level by level. Once one level has freed the selected files, the next
  // level selects as many again, so select only half.
  const count = fitting < 0 ? files.length : Math.ceil(fitting / 2)
  return files[count - 1]?.number
}

async function pass(
  database: BlobDatabase,
  last: number,
  rewritesLastLevel: boolean,
): Promise<void> {
  for (let start = 0n; start < KEYS_END;) {
    const end = await sliceEnd(database, start)
    const files = await database.files()
    const left = files.filter(({ number }) => number <= last).length
    if (left === 0) return
    // RocksDB rounds down.
    const share = Math.min(1, (left + 0.5) / files.length)
    await database.moveValues(keyAt(start), keyAt(end), share, rewritesLastLevel)
    start = end
  }
}

/**
 * Finds the key at which the SSTables after `start` reach `STEP_BYTES`, or the end of the key
 * space.
 */
async function sliceEnd(database: BlobDatabase, start: bigint): Promise<bigint> {
  let [low, high] = [start, KEYS_END]
  while (high - low > 1n) {
    const middle = (low + high) / 2n
    if ((await database.tableBytes(keyAt(start), keyAt(middle))) < STEP_BYTES) low = middle
    else high = middle
  }
  return high
}

/** Both ends of the key space are represented by an empty key. */
function keyAt(position: bigint): Buffer {
  if (position === 0n || position === KEYS_END) return Buffer.alloc(0)
  return Buffer.from(position.toString(16).padStart(2 * BOUNDARY_BYTES, '0'), 'hex')
}
