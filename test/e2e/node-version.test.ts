import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { basename } from 'node:path'
import manifest from '../../package.json' with { type: 'json' }
import { deployProgram, kvbenchProgram, kvctlProgram, kvdProgram } from './harness/program.ts'

const MAJOR = Number(manifest.engines.node.replace('>=', ''))

function runAs(version: string, program: string) {
  const pretend = `Object.defineProperty(process.versions, 'node', { value: '${version}' })`
  const args = ['--import', `data:text/javascript,${pretend}`, program, '--version']
  return spawnSync(process.execPath, args, { encoding: 'utf8' })
}

describe('a program', () => {
  for (const [find, refusal] of [
    [kvdProgram, 77],
    [kvctlProgram, 1],
    [kvbenchProgram, 1],
    [deployProgram, 1],
  ] as const) {
    it(`runs only on the versions of Node.js that "engines" names: ${find.name}`, () => {
      const { status, stdout, stderr } = runAs(`${MAJOR - 1}.9.0`, find())
      assert.deepEqual([status, stdout], [refusal, ''])
      const name = basename(find(), '.js')
      assert.match(stderr, new RegExp(`^${name}: RingKV needs Node.js ${MAJOR} or newer.*\n$`))
      assert.equal(runAs(`${MAJOR}.0.0`, find()).status, 0)
    })
  }
})
