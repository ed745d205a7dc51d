import assert from 'node:assert/strict'
import { RequestWindow } from '../../../src/client/dispatch/request-window.ts'

describe('the request window under contention', () => {
  it('is not filled by transactions that wait for a hot key', () => {
    const window = new RequestWindow()
    window.probeSent(500, 0)(150)
    assert.equal(window.hasCapacity(500, 5_000), true)
    for (let i = 0; i < 100; i++) window.responded(true)
    assert.equal(window.hasCapacity(500, 5_000), false)
    for (let i = 0; i < 450; i++) window.countReservations(1)
    assert.equal(window.hasCapacity(500, 5_000), true)
  })
})
