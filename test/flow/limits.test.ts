import assert from 'node:assert/strict'
import { createLimits } from '../../src/flow/limits.ts'
import { refusedBy } from '../../src/server/common/calls/calls.ts'

describe('a refusal', () => {
  const limits = createLimits()

  it('with OVERLOADED names its limit, at a gateway and at a leader', () => {
    for (const [name, limit] of Object.entries(limits)) {
      if (limit.row.refusal?.code !== 'OVERLOADED') continue
      for (const { message } of [limit.refuse(), limit.refuse('no room'), refusedBy(limit)])
        assert(message.endsWith(` (limit "${name}")`), message)
    }
  })

  it('of a transaction or a backup does not speak of a read', () => {
    assert.match(limits.oneShots.refuse().message, /^too many one-shot transactions/)
    assert.match(limits.exports.refuse().message, /page of a backup/)
  })
})
