/** Measures reads of ranges, while the stores take turns. The results are by store and round. */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../../src/base/random.ts'
import { runLoad, startLoad, type Sample } from '../../lib/load.ts'
import { threadSeconds } from '../../lib/process-usage.ts'
import { sum } from '../../lib/statistics.ts'
import { inTurns } from '../compare/measure.ts'
import type { System } from '../compare/system.ts'
import type { Read, ReadRange } from './reads.ts'

export interface Reader {
  readonly system: System
  readonly readRange: ReadRange
}

export interface Turn extends Sample {
  /** CPU time of all servers per row. */
  readonly serverMicros: number
}

type Run = (readRange: (range: number) => Promise<void>, round: number) => Promise<Sample>

/** Round 0 lets V8 optimize the code, and is not counted. A result of the wrong size throws. */
async function inRounds(
  readers: readonly Reader[],
  { rows }: Read,
  rounds: number,
  run: Run,
): Promise<Turn[][]> {
  const turns = new Map(readers.map((reader): [Reader, Turn[]] => [reader, []]))
  for (let round = 0; round <= rounds; round++) {
    for (const [{ system, readRange }, own] of inTurns([...turns], round)) {
      const serverSeconds = (): number => sum(system.pids.map(threadSeconds))
      const before = serverSeconds()
      const sample = await run(async (range) => assert.equal(await readRange(range), rows), round)
      const serverMicros = ((serverSeconds() - before) * 1e6) / (sample.latencies.totalCount * rows)
      if (round > 0) own.push({ ...sample, serverMicros })
    }
  }
  return [...turns.values()]
}

/** Reads every range exactly once, a share of them in each round. */
export function readOnce(
  readers: readonly Reader[],
  read: Read,
  rounds: number,
): Promise<Turn[][]> {
  const firstOf = (round: number): number => Math.floor((read.ranges * round) / (rounds + 1))
  return inRounds(readers, read, rounds, (readRange, round) => {
    const pace = { inFlight: read.inFlight, count: firstOf(round + 1) - firstOf(round) }
    return startLoad((index) => readRange(firstOf(round) + index), pace).finished()
  })
}

/** Reads uniformly chosen ranges, for some seconds in each round. */
export function readAtRandom(
  readers: readonly Reader[],
  read: Read,
  rounds: number,
  seconds: number,
): Promise<Turn[][]> {
  const random = new SeededRandom(1)
  return inRounds(readers, read, rounds, (readRange) =>
    runLoad(() => readRange(random.integer(0, read.ranges - 1)), read, seconds),
  )
}
