/**
 * Runs a workload against one system for a block of a few seconds, and measures throughput, latency
 * and resource usage.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { Histogram } from 'hdr-histogram-js'
import type { Workload } from '../../src/cli/kvbench/plan.ts'
import type { System, Variant } from './system.ts'
import { since, type LagHistogram } from '../lib/event-loop-lag.ts'
import { Load } from '../lib/load.ts'
import { cpuSeconds, peakMib, runQueueSeconds } from '../lib/process-usage.ts'
import { shown } from '../lib/report.ts'
import { latenciesOf, sum } from '../lib/statistics.ts'

export interface Measure extends Variant {
  readonly workload: Workload
  readonly inFlight: number
}

export function titleOf({ workload, inFlight, keys, listLength, lock }: Measure): string {
  return [
    workload,
    ...(keys === undefined ? [] : [`${keys.toLocaleString('en')} keys`]),
    ...(listLength === undefined ? [] : [`list of ${listLength.toLocaleString('en')}`]),
    ...(lock === true ? ['lock'] : []),
    `${inFlight} in flight`,
  ].join(', ')
}

/** Whether the callers of a workload compete for the same keys in transactions. */
export function isContended({ workload }: Measure): boolean {
  return workload === 'rmw' || workload === 'transfer' || workload === 'transfer-once'
}

/**
 * The order of the systems in a round. A system's results depend on its position and on its
 * predecessor, so both vary.
 */
export function inTurns<Item>(systems: readonly Item[], round: number): Item[] {
  const first = Math.floor(round / 2) % systems.length
  const turn = [...systems.slice(first), ...systems.slice(0, first)]
  return round % 2 === 1 ? turn.reverse() : turn
}

export interface Block {
  /** Operations per second. */
  readonly rate: number
  /**
   * Latencies, in microseconds. For a contended workload they include the transactions that were in
   * flight at the end, since a starving transaction would otherwise not show.
   */
  readonly latencies: Histogram
  /** Total number of attempts of the operations in `latencies`. */
  readonly attempts: number
  /** CPU time per operation in microseconds, of all servers together and of the client. */
  readonly serverMicros: number
  readonly clientMicros: number
  /** Time that server threads spent runnable but waiting for a CPU, in microseconds. */
  readonly waitedMicros: number
  /** The highest peak resident memory of any server so far, in MiB. */
  readonly peakMib: number
  /** Event-loop lag of each server, including the unmeasured warm-up. */
  readonly lateness: readonly LagHistogram[]
  /** Total number of operations, including those that were not measured. */
  readonly operations: number
}

/**
 * The unmeasured start of a block, in milliseconds. RingKV batches engine writes for two seconds;
 * after that, the previous block's writes have finished and this block's have started.
 */
const UNCOUNTED_MS = 2500

/** All blocks of one workload, by system name. Blocks of the same round have the same index. */
export interface WorkloadResults {
  readonly measure: Measure
  readonly blocks: Map<string, Block[]>
}

/**
 * Runs every workload on each system that has it, in alternating rounds.
 * @param afterRound receives the results so far
 */
export async function runRounds(
  systems: readonly System[],
  measures: readonly Measure[],
  { rounds, seconds }: { readonly rounds: number; readonly seconds: number },
  uncountedMs?: number,
  afterRound?: (found: readonly WorkloadResults[]) => Promise<void>,
): Promise<WorkloadResults[]> {
  const found = measures.map((measure): WorkloadResults => ({ measure, blocks: new Map() }))
  for (let round = 0; round < rounds; round++) {
    for (const { measure, blocks } of found) {
      const title = titleOf({ ...measure, lock: false })
      const withoutLock = found.find((other) => titleOf(other.measure) === title)
      for (const system of inTurns(systems, round)) {
        if (system.begin(measure.workload) === undefined) continue
        const same = system.ignoresLock && withoutLock?.blocks.get(system.name)?.[round]
        const block = same ?? (await runBlock(system, measure, seconds * 1000, uncountedMs))
        blocks.set(system.name, [...(blocks.get(system.name) ?? []), block])
        console.error(
          `round ${round + 1}, ${titleOf(measure)}, ${system.name}: ${summaryOf(block)}`,
        )
      }
    }
    await afterRound?.(found)
  }
  return found
}

function summaryOf({ rate, serverMicros, clientMicros }: Block): string {
  return `${shown(rate)}/s, CPU µs/op ${shown(serverMicros)} in the servers, ${shown(clientMicros)} in the client`
}

/** @throws Error if an operation fails */
export async function runBlock(
  system: System,
  measure: Measure,
  forMs: number,
  uncountedMs = UNCOUNTED_MS,
): Promise<Block> {
  const { workload, inFlight } = measure
  const begin = system.begin(workload, measure)
  if (begin === undefined) throw new Error(`${system.name} has no ${workload}`)
  const lateBefore = (await system.lateness?.()) ?? []
  const load = new Load(begin, { inFlight })
  await pause(uncountedMs)
  load.take()
  const before = costsOf(system)
  await pause(forMs)
  const inTime = load.take()
  const after = costsOf(system)
  load.stop()
  const last = await load.finished().catch((cause: unknown) => {
    throw new Error(`${system.name} failed in ${titleOf(measure)}`, { cause })
  })
  const late = (await system.lateness?.()) ?? []
  const counted = isContended(measure) ? [inTime, last] : [inTime]
  const { totalCount } = inTime.latencies
  return {
    rate: inTime.rate,
    latencies: latenciesOf(counted),
    attempts: sum(counted.map(({ attempts }) => attempts)),
    operations: load.started,
    peakMib: Math.max(...system.pids.map(peakMib)),
    lateness: late.map((now, at) => since(lateBefore[at], now)),
    serverMicros: (after.servers - before.servers) / totalCount,
    clientMicros: (after.client - before.client) / totalCount,
    waitedMicros: (after.waited - before.waited) / totalCount,
  }
}

interface Costs {
  readonly servers: number
  readonly client: number
  readonly waited: number
}

/** Cumulative CPU usage so far, in microseconds. */
function costsOf({ pids }: System): Costs {
  const { user, system } = process.cpuUsage()
  const sumOf = (seconds: (pid: number) => number): number => sum(pids.map(seconds)) * 1e6
  return { servers: sumOf(cpuSeconds), client: user + system, waited: sumOf(runQueueSeconds) }
}
