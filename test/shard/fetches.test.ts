/** Fetches must not livelock when rows are flushed and evicted while others are being read. */
import assert from 'node:assert/strict'
import { keyOfText, timestamp } from '../../src/base/ids.ts'
import { decodeBatch } from '../../src/shard/entries/command-codec.ts'
import type { RowFetch } from '../../src/shard/reads/row-fetch.ts'
import { KEYSPACE, operationId, plain, put, TestShard, write } from './replica.ts'

const RULES = {
  id: KEYSPACE,
  partition: { kind: 'key' },
  policy: 'auto',
  retentionMicros: 3_600_000_000,
  full: undefined,
} as const

describe('fetches', () => {
  /**
   * The first version of `a` is in the engine's history. That of `b` moves there when the shard is
   * flushed.
   */
  function shardWithHistory(): { shard: TestShard; at: number; contexts: Uint8Array[] } {
    const shard = new TestShard()
    shard.run(write(operationId(1), put('a', 'a1')), write(operationId(2), put('b', 'b1')))
    const at = shard.now
    const contexts = ['a', 'b'].map((name) => shard.row(name).context)
    shard.pass(1000)
    shard.run(write(operationId(3), put('a', 'a2')))
    shard.replica.flush()
    shard.run(write(operationId(4), put('b', 'b2')))
    return { shard, at, contexts }
  }

  it('request all rows of a read together, so that the read terminates', () => {
    const { shard, at } = shardWithHistory()
    const { machine, replica } = shard
    const keys = [keyOfText('a'), keyOfText('b')]
    const read = { kind: 'get', keyspace: KEYSPACE, keys, at: timestamp(at) } as const
    const first = machine.getAt(read, RULES)
    assert(first.kind === 'needs')
    assert.equal(first.fetch.versions.length, 1, 'one of them is still in memory')
    replica.flush()
    replica.fill(first.fetch)
    const second = machine.getAt(read, RULES, first.fetch)
    assert(second.kind === 'needs')
    replica.fill(second.fetch)
    const third = machine.getAt(read, RULES, second.fetch)
    assert(third.kind === 'rows')
    assert.deepEqual(
      third.rows.map(({ value }) => plain(value)),
      ['a1', 'b1'],
    )
  })

  /** Counts the fetch rounds, evicting everything evictable after each one. */
  function roundsUntil(
    shard: TestShard,
    ask: (fetched: RowFetch | undefined) => { readonly kind: string; readonly fetch?: RowFetch },
  ): string {
    const { replica } = shard
    let result = ask(undefined)
    for (let round = 0; result.fetch !== undefined && round < 5; round++) {
      const { fetch } = result
      replica.budget.enforce()
      replica.fill(fetch)
      result = ask(fetch)
    }
    return result.kind
  }

  /** Only `b` is cached, and the cache is too small for both `a` and `b`. */
  function shardWithSmallCache(): TestShard {
    const shard = new TestShard({ cacheBytes: 0 })
    shard.run(write(operationId(1), put('a', 'a1')), write(operationId(2), put('b', 'b1')))
    shard.replica.flush()
    shard.replica.budget.enforce()
    shard.replica.newest([keyOfText('b')], shard.now)
    return shard
  }

  it('request all heads of a read together, however small the cache is', () => {
    const keys = [keyOfText('a'), keyOfText('b')]
    const shard = shardWithSmallCache()
    const read = { kind: 'get', keyspace: KEYSPACE, keys, at: timestamp(0) } as const
    const ask = (fetched?: RowFetch) =>
      shard.machine.getNewest(read, RULES, timestamp(shard.now), fetched)
    assert.equal(roundsUntil(shard, ask), 'rows')
  })

  it('request the heads and versions of a snapshot read together, however small the cache is', () => {
    const keys = [keyOfText('a'), keyOfText('b')]
    const shard = shardWithSmallCache()
    const read = { kind: 'get', keyspace: KEYSPACE, keys, at: timestamp(shard.now) } as const
    shard.pass(1000)
    shard.run(write(operationId(3), put('a', 'a2')), write(operationId(4), put('b', 'b2')))
    shard.replica.flush()
    const ask = (fetched?: RowFetch) => shard.machine.getAt(read, RULES, fetched)
    assert.equal(roundsUntil(shard, ask), 'rows')
  })

  it('request all heads of a confirmation together, however small the cache is', () => {
    const shard = shardWithSmallCache()
    const reads = ['a', 'b'].map((name) => ({
      keyspace: KEYSPACE,
      key: keyOfText(name),
      timestamp: shard.row(name).timestamp,
      readAt: timestamp(shard.now),
    }))
    shard.replica.budget.enforce()
    shard.replica.newest([keyOfText('b')], shard.now)
    const ask = (fetched?: RowFetch) =>
      shard.machine.confirm(reads, [], new Map([[KEYSPACE, RULES]]), timestamp(shard.now), fetched)
    assert.equal(roundsUntil(shard, ask), 'unchanged')
  })

  it('request all merge bases of an entry together, so that apply cannot stall', () => {
    const { shard, contexts } = shardWithHistory()
    const { machine, replica } = shard
    const [contextA, contextB] = contexts
    const entry = shard.entry(
      write(operationId(5), put('a', 'a3', { context: contextA!, policy: 'abort' })),
      write(operationId(6), put('b', 'b3', { context: contextB!, policy: 'abort' })),
    )
    const index = machine.appliedIndex + 1
    const first = machine.apply(index, 1, decodeBatch(entry))
    assert(first.kind === 'needs')
    assert.equal(first.fetch.versions.length, 1, 'one of them is still in memory')
    replica.flush()
    replica.fill(first.fetch)
    const second = machine.apply(index, 1, decodeBatch(entry))
    assert(second.kind === 'needs')
    replica.fill(second.fetch)
    const third = machine.apply(index, 1, decodeBatch(entry))
    assert(third.kind === 'applied')
    assert.equal(machine.appliedIndex, index)
  })
})
