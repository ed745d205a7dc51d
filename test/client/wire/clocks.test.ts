import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import {
  clockOf,
  compareClocks,
  type ClockOrder,
  type ConflictSide,
  type VectorClock,
} from '../../../src/client/index.ts'
import { runs } from '../../properties.ts'

const ACTORS = ['@store', 'ada', 'bob', '__proto__', 'constructor', '7']
const REVERSED = { before: 'after', after: 'before' } as Partial<Record<ClockOrder, ClockOrder>>

/** The counter of each of `ACTORS`; 0 = no write. */
type Vector = readonly number[]

const vectorOf = (max: number) =>
  fc.array(fc.nat(max), { minLength: ACTORS.length, maxLength: ACTORS.length })
const sum = (a: Vector, b: Vector): Vector => a.map((counter, at) => counter + b[at]!)
/** Independent vectors are nearly always concurrent, so these also include ordered ones. */
const triples = fc
  .tuple(vectorOf(4), vectorOf(1), vectorOf(1), vectorOf(1))
  .map(([a, b, c, d]) => [a, sum(a, b), sum(sum(a, b), c), sum(a, d)])
  .chain((all) => fc.array(fc.constantFrom(...all), { minLength: 3, maxLength: 3 }))
const prunings = fc.array(fc.constantFrom(0, 0, 1, 3), { minLength: 3, maxLength: 3 })

function clock(vector: Vector, dropped = 0): VectorClock {
  const entries = ACTORS.map((actor, at) => [actor, vector[at]!] as const)
  const counters = Object.fromEntries(entries.filter(([, counter]) => counter > dropped))
  return { counters, dropped: Math.max(0, ...vector.filter((counter) => counter <= dropped)) }
}

function textbookOrder(a: Vector, b: Vector): ClockOrder {
  const isBehind = a.some((counter, at) => counter < b[at]!)
  const isAhead = a.some((counter, at) => counter > b[at]!)
  if (isBehind) return isAhead ? 'concurrent' : 'before'
  return isAhead ? 'after' : 'equal'
}

describe('compareClocks', () => {
  it('agrees with the textbook order on complete clocks', async () => {
    const seen = new Set<ClockOrder>()
    const agrees = fc.property(triples, ([a, b]) => {
      seen.add(textbookOrder(a!, b!))
      assert.equal(compareClocks(clock(a!), clock(b!)), textbookOrder(a!, b!))
    })
    await fc.assert(agrees, runs(300))
    assert.equal(seen.size, 4)
  })

  it('is reflexive, antisymmetric and transitive, also on pruned clocks', async () => {
    let chains = 0
    const holds = fc.property(triples, prunings, (vectors, dropped) => {
      const clocks = vectors.map((vector, at) => clock(vector, dropped[at]))
      for (const a of clocks) {
        assert.equal(compareClocks(a, { ...a }), 'equal')
        for (const b of clocks) {
          const order = compareClocks(a, b)
          assert.equal(compareClocks(b, a), REVERSED[order] ?? order)
          if (order === 'equal') assert.deepEqual(a, b)
          for (const c of clocks) {
            if (order !== 'before' || compareClocks(b, c) !== 'before') continue
            chains++
            assert.equal(compareClocks(a, c), 'before')
          }
        }
      }
    })
    await fc.assert(holds, runs(500))
    assert.ok(chains > 0)
  })

  it('gives two different pruned clocks their true order, or unknown', async () => {
    const seen = new Set<ClockOrder>()
    const isSound = fc.property(triples, prunings, ([a, b], [first, second]) => {
      const order = compareClocks(clock(a!, first), clock(b!, second))
      seen.add(order)
      if (order !== 'unknown' && order !== 'equal') assert.equal(order, textbookOrder(a!, b!))
    })
    await fc.assert(isSound, runs(1000))
    assert.equal(seen.size, 5)
  })

  it('rejects what is not a clock', () => {
    const empty = { counters: {}, dropped: 0 }
    const others = [undefined, null, 'a', { ada: 1 }, new Uint8Array(3), { counters: {} }]
    const counters = [{ a: '1' }, { a: -1 }, { a: 1.5 }, { a: 0 }, [1], new Map(), null]
    for (const other of [...others, ...counters.map((each) => ({ counters: each, dropped: 0 }))]) {
      assert.throws(() => compareClocks(empty, other as never), { code: 'INVALID_ARGUMENT' })
      assert.throws(() => compareClocks(other as never, empty), { code: 'INVALID_ARGUMENT' })
    }
  })
})

describe('clockOf', () => {
  it('counts the entries that a truncated side may have lost as pruned', () => {
    const side = (clock: ConflictSide['clock'], truncated: boolean): ConflictSide => {
      return { timestamp: 9, value: '', author: '', truncated, clock, clockDropped: 0 }
    }
    const [oldest, newest] = [clockOf(side({ a: 1 }, true)), { b: 2, c: 3, d: 4, e: 5 }]
    assert.equal(compareClocks(oldest, clockOf(side(newest, false))), 'concurrent')
    assert.equal(compareClocks(oldest, clockOf(side(newest, true))), 'unknown')
  })

  it('rejects what is neither a context nor a side', () => {
    for (const other of [undefined, null, 'AQAG', {}, new Uint8Array(0), new Uint8Array(30)]) {
      assert.throws(() => clockOf(other as never), { code: 'INVALID_ARGUMENT' })
    }
  })
})
