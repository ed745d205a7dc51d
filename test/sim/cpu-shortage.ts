/**
 * The seeds whose nodes have so little CPU that the workload `surge` saturates a leader. Placement
 * then spreads leaders and splits shards under faults, and gathers leaders when the surge is over.
 */
import { SeededRandom } from '../../src/base/random.ts'
import { makePlan, type Fault } from './faults.ts'
import { SURGE_RATE } from './workloads/surge.ts'

/** Gets per second. One node cannot carry the surge, and two can. */
export const SMALL_CPU = SURGE_RATE
/** How long the surge continues under all faults. */
export const SURGE_MS = 20_000
/** The mean time between faults. Placement needs ten seconds of service to notice a shortage. */
export const FAULT_EVERY_MS = 6_000
/** Faults that interrupt neither a shortage nor the placement leader's record of it. */
const MILD_FAULTS = ['duplicate', 'reset', 'client-crash'] as const

interface CpuShortage {
  readonly shards: number
  /** The time with only mild faults before the others begin. */
  readonly leadInMs: number
}

const SPREADS: CpuShortage = { shards: 2, leadInMs: 0 }
/** A split takes a minute of shortage, which hardly ever passes between two outages. */
const SPLITS: CpuShortage = { shards: 1, leadInMs: 68_000 }
/** By the seed modulo 20. These seeds gather their leaders, and neither grow nor skew clocks. */
const SHORTAGES: Partial<Record<number, CpuShortage>> = {
  2: SPLITS,
  6: SPREADS,
  11: SPLITS,
  19: SPREADS,
}

export function cpuShortageOf(seed: number): CpuShortage | undefined {
  return SHORTAGES[seed % 20]
}

export function leadInFaults(seed: number, nodes: number, durationMs: number): Fault[] {
  const options = { nodes, durationMs, kinds: MILD_FAULTS, everyMs: FAULT_EVERY_MS, driftMax: 0 }
  return makePlan(new SeededRandom(seed), options)
}
