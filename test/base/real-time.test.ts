import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { buildSync } from 'esbuild'

const PROJECT = join(import.meta.dirname, '..', '..')

const FAKES = {
  Sinon: "const clock = require('sinon').useFakeTimers(); restore = () => clock.restore()",
  'node:test':
    "const { timers } = require('node:test').mock; timers.enable(); restore = () => timers.reset()",
}

/** Schedules work of each kind under the fakes, and again after them. */
const USE = `
  const { realClock, realScheduler: scheduler, afterMicrotasks } = loaded
  const use = () => Promise.all([
    new Promise((done) => scheduler.endOfTurn(done)),
    new Promise((done) => scheduler.after(2, done)),
    new Promise((done) => afterMicrotasks(done)),
    scheduler.after(1, () => process.exit(1)).cancel(),
  ])
  const startMs = realClock.monotonicMs()
  use().then(() => {
    const hasAdvanced = realClock.monotonicMs() > startMs
    const pending = use()
    restore()
    return pending.then(use).then(() => console.log(String(hasAdvanced)))
  })`

// Each case runs in a process of its own, because the fakes would stop the test runner too.
describe('the timers of the SDK', () => {
  const { outputFiles } = buildSync({
    entryPoints: [join(PROJECT, 'src/base/real-time.ts')],
    bundle: true,
    platform: 'node',
    format: 'iife',
    globalName: 'loaded',
    write: false,
  })
  const load = outputFiles[0]!.text

  for (const [library, fake] of Object.entries(FAKES)) {
    for (const [when, steps] of Object.entries({ before: [load, fake], under: [fake, load] })) {
      it(`run in real time if it is loaded ${when} the fake timers of ${library}`, async () => {
        const program = ['let restore', ...steps, USE].join(';\n')
        const args = ['--input-type=commonjs', '--eval', program]
        const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: PROJECT })
        assert.equal(stdout, 'true\n')
      })
    }
  }
})
