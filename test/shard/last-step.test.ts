/** The last step of a transaction at apply, and a single branch with its expected conditions. */
import assert from 'node:assert/strict'
import { keyOfText, timestamp } from '../../src/base/ids.ts'
import type { Compare } from '../../src/shard/messages/command.ts'
import {
  increment,
  int,
  KEYSPACE,
  kindOf,
  lastStep,
  operationId,
  PARTICIPANTS,
  prepare,
  prepareTimestampOf,
  put,
  readCheck,
  resolve,
  SECOND,
  TestShard,
  write,
} from './replica.ts'

const STOCK = { keyspace: KEYSPACE, key: keyOfText('stock') }
const IN_STOCK: Compare = { kind: 'value', ...STOCK, relation: '>=', value: int(1) }
const CONFLICT = { code: 'CONFLICT', message: 'on another shard' } as const

function stocked(count: number): TestShard {
  const shard = new TestShard()
  shard.one(write(operationId(100), put('stock', int(count))))
  return shard
}

const sale = (sequence: number, step: Parameters<typeof lastStep>[2] = {}) =>
  lastStep(operationId(sequence), [increment('stock', -1)], step)

describe('a last step', () => {
  it('commits at its own timestamp without a lock, so that many share an entry', () => {
    const shard = stocked(10)
    const stockedAt = shard.row('stock').timestamp
    const replies = shard.run(sale(1), sale(2), sale(3))
    const times = replies.map(prepareTimestampOf)
    assert.deepEqual(
      times.map((at) => shard.rowAt('stock', at).value),
      [int(9), int(8), int(7)],
    )
    for (const [i, at] of [stockedAt, ...times.slice(0, -1)].entries()) {
      const response = { isFinished: true, previousWrite: { ...STOCK, at } }
      assert.partialDeepStrictEqual(replies[i], { response })
    }
    assert.ok(shard.machine.locks.isEmpty)
  })

  it('leaves the record of a commit, which outlives its id until it is forgotten', () => {
    const shard = stocked(10)
    const at = prepareTimestampOf(shard.one(sale(1)))
    shard.pass(100 * SECOND)
    shard.restart()
    for (const command of [sale(1), resolve(operationId(1))]) {
      const response = { kind: 'committed', at, participants: PARTICIPANTS }
      assert.partialDeepStrictEqual(shard.one(command), { response })
    }
    assert.equal(shard.value('stock'), '9')
    shard.one({ kind: 'forget', ids: [operationId(1)] })
    assert.equal(kindOf(shard.one(resolve(operationId(1)))), 'gone')
  })

  it('changes nothing after a fence, a plain prepare of its id, or a lock of another', () => {
    const shard = stocked(10)
    shard.one(resolve(operationId(1)))
    const vote = shard.one(prepare(operationId(2), [increment('stock', -1)]))
    const [fenced, duplicate, blocked] = shard.run(sale(1), sale(2), sale(3))
    assert.deepEqual([kindOf(fenced), duplicate, kindOf(blocked)], ['rejected', vote, 'locked'])
    const guarded = lastStep(operationId(4), [put('other', 'x')], { compares: [IN_STOCK] })
    assert.equal(kindOf(shard.one(guarded)), 'locked')
  })

  it('aborts at or past the earliest expiry in the other votes', () => {
    const shard = stocked(10)
    const kinds = [-1, 0, 1].map((left, i) =>
      kindOf(shard.one(sale(i + 1, { leastExpiry: timestamp(shard.now + left) }))),
    )
    assert.deepEqual(kinds, ['rejected', 'rejected', 'prepared'])
    assert.equal(shard.value('stock'), '9')
    assert.equal(kindOf(shard.one(sale(1))), 'rejected', 'the abort is recorded')
  })

  it('reports the expiry of what it has built on only if it has not committed', () => {
    const shard = new TestShard()
    const expiry = timestamp(shard.now + 10 * SECOND)
    shard.one(write(operationId(100), put('stock', int(10), { expiry })))
    const [committed, aborted] = shard.run(sale(1), sale(2, { abortRecord: CONFLICT }))
    assert.partialDeepStrictEqual(committed, { response: { isFinished: true, leastExpiry: 0 } })
    assert.partialDeepStrictEqual(aborted, { response: { isFinished: true, leastExpiry: expiry } })
  })

  it('commits only while its conditions have the planned result', () => {
    const shard = stocked(2)
    const soldOut = (sequence: number) =>
      lastStep(operationId(sequence), [put('note', 'x')], {
        compares: [IN_STOCK],
        succeeded: false,
      })
    const sales = [1, 2, 3].map((sequence) => sale(sequence, { compares: [IN_STOCK] }))
    const kinds = shard.run(soldOut(4), ...sales, soldOut(5)).map(kindOf)
    assert.deepEqual(kinds, ['rejected', 'prepared', 'prepared', 'rejected', 'prepared'])
    assert.equal(shard.value('stock'), '0')
  })

  it('still validates its reads by their versions', () => {
    const shard = stocked(10)
    const reads = [readCheck('stock', shard.row('stock').timestamp, shard.now)]
    const kinds = shard.run(sale(1, { reads }), sale(2, { reads })).map(kindOf)
    assert.deepEqual(kinds, ['prepared', 'rejected'])
  })

  it('after a final rejection elsewhere, records that and writes nothing', () => {
    const shard = stocked(10)
    const reply = shard.one(sale(1, { abortRecord: CONFLICT }))
    assert.partialDeepStrictEqual(reply, { response: { kind: 'prepared', isFinished: true } })
    assert.partialDeepStrictEqual(shard.one(sale(1)), { response: { rejection: CONFLICT } })
    assert.equal(shard.value('stock'), '10')
    assert.ok(shard.machine.locks.isEmpty)
  })

  it('after a final rejection elsewhere, reports its own conflicts', () => {
    const writes = [put('stock', 'x', { ifAbsent: true })]
    const reply = stocked(10).one(lastStep(operationId(1), writes, { abortRecord: CONFLICT }))
    assert.partialDeepStrictEqual(reply, { response: { rejection: { conflicts: [STOCK] } } })
  })

  it('after a final rejection elsewhere, has no conflicts once its conditions have changed', () => {
    const writes = [put('stock', 'x', { ifAbsent: true })]
    const step = lastStep(operationId(1), writes, { abortRecord: CONFLICT, compares: [IN_STOCK] })
    const own = { rejection: { conflicts: [STOCK] } }
    assert.partialDeepStrictEqual(stocked(1).one(step), { response: own })
    const shard = stocked(0)
    assert.partialDeepStrictEqual(shard.one(step), { response: { isFinished: true } })
    assert.partialDeepStrictEqual(shard.one(step), { response: { rejection: CONFLICT } })
    assert.equal(shard.value('stock'), '0')
  })
})

describe('one branch of a transaction, on one shard', () => {
  it('runs only while its conditions have the expected result', () => {
    const shard = stocked(2)
    const branch = (sequence: number, expected: boolean) => ({
      kind: 'transact' as const,
      id: operationId(sequence),
      lowWater: 0,
      author: '',
      reads: [],
      ranges: [],
      compares: [IN_STOCK],
      then: expected ? [increment('stock', -1)] : [],
      otherwise: [],
      expected,
    })
    const replies = shard.run(...[false, true, true, true, false].map((is, i) => branch(i + 1, is)))
    const kinds = ['RETRY', 'transacted', 'transacted', 'RETRY', 'transacted']
    assert.deepEqual(replies.map(kindOf), kinds)
  })
})
