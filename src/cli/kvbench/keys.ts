/** Seeded key selection with a uniform or Zipfian distribution. */
import type { Random } from '../../base/random.ts'
import type { BenchPlan, Part } from './plan.ts'

export type PickKey = () => number

const STRIDES = [104_729, 1_299_709]

/** The key numbers from `first` to `end − 1`. */
export interface KeyRange {
  readonly first: number
  readonly end: number
}

export function divide({ first, end }: KeyRange, { number, of }: Part): KeyRange {
  const boundary = (parts: number): number => first + Math.floor(((end - first) * parts) / of)
  return { first: boundary(number - 1), end: boundary(number) }
}

/** The keys of this generator: all of them, or its `--part`. */
export function keyRangeOf({ keys, part }: Pick<BenchPlan, 'keys' | 'part'>): KeyRange {
  return divide({ first: 0, end: keys }, part ?? { number: 1, of: 1 })
}

/** Picks among the keys of this generator. */
export function ownKeyPicker(plan: BenchPlan, random: Random): PickKey {
  const { first, end } = keyRangeOf(plan)
  const pick = keyPicker(end - first, plan.zipf, random)
  return () => first + pick()
}

/** Returns a generator of key numbers from 0 to `count − 1`. */
export function keyPicker(count: number, zipf: number, random: Random): PickKey {
  if (zipf === 0) return () => random.integer(0, count - 1)
  const pickRank = rankPicker(count, zipf, random)
  // Scatter the ranks so that hot keys do not share a partition. A prime stride visits every key
  // once, unless it divides the key count.
  const stride = STRIDES.find((prime) => count % prime !== 0)!
  return () => (pickRank() * stride) % count
}

/** Returns a generator of two different key numbers. `count` must be at least 2. */
export function pairPicker(count: number, zipf: number, random: Random): () => [number, number] {
  const pick = keyPicker(count, zipf, random)
  return () => {
    const first = pick()
    let second = pick()
    while (second === first) second = pick()
    return [first, second]
  }
}

/**
 * Zipfian ranks, with 0 the most frequent. Uses the same algorithm as YCSB: Gray et al., "Quickly
 * Generating Billion-Record Synthetic Databases".
 */
export function rankPicker(count: number, theta: number, random: Random): PickKey {
  const zetan = zeta(count, theta)
  const alpha = 1 / (1 - theta)
  const eta = (1 - (2 / count) ** (1 - theta)) / (1 - zeta(Math.min(2, count), theta) / zetan)
  return () => {
    const u = random.float()
    const uz = u * zetan
    if (uz < 1) return 0
    if (uz < 1 + 0.5 ** theta) return Math.min(1, count - 1)
    return Math.min(count - 1, Math.floor(count * (eta * u - eta + 1) ** alpha))
  }
}

function zeta(count: number, theta: number): number {
  let sum = 0
  for (let rank = 1; rank <= count; rank++) sum += 1 / rank ** theta
  return sum
}
