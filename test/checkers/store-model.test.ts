import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { isLinearizable } from './brute-force.ts'
import {
  checkLinearizable,
  storeModel,
  type Operation,
  type StoreResponse,
  type StoreCall,
  type StoreState,
} from './index.ts'
import { arbitraryOperations, holds, operation, indeterminate } from './samples.ts'

type StoreOperation = Operation<StoreCall, StoreResponse>

/** A sequential history. */
function sequential(...steps: readonly (readonly [StoreCall, StoreResponse])[]): StoreOperation[] {
  return steps.map(([call, responseTo], id) =>
    operation(id, [id * 10, id * 10 + 1], call, responseTo),
  )
}

function verdict(operations: readonly StoreOperation[]): string {
  return checkLinearizable(storeModel, operations).verdict
}

const put = (value: number | string | readonly number[]): StoreCall => ({ f: 'put', value })
const found = (value: StoreState['value'], version?: number): StoreResponse => ({
  type: 'read',
  value,
  version,
})
const written = (version?: number, value?: StoreState['value']): StoreResponse => ({
  type: 'written',
  version,
  value,
})
const get: StoreCall = { f: 'get' }

describe('the model of a stored key', () => {
  it('holds what was written last, until it is deleted', () => {
    assert.equal(verdict(sequential([get, found(undefined)], [put(5), written()], [get, found(5n)])), 'valid') // prettier-ignore
    const deleted = sequential([put(5), written()], [{ f: 'delete' }, written()])
    assert.equal(verdict([...deleted, ...shifted(sequential([get, found(undefined)]))]), 'valid')
    assert.equal(verdict([...deleted, ...shifted(sequential([get, found(5)]))]), 'invalid')
  })

  it('requires increasing versions, which reads report', () => {
    assert.equal(verdict(sequential([put(1), written(7)], [get, found(1, 7)])), 'valid')
    assert.equal(verdict(sequential([put(1), written(7)], [get, found(1, 8)])), 'invalid')
    assert.equal(verdict(sequential([put(1), written(7)], [put(1), written(7)])), 'invalid')
    assert.equal(verdict(sequential([put(1), written(7)], [put(1), written(6)])), 'invalid')
  })

  it('learns the version of a write of unknown outcome from the first read', () => {
    const lost = indeterminate<StoreCall>(90, 0, put(1))
    const reads = (...versions: readonly number[]): StoreOperation[] =>
      shifted(sequential(...versions.map((version) => [get, found(1, version)] as const)))
    assert.equal(verdict([lost, ...reads(7, 7)]), 'valid')
    assert.equal(verdict([lost, ...reads(7, 8)]), 'invalid')
  })

  it('applies an increment exactly once, starting from an absent key', () => {
    const increment: StoreCall = { f: 'increment', by: 2 }
    const sums = (...values: readonly number[]): StoreOperation[] =>
      sequential(...values.map((value) => [increment, written(undefined, value)] as const))
    assert.equal(verdict(sums(2, 4)), 'valid')
    assert.equal(verdict(sums(2, 6)), 'invalid')
    assert.equal(verdict(sums(2, 2)), 'invalid')
    assert.equal(verdict(sequential([increment, written()], [get, found(2n)])), 'valid')
  })

  it('appends to lists, and rejects operations of the wrong type', () => {
    const append: StoreCall = { f: 'append', elements: ['a'] }
    assert.equal(verdict(sequential([append, written()], [append, written(undefined, ['a', 'a'])])), 'valid') // prettier-ignore
    assert.equal(verdict(sequential([put(5), written()], [append, { type: 'refused' }])), 'valid')
    assert.equal(verdict(sequential([put(5), written()], [append, written()])), 'invalid')
    assert.equal(verdict(sequential([append, { type: 'refused' }])), 'invalid')
    const tooMuch: StoreCall = { f: 'increment', by: 2n ** 63n - 1n }
    assert.equal(verdict(sequential([tooMuch, written()], [tooMuch, { type: 'refused' }])), 'valid')
  })

  it('applies a conditional write only if the condition holds', () => {
    const create: StoreCall = { f: 'put', value: 1, condition: 'absent' }
    assert.equal(verdict(sequential([create, written()], [create, { type: 'conflict' }])), 'valid')
    assert.equal(verdict(sequential([create, written()], [create, written()])), 'invalid')
    assert.equal(verdict(sequential([create, { type: 'conflict' }])), 'invalid')
    const replace = (condition: number): StoreCall => ({ f: 'put', value: 2, condition })
    assert.equal(verdict(sequential([put(1), written(7)], [replace(7), written(8)])), 'valid')
    assert.equal(verdict(sequential([put(1), written(7)], [replace(6), written(8)])), 'invalid')
    const conflict: StoreResponse = { type: 'conflict', version: 7 }
    assert.equal(verdict(sequential([put(1), written(7)], [replace(6), conflict])), 'valid')
    assert.equal(verdict(sequential([put(1), written(7)], [replace(7), conflict])), 'invalid')
  })

  it('distinguishes 1 from "1" and a list from its element', () => {
    assert.equal(verdict(sequential([put(1), written()], [get, found('1')])), 'invalid')
    assert.equal(verdict(sequential([put([1]), written()], [get, found(1)])), 'invalid')
  })
})

