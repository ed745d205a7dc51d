import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { isSettled, warmAfterSeconds } from '../../bench/scaling/capacity/steady-state.ts'
import { verdictText } from '../../src/placement/scheduler/load-causes.ts'

describe('the steady state of the capacity benchmark', () => {
  const roundsOf = (costs: number[]) =>
    costs.map((cpuMicros) => ({ cpuMicros, leaders: [1, 2], verdicts: [] as string[] }))
  const level = (count: number) => roundsOf(Array<number>(count).fill(100))
  const isSteady = (settling) => isSettled({ settling, rounds: level(7) })
  const moved = { ...level(1)[0], leaders: [1, 3] }

  it('begins once the CPU time of an operation has stopped falling', () => {
    const falling = roundsOf(Array.from({ length: 20 }, (_, at) => 300 - 10 * at))
    // One slow round does not end the fall.
    falling[12].cpuMicros = 500
    assert.deepEqual([warmAfterSeconds(falling), isSteady(falling)], [undefined, false])
    const cold = roundsOf([400, 300, 200])
    assert.equal(warmAfterSeconds([...cold, ...level(7)]), undefined)
    assert.equal(warmAfterSeconds([...cold, ...level(8)]), 12)
    assert.equal(isSteady([...cold, ...level(8)]), true)
  })

  it('waits after a leader has moved, also in the rounds that count', () => {
    assert.deepEqual(
      [isSteady([moved, ...level(9)]), isSteady([moved, ...level(10)])],
      [false, true],
    )
    assert.equal(isSettled({ settling: level(10), rounds: [...level(6), moved] }), false)
  })

  it('waits for a split that the load policy has announced', () => {
    const steady = ['useful', 'due', 'no-room', 'transactions-cross'].map((is) => {
      const rounds = level(10)
      rounds[5].verdicts.push(verdictText({ is, gain: 1, cost: 0 }, undefined))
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
      const real = sinon.useFakeTimers({ now: 5000, toFake: ['setTimeout', 'setInterval', 'Date'] })
      performance.now = () => real.now - 5000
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
