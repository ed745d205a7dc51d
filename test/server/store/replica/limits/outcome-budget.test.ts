import assert from 'node:assert/strict'
import { OutcomeBudget } from '../../../../../src/server/store/replica/limits/outcome-budget.ts'

describe('the budget of outcome tables', () => {
  /** Fills one table after the other until it is refused. Each shard's share is 100 bytes. */
  function filled(...sets: number[][]): number[] {
    let nowMs = 0
    const replicas = sets.map((nodes) => ({
      machine: { outcomeBytes: 0, descriptor: { replicas: nodes.map((node) => ({ node })) } },
    }))
    const budget = new OutcomeBudget({
      bytesMax: 100 * sets.length,
      clock: { monotonicMs: () => (nowMs += 50) },
      store: () => ({ count: sets.length, replicas: () => replicas }),
    })
    return replicas.map(({ machine }) => {
      while (budget.hasReserve(machine)) machine.outcomeBytes++
      return --machine.outcomeBytes
    })
  }

  it('gives a single shard all of it', () => {
    assert.deepEqual(filled([1, 2, 3]), [100])
  })

  it('keeps an eighth for clients with few records, even if others have overrun it', () => {
    const admitted = (outcomeBytes: number, baseOutcomeBytes: number): boolean[] => {
      const machine = { outcomeBytes, baseOutcomeBytes, descriptor: { replicas: [{ node: 1 }] } }
      const store = () => ({ count: 1, replicas: () => [{ machine }] })
      const budget = new OutcomeBudget({ bytesMax: 800, clock: { monotonicMs: () => 0 }, store })
      return [budget.hasRoom(machine), budget.hasReserve(machine)]
    }
    assert.deepEqual(admitted(700, 700), [true, true])
    assert.deepEqual(admitted(701, 701), [false, true])
    assert.deepEqual(admitted(801, 201), [false, false])
    assert.deepEqual(admitted(5000, 200), [false, true])
  })

  it('lends a busy shard half of the other shares', () => {
    assert.deepEqual(filled([1, 2, 3], [3, 2, 1], [1, 2, 3]), [200, 50, 50])
  })

  it('does not lend again what a moving shard has borrowed', () => {
    const replicas = [
      [200, 4],
      [60, 3],
      [0, 3],
    ].map(([outcomeBytes, node]) => ({
      machine: { outcomeBytes, descriptor: { replicas: [{ node: 1 }, { node }] } },
    }))
    const store = () => ({ count: 3, replicas: () => replicas })
    const budget = new OutcomeBudget({ bytesMax: 300, clock: { monotonicMs: () => 0 }, store })
    assert.deepEqual(
      replicas.map(({ machine }) => budget.hasRoom(machine)),
      [false, false, true],
    )
  })

  it('lends nothing to a shard with other replicas', () => {
    assert.deepEqual(filled([1, 2, 4], [1, 2, 3], [1, 2, 3]), [100, 150, 50])
  })
})
