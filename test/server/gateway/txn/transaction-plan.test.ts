import assert from 'node:assert/strict'
import { keyOfText, keyText, timestamp, type Timestamp } from '../../../../src/base/ids.ts'
import { qualifiedKey, tokensOf } from '../../../../src/server/gateway/shared/shard-fragments.ts'
import {
  planBranch,
  planValidation,
  planTransaction,
  type Transaction,
  type TransactionPlan,
} from '../../../../src/server/gateway/txn/transaction-plan.ts'
import type { Compare, TransactOperation } from '../../../../src/shard/messages/command.ts'
import type { ReadRow } from '../../../../src/shard/messages/request.ts'
import { KEYSPACE, put, readCheck, text } from '../../../shard/replica.ts'
import { NumericKeyLocator } from '../numeric-key-locator.ts'

const exists = (name: string): Compare => ({
  kind: 'exists',
  keyspace: KEYSPACE,
  key: keyOfText(name),
})
const get = (name: string): TransactOperation => ({
  op: 'get',
  keyspace: KEYSPACE,
  key: keyOfText(name),
})

function transaction(fragments: Partial<Transaction>): Transaction {
  return { reads: [], ranges: [], compares: [], then: [], otherwise: [], ...fragments }
}

/** Rows for these keys with the given version timestamps; 0 = the key does not exist. */
function found(versions: Readonly<Record<string, number>>) {
  const rows = new Map<string, ReadRow>()
  for (const [name, at] of Object.entries(versions)) {
    const key = keyOfText(name)
    rows.set(qualifiedKey(KEYSPACE, key), {
      key,
      timestamp: timestamp(at),
      value: at === 0 ? undefined : text('old'),
      expiry: timestamp(0),
      author: '',
      context: new Uint8Array(0),
    })
  }
  return { rows, readAt: timestamp(90), since: timestamp(80) }
}

describe('the plan of a transaction', () => {
  const locator = new NumericKeyLocator(100)

  function kindOf(asked: Partial<Transaction>, resent = false): TransactionPlan['kind'] {
    const whole = transaction(asked)
    const named = [...whole.reads, ...whole.compares, ...whole.then, ...whole.otherwise]
    return planTransaction(locator, whole, tokensOf(locator, named), resent).kind
  }

  it('is a one-phase commit if one shard owns all keys, even for a resent request', () => {
    const asked = { compares: [exists('1')], then: [put('2', 'a')], otherwise: [get('3')] }
    assert.equal(kindOf(asked), 'one-shard')
    assert.equal(kindOf(asked, true), 'one-shard')
  })

  it('resolves the earlier attempt if a resent request spans several shards', () => {
    assert.equal(kindOf({ then: [put('1', 'a'), put('101', 'b')] }, true), 'resolve')
  })

  it('starts with a read phase if it has compares or gets', () => {
    assert.equal(kindOf({ compares: [exists('1')], then: [put('101', 'a')] }), 'read-first')
    assert.equal(kindOf({ then: [get('1'), put('101', 'a')] }), 'read-first')
  })

  it('prepares immediately if the client has already done the reads', () => {
    const asked = transaction({ reads: [readCheck('1', 5, 6)], then: [put('101', 'a')] })
    const tokens = tokensOf(locator, [...asked.reads, ...asked.then])
    const plan = planTransaction(locator, asked, tokens, false)
    assert(plan.kind === 'multi-shard')
    assert.deepEqual(
      plan.fragments.map(({ reads, writes }) => [reads.length, writes.length]),
      [
        [1, 0],
        [0, 1],
      ],
    )
  })

  it('validates a read-only transaction at the greatest timestamp of its reads', () => {
    const reads = [readCheck('1', 5, 60), readCheck('101', 70, 8)]
    assert.equal(planValidation(locator, reads, []).outcome.timestamp, 70)
  })
})

describe('the plan of a branch', () => {
  const locator = new NumericKeyLocator(100)
  const compares = [exists('1')]

  it('is a one-phase commit with validated compares if one shard owns the branch and the compared keys', () => {
    const asked = transaction({ compares, then: [put('2', 'a')], otherwise: [put('101', 'b')] })
    const plan = planBranch(locator, asked, found({ 1: 7 }))
    assert(plan.kind === 'one-shard')
    const { reads, then, otherwise } = plan.transaction
    const checked = reads.map(({ key, timestamp: at, readAt }) => [keyText(key), at, readAt])
    assert.deepEqual(checked, [['1', 7 as Timestamp, 80 as Timestamp]])
    assert.deepEqual([then.length, otherwise.length], [1, 0])
  })

  it('uses the shard of the first compared key as its anchor participant', () => {
    const asked = transaction({ compares, then: [put('101', 'a')] })
    const plan = planBranch(locator, asked, found({ 1: 7 }))
    assert(plan.kind === 'multi-shard')
    assert.equal(plan.anchor, 0)
    assert.equal(plan.fragments[0]!.participant.shard, 1)
  })

  it('prepares a read-only branch if the other branch writes', () => {
    const then = [get('1'), get('101')]
    const rows = found({ 1: 7, 101: 8 })
    const reading = transaction({ compares, then })
    assert.equal(planBranch(locator, reading, rows).kind, 'confirm')
    const writing = transaction({ compares, then, otherwise: [put('101', 'a')] })
    assert.equal(planBranch(locator, writing, rows).kind, 'multi-shard')
  })

  it('has a different digest whenever the reads differ', () => {
    const asked = transaction({ compares, then: [put('101', 'a')], otherwise: [put('102', 'b')] })
    const digestOf = (versions: Record<string, number>): number => {
      const plan = planBranch(locator, asked, found(versions))
      assert(plan.kind === 'multi-shard')
      return plan.digest
    }
    const digests = [digestOf({ 1: 7 }), digestOf({ 1: 8 }), digestOf({ 1: 0 })]
    assert.equal(new Set(digests).size, 3)
    assert.equal(digestOf({ 1: 7 }), digests[0])
  })
})
