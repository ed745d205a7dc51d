import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { growthPercent } from '../../../src/server/process/collector.ts'

describe('the room for garbage', () => {
  it("is a fifth of the node's memory", () => {
    assert.equal(growthPercent(100, 500), 100)
    assert.equal(growthPercent(200, 500), 50)
  })

  it('stays in proportion to a very small or very large heap', () => {
    assert.equal(growthPercent(10, 500), 200)
    assert.equal(growthPercent(1000, 500), 30)
  })
})

describe('a collection in steps', () => {
  it('frees garbage, and writes nothing into the log', function () {
    // V8 begins it after 10 to 20 s.
    this.timeout(60_000)
    const collector = new URL('../../../src/server/process/collector.ts', import.meta.url)
    const program = `
      import { collectInSteps, setUpCollector } from '${collector.href}'
      setUpCollector()
      const alive = setInterval(() => {}, 1000)
      const garbage = new WeakRef({})
      await collectInSteps()
      console.log(garbage.deref())
      clearInterval(alive)`
    // Else a collection of V8's own comes first.
    const flags = ['--no-memory-reducer', '--import=tsx', '--input-type=module', '--eval', program]
    const { stdout, stderr } = spawnSync(process.execPath, flags, {
      encoding: 'utf8',
      timeout: 50_000,
    })
    assert.deepEqual({ stdout, stderr }, { stdout: 'undefined\n', stderr: '' })
  })
})
