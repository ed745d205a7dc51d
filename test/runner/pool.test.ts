import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { getPriority, tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import type { Job } from './job.ts'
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

  /** Runs a passing file for each entry, and returns their starts and ends in order. */
  async function eventsOf(kinds: Record<string, Partial<Job>>, workers: number) {
    const events: string[] = []
    const report = {
      started: (file: string) => events.push(`${basename(file, '.mjs')} starts`),
      finished: (file: string) => events.push(`${basename(file, '.mjs')} ends`),
    }
    const jobs = Object.entries(kinds).map(([name, kind]) => {
      const file = join(directory, `${name}.mjs`)
      writeFileSync(file, `it('passes', () => {})`)
      return { ...jobOf(file), ...kind }
    })
    await runJobs(jobs, workers, report as unknown as Report)
    return events
  }

  it('starts no other file while an exclusive one runs', async () => {
    for (const shared of [{}, { isolated: true, mostlyWaits: true }]) {
      assert.deepEqual(await eventsOf({ shared, exclusive: { exclusive: true } }, 2), [
        ...['exclusive starts', 'exclusive ends'],
        ...['shared starts', 'shared ends'],
      ])
    }
  })

  it('starts a file that mostly waits while all workers are busy', async () => {
    const waiting = { isolated: true, mostlyWaits: true }
    const events = await eventsOf({ first: {}, second: {}, waiting }, 1)
    assert.deepEqual(events.slice(0, 2), ['first starts', 'waiting starts'])
    assert.ok(events.indexOf('first ends') < events.indexOf('second starts'))
  })
})
