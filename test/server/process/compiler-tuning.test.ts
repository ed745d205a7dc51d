import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'

describe("the tuning of V8's compilers", () => {
  /** Whether Turbofan's code for `read` is in use after the script, without and with the tuning. */
  function isOptimizedAfter(script: string): boolean[] {
    const flags = ['--allow-natives-syntax', '--expose-gc', '--no-concurrent-recompilation']
    return ['', 'tuneCompilers()'].map((tuning) => {
      const program = `
        import { tuneCompilers } from './src/server/process/compiler-tuning.ts'
        ${tuning}
        function read(request) { return request.key + 1 }
        function serve(count) {
          for (let key = 0; key < count; key++) read(Object.assign({}, { key }))
        }
        ;%NeverOptimizeFunction(serve)
        ${script}
        process.stdout.write(String(%ActiveTierIsTurbofan(read)))`
      const args = [...flags, '--input-type=module', '-e', program]
      return JSON.parse(execFileSync(process.execPath, args).toString()) as boolean
    })
  }

  it('optimizes a function after fewer calls', () => {
    assert.deepEqual(isOptimizedAfter('serve(10_000)'), [false, true])
  })

  it('keeps optimized code whose objects are all dead at a collection', () => {
    const script = 'serve(100_000); for (let count = 0; count < 10; count++) gc()'
    assert.deepEqual(isOptimizedAfter(script), [false, true])
  })
})
