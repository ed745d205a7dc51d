/**
 * Mutation testing. A mutant is a textual patch of one source file that disables one safety rule;
 * production code has no hooks for it. If a test or the simulator fails with the patch and passes
 * without it, the rule is covered.
 */
import { createHash } from 'node:crypto'

/** The number of mutants in a slice that need the simulator, and of those that need only tests. */
const SLICE = { simulated: 2, tested: 4 }

/** Options for `test/sim/main.ts`. Seeds are tried in order until one fails. */
export interface SimOptions {
  /** The maximum number of seeds; default 100. */
  readonly seeds?: number
  /** The first seed; default 1. */
  readonly from?: number
  /** Simulated seconds under faults for each seed; default 10. */
  readonly seconds?: number
  /** Fewer than one seed in ten catches the mutant, so a slice runs only its tests. */
  readonly rare?: true
  readonly nodes?: number
  readonly shards?: number
  /** The kinds of faults to inject; by default, each seed chooses its own. */
  readonly faults?: readonly string[]
  readonly workloads?: readonly string[]
}

/** At least one must be set. If both are, each must catch the mutant independently. */
interface Catchers {
  readonly sim?: SimOptions
  /** Unit test files, relative to the project root. */
  readonly tests?: readonly string[]
}

export interface Mutant {
  /** A unique kebab-case name that describes the injected bug. */
  readonly name: string
  /** The rule that it breaks. */
  readonly rule: string
  readonly where: `src/${string}.ts`
  /** Exact source text that occurs once in the file. */
  readonly find: string
  readonly put: string
  readonly caughtBy: Catchers
}

/** The mutants of one subject, in the order in which they are run and listed. */
export interface MutantGroup {
  readonly title: string
  readonly mutants: readonly Mutant[]
}

/** Applies the patch to `source`. Returns undefined unless `find` occurs exactly once. */
export function mutated({ find, put }: Mutant, source: string): string | undefined {
  const at = source.indexOf(find)
  if (at < 0 || source.includes(find, at + 1)) return undefined
  return source.slice(0, at) + put + source.slice(at + find.length)
}

/** A sample that depends only on `key`. The simulator's mutants take longest, and come first. */
export function sliceOf(mutants: readonly Mutant[], key: string): Mutant[] {
  const rank = ({ name }: Mutant) => createHash('sha256').update(`${key} ${name}`).digest()
  const ranked = mutants
    .map((mutant) => ({ mutant, rank: rank(mutant) }))
    .sort((a, b) => a.rank.compare(b.rank))
    .map(({ mutant }) => withoutRareSimulation(mutant))
  return [
    ...ranked.filter(({ caughtBy }) => caughtBy.sim !== undefined).slice(0, SLICE.simulated),
    ...ranked.filter(({ caughtBy }) => caughtBy.sim === undefined).slice(0, SLICE.tested),
  ]
}

function withoutRareSimulation(mutant: Mutant): Mutant {
  const { sim, tests } = mutant.caughtBy
  return sim?.rare === true && tests !== undefined ? { ...mutant, caughtBy: { tests } } : mutant
}
