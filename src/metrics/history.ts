/**
 * The last hour of a node's main metrics, in memory. Charts and the "since when" of diagnoses come
 * from it, so they need no Prometheus. Samples are taken at multiples of the interval in cluster
 * time, so those of different nodes can be merged by their timestamp.
 */
import { LATENCY_SCALE } from './histogram.ts'
import type { NodeMeasures } from './measures.ts'
import { totalOf, type Meters } from './meters.ts'

export const HISTORY_INTERVAL_MS = 10_000
const SAMPLES_MAX = 360

/** The upper bounds of a sample's latency buckets. The last bucket has none. */
export const LATENCY_BOUNDS_MS = LATENCY_SCALE.bounds

/** What the history needs from the process. */
export interface ProcessTimes {
  /** CPU time since the start, of all threads. */
  readonly cpuMs: number
  /** The longest delay of a tick since the previous sample. */
  readonly eventLoopDelayMs: number
  readonly meanEventLoopDelayMs: number
}

export interface HistorySample {
  /** The end of the interval: cluster time in microseconds, a multiple of the interval. */
  readonly at: number
  /** The measured length of the interval. Divide a count by it to get a rate. */
  readonly intervalMs: number
  /** Counts in the interval, and gauges at its end. */
  readonly values: Readonly<Record<keyof Totals | keyof Gauges, number>>
  /** The number of observations in each bucket of `LATENCY_BOUNDS_MS`; not cumulative. */
  readonly latencies: Readonly<Record<keyof Latencies, readonly number[]>>
}

type Totals = ReturnType<typeof totalsOf>
type Gauges = ReturnType<typeof gaugesOf>
type Latencies = Record<'read' | 'write' | 'logWrite', number[]>

export class MetricsHistory {
  private readonly meters: Meters
  private readonly recorded: HistorySample[] = []
  private previous: { readonly ms: number; readonly totals: Totals; readonly latencies: Latencies }

  /** @param nowMs monotonic time at which the first interval begins */
  constructor(meters: Meters, nowMs: number, cpuMs: number) {
    this.meters = meters
    this.previous = { ms: nowMs, totals: totalsOf(meters, cpuMs), latencies: latenciesOf(meters) }
  }

  /** The samples after cluster time `since`, oldest first. */
  samples(since = 0): HistorySample[] {
    return this.recorded.filter(({ at }) => at > since)
  }

  /** Ends the current interval. `nowMs` is monotonic time. */
  record(at: number, nowMs: number, node: NodeMeasures, process: ProcessTimes): void {
    const { previous, recorded } = this
    const totals = totalsOf(this.meters, process.cpuMs)
    const latencies = latenciesOf(this.meters)
    this.previous = { ms: nowMs, totals, latencies }
    // Cluster time can move back when a node that had guessed it reaches a majority.
    while (recorded.length > 0 && recorded.at(-1)!.at >= at) recorded.pop()
    recorded.push({
      at,
      intervalMs: nowMs - previous.ms,
      values: {
        ...mapValues(totals, (total, name) => total - previous.totals[name]),
        ...gaugesOf(node, process),
      },
      latencies: mapValues(latencies, (counts, name) =>
        counts.map((count, bucket) => count - previous.latencies[name][bucket]!),
      ),
    })
    if (recorded.length > SAMPLES_MAX) recorded.shift()
  }
}

function totalsOf(meters: Meters, cpuMs: number) {
  const { requests, logWrites, elections } = meters
  const kinds = Object.values(requests.kinds)
  const countOf = (wanted: string): number =>
    kinds.reduce((sum, { access, latency }) => sum + (access === wanted ? latency.count : 0), 0)
  return {
    // Most `begin` requests are latency probes of the SDK.
    requests:
      kinds.reduce((sum, { succeeded }) => sum + succeeded, requests.errors) -
      requests.kinds.begin.succeeded,
    reads: countOf('read'),
    writes: countOf('write'),
    errors: requests.errors,
    failures: requests.failures,
    overloaded: requests.overloaded,
    slowRequests: meters.slowRequests,
    bytesIn: meters.clientBytes.received,
    bytesOut: meters.clientBytes.sent,
    logWrites: logWrites.count,
    logWriteMs: logWrites.sum,
    elections: totalOf(elections),
    timeoutElections: elections.timeout,
    lockWaits: meters.lockWaits,
    conflicts: totalOf(meters.resolvedConflicts) + totalOf(meters.rejectedConflicts),
    cpuMs,
  }
}

function gaugesOf(node: NodeMeasures, { eventLoopDelayMs, meanEventLoopDelayMs }: ProcessTimes) {
  const { memoryBytes, memoryLimitBytes, diskFreeBytes, diskTotalBytes } = node
  const { replicas, leaders, shardsWithoutLeader, shardsUnderReplicated, applyLagEntries } = node
  const { sessions, watches, peersUnreachable } = node
  return {
    memoryBytes,
    memoryLimitBytes,
    diskFreeBytes,
    diskTotalBytes,
    eventLoopDelayMs,
    replicas,
    leaders,
    shardsWithoutLeader,
    shardsUnderReplicated,
    applyLagEntries,
    sessions,
    watches,
    peersUnreachable,
    meanEventLoopDelayMs,
    nodesNotUp: node.nodes.suspect + node.nodes.down,
    tasksBlocked: node.tasks.blocked,
    clockOffsetMs: node.clockOffsetSeconds * 1000,
    roundTripMs: node.roundTripSeconds.median * 1000,
    watchLagMs: node.watchLagSeconds * 1000,
  }
}

function latenciesOf({ requests, logWrites }: Meters): Latencies {
  const logWrite = Array.from(logWrites.counts)
  const sums = { read: logWrite.map(() => 0), write: logWrite.map(() => 0) }
  for (const { access, latency } of Object.values(requests.kinds)) {
    if (access === 'neither' || latency.count === 0) continue
    for (const [bucket, count] of latency.counts.entries()) sums[access][bucket]! += count
  }
  return { ...sums, logWrite }
}

function mapValues<Key extends string, From, To>(
  record: Readonly<Record<Key, From>>,
  convert: (value: From, key: Key) => To,
): Record<Key, To> {
  const entries = Object.entries(record) as [Key, From][]
  return Object.fromEntries(entries.map(([key, value]) => [key, convert(value, key)])) as Record<
    Key,
    To
  >
}