describe('the model of a stored key, with random histories', () => {
  const calls: fc.Arbitrary<StoreCall> = fc.oneof(
    fc.constant(get),
    fc.constant<StoreCall>({ f: 'delete' }),
    fc.record({ f: fc.constant('put' as const), value: fc.nat(2) }),
    fc.record({
      f: fc.constant('put' as const),
      value: fc.nat(2),
      condition: fc.constantFrom('absent' as const, 1, 2, 3),
    }),
    fc.record({ f: fc.constant('increment' as const), by: fc.integer({ min: 1, max: 2 }) }),
    fc.record({ f: fc.constant('append' as const), elements: fc.constantFrom(['a'], ['b', 'c']) }),
  )

  /** The response of a correct store, in which each write increments the version. */
  function responseTo(state: StoreState, call: StoreCall): StoreResponse {
    const { version } = state
    if (call.f === 'get') return { type: 'read', value: state.value, version }
    const tries: readonly StoreResponse[] = [
      { type: 'written', version: (version ?? state.lowerBound) + 1 },
      { type: 'conflict', version },
      { type: 'refused' },
    ]
    return tries.find((each) => storeModel.step(state, call, { type: 'ok', response: each }))!
  }

  it('accepts every correct history', async () => {
    await holds(
      fc.property(arbitraryOperations(storeModel, responseTo, calls, 40), (operations) => {
        assert.equal(verdict(operations), 'valid')
      }),
    )
  })

  it('agrees with exhaustive search on histories with a falsified response', async () => {
    const counts = { valid: 0, invalid: 0 }
    await holds(
      fc.property(
        arbitraryOperations(storeModel, responseTo, calls, 6),
        fc.nat(5),
        fc.nat(5),
        (operations, liar, version) => {
          const reported = operations.map((one, index): StoreOperation => {
            if (index !== liar || one.outcome.type !== 'ok') return one
            const { response: truth } = one.outcome
            const lie =
              truth.type === 'refused' ? { type: 'conflict' as const } : { ...truth, version }
            return { ...one, outcome: { type: 'ok', response: lie } }
          })
          const isValid = isLinearizable(storeModel, reported)
          counts[isValid ? 'valid' : 'invalid']++
          assert.equal(verdict(reported), isValid ? 'valid' : 'invalid')
        },
      ),
      2_000,
    )
    assert(counts.valid > 200 && counts.invalid > 200, JSON.stringify(counts))
  })
})

/** The same operations at later times and with other ids. */
function shifted(operations: readonly StoreOperation[]): StoreOperation[] {
  return operations.map((one) => ({
    ...one,
    id: one.id + 100,
    start: one.start + 1_000,
    end: one.end + 1_000,
  }))
}
