import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { runJobs } from './pool.ts'
import { Report } from './report.ts'
import { jobOf, selectFiles } from './suites.ts'

describe('the test runner', () => {
  it('puts every test file into exactly one suite', () => {
    const files = ['unit', 'smoke', 'e2e', 'operations'].flatMap((suite) => selectFiles([suite]))
    assert.deepEqual(files.sort(), selectFiles(['test']).sort())
    assert.throws(() => selectFiles(['test/sha']), /no suite/)
  })

  it('seeds properties', () => {
    assert.deepEqual(fc.sample(fc.integer(), 20), fc.sample(fc.integer(), 20))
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
