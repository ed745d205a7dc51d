/**
 * Seeds every property test. Mocha loads this file first, so a run of the tests always checks the
 * same cases. `npm run fuzz` sets the two variables to explore others.
 */
import fc from 'fast-check'

const SEED = Number(process.env['PROPERTY_SEED'] ?? 20_260_704)
const SCALE = Number(process.env['PROPERTY_SCALE'] ?? 1)
if (!Number.isInteger(SEED) || !Number.isInteger(SCALE) || SCALE < 1) {
  throw new Error('PROPERTY_SEED needs an integer, and PROPERTY_SCALE a positive integer')
}

/** The parameters of a property that normally checks `count` cases. */
export function runs(count: number): { numRuns: number } {
  return { numRuns: count * SCALE }
}

/** Asserts a property for `count` cases. */
export function holds<Input>(property: fc.IProperty<Input>, count = 500): void {
  fc.assert(property, runs(count))
}

fc.configureGlobal({ seed: SEED, ...runs(100) })
