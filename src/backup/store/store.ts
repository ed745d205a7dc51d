/** The storage under a repository: a flat set of immutable files with `/` in their paths. */

export interface StoredFile {
  readonly path: string
  readonly bytes: number
  /** True if it is in archival storage, where `read` fails as `rejected` until it is retrieved. */
  readonly archived?: boolean
}

/** Methods throw `BackupError` of kind `full`, `rejected` or `unavailable`. */
export interface Store {
  /** The directory or URL, for messages. */
  readonly location: string
  /**
   * Writes a file atomically and durably. Returns false, and changes nothing, if the path exists.
   */
  create(path: string, content: Buffer): Promise<boolean>
  /** Returns undefined if the file does not exist. */
  read(path: string): Promise<Buffer | undefined>
  /** Yields all files below `directory`, which is empty or ends with `/`, in any order. */
  list(directory: string): AsyncIterable<StoredFile>
  /** Succeeds if the file does not exist. */
  delete(path: string): Promise<void>
}

/** Size above which a file is not read into memory. No file that RingKV writes comes close. */
export const FILE_BYTES_MAX = 256 * 2 ** 20
