/**
 * Decides whether a benchmark passes. A requirement holds today, so missing it is a regression, and
 * the benchmark exits with 1. An aim is a figure to work toward: missing it is only printed.
 */
import { EXIT_FAILED } from '../../src/base/exit.ts'
import { table } from './report.ts'

export type Target = readonly [title: string, value: number, relation: '≤' | '≥', bound: number]

/** The least ratio of two rates that counts as no worse, given the noise between rounds. */
export const NO_WORSE = 0.9

export interface Targets {
  readonly requirements?: readonly Target[]
  readonly aims?: readonly Target[]
}

/** A result that is not a number meets no target. */
function isMet([, value, relation, bound]: Target): boolean {
  return relation === '≤' ? value <= bound : value >= bound
}

export function targetsTable({ requirements = [], aims = [] }: Targets): string {
  const rowOf = (kind: string, ifMissed: string) => (target: Target) => {
    const [title, value, relation, bound] = target
    return [title, value, `${relation} ${bound}`, kind, isMet(target) ? 'met' : ifMissed]
  }
  const rows = [
    ...requirements.map(rowOf('requirement', '**BROKEN**')),
    ...aims.map(rowOf('aim', 'missed')),
  ]
  return table(['measurement', 'result', 'target', 'kind', 'verdict'], rows)
}

/** Prints results beside their targets, and fails the benchmark if a requirement is broken. */
export function checkTargets(targets: Targets): void {
  console.log(`\n${targetsTable(targets)}`)
  const { requirements = [] } = targets
  if (!requirements.every(isMet)) process.exitCode = EXIT_FAILED
}

/** Fails the benchmark because a measurement has failed, and lets the remaining ones run. */
export function failed(error: unknown): undefined {
  console.error(error)
  process.exitCode = EXIT_FAILED
}
