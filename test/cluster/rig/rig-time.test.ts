/** The guarantees of simulated time. */
import assert from 'node:assert/strict'
import { NodeTime, RigTime } from './rig-time.ts'

describe('simulated time', () => {
  it('never runs a canceled task, even if it came due while the process was paused', async () => {
    const time = new RigTime()
    const node = new NodeTime(time)
    const ran: string[] = []
    const cancelled = node.after(20, () => ran.push('cancelled'))
    node.after(10, () => cancelled.cancel())
    const every = node.every(5, () => ran.push('every'))
    node.after(12, () => every.cancel())
    node.pause()
    await time.pass(100)
    assert.deepEqual(ran, [])
    node.resume()
    await time.pass(100)
    assert.deepEqual(ran, ['every'])
  })

  it('advances for a wait with a tiny remainder', async () => {
    const time = new RigTime()
    const node = new NodeTime(time)
    await time.pass(32_886)
    const untilMs = node.monotonicMs() + 1e-12
    const wait = (): void => void node.after(untilMs + 1e-11 - node.monotonicMs(), poll)
    let polls = 0
    const poll = (): void => {
      polls++
      if (node.monotonicMs() < untilMs + 1e-11) wait()
    }
    wait()
    await time.pass(1)
    assert.ok(polls <= 2, `polled ${polls} times`)
  })

  it('runs no more tasks of a killed process', async () => {
    const time = new RigTime()
    const node = new NodeTime(time)
    let ran = 0
    node.every(5, () => ran++)
    await time.pass(12)
    node.kill()
    await time.pass(100)
    assert.equal(ran, 2)
  })
})
