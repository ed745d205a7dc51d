/**
 * `npm run sim:raft -- --seeds N [--first N]` runs many seeds of the Raft core alone, with joint
 * membership changes, learners, transfers, snapshots and restarts on a network that loses,
 * duplicates and reorders messages. It exits with 1 if a seed fails.
 *
 * `--replace` simulates replica replacement as placement performs it, and `--deviations N` explores
 * it systematically instead of by seeds. `--without RULE` disables one of its safety rules
 * (replacement/rules.ts).
 */
import { parseArgs } from 'node:util'
import { PLANS } from './replacement/plans.ts'
import { PowerCuts } from './replacement/power-cuts.ts'
import { noRuns, runReplacement } from './replacement/random-run.ts'
import { BREAKABLE } from './replacement/rules.ts'
import { noTotals, runGroup } from './run-group.ts'

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '1000' },
    first: { type: 'string', default: '1' },
    replace: { type: 'boolean', default: false },
    deviations: { type: 'string' },
    without: { type: 'string' },
  },
})
const broken = BREAKABLE.find((rule) => rule === values.without)
if (values.without !== undefined && broken === undefined) {
  throw new Error(`--without takes one of ${BREAKABLE.join(', ')}`)
}

/** Returns whether it passed. */
function attempt(name: string, run: () => void): boolean {
  try {
    run()
    return true
  } catch (error) {
    console.log(`${name} FAILED:`, error)
    return false
  }
}

function runSeeds(): boolean {
  const first = Number(values.first)
  const totals = values.replace ? noRuns() : noTotals()
  let failed = 0
  for (let seed = first; seed < first + Number(values.seeds); seed++) {
    const passed = attempt(`seed ${seed}`, () => {
      if ('replaced' in totals) runReplacement(seed, totals, broken)
      else runGroup(seed, totals)
    })
    if (!passed) failed++
  }
  const description = Object.entries(totals).map(([what, count]) => `${what} ${count}`)
  console.log(`${values.seeds} seeds, ${failed} failed; ${description.join(', ')}`)
  return failed === 0
}

function explorePlans(deviations: number): boolean {
  let passed = true
  for (const plan of PLANS) {
    const cuts = new PowerCuts(plan, broken)
    if (!attempt(plan.name, () => cuts.explore(deviations))) passed = false
    const { paths, states, tried } = cuts.explored
    console.log(`${plan.name}: ${paths} paths, ${states} states, ${tried} elections tried`)
  }
  return passed
}

const passed =
  values.deviations === undefined ? runSeeds() : explorePlans(Number(values.deviations))
process.exitCode = passed ? 0 : 1
