/** `npm test`: runs test files in parallel with Mocha. */
import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { kvdProgram } from '../e2e/harness/program.ts'
import { runJobs } from './pool.ts'
import { Report } from './report.ts'
import { jobOf, PROJECT, selectFiles } from './suites.ts'

const USAGE = `npm test -- [SUITE | DIRECTORY | FILE]...

The suites are unit, smoke, e2e and operations. The default is "unit smoke".

  --workers N             parallel processes (default: one per core, from 2 to 6)
  --expected-skips FILE   fail on a skipped test unless its title starts with a line of FILE
  --properties            only the files with property tests, without timeouts
`
/** After this much silence, the running files are named. */
const SILENCE_MS = 15_000
/** Matches the imports of a file that has property tests, or runs a shared suite of them. */
const HAS_PROPERTIES = /(fast-check|\/engine-suite\.ts)'/

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    help: { type: 'boolean', default: false },
    workers: { type: 'string' },
    'expected-skips': { type: 'string' },
    properties: { type: 'boolean', default: false },
  },
})
if (values.help) {
  console.log(USAGE)
  process.exit(0)
}
const workers = Number(values.workers ?? Math.min(6, Math.max(2, availableParallelism())))
if (!Number.isInteger(workers) || workers < 1) throw new Error('--workers needs a positive integer')

function skipRule(path: string | undefined): (title: string) => boolean {
  if (path === undefined) return () => true
  const lines = readFileSync(path, 'utf8').match(/^[^#\n].*/gm) ?? []
  return (title) => lines.some((line) => title.startsWith(line))
}

process.chdir(PROJECT)
let jobs = selectFiles(positionals.length > 0 ? positionals : ['unit', 'smoke']).map(jobOf)
if (values.properties) {
  jobs = jobs
    .filter(({ file }) => HAS_PROPERTIES.test(readFileSync(file, 'utf8')))
    .map((job) => ({ ...job, testTimeoutMs: 0 }))
}
// Rebuilds stale programs now, because workers would do so concurrently.
if (jobs.some(({ isolated }) => isolated)) kvdProgram()

const silence = setInterval(() => report.printRunning(), SILENCE_MS)
const print = (line: string) => {
  console.log(line)
  silence.refresh()
}
const report = new Report(jobs.length, print, skipRule(values['expected-skips']))
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, () => {
    report.end()
    process.exit(1)
  })
}
await runJobs(jobs, workers, report)
process.exitCode = report.end() ? 0 : 1
clearInterval(silence)
