/** The TTL rules that a single shard enforces. */
import assert from 'node:assert/strict'
import { timestamp } from '../../src/base/ids.ts'
import {
  increment,
  kindOf,
  operationId,
  ORDERED,
  ORDERED_RULES,
  plain,
  prepare,
  put,
  readCheck,
  scanOf,
  SECOND,
  T0,
  TestShard,
  write,
} from './replica.ts'
import { AS_COUNTER } from '../versions/support.ts'

const EXPIRY = timestamp(T0 + 10 * SECOND)
const LATER = timestamp(T0 + 20 * SECOND)

describe('a value with an expiry', () => {
  let shard: TestShard
  let sequence: number

  beforeEach(() => {
    shard = new TestShard()
    sequence = 0
  })

  function run(operation: Parameters<typeof write>[1]) {
    return shard.one(write(operationId(++sequence), operation))
  }

  const expire = (): void => {
    shard.now = EXPIRY
  }

  it('is live until its expiry and a tombstone from then on, for latest and snapshot reads', () => {
    run(put('k', 'v', { expiry: EXPIRY }))
    const { timestamp: at } = shard.row('k')
    const read = (now: number) => {
      shard.now = now
      return [shard.row('k').timestamp, shard.value('k'), plain(shard.rowAt('k', now).value)]
    }
    assert.deepEqual(read(EXPIRY - 1), [at, 'v', 'v'])
    assert.deepEqual(read(EXPIRY), [at, undefined, undefined])
  })

  it('is evaluated at the snapshot timestamp, whatever the current time, also from history', () => {
    run(put('k', 'v', { expiry: EXPIRY }))
    shard.now = LATER
    assert.equal(plain(shard.rowAt('k', EXPIRY - 1).value), 'v')
    assert.equal(shard.rowAt('k', EXPIRY).value, undefined)
    run(put('k', 'next'))
    shard.replica.flush()
    const history = shard.replica.restarted()
    assert.equal(plain(shard.rowAt('k', EXPIRY - 1).value), 'v')
    assert.equal(shard.rowAt('k', EXPIRY).value, undefined)
    const found = history.at([put('k', '').key], EXPIRY)
    assert(found.kind === 'rows')
    assert.equal(found.rows[0]!.value, undefined)
  })

  it('disappears from scans at its expiry, not sooner', () => {
    run(put('k', 'v', { expiry: EXPIRY, keyspace: ORDERED }))
    const rows = (at: number) => shard.replica.scan(scanOf(), at).rows.length
    shard.now = LATER
    assert.deepEqual([rows(EXPIRY - 1), rows(EXPIRY)], [1, 0])
    assert.equal(shard.value('k', ORDERED_RULES), undefined)
  })

  it('counts as absent for `ifAbsent` once expired, and the key’s clock continues', () => {
    run(put('k', 'v', { expiry: EXPIRY }))
    const before = shard.row('k')
    const early = run(put('k', 'w', { ifAbsent: true }))
    assert.equal(kindOf(early), 'CONFLICT')
    expire()
    assert.equal(kindOf(run(put('k', 'w', { ifAbsent: true }))), 'written')
    assert(shard.row('k').timestamp > before.timestamp)
    const stale = run(put('k', 'mine', { context: before.context, policy: 'abort' }))
    assert.equal(kindOf(stale), 'CONFLICT', 'the old context is older than the new version')
  })

  it('fails a compare-and-swap once expired, although nothing was written since', () => {
    run(put('k', 'v', { expiry: EXPIRY }))
    const { context } = shard.row('k')
    expire()
    assert.equal(kindOf(run(put('k', 'w', { context, policy: 'abort' }))), 'CONFLICT')
    assert.equal(shard.value('k'), undefined)
  })

  it('keeps its expiry under operations, and takes the new expiry when overwritten', () => {
    run(put('n', { type: 'int', value: 5n }, { expiry: EXPIRY }))
    run(increment('n', 2))
    assert.deepEqual([shard.value('n'), shard.row('n').expiry], ['7', EXPIRY])
    run(put('n', { type: 'int', value: 1n }, { expiry: LATER }))
    assert.equal(shard.row('n').expiry, LATER)
    run(put('n', { type: 'int', value: 1n }))
    assert.equal(shard.row('n').expiry, 0)
  })

  it('counts as absent for an operation once expired, and the result never expires', () => {
    run(put('n', { type: 'int', value: 5n }, { expiry: EXPIRY }))
    expire()
    run(increment('n', 2))
    assert.deepEqual([shard.value('n'), shard.row('n').expiry], ['2', 0])
  })

  it('fails validation if it was read live and has expired by the write timestamp', () => {
    run(put('k', 'v', { expiry: EXPIRY }))
    const reads = [readCheck('k', shard.row('k').timestamp, shard.now)]
    const prepared = shard.one(prepare(operationId(++sequence), [], { reads }))
    assert(prepared.kind === 'participant' && prepared.response.kind === 'prepared')
    assert.equal(prepared.response.leastExpiry, EXPIRY)
    expire()
    const late = shard.one(prepare(operationId(++sequence), [], { reads }))
    assert(late.kind === 'participant' && late.response.kind === 'rejected')
    assert.equal(late.response.rejection.code, 'RETRY')
  })

  it('is merged by a prepare only for a commit before its own expiry', () => {
    run(increment('k'))
    const { context } = shard.row('k')
    run(increment('k'))
    const merging = put(
      'k',
      { type: 'int', value: 5n },
      { context, expiry: EXPIRY, mergeRules: AS_COUNTER },
    )
    const prepared = shard.one(prepare(operationId(++sequence), [merging]))
    assert(prepared.kind === 'participant' && prepared.response.kind === 'prepared')
    assert.equal(prepared.response.leastExpiry, EXPIRY)
  })

  it('stays valid if it had already expired when it was read', () => {
    run(put('k', 'v', { expiry: EXPIRY }))
    expire()
    const reads = [readCheck('k', shard.row('k').timestamp, EXPIRY)]
    const prepared = shard.one(prepare(operationId(++sequence), [], { reads }))
    assert(prepared.kind === 'participant' && prepared.response.kind === 'prepared')
    assert.equal(prepared.response.leastExpiry, 0)
  })

  it('is a tombstone immediately if it is written with an expiry in the past', () => {
    shard.now = LATER
    run(put('k', 'v', { expiry: EXPIRY }))
    assert.equal(shard.value('k'), undefined)
    assert.equal(kindOf(run(put('k', 'w', { ifAbsent: true }))), 'written')
  })
})
