import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'

/**
 * `Buffer#copy` moves a small buffer off V8's heap, which in time starts a full collection. That
 * frees the map of an object which the optimized `copy` has seen, and so deoptimizes it.
 */
const SCRIPT = `
  const { disableFastApiCalls } = await import('./src/base/fast-api-calls.ts')
  disableFastApiCalls()
  const [target, plain] = [Buffer.alloc(128), { extra: 0 }]
  const copy = (source, object) => source.copy(target, 0, 0, 8) + object.extra
  const sources = Array.from({ length: 1_200_000 }, () => Buffer.alloc(64))
  function optimize() {
    const shortLived = Object.create({})
    shortLived.extra = 0
    ;%PrepareFunctionForOptimization(copy)
    for (let i = 0; i < 200; i++) copy(Buffer.alloc(64), i % 2 ? shortLived : plain)
    ;%OptimizeFunctionOnNextCall(copy)
    copy(Buffer.alloc(64), plain)
  }
  function copyAll() {
    let bytes = 0
    for (let i = 0; i < sources.length; i++) bytes += copy(sources[i], plain)
    return bytes
  }
  ;%NeverOptimizeFunction(optimize)
  ;%NeverOptimizeFunction(copyAll)
  optimize()
  console.log(copyAll())
`
const FLAGS = ['--allow-natives-syntax', '--no-incremental-marking', '--retain-maps-for-n-gc=0']

describe('disableFastApiCalls', () => {
  it('lets a process survive a deoptimization during a call of Buffer#copy', async () => {
    const args = [...FLAGS, '--input-type=module', '-e', SCRIPT]
    const { stdout } = await promisify(execFile)(process.execPath, args)
    assert.equal(stdout, `${8 * 1_200_000}\n`)
  })
})
