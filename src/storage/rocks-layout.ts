/**
 * The live files of a RocksDB database. The binding has no call for them, so they are read from the
 * text of the property `rocksdb.sstables`.
 */

export interface Table {
  /** The file number; newer files have higher numbers. */
  readonly number: number
  readonly bytes: number
  readonly firstKey: Buffer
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
const TABLE = /^ (\d+):(\d+)\[[^\]]*\]\['([0-9A-F]*)'[^\]]*\](?: blob_file:(\d+))?/gm
const BLOB_FILE =
  /^blob_file_number: (\d+) .* total_blob_bytes: (\d+) .* garbage_blob_bytes: (\d+)/gm

export function parseLayout(text: string): Layout {
  return {
    tables: Array.from(text.matchAll(TABLE), ([, number, bytes, firstKey, oldestBlob]) => ({
      number: Number(number),
      bytes: Number(bytes),
      firstKey: Buffer.from(firstKey!, 'hex'),
      oldestBlob: Number(oldestBlob ?? Infinity),
    })),
    blobFiles: Array.from(text.matchAll(BLOB_FILE), ([, number, bytes, deadBytes]) => ({
      number: Number(number),
      liveBytes: Number(bytes) - Number(deadBytes),
    })),
  }
}
