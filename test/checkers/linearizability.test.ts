import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { isLinearizable } from './brute-force.ts'
import {
  checkLinearizable,
  HistoryError,
  registerModel,
  textModel,
  type LinearizabilityOptions,
  type Operation,
  type RegisterResponse,
  type RegisterCall,
  type RegisterValue,
  type TextResponse,
  type TextCall,
} from './index.ts'
import { arbitraryOperations, holds, operation, indeterminate } from './samples.ts'

type RegisterOperation = Operation<RegisterCall, RegisterResponse>
type During = readonly [number, number]

const write = (id: number, during: During, value: RegisterValue): RegisterOperation =>
  operation(id, during, { f: 'write', value }, { f: 'write' })
const read = (id: number, during: During, value: RegisterValue): RegisterOperation =>
  operation(id, during, { f: 'read' }, { f: 'read', value })
const cas = (
  id: number,
  during: During,
  from: RegisterValue,
  to: RegisterValue,
  swapped: boolean,
): RegisterOperation => operation(id, during, { f: 'cas', from, to }, { f: 'cas', swapped })

function verdict(operations: readonly RegisterOperation[], options?: LinearizabilityOptions) {
  return checkLinearizable(registerModel, operations, options).verdict
}

describe('linearizability', () => {
  it('holds for an empty history, and for a read before any write', () => {
    assert.equal(verdict([]), 'valid')
    assert.equal(verdict([read(1, [0, 1], null)]), 'valid')
  })

  it('allows a read to see or miss a concurrent write', () => {
    for (const value of [null, 7]) {
      assert.equal(verdict([write(1, [0, 10], 7), read(2, [5, 6], value)]), 'valid')
    }
  })

  it('is violated by a read that misses a completed write', () => {
    assert.equal(verdict([write(1, [0, 1], 7), read(2, [2, 3], null)]), 'invalid')
  })

  it('counts an end and a start at the same time as overlapping', () => {
    assert.equal(verdict([write(1, [0, 2], 7), read(2, [2, 3], null)]), 'valid')
  })

  it('is violated by a read that misses a write that an earlier read saw', () => {
    const operations = [write(1, [0, 10], 7), read(2, [1, 2], 7), read(3, [3, 4], null)]
    assert.equal(verdict(operations), 'invalid')
  })

  it('is violated by a read of a value that was never written', () => {
    assert.equal(verdict([write(1, [0, 1], 7), read(2, [0, 3], 8)]), 'invalid')
  })

  it('is violated by two compare-and-swaps that both succeed', () => {
    const operations = [cas(1, [0, 9], null, 1, true), cas(2, [0, 9], null, 2, true)]
    assert.equal(verdict(operations), 'invalid')
  })

  it('is violated by a compare-and-swap that fails without a competing write', () => {
    assert.equal(verdict([write(1, [0, 1], 7), cas(2, [2, 3], 7, 8, false)]), 'invalid')
  })

  it('allows a write with an unknown outcome to take effect much later, once, or never', () => {
    const lost = indeterminate<RegisterCall>(1, 0, { f: 'write', value: 7 })
    assert.equal(verdict([lost, read(2, [5, 6], null), read(3, [50, 51], 7)]), 'valid')
    assert.equal(verdict([lost, read(2, [5, 6], null), read(3, [50, 51], null)]), 'valid')
    const twice = [read(2, [5, 6], 7), write(3, [7, 8], 1), read(4, [9, 10], 7)]
    assert.equal(verdict([lost, ...twice]), 'invalid')
  })

  it('does not allow an operation with an unknown outcome to take effect before it starts', () => {
    const lost = indeterminate<RegisterCall>(1, 5, { f: 'write', value: 7 })
    assert.equal(verdict([lost, read(2, [0, 4], 7)]), 'invalid')
  })

  it('ignores operations that definitely failed', () => {
    const failed: RegisterOperation = { ...write(1, [0, 1], 7), outcome: { type: 'fail' } }
    assert.equal(verdict([failed, read(2, [2, 3], null)]), 'valid')
    assert.equal(verdict([failed, read(2, [2, 3], 7)]), 'invalid')
  })

  it('checks each key separately, and names the invalid one', () => {
    const good = { ...write(1, [0, 1], 7), key: 'good' }
    const result = checkLinearizable(registerModel, [good, { ...read(2, [2, 3], 7), key: 'bad' }])
    assert(result.verdict === 'invalid')
    assert.equal(result.key, 'bad')
  })

  it('reports the longest order and the operations that cannot follow it', () => {
    const operations = [write(1, [0, 1], 5), write(2, [2, 3], 6), read(3, [4, 5], 5)]
    const result = checkLinearizable(registerModel, operations)
    assert(result.verdict === 'invalid')
    assert.deepEqual(
      result.order.map(({ id }) => id),
      [1, 2],
    )
    assert.equal(result.refuted?.id, 3)
    assert.deepEqual(
      result.unplaced.map(({ id }) => id),
      [3],
    )
    assert.match(result.explanation, /key holds 6.*no place for\n {2}#3 by process 3: read 5/s)
  })

  /** Concurrent appends and a final read that no order explains, which forces a full search. */
  function hardText(appendCount: number): readonly Operation<TextCall, TextResponse>[] {
    const appends = Array.from({ length: appendCount }, (_, id) =>
      operation<TextCall, TextResponse>(
        id,
        [0, 100],
        { f: 'append', value: String(id) },
        { f: 'append' },
        'hard',
      ),
    )
    return [...appends, operation(90, [101, 102], { f: 'get' }, { f: 'get', value: '?' }, 'hard')]
  }

  it('returns unknown, never a wrong verdict, when the step or memory budget runs out', () => {
    const check = (count: number, options?: LinearizabilityOptions) =>
      checkLinearizable(textModel, hardText(count), options)
    assert.equal(check(5).verdict, 'invalid')
    assert.equal(check(12, { stepsMax: 1_000 }).verdict, 'unknown')
    const result = check(12, { configurationsMax: 1_000 })
    assert(result.verdict === 'unknown')
    assert.deepEqual(result.keys, ['hard'])
    assert.match(result.explanation, /given up for 1 of 1 keys \(hard\)/)
  })

  it('finds an invalid key even if another key is intractable', () => {
    const bad = operation<TextCall, TextResponse>(
      91,
      [0, 1],
      { f: 'get' },
      { f: 'get', value: '?' },
    )
    const options = { configurationsMax: 10_000 }
    assert.equal(checkLinearizable(textModel, [...hardText(12), bad], options).verdict, 'invalid')
  })

  it('does not enumerate the orders of unobserved writes', () => {
    const writes = Array.from({ length: 15 }, (_, id) => write(id, [0, 100], id))
    const lost = Array.from({ length: 15 }, (_, id) =>
      indeterminate<RegisterCall>(id + 40, 0, { f: 'write', value: id + 40 }),
    )
    const hard = [...writes, ...lost]
    assert.equal(verdict([...hard, read(90, [101, 102], 90)], { stepsMax: 200_000 }), 'invalid')
    assert.equal(verdict([...hard, read(90, [101, 102], 41)], { stepsMax: 200_000 }), 'valid')
  })

  it('allows a covered write to be observed', () => {
    const operations = [write(1, [0, 0], 1), read(2, [1, 1], 1), write(3, [0, 2], 3)]
    // The second write is either overwritten by the first or follows the read.
    assert.equal(verdict([...operations, read(4, [3, 3], 1)]), 'valid')
    assert.equal(verdict([...operations, read(4, [3, 3], 3)]), 'valid')
    assert.equal(verdict([...operations, read(4, [3, 3], 1), read(5, [4, 4], 3)]), 'invalid')
  })

  it('checks a long single-key history with little concurrency', () => {
    const operations = Array.from({ length: 20_000 }, (_, id) =>
      id % 2 === 0 ? write(id, [id, id + 3], id) : read(id, [id + 0.5, id + 4.5], id - 1),
    )
    assert.equal(verdict(operations), 'valid')
  })

  it('rejects an operation that ends before it starts', () => {
    assert.throws(() => verdict([read(1, [5, 4], null)]), HistoryError)
  })
})

const REGISTER_CALLS: fc.Arbitrary<RegisterCall> = fc.oneof(
  fc.constant({ f: 'read' as const }),
  fc.record({ f: fc.constant('write' as const), value: fc.nat(2) }),
  fc.record({ f: fc.constant('cas' as const), from: fc.nat(2), to: fc.nat(2) }),
)

function registerResponse(state: RegisterValue, call: RegisterCall): RegisterResponse {
  switch (call.f) {
    case 'read':
      return { f: 'read', value: state }
    case 'write':
      return { f: 'write' }
    case 'cas':
      return { f: 'cas', swapped: state === call.from }
  }
}

const TEXT_CALLS: fc.Arbitrary<TextCall> = fc.oneof(
  fc.constant({ f: 'get' as const }),
  fc.record({
    f: fc.constantFrom('put' as const, 'append' as const),
    value: fc.constantFrom('a', 'b', 'c'),
  }),
)

function textResponse(state: string, call: TextCall): TextResponse {
  return call.f === 'get' ? { f: 'get', value: state } : { f: call.f }
}

describe('linearizability of random histories', () => {
  it('holds for every correct concurrent register history', async () => {
    const histories = arbitraryOperations(registerModel, registerResponse, REGISTER_CALLS, 60)
    await holds(fc.property(histories, (operations) => verdict(operations) === 'valid'))
  })

  it('holds for every correct concurrent text history', async () => {
    const histories = arbitraryOperations(textModel, textResponse, TEXT_CALLS, 60)
    await holds(
      fc.property(histories, (operations) => {
        assert.equal(checkLinearizable(textModel, operations).verdict, 'valid')
      }),
    )
  })

  it('agrees with exhaustive search on register histories with a falsified response', async () => {
    const histories = arbitraryOperations(registerModel, registerResponse, REGISTER_CALLS, 7)
    const counts = { valid: 0, invalid: 0, unknown: 0 }
    await holds(
      fc.property(histories, fc.nat(6), fc.nat(3), (operations, liar, value) => {
        const reported = operations.map((one, index) => (index === liar ? lying(one, value) : one))
        const found = verdict(reported)
        counts[found]++
        assert.equal(found, isLinearizable(registerModel, reported) ? 'valid' : 'invalid')
      }),
      4_000,
    )
    // Otherwise the property would be vacuous.
    assert(counts.valid > 500 && counts.invalid > 500, JSON.stringify(counts))
  })

  it('agrees with exhaustive search on text histories with a falsified response', async () => {
    const histories = arbitraryOperations(textModel, textResponse, TEXT_CALLS, 7)
    await holds(
      fc.property(histories, fc.nat(6), (operations, liar) => {
        const reported = operations.map((one, index): typeof one =>
          index === liar && one.outcome.type === 'ok' && one.call.f === 'get'
            ? { ...one, outcome: { type: 'ok', response: { f: 'get', value: 'ab' } } }
            : one,
        )
        const { verdict: found } = checkLinearizable(textModel, reported)
        assert.equal(found, isLinearizable(textModel, reported) ? 'valid' : 'invalid')
      }),
      2_000,
    )
  })
})

function lying(truth: RegisterOperation, value: number): RegisterOperation {
  if (truth.outcome.type !== 'ok') return { ...truth, outcome: { type: 'fail' } }
  const { response } = truth.outcome
  switch (response.f) {
    case 'read':
      return { ...truth, outcome: { type: 'ok', response: { f: 'read', value } } }
    case 'cas':
      return {
        ...truth,
        outcome: { type: 'ok', response: { f: 'cas', swapped: !response.swapped } },
      }
    case 'write':
      return { ...truth, call: { f: 'write', value } }
  }
}
