/**
 * Gives back the space of dead values in RocksDB's blob files (docs/decisions/0048).
 *
 * A blob file goes when none of its values lives. RocksDB can bring that about by itself: then
 * every compaction writes the values of the oldest files again, whether or not any of them is dead.
 * The more values a node had, the slower it took new ones. So that is switched off, and values are
 * moved only while a third of the database is dead ones, or while small files pile up.
 *
 * A *pass* compacts all tables, and moves the live values of the oldest blob files. It moves about
 * as many bytes as the tables have, and fewer if the disk has little room. It goes slice by slice,
 * because a compaction cannot be cancelled when the engine closes.
 */

export interface BlobFile {
  /** Younger files have greater ones. */
  readonly number: number
  readonly bytes: number
}

export interface Sizes {
  /** Bytes on disk: of tables, of blob files, and of the dead values in those. */
  readonly tables: number
  readonly blobs: number
  readonly dead: number
  readonly blobFiles: number
}

/** What this needs of the database. */
export interface BlobDatabase {
  sizes(): Promise<Sizes>
  /** Oldest first. */
  files(): Promise<readonly BlobFile[]>
  /** Of the disk. */
  freeBytes(): Promise<number>
  /** Bytes of the tables in [gte, lt). */
  tableBytes(gte: Buffer, lt: Buffer): Promise<number>
  /** Compacts [gte, lt), and moves its values out of this share of the files, the oldest. */
  moveValues(gte: Buffer, lt: Buffer, share: number): Promise<void>
}

const MIB = 2 ** 20
const DEAD_SHARE_MAX = 1 / 3
/** Less is not worth a pass. */
const DEAD_BYTES_MIN = 4 * MIB
/** Each flush may leave a file. There may be so many, and one more for so many bytes. */
const FILES_SPARE = 1000
const BYTES_PER_FILE = 4 * MIB
/** Bytes of tables in a slice, and of blob files in a pass of few tables: some seconds of work. */
const STEP_BYTES = 256 * MIB
/** A pass takes at most this share of the disk's room. A compaction without room stalls writes. */
const ROOM_SHARE = 1 / 3
/** Slices are cut by so many first bytes of keys. */
const CUT_BYTES = 16
const KEYS_END = 1n << BigInt(8 * CUT_BYTES)

/** Makes passes while they pay and have room, until each blob file has had its turn. */
export async function freeBlobSpace(database: BlobDatabase): Promise<void> {
  let newest: number | undefined
  for (let done = -1; done < (newest ?? Infinity);) {
    const sizes = await database.sizes()
    if (!isWasteful(sizes)) return
    const files = await database.files()
    newest ??= files.at(-1)?.number
    const room = (await database.freeBytes()) * ROOM_SHARE - Math.min(STEP_BYTES, sizes.tables)
    const last = lastToMove(files, Math.min(room, Math.max(STEP_BYTES, sizes.tables)))
    if (last === undefined || last <= done) return
    await pass(database, last)
    done = last
  }
}

function isWasteful({ tables, blobs, dead, blobFiles }: Sizes): boolean {
  const all = tables + blobs
  if (blobFiles > FILES_SPARE + all / BYTES_PER_FILE) return true
  return dead >= Math.max(DEAD_BYTES_MIN, all * DEAD_SHARE_MAX)
}

/** The number of the youngest file of a pass of so many bytes; undefined = none fits. */
function lastToMove(files: readonly BlobFile[], bytes: number): number | undefined {
  let sum = 0
  const fitting = files.findIndex((file) => (sum += file.bytes) > bytes)
  // A compaction goes level by level. When one level has freed the files, the next takes as many
  // again.
  const count = fitting < 0 ? files.length : Math.ceil(fitting / 2)
  return files[count - 1]?.number
}

async function pass(database: BlobDatabase, last: number): Promise<void> {
  for (let start = 0n; start < KEYS_END;) {
    const end = await sliceEnd(database, start)
    const files = await database.files()
    const left = files.filter(({ number }) => number <= last).length
    if (left === 0) return
    // RocksDB rounds down.
    await database.moveValues(keyAt(start), keyAt(end), Math.min(1, (left + 0.5) / files.length))
    start = end
  }
}

/** Where the tables have a step's bytes behind `start`, or the end of all keys. */
async function sliceEnd(database: BlobDatabase, start: bigint): Promise<bigint> {
  let [low, high] = [start, KEYS_END]
  while (high - low > 1n) {
    const middle = (low + high) / 2n
    if ((await database.tableBytes(keyAt(start), keyAt(middle))) < STEP_BYTES) low = middle
    else high = middle
  }
  return high
}

/** Both ends of all keys are empty. */
function keyAt(place: bigint): Buffer {
  if (place === 0n || place === KEYS_END) return Buffer.alloc(0)
  return Buffer.from(place.toString(16).padStart(2 * CUT_BYTES, '0'), 'hex')
}
