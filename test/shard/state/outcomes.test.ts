import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { segment, timestamp, type OperationId } from '../../../src/base/ids.ts'
import { shardTableBounds } from '../../../src/shard/rows/keys.ts'
import type { Outcome } from '../../../src/shard/state/outcome-rows.ts'
import { OutcomeTable } from '../../../src/shard/state/outcomes.ts'
import { WriteBatch } from '../../../src/storage/write-batch.ts'
import { operationId, PARTICIPANTS, SECOND, SHARD, SyncEngine, T0 } from '../replica.ts'
import { runs } from '../../properties.ts'

const SEGMENT = segment(3)
const at = timestamp(T0)

const applied = (time = T0): Outcome => ({
  kind: 'applied',
  at: timestamp(time),
  succeeded: true,
  outcomes: ['APPLIED'],
})
const committed: Outcome = {
  kind: 'committed',
  at,
  succeeded: true,
  participants: PARTICIPANTS,
  outcomes: [],
}
const rejected: Outcome = { kind: 'rejected', code: 'RETRY', message: 'lost' }

class Fixture {
  table = new OutcomeTable(SEGMENT, SHARD)
  readonly engine = new SyncEngine()
  private index = 0

  /** Records all ids as one entry. */
  record(ids: readonly OperationId[], outcome = applied(), lowWater = 0, time = T0): void {
    this.index += 1
    for (const id of ids) this.table.record(this.index, id, lowWater, outcome, timestamp(time))
    this.table.sweep(timestamp(time))
  }

  stage(): WriteBatch {
    const batch = new WriteBatch()
    this.table.stage(batch)
    this.engine.write(batch)
    return batch
  }

  reload(time = T0): void {
    this.table = new OutcomeTable(SEGMENT, SHARD)
    this.table.load(
      this.engine.read(shardTableBounds('outcomes', SEGMENT, SHARD)),
      this.engine.read(shardTableBounds('marks', SEGMENT, SHARD)),
      timestamp(time),
    )
  }

  get outcomeRows(): number {
    return this.engine.read(shardTableBounds('outcomes', SEGMENT, SHARD)).length
  }

  get markRows(): number {
    return this.engine.read(shardTableBounds('marks', SEGMENT, SHARD)).length
  }

  find(id: OperationId, time = T0): Outcome | undefined {
    return this.table.find(id, timestamp(time))
  }
}

