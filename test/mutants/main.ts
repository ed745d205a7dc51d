/**
 * `npm run sim:mutants`: runs every mutant and prints one line for each. Exits with code 1 if any
 * is not caught.
 *
 *   --only a,b     run only these mutants
 *   --slice KEY    run only a few mutants, chosen by KEY, such as a commit's hash
 *   --resume FILE  record each caught mutant in FILE, and skip those that it already has
 *   --workers N    run N mutants at a time (default 1)
 *   --list         print each mutant, its rule and what should catch it, without running any
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { killAll } from './child.ts'
import { Journal } from './journal.ts'
import { sliceOf, type Mutant } from './mutant.ts'
import { GROUPS, WITHOUT_MUTANT } from './rules/index.ts'
import { Trials, type Verdict } from './trial.ts'
import { Workspace } from './workspace.ts'

const PROJECT = join(import.meta.dirname, '..', '..')
const INTERRUPTED = 130

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    list: { type: 'boolean', default: false },
    resume: { type: 'string' },
    slice: { type: 'string' },
    workers: { type: 'string', default: '1' },
  },
})
const workers = Number(values.workers)
if (!Number.isInteger(workers) || workers < 1) throw new Error('--workers needs a positive integer')

const ALL = GROUPS.flatMap(({ mutants }) => mutants)

function chosen(): typeof ALL {
  if (values.slice !== undefined) return sliceOf(ALL, values.slice)
  if (values.only === undefined) return ALL
  return values.only.split(',').map((name) => {
    const mutant = ALL.find((one) => one.name === name)
    if (mutant === undefined) throw new Error(`no mutant "${name}": see --list`)
    return mutant
  })
}

async function main(): Promise<number> {
  const wanted = chosen()
  if (values.list) {
    list(wanted)
    return 0
  }
  const workspaces = Array.from({ length: workers }, () => new Workspace(PROJECT))
  process.on('exit', () => {
    killAll()
    for (const workspace of workspaces) workspace.remove()
  })
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => process.exit(INTERRUPTED))
  }
  // The project may be edited during the run, so the journal reads the files of a workspace.
  const journalOf = ({ directory }: Workspace): Journal | undefined =>
    values.resume === undefined ? undefined : new Journal(values.resume, directory)
  const earlier = journalOf(workspaces[0]!)
  const mutants = wanted.filter((mutant) => !earlier?.hasCaught(mutant))
  if (earlier !== undefined) console.log(`${wanted.length - mutants.length} were caught before`)
  const verdicts = new Map<string, Verdict>()
  // The workers share the iterator, so each takes the next mutant when it is free.
  const queue = mutants.values()
  const baselines = new Map<string, Promise<boolean>>()
  const work = async (workspace: Workspace): Promise<void> => {
    const trials = new Trials(workspace, baselines)
    const journal = journalOf(workspace)
    for (const mutant of queue) {
      const startedMs = performance.now()
      const { kind, how } = await trials.of(mutant)
      verdicts.set(mutant.name, { kind, how })
      if (kind === 'caught') journal?.recordCaught(mutant)
      const seconds = ((performance.now() - startedMs) / 1000).toFixed(0)
      const place = `${verdicts.size}/${mutants.length}`
      console.log(`${place} ${kind.padEnd(8)} ${mutant.name} (${seconds} s): ${how}`)
    }
  }
  await Promise.all(workspaces.map(work))
  const missed = [...verdicts.values()].filter(({ kind }) => kind !== 'caught').length
  console.log(`${wanted.length} mutants, ${missed} not caught`)
  return missed === 0 ? 0 : 1
}

function list(mutants: readonly Mutant[]): void {
  for (const group of GROUPS) {
    const shown = group.mutants.filter((mutant) => mutants.includes(mutant))
    if (shown.length > 0) console.log(`\n${group.title}`)
    for (const { name, rule, caughtBy } of shown) {
      const checks = [...(caughtBy.sim ? ['the simulator'] : []), ...(caughtBy.tests ?? [])]
      console.log(`  ${name.padEnd(44)} ${rule} (${checks.join(', ')})`)
    }
  }
  if (mutants === ALL) console.log(['\nRules without a mutant', ...WITHOUT_MUTANT].join('\n  '))
}

process.exitCode = await main()
