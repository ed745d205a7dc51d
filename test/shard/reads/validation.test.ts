import assert from 'node:assert/strict'
import { keyOfText, timestamp, type Key } from '../../../src/base/ids.ts'
import { tokenOf } from '../../../src/model/token.ts'
import type { RangeCheck } from '../../../src/txn/types.ts'
import {
  KEYSPACE,
  kindOf,
  operationId,
  prepare,
  put,
  remove,
  RULES,
  TestShard,
  write,
} from '../replica.ts'

const tokenOfTag = (tag: string) => tokenOf(KEYSPACE, keyOfText(tag), RULES.partition)

function collidingTags(): [string, string] {
  const seen = new Map<number, string>()
  for (let i = 0; ; i++) {
    const tag = `{${i}-${i * i}}`
    const other = seen.get(tokenOfTag(tag))
    if (other !== undefined) return [other, tag]
    seen.set(tokenOfTag(tag), tag)
  }
}

describe('validation of a range whose partition shares its token with another', () => {
  const VALID = ['unchanged', 'prepared']
  const INVALID = ['changed', 'rejected']
  let own: string
  let other: string
  let shard: TestShard
  let lastId = 0

  before(() => void ([own, other] = collidingTags()))

  beforeEach(() => {
    shard = new TestShard()
    apply(put(`${other}a`, 'v'))
  })

  function apply(operation: Parameters<typeof write>[1]): void {
    assert.equal(kindOf(shard.one(write(operationId(++lastId), operation))), 'written')
  }

  /** Writes the keys, and returns the range of a scan that has found them. */
  function scanned(...keys: string[]): RangeCheck {
    for (const key of keys) apply(put(key, 'v'))
    return {
      keyspace: KEYSPACE,
      token: tokenOfTag(own),
      start: '' as Key,
      end: '' as Key,
      rows: keys.map((key) => ({ key: keyOfText(key), timestamp: shard.row(key).timestamp })),
      readAt: timestamp(shard.now - 1),
    }
  }

  /** The results for a read-only transaction and for one that writes. */
  const validate = (range: RangeCheck): string[] => [
    shard.replica.confirm([], [range], shard.now).kind,
    kindOf(shard.one(prepare(operationId(++lastId), [put('out', 'v')], { ranges: [range] }))),
  ]

  it('ignores old and new keys of the other partition', () => {
    const range = scanned(`${own}a`)
    apply(put(`${other}b`, 'v'))
    assert.deepEqual(validate(range), VALID)
  })

  it('detects an insert, an update and a delete in its own partition', () => {
    for (const change of [put(`${own}a`, 'w'), remove(`${own}a`), put(`b${own}`, 'v')]) {
      const range = scanned(`${own}a`)
      apply(change)
      assert.deepEqual(validate(range), INVALID)
    }
  })

  it('detects an insert into a range that was empty', () => {
    apply(remove(`${other}a`))
    const range = scanned()
    apply(put(`${own}a`, 'v'))
    assert.deepEqual(validate(range), INVALID)
  })

  it('counts the other partition in entries before evaluation version 3', () => {
    shard.batchFields = { evaluationVersion: 2 }
    assert.deepEqual(validate(scanned(`${own}a`)), ['unchanged', 'rejected'])
  })
})
