/**
 * The counters and histograms that a node updates while it works. They are plain numbers without a
 * clock, so they cost an increment, and work in the simulator too. definitions.ts names them for
 * Prometheus. Durations are in milliseconds.
 */
import { ApplyMeters } from './apply-meters.ts'
import { ELECTION_CAUSES } from '../base/election-cause.ts'
import { createLimits } from '../flow/limits.ts'
import { WRITE_STAGES } from '../base/request-timing.ts'
import { COUNT_SCALE, Histogram } from './histogram.ts'
import { RequestMeters } from './request-meters.ts'
import { WORK_CLASSES } from '../flow/work-class.ts'

const RESOLUTIONS = ['MERGED', 'WON', 'LOST'] as const
const REJECTION_REASONS = [
  'EXISTS',
  'INCOMPATIBLE',
  'INCOMPATIBLE_TYPES',
  'OVERLAPPING_EDITS',
  'OVERFLOW',
  'BASE_GONE',
  'UNKNOWN_CONTEXT',
  'POLICY_ABORT',
  'WORK_BOUND',
  'TEST_FAILED',
] as const
const SHARD_COUNTS = ['1', '2', '3-4', '5-8', '9+'] as const
const STATUS_CLASSES = ['2xx', '3xx', '4xx', '5xx'] as const
const DIRECTIONS = ['sent', 'received'] as const

function recordOf<Key extends string, Value>(
  keys: readonly Key[],
  create: () => Value,
): Record<Key, Value> {
  return Object.fromEntries(keys.map((key) => [key, create()])) as Record<Key, Value>
}

function counters<Key extends string>(keys: readonly Key[]): Record<Key, number> {
  return recordOf(keys, () => 0)
}

export function totalOf(counts: Readonly<Record<string, number>>): number {
  return Object.values(counts).reduce((sum, count) => sum + count, 0)
}

export class Meters {
  readonly requests = new RequestMeters()
  readonly limits = createLimits()
  readonly clientBytes = counters(DIRECTIONS)
  readonly httpResponses = counters(STATUS_CLASSES)
  httpConnections = 0
  slowRequests = 0
  /** One command of each Raft entry is measured. */
  readonly writeStages = recordOf(WRITE_STAGES, () => new Histogram())
  /** How often work has waited for a turn of the event loop, and for how many seconds in all. */
  readonly schedulerWaits = counters(WORK_CLASSES)
  readonly schedulerWaitSeconds = counters(WORK_CLASSES)
  readonly logWrites = new Histogram()
  /** Raft entries per log write. */
  readonly logBatches = new Histogram(COUNT_SCALE)
  readonly elections = counters(ELECTION_CAUSES)
  readonly snapshots = counters(DIRECTIONS)
  readonly snapshotBytes = counters(DIRECTIONS)
  /** Index rows, heads and history rows. */
  scanRowsRead = 0
  /** Index rows that pages have listed from the scan cache, and past it from the engine. */
  readonly scanCacheRows = counters(['hit', 'miss'])
  readonly transactions = counters(SHARD_COUNTS)
  lockWaits = 0
  expiredReservations = 0
  readonly resolvedConflicts = counters(RESOLUTIONS)
  readonly rejectedConflicts = counters(REJECTION_REASONS)
  /** Point reads that were served from memory, and those that needed the engine. */
  readonly cacheReads = counters(['hit', 'miss'])
  readonly apply = new ApplyMeters()
  failedLogins = 0

  httpResponded(status: number): void {
    this.httpResponses[STATUS_CLASSES[Math.floor(status / 100) - 2]!]++
  }

  transactionStarted(shards: number): void {
    const bucket = Math.min(Math.ceil(Math.log2(Math.max(1, shards))), SHARD_COUNTS.length - 1)
    this.transactions[SHARD_COUNTS[bucket]!]++
  }
}
