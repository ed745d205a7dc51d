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
  it('frees dead buffers long before V8 would', () => {
    // In a process of its own, because it changes V8's flags.
    const script = `
      const { HeapTuner } = await import('./src/server/process/heap-tuning.ts')
      const tuner = new HeapTuner(512 << 20)
      const sizes = Array.from({ length: 100 }, () => {
        Buffer.alloc(1 << 20)
        tuner.update(Infinity)
        return process.memoryUsage().arrayBuffers >> 20
      })
      process.stdout.write(String(Math.max(...sizes) - Math.min(...sizes)))`
    const flags = ['--import=tsx', '--input-type=module', '--no-concurrent-array-buffer-sweeping']
    const grownMib = Number(execFileSync(process.execPath, [...flags, '-e', script]).toString())
    assert(grownMib > 0 && grownMib < 24, `${grownMib} MiB`)
  })
})
