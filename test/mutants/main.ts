/**
 * `npm run sim:mutants`: runs every mutant and prints one line for each. Exits with code 1 if any
 * is not caught.
 *
 *   --only a,b   run only these mutants
 *   --list       list the mutants without running them
 *   --write      write the results to docs/internals/mutants.md
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { killAll } from './child.ts'
import { document, recordedTests } from './document.ts'
import { GROUPS, WITHOUT_MUTANT } from './rules/index.ts'
import { Trials, type Verdict } from './trial.ts'
import { Workspace } from './workspace.ts'

const PROJECT = join(import.meta.dirname, '..', '..')
const DOCUMENT = join(PROJECT, 'docs', 'internals', 'mutants.md')
const INTERRUPTED = 130

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    list: { type: 'boolean', default: false },
    write: { type: 'boolean', default: false },
  },
})

const ALL = GROUPS.flatMap(({ mutants }) => mutants)

function chosen(): typeof ALL {
  if (values.only === undefined) return ALL
  return values.only.split(',').map((name) => {
    const mutant = ALL.find((one) => one.name === name)
    if (mutant === undefined) throw new Error(`no mutant "${name}": see --list`)
    return mutant
  })
}

async function main(): Promise<number> {
  const mutants = chosen()
  if (values.list) {
    for (const { name, rule } of mutants) console.log(`${name.padEnd(44)} ${rule}`)
    return 0
  }
  const workspace = new Workspace(PROJECT)
  process.on('exit', () => {
    killAll()
    workspace.remove()
  })
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => process.exit(INTERRUPTED))
  }
  const trials = new Trials(workspace)
  const recorded = recordedTests(readDocument())
  const verdicts = new Map<string, Verdict>()
  for (const [position, mutant] of mutants.entries()) {
    const startedMs = performance.now()
    const verdict = await trials.of(mutant, recorded.get(mutant.name))
    verdicts.set(mutant.name, verdict)
    const seconds = ((performance.now() - startedMs) / 1000).toFixed(0)
    const place = `${position + 1}/${mutants.length}`
    console.log(`${place} ${verdict.kind.padEnd(8)} ${mutant.name} (${seconds} s): ${verdict.how}`)
    if (values.write) await writeDocument(verdicts)
  }
  const missed = [...verdicts.values()].filter(({ kind }) => kind !== 'caught').length
  console.log(`${verdicts.size} mutants, ${missed} not caught`)
  return missed === 0 ? 0 : 1
}

function readDocument(): string {
  return existsSync(DOCUMENT) ? readFileSync(DOCUMENT, 'utf8') : ''
}

async function writeDocument(verdicts: ReadonlyMap<string, Verdict>): Promise<void> {
  const previous = readDocument()
  writeFileSync(DOCUMENT, await document(DOCUMENT, previous, GROUPS, verdicts, WITHOUT_MUTANT))
}

process.exitCode = await main()
