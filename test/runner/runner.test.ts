import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { COUNTS_CHILDREN, cpuSeconds } from './cpu-time.ts'
import { runJobs } from './pool.ts'
import { Report } from './report.ts'
import { SLOW_FILES } from './slow-files.ts'
import { jobOf, OUTSIDE, SAMPLES, selectFiles } from './suites.ts'

describe('the test runner', () => {
  it('puts every test file into exactly one suite of each division', () => {
    for (const suites of ['unit smoke e2e operations', 'quick slow', 'all outside']) {
      const files = suites.split(' ').flatMap((suite) => selectFiles([suite]))
      assert.deepEqual(files.sort(), selectFiles(['test']).sort())
    }
    assert.throws(() => selectFiles(['test/sha']), /no suite/)
  })

  it('lists only test files that exist', () => {
    const files = selectFiles(['test'])
    const missing = [...SLOW_FILES, ...SAMPLES, ...OUTSIDE].filter((file) => !files.includes(file))
    assert.deepEqual(missing, [])
  })

  it('rejects a file that is far slower than the rest, on a fast and on a slow machine', () => {
    for (const speed of [0.1, 10]) {
      let text = ''
      const print = (line: string) => (text += `${line}\n`)
      const report = new Report(103, print, () => false)
      const quick = Array.from({ length: 100 }, (_, index) => [`quick-${index}`, 1] as const)
      for (const [file, cost] of [...quick, ['first', 4], ['sample', 30], ['new', 12]] as const) {
        report.started(file)
        report.finished(
          file,
          { passed: 1, skipped: [], failures: [], cpuSeconds: cost / speed },
          '',
        )
      }
      report.rejectSlowFiles(['sample'])
      assert.equal(report.end(), false)
      assert.match(text, /by CPU time:\n.* s {2}sample\n.* s {2}new\n.* s {2}first\n/)
      assert.match(text, /failed new: is too slow.*\n.*slow-files\.ts\.\n\n103 passed, 1 failed/)
    }
  })

  it('counts the CPU time of child processes', function () {
    if (!COUNTS_CHILDREN) this.skip()
    const before = cpuSeconds()
    execFileSync(process.execPath, ['-e', 'while (process.cpuUsage().user < 200_000);'])
    // Linux rounds user and system time down to hundredths of a second.
    assert(cpuSeconds() - before >= 0.18)
  })

  it('seeds properties', async () => {
    assert.deepEqual(await fc.sample(fc.integer(), 20), await fc.sample(fc.integer(), 20))
  })

  it('counts errors, warnings, early exits and unexpected skips as failures', async () => {
    const sources = [
      `it('fails', () => { throw Object.assign(new Error('wrong'), { actual: 1n }) })
       it('warns', (done) => { process.emitWarning('stray'); setImmediate(done) })`,
      `it('exits', () => process.exit(0))`,
      `it('passes', () => {}); it('expected')`,
      `it('surprising')`,
      `throw new Error('unloadable')`,
    ]
    const directory = mkdtempSync(join(tmpdir(), 'ringkv-runner-'))
    let text = ''
    try {
      const jobs = sources.map((source, index) => {
        const file = join(directory, `${index}.mjs`)
        writeFileSync(file, source)
        return jobOf(file)
      })
      const report = new Report(
        jobs.length,
        (line) => (text += `${line}\n`),
        (title) => title === 'expected',
      )
      await runJobs(jobs, 1, report)
      assert.equal(report.end(), false)
    } finally {
      rmSync(directory, { recursive: true })
    }
    assert.match(text, /wrong.*stray.*exited with 0.*surprising\nwas skipped.*unloadable/s)
    assert.match(text, /\n2 passed, 5 failed, 1 skipped\n$/)
  })
})
