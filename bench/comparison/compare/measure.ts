/**
 * Runs a workload against one system for a block of a few seconds, and measures throughput, latency
 * and resource usage.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { Histogram } from 'hdr-histogram-js'
import type { Workload } from '../../../src/cli/kvbench/plan.ts'
import type { Client, System, Variant } from './system.ts'
import { since, type LagHistogram } from '../../lib/event-loop-lag.ts'
import { Load, type StartOperation } from '../../lib/load.ts'
import { cpuSeconds, peakMib, runQueueSeconds, settled } from '../../lib/process-usage.ts'
import { shown } from '../../lib/report.ts'
import { latenciesOf, sum } from '../../lib/statistics.ts'

export interface Measure extends Variant {
  readonly workload: Workload
  readonly inFlight: number
  /** Each operation in flight has a client of its own. Otherwise they all share one. */
  readonly ownClients?: true
}

/** The larger values. Their keys hold 32 MB and 100 MB. */
export const LARGER: readonly Measure[] = [
  { valueBytes: 16_000, keys: 2000, inFlight: 32 },
  { valueBytes: 1_000_000, keys: 100, inFlight: 8 },
].flatMap((size) =>
  (['put', 'get'] as const).map((workload) => ({ workload, partitioned: true, ...size })),
)

export function sizeText(bytes: number): string {
  return bytes >= 1e6 ? `${bytes / 1e6} MB` : `${bytes / 1000} kB`
}

export function titleOf(measure: Measure): string {
  const { workload, inFlight, keys, listLength, lock, valueBytes, ownClients } = measure
  const size = valueBytes === undefined ? '' : ` of ${sizeText(valueBytes)}`
  return [
    `${workload}${size}${ownClients ? ` from ${inFlight} clients` : ''}`,
    ...(keys === undefined ? [] : [`${keys.toLocaleString('en')} keys`]),
    ...(listLength === undefined ? [] : [`list of ${listLength.toLocaleString('en')}`]),
    ...(lock === true ? ['lock'] : []),
    ...(ownClients ? [] : [`${inFlight} in flight`]),
  ].join(', ')
}

/** Whether the callers of a workload compete for the same keys in transactions. */
export function isContended({ workload }: Measure): boolean {
  return ['rmw', 'transfer', 'transfer-once', 'sale'].includes(workload)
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
/** The same for gets, which start no writes of their own. */
const UNCOUNTED_GETS_MS = 1000
/** The longest wait for the compactions that follow a block of large puts, in seconds. */
const SETTLE_SECONDS = 5

interface Turns {
  readonly rounds: number
  readonly seconds: number
  /** The number of rounds that came before, which decides the order of the systems. */
  readonly firstRound?: number
}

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
  { rounds, seconds, firstRound = 0 }: Turns,
  uncountedMs = UNCOUNTED_MS,
  afterRound?: (found: readonly WorkloadResults[]) => Promise<void>,
): Promise<WorkloadResults[]> {
  const found = measures.map((measure): WorkloadResults => ({ measure, blocks: new Map() }))
  const hasWrites = measures.some(({ workload }) => workload !== 'get')
  const skippedMs = hasWrites ? uncountedMs : Math.min(uncountedMs, UNCOUNTED_GETS_MS)
  for (let round = 0; round < rounds; round++) {
    for (const { measure, blocks } of found) {
      const title = titleOf({ ...measure, lock: false })
      const withoutLock = found.find((other) => titleOf(other.measure) === title)
      for (const system of inTurns(systems, firstRound + round)) {
        if (system.begin(measure.workload) === undefined) continue
        if (measure.ownClients && system.connect === undefined) continue
        const same = system.ignoresLock && withoutLock?.blocks.get(system.name)?.[round]
        const block = same ?? (await runBlock(system, measure, seconds * 1000, skippedMs))
        blocks.set(system.name, [...(blocks.get(system.name) ?? []), block])
        console.error(
          `round ${firstRound + round + 1}, ${titleOf(measure)}, ${system.name}: ${summaryOf(block)}`,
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
  const { workload, inFlight, ownClients } = measure
  const clients: Client[] = []
  try {
    if (ownClients)
      while (clients.length < inFlight) clients.push(await system.connect!(workload, measure))
    const begin = ownClients ? oneCallerEach(clients) : system.begin(workload, measure)
    if (begin === undefined) throw new Error(`${system.name} has no ${workload}`)
    const block = await measureBlock(system, measure, begin, forMs, uncountedMs)
    if (workload === 'put' && LARGER.includes(measure)) await settled(system.pids, SETTLE_SECONDS)
    return block
  } finally {
    await Promise.all(clients.map(async (client) => client.close()))
  }
}

/** Gives each operation to a client that has none in flight. */
function oneCallerEach(clients: readonly Client[]): StartOperation {
  const idle = [...clients]
  return (done, index) => {
    const client = idle.pop()!
    client.start((error, attempts) => {
      idle.push(client)
      done(error, attempts)
    }, index)
  }
}

async function measureBlock(
  system: System,
  measure: Measure,
  begin: StartOperation,
  forMs: number,
  uncountedMs: number,
): Promise<Block> {
  const lateBefore = (await system.lateness?.()) ?? []
  const load = new Load(begin, { inFlight: measure.inFlight })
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
