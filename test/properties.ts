/**
 * Seeds every property test. Mocha loads this file first, so a run of the tests always checks the
 * same cases. `npm run fuzz` sets the two variables to explore others.
 */
import * as fc from 'fast-check'

const SEED = Number(process.env['PROPERTY_SEED'] ?? 20_260_704)
const SCALE = Number(process.env['PROPERTY_SCALE'] ?? 1)
if (!Number.isInteger(SEED) || !Number.isInteger(SCALE) || SCALE < 1) {
  throw new Error('PROPERTY_SEED needs an integer, and PROPERTY_SCALE a positive integer')
}

/** The parameters of a property that normally checks `count` cases. */
export function runs(count: number): { numRuns: number } {
  return { numRuns: count * SCALE }
}

/** Asserts a property for `count` cases. Like `fc.assert`, it checks nothing unless awaited. */
export async function holds<Input>(property: fc.Property<Input>, count = 500): Promise<void> {
  await fc.assert(property, runs(count))
}

fc.configureGlobal({ seed: SEED, ...runs(100) })
