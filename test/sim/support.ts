/** Simulations as tests. */
import assert from 'node:assert/strict'
import { describeFault } from './faults.ts'
import { simulate, type SimulationOptions, type SimulationResult } from './simulation.ts'

/** Simulated time under faults for each seed. */
const DURATION_MS = 6_000

export async function simulateAndAssert(options: SimulationOptions): Promise<SimulationResult> {
  const result = await simulate(options)
  const { violation, seed, plan, lastEvents, description } = result
  if (violation === undefined) return result
  const lines = [
    `${violation.message}\nseed ${seed}: ${description}`,
    ...plan.map(describeFault),
    ...lastEvents,
    `replay: npm run sim -- --seed ${seed} --seconds ${(options.durationMs ?? 0) / 1000}`,
  ]
  throw new Error(lines.join('\n'), { cause: violation })
}

/** Declares a test for each seed from `first` to `last`. */
export function testSeeds(first: number, last: number): void {
  for (let seed = first; seed <= last; seed++) {
    it(`keeps its guarantees under the faults of seed ${seed}`, async () => {
      const options = { seed, durationMs: DURATION_MS, drains: true }
      const { requestsCompleted } = await simulateAndAssert(options)
      assert(requestsCompleted > 0, 'no request completed')
    })
  }
}
