/** The seeds that `npm test` runs. simulation.test.ts continues. */
import { testSeeds } from './support.ts'

describe('a simulated cluster', () => testSeeds(1, 2))
