/**
 * Warns when a node's data has outgrown its `memory`. RocksDB keeps the index and Bloom filter of
 * every open table in memory, and reads them again for a table that it had to close.
 */
import type { Engine } from '../../storage/engine.ts'
import type { NodeLog } from '../../base/node-log.ts'

export const TABLE_CHECK_INTERVAL_MS = 60_000
/** RocksDB's `num_levels`. */
const LEVELS = 7
const INDEXES_TOO_LARGE =
  "the storage engine's indexes and filters exceed their share of memory: raise memory, or add nodes"
const TOO_MANY_TABLES =
  'the storage engine cannot keep all its tables open, which slows reads: raise memory and the limit on open files, or add nodes'

interface TableLimits {
  readonly indexBytes: number
  readonly openFiles: number
}

export class TableMemory {
  private readonly engine: Pick<Engine, 'property'>
  private readonly limits: TableLimits
  private readonly log: NodeLog
  private readonly active = new Set<string>()

  constructor(engine: Pick<Engine, 'property'>, limits: TableLimits, log: NodeLog) {
    this.engine = engine
    this.limits = limits
    this.log = log
  }

  /** Logs each condition when it begins. */
  async check(): Promise<void> {
    const read = async (name: string) => Number(await this.engine.property(`rocksdb.${name}`))
    let tables = 0
    for (let level = 0; level < LEVELS; level++) tables += await read(`num-files-at-level${level}`)
    this.compare(TOO_MANY_TABLES, tables, this.limits.openFiles)
    this.compare(
      INDEXES_TOO_LARGE,
      await read('estimate-table-readers-mem'),
      this.limits.indexBytes,
    )
  }

  private compare(message: string, used: number, limit: number): void {
    if (used <= limit) this.active.delete(message)
    else if (!this.active.has(message)) {
      this.active.add(message)
      this.log('warn', message, { used, limit })
    }
  }
}
