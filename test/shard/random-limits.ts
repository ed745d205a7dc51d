/** Limits of apply that change at every use, so that entries pause and omit values anywhere. */
import type { SeededRandom } from '../../src/base/random.ts'
import { APPLY_LIMITS, type ApplyLimits } from '../../src/shard/evaluation/apply-limits.ts'

export function randomLimits(random: SeededRandom): ApplyLimits {
  const oneOf = (...choices: number[]): number =>
    choices[Math.floor(random.float() * choices.length)]!
  return {
    get stepWork() {
      return oneOf(1, 600, 5000, APPLY_LIMITS.stepWork)
    },
    get keptBytes() {
      return oneOf(0, 0, 100, 10_000, APPLY_LIMITS.keptBytes)
    },
    get sliceBytes() {
      return oneOf(1, 10_000, APPLY_LIMITS.sliceBytes)
    },
  }
}
