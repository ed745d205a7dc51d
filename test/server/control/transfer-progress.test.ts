import assert from 'node:assert/strict'
import { TransferProgress } from '../../../src/server/control/transfer-progress.ts'

const MINUTE = 60_000_000
const OPERATOR = { id: 1, createdAt: 0, deadline: 60 * MINUTE }
const WAITING = { done: false, entries: 0, entriesTotal: 100 }

/** The minute in which the operator times out, if its leader responds like this; else undefined. */
function timeoutWith(responseAt, { from = 0, operator = OPERATOR } = {}) {
  const progress = new TransferProgress()
  for (let minute = from; minute < 500; minute++) {
    progress.track([operator], minute * MINUTE)
    if (progress.hasTimedOut(operator, minute * MINUTE)) return minute
    progress.record(operator, { ...WAITING, ...responseAt(minute) }, minute * MINUTE)
  }
  return undefined
}

describe('the timeout of a replica replacement', () => {
  const nothing = () => ({})

  it('is its deadline if nothing happens', () => {
    assert.equal(timeoutWith(nothing), 60)
    assert.equal(timeoutWith(nothing, { operator: { ...OPERATOR, deadline: 0 } }), undefined)
  })

  it('is ten minutes after a snapshot has stalled', () => {
    assert.equal(
      timeoutWith((minute) => ({ transferring: true, entries: Math.min(minute, 200) })),
      210,
    )
  })

  it('ends a snapshot that keeps starting over', () => {
    const restarting = (minute) => ({ transferring: true, entries: minute % 20 })
    assert.equal(timeoutWith(restarting), 11 * 20 - 1 + 10)
  })

  it('waits for a replica that gains on the log, but not for one that falls behind', () => {
    const lagging = (lagAt: (minute: number) => number) => (minute: number) => {
      return { entries: 1000 + minute, entriesTotal: 1000 + minute + lagAt(minute) }
    }
    assert.equal(timeoutWith(lagging((minute) => 1000 - minute)), undefined)
    assert.equal(timeoutWith(lagging((minute) => 1000 + minute)), 60)
  })

  it('leaves time for the swap after a late catch-up', () => {
    const late = (minute) =>
      minute < 90 ? { transferring: true, entries: minute } : { done: minute === 95 }
    assert.equal(timeoutWith(late), 105)
  })

  it('starts anew on a new placement leader', () => {
    assert.equal(timeoutWith(nothing, { from: 100 }), 110)
  })
})
