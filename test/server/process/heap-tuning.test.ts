import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { growthPercent } from '../../../src/server/process/heap-tuning.ts'

describe('the allowed heap growth', () => {
  it('is the allowed garbage in percent of the heap', () => {
    assert.equal(growthPercent(100, 100), 100)
    assert.equal(growthPercent(200, 100), 50)
  })

  it('stays in proportion to a very small or very large heap', () => {
    assert.equal(growthPercent(10, 100), 200)
    assert.equal(growthPercent(1000, 100), 30)
    assert.equal(growthPercent(100, -5), 30)
  })
})

describe('the heap tuner', () => {
  /** The most MiB of dead buffers, if each tick adds `mib`. It changes V8's flags, so it forks. */
  function garbageMib(mib: number): number {
    const script = `
      const { HeapTuner } = await import('./src/server/process/heap-tuning.ts')
      const tuner = new HeapTuner(512 << 20)
      tuner.update(Infinity)
      const before = process.memoryUsage().arrayBuffers
      const sizes = Array.from({ length: 100 / ${mib} }, () => {
        for (let i = 0; i < ${mib}; i++) Buffer.alloc(1 << 20)
        tuner.update(Infinity)
        return process.memoryUsage().arrayBuffers
      })
      process.stdout.write(String((Math.max(...sizes) - before) >> 20))`
    const flags = ['--import=tsx', '--input-type=module']
    return Number(execFileSync(process.execPath, [...flags, '-e', script]).toString())
  }

  it('frees dead buffers long before V8 would', () => {
    const mib = garbageMib(1)
    assert(mib > 0 && mib < 16, `${mib} MiB`)
  })

  it('frees them at every tick that has added many', () => {
    const mib = garbageMib(20)
    assert(mib < 4, `${mib} MiB`)
  })
})
