import assert from 'node:assert/strict'
import { nodeId } from '../../../src/base/ids.ts'
import type { NetEvent } from '../../../src/net/grpc/net-log.ts'
import { DialFailures } from '../../../src/net/peer/dial-failures.ts'

describe('the log of failed dials', () => {
  let nowMs: number
  let events: NetEvent[]
  let failures: DialFailures

  beforeEach(() => {
    nowMs = 0
    events = []
    const clock = { monotonicMs: () => nowMs }
    failures = new DialFailures(nodeId(2), clock, (event) => events.push(event))
  })

  function failFor(seconds: number): void {
    for (let second = 0; second < seconds; second++, nowMs += 1_000) {
      failures.failed('db2:7400', 'ECONNREFUSED')
    }
  }

  it('logs the address and reason once a minute, and logs when the peer is reachable again', () => {
    failFor(100)
    failures.succeeded('db2:7400')
    const peer = { node: 2, address: 'db2:7400' }
    assert.deepEqual(events, [
      { kind: 'peer-unreachable', ...peer, reason: 'ECONNREFUSED', forMs: 2_000 },
      { kind: 'peer-unreachable', ...peer, reason: 'ECONNREFUSED', forMs: 62_000 },
      { kind: 'peer-reachable', ...peer },
    ])
  })

  it('does not log short outages or removed nodes', () => {
    for (let outage = 0; outage < 3; outage++) {
      failFor(2)
      failures.succeeded('db2:7400')
    }
    failures.mute()
    failFor(100)
    assert.deepEqual(events, [])
  })
})
