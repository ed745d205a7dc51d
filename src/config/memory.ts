/**
 * Divides a node's memory budget, the `memory` setting. A fixed base covers the empty process. The
 * remainder is split among the caches and tables, with some headroom for uncollected garbage.
 *
 * A share that has its own explicit setting uses that value; the other shares do not change.
 */
import { totalmem } from 'node:os'
import { shownBytes } from './units.ts'

const MIB = 2 ** 20
/**
 * Approximate use of an empty node: code, libraries, young generation and RocksDB's block cache.
 */
const BASE_BYTES = 192 * MIB
/**
 * The default budget is the machine's memory divided by this, leaving the rest to other programs.
 */
const MACHINE_PART = 4
/** The maximum default budget. More does not help a node with little data. */
const DEFAULT_BYTES_MAX = 512 * MIB
export const MEMORY_MIN_BYTES = 256 * MIB

/**
 * Each of the engine's two write buffers gets this share of the memory above the base. Large
 * buffers produce few large files, which need less compaction than many small ones. They are capped
 * because each checkpoint flushes them, so a larger buffer would never fill.
 */
const WRITE_BUFFER_PART = 0.15
const WRITE_BUFFERS = 2
const WRITE_BUFFER_BYTES_MAX = 64 * MIB

/**
 * The indexes and Bloom filters of the engine's tables grow with the data. They may use the first
 * amount within the base and the headroom, and this share of the memory above the default.
 */
const TABLE_INDEX_BYTES_MIN = 32 * MIB
const TABLE_INDEX_PART = 0.25

const SCAN_FILE_BYTES_MAX = 4096 * MIB

export interface MemoryParts {
  readonly cacheHeads: number
  readonly logCache: number
  readonly outcomesMax: number
  readonly requestsMax: number
  readonly tableIndexes: number
  readonly writeBuffer: number
}

/** The size in bytes of each share for a budget of `memory` bytes. */
export function partsOf(memory: number): MemoryParts {
  const forIndexes = Math.floor(Math.max(0, memory - DEFAULT_BYTES_MAX) * TABLE_INDEX_PART)
  const shared = Math.max(MEMORY_MIN_BYTES, memory) - BASE_BYTES - forIndexes
  const writeBuffer = Math.min(WRITE_BUFFER_BYTES_MAX, Math.floor(shared * WRITE_BUFFER_PART))
  const left = shared - WRITE_BUFFERS * writeBuffer
  return {
    cacheHeads: Math.floor(left * 0.26),
    logCache: Math.floor(left * 0.13),
    outcomesMax: Math.floor(left * 0.24),
    requestsMax: Math.floor(left * 0.24),
    tableIndexes: TABLE_INDEX_BYTES_MIN + forIndexes,
    writeBuffer,
  }
}

export interface ScanCacheLimits {
  readonly memoryBytes: number
  readonly diskBytes: number
  /** The usual number of index rows in a block. */
  readonly blockRows: number
}

/** Its memory is taken from what the other shares leave. A block needs far more of the disk. */
export function scanCacheLimitsOf(memory: number): ScanCacheLimits {
  const diskBytes = Math.min(memory, SCAN_FILE_BYTES_MAX)
  return { memoryBytes: Math.floor(diskBytes / 48), diskBytes, blockRows: 64 }
}

/** A quarter of the memory of this machine (or its control group), within bounds. */
export function defaultMemory(): number {
  const constrained = process.constrainedMemory()
  const machine = constrained > 0 ? Math.min(constrained, totalmem()) : totalmem()
  return Math.max(MEMORY_MIN_BYTES, Math.min(DEFAULT_BYTES_MAX, Math.floor(machine / MACHINE_PART)))
}

/**
 * The stored bytes that a transaction may rewrite: a quarter of what an idle node leaves of
 * `memory`. They are held until their batch is written.
 */
export function rewriteBytesOf(memory: number): number {
  const idleBytes = 128 * 2 ** 20
  return Math.max(0, Math.floor((memory - idleBytes) / 4))
}

/** A warning if the limit on requests cannot keep a node within its memory budget. */
export function memoryWarning(config: {
  readonly memory: number
  readonly requestsMax: number
}): string | undefined {
  const { memory, requestsMax } = config
  if (requestsMax <= memory) return undefined
  return (
    `requestsMax (${shownBytes(requestsMax)}) is above memory (${shownBytes(memory)}), so a burst of ` +
    'requests can exhaust the memory before any is refused: lower requestsMax, or raise memory'
  )
}
