/** `npm test`: runs test files in parallel with Mocha. */
import { chmodSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { kvdProgram } from '../e2e/harness/program.ts'
import { runJobs } from './pool.ts'
import { Report } from './report.ts'
import { jobOf, PROJECT, SAMPLES, selectFiles } from './suites.ts'

const USAGE = `npm test -- [SUITE | DIRECTORY | FILE]...

Each line divides all test files into suites:

  quick, slow                    quick is the default
  unit, smoke, e2e, operations   by kind; all but unit run real processes
  all, outside                   outside needs the npm registry or another product's server

  --workers N             parallel processes (default: one per core, from 2 to 6)
  --expected-skips FILE   fail on a skipped test unless its title starts with a line of a FILE
  --reject-slow-files     fail on a file that is far slower than the rest of the suite quick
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
    'expected-skips': { type: 'string', multiple: true },
    'reject-slow-files': { type: 'boolean', default: false },
    properties: { type: 'boolean', default: false },
  },
})
if (values.help) {
  console.log(USAGE)
  process.exit(0)
}
const workers = Number(values.workers ?? Math.min(6, Math.max(2, availableParallelism())))
if (!Number.isInteger(workers) || workers < 1) throw new Error('--workers needs a positive integer')

function skipRule(paths: readonly string[] | undefined): (title: string) => boolean {
  if (paths === undefined) return () => true
  const lines = paths.flatMap((path) => readFileSync(path, 'utf8').match(/^[^#\n].*/gm) ?? [])
  return (title) => lines.some((line) => title.startsWith(line))
}

process.chdir(PROJECT)
// Slow files have property tests too.
const defaults = values.properties ? ['unit', 'smoke'] : ['quick']
let jobs = selectFiles(positionals.length > 0 ? positionals : defaults).map(jobOf)
if (values.properties) {
  jobs = jobs
    .filter(({ file }) => HAS_PROPERTIES.test(readFileSync(file, 'utf8')))
    .map((job) => ({ ...job, testTimeoutMs: 0 }))
}
// Rebuilds stale programs now, because workers would do so concurrently.
if (jobs.some(({ isolated }) => isolated)) kvdProgram()
// The files of a run share the release packages that they build; see harness/host-package.ts.
const packages = mkdtempSync(join(tmpdir(), 'ringkv-packages-'))
chmodSync(packages, 0o755)
process.env['TEST_PACKAGES_DIR'] = packages
process.on('exit', () => rmSync(packages, { recursive: true, force: true }))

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
if (values['reject-slow-files']) report.rejectSlowFiles(SAMPLES)
process.exitCode = report.end() ? 0 : 1
clearInterval(silence)
