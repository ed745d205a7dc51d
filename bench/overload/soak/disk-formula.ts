/**
 * The disk formula of docs/operations/sizing.md, without `diskReserve`, which must stay free. The
 * engine and the Raft log are checked separately, so that space which one leaves unused does not
 * hide an excess of the other.
 */
import { partsOf } from '../../../src/config/memory.ts'
import { mean } from '../../lib/statistics.ts'
import type { Target } from '../../lib/targets.ts'
import type { Observation } from './observations.ts'

const MIB = 2 ** 20
const OVERHEAD_FACTOR = 2
const TEXT_LOGS_MIB = 20
const COMPACTION_STEP_MIB = 1.7 * 1024
const PREALLOCATION_MIB = 70
/**
 * The part of `data` that a compaction adds to the soak's peak. It is taken from a measured run,
 * because no setting of the engine decides how much of a load is in tables rather than blob files.
 */
const TABLE_SHARE = 0.5
/** The default of `logMax`. An empirical bound, below the formula's: no follower is down. */
const LOG_MAX_MIB = 512

export interface DiskEstimate {
  /** `data + engine logs` */
  readonly engineMib: number
  readonly compactionMib: number
}

/** @param retainedBytes `live + written × retention`, all of which each node holds */
export function estimateDisk(retainedBytes: number, memoryMib: number): DiskEstimate {
  const dataMib = (retainedBytes * OVERHEAD_FACTOR) / MIB
  return {
    engineMib: dataMib + (2 * partsOf(memoryMib * MIB).writeBuffer) / MIB + TEXT_LOGS_MIB,
    compactionMib: Math.min(dataMib, COMPACTION_STEP_MIB) + PREALLOCATION_MIB,
  }
}

/**
 * A compaction's space is temporary, so it counts for the engine's peak, but not for its mean. The
 * formula provides for any load, so the peak gets only the part that the soak's tables explain.
 */
export function diskTargets(
  { engineMib, compactionMib }: DiskEstimate,
  observations: readonly Pick<Observation, 'engineMib' | 'logMib'>[],
): Target[] {
  const engines = observations.map((one) => one.engineMib)
  const logs = observations.map((one) => one.logMib)
  const peakMib = engineMib + (compactionMib - PREALLOCATION_MIB) * TABLE_SHARE + PREALLOCATION_MIB
  return [
    ['mean of the engine / formula without compaction', mean(engines) / engineMib, '≤', 1],
    ['peak of the engine / formula with its tables', Math.max(...engines) / peakMib, '≤', 1],
    ['peak of the Raft log / logMax', Math.max(...logs) / LOG_MAX_MIB, '≤', 1],
  ]
}
