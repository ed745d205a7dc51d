import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { isSteady, warmAfterSeconds } from '../../bench/scaling/capacity/steady-state.ts'
import { verdictText } from '../../src/placement/scheduler/load-causes.ts'

describe('the steady state of the capacity benchmark', () => {
  const roundsOf = (costs: number[]) =>
    costs.map((cpuMicros) => ({ cpuMicros, leaders: [1, 2], verdicts: [] as string[] }))
  const level = (count: number) => Array<number>(count).fill(100)

  it('begins once the CPU time of an operation has stopped falling', () => {
    const falling = Array.from({ length: 20 }, (_, at) => 300 - 10 * at)
    assert.equal(warmAfterSeconds(roundsOf(falling)), undefined)
    assert.equal(isSteady(roundsOf(falling)), false)
    assert.equal(warmAfterSeconds(roundsOf([400, 200, ...level(9)])), undefined)
    assert.equal(warmAfterSeconds(roundsOf([400, 200, ...level(10)])), 14)
    assert.equal(isSteady(roundsOf([400, 200, ...level(10)])), true)
  })

  it('waits after a leader has moved', () => {
    const moved = { ...roundsOf([100])[0]!, leaders: [1, 3] }
    const after = (count: number) => isSteady([moved, ...roundsOf(level(count))])
    assert.deepEqual([after(9), after(10)], [false, true])
  })

  it('waits for a split that the load policy has announced', () => {
    const steady = ['useful', 'due', 'no-room', 'transactions-cross'].map((is) => {
      const rounds = roundsOf(level(10))
      rounds[5]!.verdicts.push(verdictText({ is, gain: 1, cost: 0 } as never, undefined))
      return isSteady(rounds)
    })
    assert.deepEqual(steady, [false, false, true, true])
  })
})

describe('slow clocks', () => {
  it('keep timers and both clocks in step', () => {
    const script = `
      import sinon from 'sinon'
      import { slowClocks } from './bench/lib/slow-clocks.ts'
      const real = sinon.useFakeTimers({ now: 5000, toFake: ['setTimeout', 'setInterval', 'Date', 'performance'] })
      slowClocks({ speed: 0.1, originMs: 4000 })
      const seen = []
      const note = (name) => seen.push([name, performance.now(), Date.now(), +new Date(), +new Date(7)])
      setTimeout(note, 30, 'timeout')
      setInterval(note, 20, 'interval')
      real.tick(400)
      process.stdout.write(JSON.stringify(seen))`
    const output = execFileSync(process.execPath, ['--input-type=module', '-e', script])
    assert.deepEqual(JSON.parse(output.toString()), [
      ['interval', 20, 4120, 4120, 7],
      ['timeout', 30, 4130, 4130, 7],
      ['interval', 40, 4140, 4140, 7],
    ])
  })
})
