/**
 * Finds the rows of a load that have the key of an earlier row. The keys are in a temporary SQLite
 * database, which moves what exceeds its cache to a file that disappears with the process.
 */
import { DatabaseSync, type StatementSync } from 'node:sqlite'
import { xxh3 } from '@node-rs/xxhash'
import type { Key } from '../base/ids.ts'
import { messageOf } from '../base/message-of.ts'

/** This many keys fit in the cache, and so need no file. */
export const KEYS_IN_MEMORY = 1_000_000
const CACHE_KIB = 40 << 10

export class SeenKeys {
  /** The number of keys that were added again. */
  repeats = 0
  private size = 0
  private readonly keysMax: number
  private readonly insert: StatementSync
  private readonly select: StatementSync

  /** @param keysMax further keys are looked up, but not remembered */
  constructor(keysMax: number) {
    this.keysMax = keysMax
    const database = new DatabaseSync('')
    database.exec(`
      PRAGMA journal_mode = OFF;
      PRAGMA cache_size = -${CACHE_KIB};
      CREATE TABLE seen (high, low, line, PRIMARY KEY (high, low)) WITHOUT ROWID;
      BEGIN`)
    this.insert = database.prepare('INSERT OR IGNORE INTO seen VALUES (?, ?, ?)')
    this.select = database.prepare('SELECT line FROM seen WHERE high = ? AND low = ?')
  }

  /** Whether no repetition can have gone unnoticed. */
  get isComplete(): boolean {
    return this.size < this.keysMax
  }

  /** Returns the first line with this key, if there was an earlier one. */
  add(keyspace: string | undefined, key: Key, line: number): number | undefined {
    // A hash of 128 bits, so that long keys take no more space.
    const hash = xxh3.xxh128(`${keyspace ?? ''}\0${key}`)
    const halves = [BigInt.asIntN(64, hash >> 64n), BigInt.asIntN(64, hash)]
    try {
      if (this.isComplete && this.insert.run(...halves, line).changes === 1) {
        this.size++
        return undefined
      }
      const first = this.select.get(...halves)?.['line'] as number | undefined
      if (first !== undefined) this.repeats++
      return first
    } catch (error) {
      throw new Error(
        `cannot keep the keys in a temporary file (${messageOf(error)}): set TMPDIR to a directory with free space`,
        { cause: error },
      )
    }
  }
}
