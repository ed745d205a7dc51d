import assert from 'node:assert/strict'
import { runInNewContext } from 'node:vm'
import { withSteps } from '../../bench/scaling/scale-check/step-counter.ts'

describe('the step counter of the simulated scaling benchmark', () => {
  const CASES: readonly (readonly [code: string, result: number, steps: number])[] = [
    ['function f(a) { return a + 1 } f(f(1))', 3, 2],
    ['const f = (a) => (b) => ({ sum: a + b }); f(1)(2).sum', 3, 2],
    ['let n = 0; for (const a of [1, 2]) for (let b = 0; b < 3; b++) n += a; n', 9, 8],
    ['let n = 0; while (++n < 3); do n++; while (n < 6); n', 6, 5],
    ['let n = 0; a: for (;;) if (++n < 4) continue a; else break; n', 4, 4],
    ['class A { constructor() { this.a = 2 } get b() { return this.a } } new A().b', 2, 2],
    ['function* f() { yield 1; yield 2 } [...f()].map((a) => a * 2)[1]', 4, 3],
  ]
  for (const [code, result, steps] of CASES) {
    it(`keeps the result, and counts ${steps} steps, of: ${code}`, async () => {
      const stepCounter = { steps: 0 }
      assert.equal(runInNewContext(await withSteps(code), { stepCounter }), result)
      assert.equal(stepCounter.steps, steps)
    })
  }
})
