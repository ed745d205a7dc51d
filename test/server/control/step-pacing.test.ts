import assert from 'node:assert/strict'
import { HybridClock } from '../../../src/base/hybrid-clock.ts'
import type { Operator } from '../../../src/placement/state/operator.ts'
import { StepPacing } from '../../../src/server/control/step-pacing.ts'
import type { PlacementReplica } from '../../../src/server/store/placement/placement-replica.ts'

describe('the pacing of operator steps', () => {
  const operator = { id: 1, step: 1 } as Operator

  /** The times at which a request is sent in 20 s of ticks, and at which its progress is logged. */
  function run(request: (nowMs: number) => string, isPoll: boolean) {
    let nowMs = 0
    const time = { monotonicMs: () => nowMs, wallMicros: () => nowMs * 1000 }
    const pacing = new StepPacing(new HybridClock(time), time)
    const [sent, logged] = [[] as number[], [] as number[]]
    const replica = { propose: () => logged.push(nowMs) } as unknown as PlacementReplica
    for (; nowMs < 20_000; nowMs += 50) {
      if (!pacing.take(operator, request(nowMs), isPoll)) continue
      sent.push(nowMs)
      pacing.report(replica, operator, { result: 'working', note: '' })
    }
    return { sent, logged }
  }

  const pauses = (times: number[]) => times.slice(1).map((atMs, before) => atMs - times[before]!)

  it('sends a changed request at once, and repeats it every second', () => {
    const { sent } = run((nowMs) => (nowMs < 1_200 ? 'node 1' : 'node 2'), false)
    assert.deepEqual(sent.slice(0, 4), [0, 1_000, 1_200, 2_200])
  })

  it('slows a poll down to one a second, and logs its progress no more often', () => {
    const { sent, logged } = run(() => 'catch-up', true)
    assert.deepEqual([pauses(sent)[0], pauses(sent).at(-1)], [50, 1_000])
    assert.equal(Math.min(...pauses([0, ...logged])), 1_000)
  })
})