describe('outcome table', () => {
  it('returns the recorded outcome, also after a restart', () => {
    const fixture = new Fixture()
    fixture.record([operationId(1)])
    fixture.record([operationId(2)], committed)
    fixture.record([operationId(3)], rejected)
    fixture.stage()
    const found = (): (Outcome | undefined)[] =>
      [1, 2, 3, 4].map((i) => fixture.find(operationId(i)))
    const expected = [applied(), committed, rejected, undefined]
    assert.deepEqual(found(), expected)
    fixture.reload()
    assert.deepEqual(found(), expected)
  })

  it('writes one row per entry, with all its ids', () => {
    const fixture = new Fixture()
    fixture.record([operationId(1), operationId(2), operationId(3, T0 + SECOND, 'c2')])
    fixture.stage()
    assert.equal(fixture.outcomeRows, 1)
    assert.equal(fixture.markRows, 2)
  })

  it('never writes a record that is dropped before the next batch', () => {
    const fixture = new Fixture()
    fixture.record([operationId(1)])
    fixture.record([operationId(2)], applied(), 2)
    const batch = fixture.stage()
    assert.equal(fixture.outcomeRows, 1)
    // Entry 2's row and the client's mark, nothing to delete.
    assert.equal(batch.size, 2)
  })

  it('deletes a row when its last record is dropped', () => {
    const fixture = new Fixture()
    fixture.record([operationId(1), operationId(2)])
    fixture.stage()
    fixture.record([operationId(3)], applied(), 2)
    fixture.stage()
    assert.equal(fixture.outcomeRows, 2)
    assert.equal(fixture.find(operationId(1)), undefined)
    assert(fixture.find(operationId(2)))
    fixture.record([operationId(4)], applied(), 3)
    fixture.stage()
    assert.equal(fixture.outcomeRows, 2)
  })

  it('does not resurrect a dropped record when its row is loaded', () => {
    const fixture = new Fixture()
    fixture.record([operationId(1), operationId(2)])
    fixture.stage()
    fixture.record([operationId(3)], applied(), 2)
    fixture.stage()
    fixture.reload()
    assert.equal(fixture.find(operationId(1)), undefined)
    assert(fixture.find(operationId(2)))
    assert(fixture.table.isAcknowledged(operationId(1), at))
  })

  it('exempts a kept id from the mark until it expires, unless the mark has passed it', () => {
    const expiry = T0 + 5 * SECOND
    const [passed, recorded, late, plain] = [1, 2, 3, 4].map((n) => operationId(n, expiry))
    const fixture = new Fixture()
    fixture.record([passed!, recorded!, plain!], applied(), 0)
    fixture.record([operationId(5)], applied(), 2)
    for (const id of [passed!, recorded!, late!, late!]) fixture.table.keep(100, id, at)
    fixture.table.sweep(at)
    fixture.record([operationId(6)], applied(), 6)
    fixture.stage()
    const states = (time: number): string[] =>
      [passed!, recorded!, late!, plain!].map((id) => {
        if (fixture.find(id, time) !== undefined) return 'recorded'
        return fixture.table.isAcknowledged(id, timestamp(time)) ? 'acknowledged' : 'open'
      })
    for (const load of [() => undefined, () => fixture.reload()]) {
      load()
      assert.deepEqual(states(expiry), ['acknowledged', 'recorded', 'open', 'acknowledged'])
      assert.deepEqual(states(expiry + 1), Array(4).fill('acknowledged'))
    }
    fixture.record([late!])
    assert(fixture.find(late!))
    // A higher mark would free only the newest record.
    fixture.record([operationId(7)], applied(), 7)
    assert(!fixture.table.isRelievedBy(operationId(9), 7))
  })

  it('an expired record does not count, swept or not, loaded or not', () => {
    const expiry = T0 + 5 * SECOND
    const fixture = new Fixture()
    fixture.record([operationId(1, expiry)])
    fixture.stage()
    assert(fixture.find(operationId(1), expiry))
    assert.equal(fixture.find(operationId(1), expiry + 1), undefined)
    fixture.reload(expiry)
    assert(fixture.find(operationId(1), expiry))
    fixture.reload(expiry + 1)
    assert.equal(fixture.find(operationId(1), expiry + 1), undefined)
  })

  it('frees the memory and rows of records and marks when sweeping', () => {
    const fixture = new Fixture()
    for (let i = 0; i < 100; i++) fixture.record([operationId(i, T0 + SECOND, `c${i % 10}`)])
    fixture.stage()
    assert(fixture.table.bytes > 0)
    fixture.record([operationId(1, T0 + 100 * SECOND, 'late')])
    for (let second = 0; second < 40; second++) {
      fixture.table.sweep(timestamp(T0 + second * SECOND))
    }
    fixture.stage()
    assert.equal(fixture.outcomeRows, 1)
    assert.equal(fixture.markRows, 1)
    for (let second = 40; second < 240; second++) {
      fixture.table.sweep(timestamp(T0 + second * SECOND))
    }
    fixture.stage()
    assert.equal(fixture.table.bytes, 0)
    assert.equal(fixture.outcomeRows, 0)
    assert.equal(fixture.markRows, 0)
  })

  it('frees an expired mark with its last record, although shard time then stands still', () => {
    for (const last of ['forgotten', 'in a later row', 'in the other half', 'loaded']) {
      const fixture = new Fixture()
      const id = operationId(1, T0 + SECOND, 'early')
      const end = timestamp(T0 + 32 * SECOND)
      if (last === 'in a later row') fixture.record([id, operationId(1, T0 + 30 * SECOND, 'late')])
      else fixture.record([id], last === 'loaded' ? applied() : committed)
      fixture.stage()
      if (last === 'loaded') fixture.reload(end)
      else for (const time of [end - 3 * SECOND, end]) fixture.table.sweep(timestamp(time))
      if (last === 'forgotten') fixture.table.forget(id, end)
      if (last === 'in the other half')
        fixture.table.forgetForeignCommits({ start: 0, end: 0 }, end)
      fixture.stage()
      assert.deepEqual(
        [fixture.table.bytes, fixture.markRows, fixture.outcomeRows],
        [0, 0, 0],
        last,
      )
    }
  })

  it('frees a mark at the same shard time on a running and on a restarted replica', () => {
    const id = operationId(1)
    const [running, restarted] = [new Fixture(), new Fixture()]
    for (const each of [running, restarted]) {
      each.record([id], applied(), id.sequence + 1)
      each.stage()
    }
    const expiry = running.table.latestExpiry
    for (const after of [-1, 0, 1, SECOND / 2, SECOND]) {
      running.table.sweep(timestamp(expiry + after))
      restarted.reload(expiry + after)
      assert.equal(running.table.bytes, restarted.table.bytes, `${after} µs after its expiry`)
      assert.equal(running.table.bytes === 0, after > 0)
    }
  })

  it('never lowers a live mark, and resets the mark of a client that returns after it expired', () => {
    const fixture = new Fixture()
    const expiry = T0 + 5 * SECOND
    fixture.record([operationId(10, expiry)], applied(), 9)
    fixture.record([operationId(11, expiry)], applied(), 4)
    assert(fixture.table.isAcknowledged(operationId(8), at))
    const later = T0 + 60 * SECOND
    assert(!fixture.table.isAcknowledged(operationId(8), timestamp(later)))
    fixture.record([operationId(3, later + SECOND)], applied(), 2, later)
    assert(!fixture.table.isAcknowledged(operationId(3), timestamp(later)))
    assert(fixture.table.isAcknowledged(operationId(1), timestamp(later)))
  })

  it('a forgotten commit stays forgotten after a restart', () => {
    const fixture = new Fixture()
    const id = operationId(1, T0 + SECOND)
    fixture.record([id], committed)
    fixture.stage()
    fixture.reload(T0 + 2 * SECOND)
    assert(fixture.find(id, T0 + 2 * SECOND), 'kept, because no forget has been applied')
    fixture.table.forget(id, timestamp(T0))
    assert(fixture.find(id, T0), 'kept, as the client may ask')
    fixture.stage()
    fixture.reload(T0)
    assert(fixture.find(id, T0))
    assert.equal(fixture.find(id, T0 + 2 * SECOND), undefined)
    fixture.reload(T0 + 2 * SECOND)
    assert.equal(fixture.find(id, T0 + 2 * SECOND), undefined)
  })

  it('lists expired commits that still await their forget, also after a restart', () => {
    const fixture = new Fixture()
    const [early, late, single] = [1, 2, 3].map((sequence) =>
      operationId(sequence, T0 + sequence * SECOND),
    ) as [OperationId, OperationId, OperationId]
    fixture.record([early, late], committed)
    fixture.record([single])
    const named = (before: number, limit = 10) =>
      fixture.table.unforgottenBefore(timestamp(before), limit).map(({ id }) => id)
    for (let round = 0; round < 2; round++) {
      assert.deepEqual(named(T0 + SECOND), [])
      assert.deepEqual(named(T0 + 2 * SECOND), [early])
      assert.deepEqual(named(T0 + 9 * SECOND), [early, late])
      assert.deepEqual(named(T0 + 9 * SECOND, 1), [early])
      fixture.stage()
      fixture.reload()
    }
    fixture.table.forget(early, at)
    assert.deepEqual(named(T0 + 9 * SECOND), [late])
    fixture.stage()
    fixture.reload()
    assert.deepEqual(named(T0 + 9 * SECOND), [late])
  })

  it('loads the same records and marks that a running table has, at any time', async () => {
    const step = fc.record({
      sequence: fc.nat(20),
      client: fc.constantFrom('c1', 'c2'),
      lives: fc.integer({ min: 0, max: 30 }),
      lowWater: fc.nat(20),
      wait: fc.nat(10),
      kind: fc.constantFrom('applied', 'committed', 'rejected', 'forget', 'reload'),
    })
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        const running = new Fixture()
        const loading = new Fixture()
        let time = T0
        for (const { sequence, client, lives, lowWater, wait, kind } of steps) {
          time += wait * SECOND
          const id = operationId(sequence, time + lives * SECOND, client)
          for (const each of [running, loading]) {
            if (kind === 'forget') each.table.forget(id, timestamp(time))
            else if (kind === 'reload') each.stage()
            else if (each.find(id, time) === undefined) {
              const outcome = { applied: applied(), committed, rejected }[kind]
              each.record([id], outcome, lowWater, time)
            }
          }
          if (kind === 'reload') loading.reload(time)
          if (sequence % 3 === 0) running.table.sweep(timestamp(time))
          const shardTime = timestamp(time)
          assert.deepEqual(loading.table.views(shardTime), running.table.views(shardTime))
          assert.deepEqual(loading.table.marks(shardTime), running.table.marks(shardTime))
        }
      }),
      runs(500),
    )
  })
})
