import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { growthPercent } from '../../../src/server/process/heap-tuning.ts'

describe('the allowed heap growth', () => {
  it("is a fifth of the node's memory", () => {
    assert.equal(growthPercent(100, 500), 100)
    assert.equal(growthPercent(200, 500), 50)
  })

  it('stays in proportion to a very small or very large heap', () => {
    assert.equal(growthPercent(10, 500), 200)
    assert.equal(growthPercent(1000, 500), 30)
  })
})

describe('an incremental collection', () => {
  it('frees garbage, and writes nothing into the log', function () {
    // V8 starts the collection after 10 to 20 s.
    this.timeout(60_000)
    const source = new URL('../../../src/server/process/heap-tuning.ts', import.meta.url)
    const program = `
      import { collectIncrementally } from '${source.href}'
      const alive = setInterval(() => {}, 1000)
      const garbage = new WeakRef({})
      await collectIncrementally()
      console.log(garbage.deref())
      clearInterval(alive)`
    // Otherwise V8's memory reducer collects first.
    const flags = ['--no-memory-reducer', '--import=tsx', '--input-type=module', '--eval', program]
    const { stdout, stderr } = spawnSync(process.execPath, flags, {
      encoding: 'utf8',
      timeout: 50_000,
    })
    assert.deepEqual({ stdout, stderr }, { stdout: 'undefined\n', stderr: '' })
  })
})
