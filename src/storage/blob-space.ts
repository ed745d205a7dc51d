/**
 * Gives back the space of dead values in RocksDB's blob files (docs/decisions/0048).
 *
 * A blob file goes when none of its values lives. RocksDB can bring that about by itself: then
 * every compaction writes the values of the oldest files again, whether or not any of them is dead.
 * The more values a node had, the slower it took new ones. So that is switched off, and values are
 * moved only while a third of the database is dead ones.
 *
 * A *pass* compacts all tables, and moves the live values of the oldest blob files. It moves about
 * as many bytes as the tables have, which bounds both its cost and the room that it needs. It goes
 * slice by slice, because a compaction cannot be cancelled when the engine closes.
 */

/** What this needs of the database. */
export interface BlobDatabase {
  /** Bytes on disk: of tables, of blob files, and of the dead values in those. */
  sizes(): Promise<{ readonly tables: number; readonly blobs: number; readonly dead: number }>
  /** Bytes of the tables in [gte, lt). */
  tableBytes(gte: Buffer, lt: Buffer): Promise<number>
  /** Compacts [gte, lt), and moves its values out of this share of the blob files, the oldest. */
  moveValues(gte: Buffer, lt: Buffer, share: number): Promise<void>
}

const DEAD_SHARE_MAX = 1 / 3
/** Less is not worth a pass. */
const DEAD_BYTES_MIN = 4 * 2 ** 20
/** Bytes of tables in a slice, and of blob files in a pass at least: some seconds of work. */
const STEP_BYTES = 256 * 2 ** 20
/** Slices are cut by so many first bytes of keys. */
const CUT_BYTES = 16
const KEYS_END = 1n << BigInt(8 * CUT_BYTES)

/** Makes passes until little is dead, or until each blob file has had its turn. */
export async function freeBlobSpace(database: BlobDatabase): Promise<void> {
  for (let done = 0; done < 1;) {
    const { tables, blobs, dead } = await database.sizes()
    if (dead < Math.max(DEAD_BYTES_MIN, (tables + blobs) * DEAD_SHARE_MAX)) return
    const share = Math.min(1, Math.max(STEP_BYTES, tables) / blobs)
    for (let start = 0n; start < KEYS_END;) {
      const end = await sliceEnd(database, start)
      await database.moveValues(keyAt(start), keyAt(end), share)
      start = end
    }
    done += share
  }
}

/** The first place behind `start` by which the tables have a step's bytes, or the end of all keys. */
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
