/**
 * The live files of a RocksDB database. The binding has no call for them, so they are read from the
 * text of the property `rocksdb.sstables`.
 */

export interface Table {
  /** The file number; newer files have higher numbers. */
  readonly number: number
  readonly level: number
  readonly bytes: number
  readonly firstKey: Buffer
  readonly lastKey: Buffer
  /** The number of the oldest blob file that it refers to; Infinity if there is none. */
  readonly oldestBlob: number
}

export interface BlobFile {
  readonly number: number
  /** Bytes of the values that some SSTable refers to. */
  readonly liveBytes: number
}

export interface Layout {
  /** By level, and then by key. */
  readonly tables: readonly Table[]
  /** Oldest first. */
  readonly blobFiles: readonly BlobFile[]
}

/** For example: ` 14:1479[0 .. 0]['62' seq:0, type:17 .. '63' seq:0, type:17] blob_file:11(0)`. */
const TABLE =
  /^ (\d+):(\d+)\[[^\]]*\]\['([0-9A-F]*)'[^']*'([0-9A-F]*)'[^\]]*\](?: blob_file:(\d+))?/gm
/** Precedes the tables of each level, even of an empty one. */
const LEVEL = /^--- level \d+ /m
const BLOB_FILE =
  /^blob_file_number: (\d+) .* total_blob_bytes: (\d+) .* garbage_blob_bytes: (\d+)/gm

export function parseLayout(text: string): Layout {
  return {
    tables: text.split(LEVEL).slice(1).flatMap(parseLevel),
    blobFiles: Array.from(text.matchAll(BLOB_FILE), ([, number, bytes, deadBytes]) => ({
      number: Number(number),
      liveBytes: Number(bytes) - Number(deadBytes),
    })),
  }
}

function parseLevel(text: string, level: number): Table[] {
  return Array.from(text.matchAll(TABLE), ([, number, bytes, firstKey, lastKey, oldestBlob]) => ({
    number: Number(number),
    level,
    bytes: Number(bytes),
    firstKey: Buffer.from(firstKey!, 'hex'),
    lastKey: Buffer.from(lastKey!, 'hex'),
    oldestBlob: Number(oldestBlob ?? Infinity),
  }))
}

/**
 * The input of the largest step in a compaction of one key, in bytes. A step merges the table that
 * spans the key, or all of level 0, with whatever that overlaps in the next level.
 */
export function largestStepAt(tables: readonly Table[], key: Buffer): number {
  const levels = [...Map.groupBy(tables, ({ level }) => level).values()]
  const steps = levels.map((own, at) => {
    const spanning = own.find((table) => overlaps(table, { firstKey: key, lastKey: key }))
    if (spanning === undefined) return 0
    const upper = spanning.level === 0 ? own : [spanning]
    const lower = (levels[at + 1] ?? []).filter((table) => upper.some((up) => overlaps(up, table)))
    return [...upper, ...lower].reduce((sum, { bytes }) => sum + bytes, 0)
  })
  return Math.max(0, ...steps)
}

function overlaps(a: Table, b: Pick<Table, 'firstKey' | 'lastKey'>): boolean {
  return a.firstKey.compare(b.lastKey) <= 0 && b.firstKey.compare(a.lastKey) <= 0
}
