import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { basename } from 'node:path'
import manifest from '../../package.json' with { type: 'json' }
import { deployProgram, kvbenchProgram, kvctlProgram, kvdProgram } from './harness/program.ts'

const OLDEST = manifest.engines.node.replace('>=', '')
const [MAJOR, MINOR] = OLDEST.split('.').map(Number) as [number, number]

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
      for (const version of [`${MAJOR - 1}.9.0`, `${MAJOR}.${MINOR - 1}.9`]) {
        const { status, stdout, stderr } = runAs(version, find())
        assert.deepEqual([status, stdout], [refusal, ''])
        const name = basename(find(), '.js')
        assert.match(stderr, new RegExp(`^${name}: RingKV needs Node.js ${OLDEST} or newer.*\n$`))
      }
      for (const version of [`${OLDEST}.0`, `${MAJOR + 1}.0.0`])
        assert.equal(runAs(version, find()).status, 0)
    })
  }
})
