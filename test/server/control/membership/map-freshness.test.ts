import assert from 'node:assert/strict'
import { MapFreshness } from '../../../../src/server/control/membership/map-freshness.ts'

const DOWN_AFTER_MS = 300_000
const NOW_MS = 1_700_000_000_000

describe('map freshness', () => {
  let nowMs: number
  let changes: boolean[]
  let kept: number[]

  beforeEach(() => {
    nowMs = 1_000
    changes = []
    kept = []
  })

  /** A process that starts `awayMs` after the map was last known to be current. */
  function restarted(awayMs: number | undefined): MapFreshness {
    const trust = started(awayMs)
    trust.checkAtStartup()
    return trust
  }

  /** The same, for a node without replicas from an earlier run. */
  function started(awayMs: number | undefined): MapFreshness {
    return new MapFreshness({
      clock: {
        monotonicMs: () => nowMs,
        wallMicros: () => (NOW_MS + nowMs) * 1000,
      },
      downAfterMs: DOWN_AFTER_MS,
      savedMs: awayMs === undefined ? undefined : NOW_MS + nowMs - awayMs,
      save: (atMs) => kept.push(atMs),
      changed: (trusted) => changes.push(trusted),
    })
  }

  it('holds at a first start, even while placement keeps having a newer map', () => {
    const trust = started(undefined)
    trust.recordResponse(false, 0)
    assert.deepEqual(changes, [])
    nowMs += DOWN_AFTER_MS
    trust.recordResponse(false, 0)
    assert.deepEqual(changes, [false])
  })

  it('holds after a short absence, without a response from placement', () => {
    const trust = restarted(DOWN_AFTER_MS - 1)
    trust.tick()
    assert.deepEqual(changes, [])
  })

  for (const [what, awayMs] of [
    ['a long absence', DOWN_AFTER_MS],
    ['an absence of unknown length', undefined],
    ['an absence measured with a clock that was set back', -1],
  ] as const) {
    it(`is lost after ${what}, until the map is current`, () => {
      const trust = restarted(awayMs)
      assert.deepEqual(changes, [false])
      trust.recordResponse(false, 0)
      assert.deepEqual(changes, [false])
      trust.recordResponse(true, 0)
      assert.deepEqual(changes, [false, true])
    })
  }

  it('is not restored by a response from before a long pause', () => {
    const trust = restarted(0)
    nowMs += DOWN_AFTER_MS
    trust.tick()
    trust.recordResponse(true, DOWN_AFTER_MS)
    assert.deepEqual(changes, [false])
    trust.recordResponse(true, 1)
    assert.deepEqual(changes, [false, true])
  })

  it('is lost after a pause that other nodes may count as longer than it was', () => {
    const trust = restarted(0)
    trust.recordResponse(true, 0)
    // The next status report was almost due, and other nodes count from the previous one.
    nowMs += 900
    trust.tick()
    nowMs += DOWN_AFTER_MS - 500
    trust.tick()
    assert.deepEqual(changes, [false])
  })

  it('is persisted periodically, with the time of the request and not of the response', () => {
    const trust = restarted(0)
    trust.recordResponse(true, 7)
    nowMs += 1_000
    trust.recordResponse(true, 7)
    nowMs += 60_000
    trust.recordResponse(true, 9)
    assert.deepEqual(kept, [NOW_MS + 1_000 - 7, NOW_MS + 62_000 - 9])
  })

  it('holds while placement is silent, and is lost when a much later response shows a newer map', () => {
    const trust = restarted(0)
    for (let seconds = 0; seconds < 900; seconds++) {
      nowMs += 1_000
      trust.tick()
    }
    assert.deepEqual(changes, [])
    trust.recordResponse(false, 0)
    assert.deepEqual(changes, [false])
  })
})
