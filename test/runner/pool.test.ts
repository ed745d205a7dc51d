import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { getPriority, tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { runJobs } from './pool.ts'
import { Report } from './report.ts'
import { jobOf } from './suites.ts'

describe('the pool of test workers', () => {
  let directory: string

  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'ringkv-runner-'))))
  afterEach(() => rmSync(directory, { recursive: true }))

  it('runs simulated files at low priority while a test of real processes waits for a worker', async () => {
    let text = ''
    const jobs = [{}, { isolated: true }, { simulated: true }].map((kind, index) => {
      const file = join(directory, `${index}.mjs`)
      const source = `import assert from 'node:assert'; import os from 'node:os'
          it('has its priority', () => assert.equal(os.getPriority(), ${kind.simulated ? Math.min(19, getPriority() + 19) : getPriority()}))`
      writeFileSync(file, source)
      return { ...jobOf(file), ...kind }
    })
    const report = new Report(
      jobs.length,
      (line) => (text += `${line}\n`),
      () => false,
    )
    await runJobs(jobs, 1, report)
    report.end()
    assert.match(text, /\n3 passed, 0 failed/)
  })

  it('starts no other file while an exclusive one runs', async () => {
    const events: string[] = []
    const report = {
      started: (file: string) => events.push(`${basename(file)} starts`),
      finished: (file: string) => events.push(`${basename(file)} ends`),
    }
    const jobs = ['shared.mjs', 'exclusive.mjs'].map((name) => {
      const file = join(directory, name)
      writeFileSync(file, `it('passes', () => {})`)
      return { ...jobOf(file), exclusive: name === 'exclusive.mjs' }
    })
    await runJobs(jobs, 2, report as unknown as Report)
    assert.deepEqual(events, [
      ...['exclusive.mjs starts', 'exclusive.mjs ends'],
      ...['shared.mjs starts', 'shared.mjs ends'],
    ])
  })
})
