import assert from 'node:assert/strict'
import { limitPools } from '../../../../src/server/flow/memory/pools.ts'
import type { Intake } from '../../../../src/server/services/intake/intake.ts'
import { Ticket, type TicketOwner } from '../../../../src/server/services/intake/ticket.ts'
import { testIntake } from './support.ts'

/** Admits requests of this size until one is refused. */
function fill(intake: Intake, size: number): Ticket[] {
  const tickets = []
  for (;;) {
    const ticket = intake.admit({} as TicketOwner, size)
    if (!(ticket instanceof Ticket)) return tickets
    tickets.push(ticket)
  }
}

describe('an intake that is full of large requests', () => {
  for (const share of [1, 1 / 8]) {
    it(`admits small ones within requestsMax, with ${share} of its pools`, () => {
      const intake = testIntake()
      const { requests } = intake.pools
      requests.force(requests.bytesMax / 20)
      fill(intake, 33_000)
      limitPools(intake.pools, share)
      assert(fill(intake, 100).length > 400)
      assert(requests.usedBytes <= requests.bytesMax)
    })
  }

  it('admits small ones while large ones wait to be decoded', () => {
    const intake = testIntake()
    const { elements, requests } = intake.pools
    elements.hold(intake, elements.bytesMax)
    let refused = 0
    while (refused === 0)
      intake.decoding.wait({ elements: 10_000, size: 33_000, timeoutMs: 1 }, () => refused++)
    assert(requests.usedBytes > 0.9 * requests.bytesMax)
    assert(fill(intake, 100).length > 400)
  })

  it('keeps small ones within a lowered limit once the large ones have ended', () => {
    const intake = testIntake()
    const { requests } = intake.pools
    for (const ticket of fill(intake, 1_000_000)) ticket.release()
    limitPools(intake.pools, 1 / 8)
    fill(intake, 100)
    assert(requests.usedBytes <= requests.bytesMax / 8)
  })
})

describe('a read that reaches its deadline after a wait for memory', () => {
  it('is refused in the name of that limit', () => {
    const intake = testIntake()
    const ticket = intake.admit({ connected: true } as TicketOwner, 100) as Ticket
    const late = { error: { name: 'DEADLINE' } }
    assert.equal(ticket.checked(late), late)
    ticket.waitForRows(100, { done: () => undefined })
    assert.equal(ticket.checked(late).error?.name, 'OVERLOADED')
    assert.equal(intake.limits.responses.refusals, 1)
  })
})
