import assert from 'node:assert/strict'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { exitCodeOf } from '../../src/base/exit.ts'
import { buildProgram } from '../../src/cli/deploy/program.ts'

describe('the unedited topology template', () => {
  const { PATH } = process.env
  const ignore = () => true
  const environment = {
    isTerminal: false,
    isColored: false,
    write: ignore,
    notify: ignore,
    user: 'ada',
  }
  const run = (...args) => buildProgram(environment).parseAsync(args, { from: 'user' })
  let directory = ''

  // Only this ssh can be found, and it records that it ran.
  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'ringkv-template-'))
    writeFileSync(join(directory, 'ssh'), '#!/bin/sh\n: > "$0.ran"\nexit 255\n', { mode: 0o755 })
    process.env.PATH = directory
  })

  after(() => {
    process.env.PATH = PATH
    rmSync(directory, { recursive: true })
  })

  it('is refused by the commands before they connect', async () => {
    const file = join(directory, 'cluster.yaml')
    await run('template', file)
    for (const command of [
      'targets',
      'check',
      'plan deploy',
      'deploy',
      'config',
      'logs',
      'destroy',
    ]) {
      await assert.rejects(run(...command.split(' '), '-f', file), (error: Error) => {
        assert.match(error.message, /still has the example host your-host-1\.example/, command)
        return exitCodeOf(error) === 2
      })
    }
    assert(!existsSync(join(directory, 'ssh.ran')))
  })
})
