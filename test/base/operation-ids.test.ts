import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { OperationIds, type Keep, type SentId } from '../../src/base/operation-ids.ts'
import { FakeTime } from '../client/fake-time.ts'

function make(): { ids: OperationIds; time: FakeTime } {
  const time = new FakeTime()
  return { ids: new OperationIds(new Uint8Array(16).fill(7), time, () => time.wallMicros()), time }
}

describe('operation ids', () => {
  it('keep the low-water mark at the lowest open sequence, for any order of responses', async () => {
    await fc.assert(
      fc.property(fc.array(fc.nat(5000), { minLength: 1, maxLength: 400 }), (choices) => {
        const { ids } = make()
        const open = new Map<number, SentId>()
        let next = 1
        let last: SentId | undefined
        for (const choice of choices) {
          // Mostly generate ids, in bursts larger than the initial window; otherwise acknowledge
          // any open one.
          if (open.size === 0 || choice % 3 > 0) {
            for (let i = 0; i < 1 + (choice % 40); i++) {
              last = ids.mint(1000)
              assert.equal(last.sequence, next)
              open.set(next++, last)
            }
          } else {
            const id = [...open.values()][choice % open.size]!
            open.delete(id.sequence)
            ids.acknowledge(id)
            ids.acknowledge(id)
          }
          assert.equal(ids.lowWater(last!), open.size === 0 ? next : Math.min(...open.keys()))
        }
      }),
    )
  })

  it('live at least as long as the call waits, and at most ten minutes', () => {
    const { ids, time } = make()
    assert.equal(ids.mint(1000).expiry, time.wallMicros() + 60_000_000)
    assert.equal(ids.mint(100_000).expiry, time.wallMicros() + 130_000_000)
    assert.equal(ids.mint(10_000_000).expiry, time.wallMicros() + 600_000_000)
  })
})

describe('series of operation ids', () => {
  const refused: Keep = (done) => done(false)

  /** Generates and acknowledges `count` ids. Returns the last one. */
  function write(ids: OperationIds, count: number): SentId {
    const id = ids.mint(1000)
    ids.acknowledge(id)
    return count === 1 ? id : write(ids, count - 1)
  }

  it('switch after an unknown outcome, and switch back when it is acknowledged', () => {
    const { ids } = make()
    const unresolved = ids.mint(1000)
    ids.markUnknown(unresolved, refused)
    const later = write(ids, 100)
    assert.notEqual(ids.operationId(later).client, ids.operationId(unresolved).client)
    assert.equal(Buffer.from(later.client!).toString('hex'), ids.operationId(later).client)
    assert.equal(ids.lowWater(later), later.sequence + 1)
    assert.equal(ids.lowWater(unresolved), unresolved.sequence)
    ids.acknowledge(unresolved)
    const back = write(ids, 100)
    assert.equal(back.client, null)
    assert.equal(ids.lowWater(back), back.sequence + 1)
  })

  it('switch back only once the id with the unknown outcome has expired', async () => {
    const { ids, time } = make()
    ids.markUnknown(ids.mint(1000), refused)
    await time.pass(59_000)
    assert.notEqual(write(ids, 100).client, null)
    await time.pass(2_000)
    assert.equal(write(ids, 100).client, null)
  })

  it('switch while a response is overdue, but not for one that is merely slow', async () => {
    const { ids, time } = make()
    const stuck = ids.mint(10_000)
    write(ids, 100)
    await time.pass(500)
    assert.equal(write(ids, 100).client, null)
    await time.pass(600)
    assert.notEqual(write(ids, 100).client, null)
    ids.acknowledge(stuck)
    assert.equal(write(ids, 100).client, null)
  })

  it('never repeat an id or advance a mark past an open id, even if all series are stalled', async () => {
    const { ids, time } = make()
    const open: SentId[] = []
    const seen = new Set<string>()
    for (let i = 0; i < 20_000; i++) {
      const id = ids.mint(1000)
      const { client, sequence } = ids.operationId(id)
      seen.add(`${client}/${sequence}`)
      if (i % 50 > 0) ids.acknowledge(id)
      else {
        ids.markUnknown(id, refused)
        open.push(id)
      }
    }
    await time.pass(30_000)
    assert.equal(seen.size, 20_000)
    assert.equal(new Set(open.map((id) => ids.operationId(id).client)).size, 256)
    for (const id of open) assert.ok(ids.lowWater(id) <= id.sequence)
  })
})
