import assert from 'node:assert/strict'
import { wire } from '../../../src/net/wire/protobuf.ts'
import type { CpuLoad } from '../../../src/placement/scheduler/cpu-load.ts'
import { CpuFeed } from '../../../src/server/gateway/cpu-feed.ts'

const IDLE = { busy: 0.1, spare: 0.9 }
const FULL = { busy: 1, spare: 0 }

/** The states that are pushed after the first. */
function pushed(...periods: [seconds: number, load?: CpuLoad, hopMs?: number][]): string {
  const [feed, states] = [new CpuFeed(), [] as string[]]
  feed.add({ notifyCpuState: (state) => void states.push(wire.CpuState[state]) })
  for (const [seconds, load, hopMs = 1] of periods)
    for (let second = 0; second < seconds; second++) feed.everySecond(load, hopMs)
  return states.slice(1).join(' ').replaceAll('CPU_STATE_', '')
}

describe('the CPU state of a node', () => {
  it('is saturated only if it stays short of CPU', () => {
    assert.equal(
      pushed([9, IDLE], [3, FULL], [3, IDLE], [6, FULL]),
      'SPARE BUSY SPARE BUSY SATURATED',
    )
  })

  it('is saturated if it uses up its quota, although its event loop has idle time', () => {
    assert.equal(pushed([60, { ...FULL, quota: 0.2, eventLoop: 0.5 }]), 'BUSY SATURATED')
    assert.equal(pushed([60, { busy: 0.8, spare: 0.2, quota: 0.2, eventLoop: 0.7 }]), 'BUSY')
  })

  it('is unavailable without a load, or if others use its cores', () => {
    assert.equal(pushed([1, IDLE], [1]), 'SPARE UNAVAILABLE')
    assert.equal(pushed([1, IDLE], [1, { busy: 0.4, spare: 0.1 }]), 'SPARE UNAVAILABLE')
  })

  it('offers no CPU far from its peers', () => {
    assert.equal(pushed([60, IDLE, 30]), '')
  })
})
