/**
 * Divides the process's limit on open file descriptors among its uses, so that client connections
 * cannot take the descriptors that storage and peers need.
 */
import { readFileSync } from 'node:fs'
import { FatalError } from '../../base/errors.ts'
import type { Config } from '../../config/config.ts'
import { LOG_ALLOWANCE_FACTOR } from '../common/context/environment.ts'

/** Numbers of descriptors, except where noted. */
export interface OpenFilesPlan {
  readonly limit: number
  /** RocksDB's `max_open_files`. */
  readonly engineFiles: number
  /** Bytes: `logMax`, or less where that many Raft log files could not be open at once. */
  readonly logMax: number
  /** Bytes by which snapshot transfers may keep the Raft log above `logMax`. */
  readonly logAllowance: number
  readonly httpConnections: number
  /** Connections to and from other nodes. */
  readonly peerConnections: number
  /** Connections that have not been admitted as a client or a peer. */
  readonly pendingConnections: number
  readonly clientConnections: number
}

export const OPEN_FILES_MIN = 192
/** Node.js itself, listening sockets, the log, and files that are open only briefly. */
const PROCESS_FILES = 40
/**
 * An open table holds its index and filter in memory: about this many bytes if its rows are small.
 * The number of open tables is therefore limited by `memory`, but not below `ENGINE_FILES_BASE`.
 */
const MEMORY_PER_ENGINE_FILE = 2 ** 20
const ENGINE_FILES_BASE = 512
/** RocksDB's limit is soft: compactions and iterators keep files open beyond it. */
const ENGINE_EXTRA_FILES = 16
/** Raft log files beyond `logMax`: the current one, the next, and those about to be freed. */
const LOG_EXTRA_FILES = 4

/** @throws FatalError `bad-configuration` if the limit is too low to run */
export function planOpenFiles(
  limit: number,
  { logMax, logFileSize, memory }: Pick<Config, 'logMax' | 'logFileSize' | 'memory'>,
): OpenFilesPlan {
  if (limit < OPEN_FILES_MIN) {
    throw new FatalError(
      'bad-configuration',
      `the limit on open files is ${limit}, and a node needs at least ${OPEN_FILES_MIN}: raise it with "ulimit -n" or LimitNOFILE`,
    )
  }
  const share = (divisor: number, max = Infinity): number =>
    Math.min(Math.floor(limit / divisor), max)
  const logFiles = share(8, Math.ceil(logMax / logFileSize))
  const allowanceFiles = share(32, LOG_ALLOWANCE_FACTOR * logFiles)
  const shares = {
    engineFiles: share(8, Math.max(ENGINE_FILES_BASE, Math.floor(memory / MEMORY_PER_ENGINE_FILE))),
    httpConnections: share(32, 256),
    peerConnections: share(8, 4096),
    pendingConnections: share(16, 1024),
  }
  const fixed = PROCESS_FILES + ENGINE_EXTRA_FILES + LOG_EXTRA_FILES + logFiles + allowanceFiles
  const reserved = Object.values(shares).reduce((sum, count) => sum + count, fixed)
  return {
    ...shares,
    limit,
    logMax: Math.min(logMax, logFiles * logFileSize),
    logAllowance: Math.min(LOG_ALLOWANCE_FACTOR * logMax, allowanceFiles * logFileSize),
    clientConnections: limit - reserved,
  }
}

/** Assumed where the system sets no limit. */
const UNLIMITED = 2 ** 20

/** The soft limit of this process. Node.js raises it to the hard limit when it starts. */
export function openFilesLimit(): number {
  const limit = Number(limitInProc() ?? limitInReport())
  return Number.isInteger(limit) ? limit : UNLIMITED
}

function limitInProc(): string | undefined {
  try {
    return /^Max open files +(\S+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1]
  } catch {
    // Only Linux has this file.
    return undefined
  }
}

/** Slower, and available on every POSIX system. */
function limitInReport(): unknown {
  const report = process.report.getReport() as {
    readonly userLimits?: { readonly open_files?: { readonly soft: unknown } }
  }
  return report.userLimits?.open_files?.soft
}
