/**
 * The buffer of one watcher is bounded, and omits changes that the catch-up search will still find.
 */
import assert from 'node:assert/strict'
import { keyOfText, timestamp, TOKEN_END } from '../../../../../src/base/ids.ts'
import { ShardWatcher } from '../../../../../src/server/store/replica/watch/shard-watcher.ts'
import { Pool } from '../../../../../src/server/flow/memory/pool.ts'
import { type HeadPosition } from '../../../../../src/shard/rows/keys.ts'
import type { Version } from '../../../../../src/versions/version.ts'
import { KEYSPACE, text } from '../../../../shard/replica.ts'

const WATCHER_BYTES = 2_000
const FROM = timestamp(100)

describe('a watcher of a shard', () => {
  let budget: Pool

  beforeEach(() => {
    budget = new Pool(3_500)
  })

  function watcher(live: boolean): ShardWatcher {
    const range = { start: 0, end: TOKEN_END }
    const filter = { keyspace: KEYSPACE, range, start: keyOfText('a'), end: keyOfText('x') }
    return new ShardWatcher('w', filter, FROM, live, WATCHER_BYTES, budget)
  }

  function change(to: ShardWatcher, key: string, at: number, bytes = 1): boolean {
    const entry = { keyspace: KEYSPACE, token: 7, key: keyOfText(key) } as HeadPosition
    const version = { timestamp: timestamp(at), value: text('v'.repeat(bytes)) } as Version
    return to.changed(entry, version)
  }

  const keysOf = (from: ShardWatcher): string[] =>
    from.take(Infinity, true).map(({ key }) => key.toString())

  it('buffers every change to its keys in order while it is live', () => {
    const live = watcher(true)
    for (const key of ['c', 'b', 'z', 'c']) change(live, key, 200)
    assert.deepEqual(keysOf(live), ['c', 'b', 'c'])
    assert.equal(budget.usedBytes, 0)
  })

  it('does not retain the network frame that carried a small value', () => {
    const live = watcher(true)
    const value = {
      type: 'bytes',
      value: new Uint8Array(100_000).subarray(0, 10),
    } as Version['value']
    const place = { keyspace: KEYSPACE, token: 7, key: keyOfText('b') } as HeadPosition
    live.changed(place, { timestamp: timestamp(200), value } as Version)
    const kept = live.take(Infinity, true)[0]!.version.value
    assert.ok(kept?.type === 'bytes')
    assert.equal(kept.value.buffer.byteLength, 10)
  })

  it('buffers only changes to keys that the search has passed while it catches up', () => {
    const late = watcher(false)
    assert.equal(change(late, 'b', 200), false)
    late.endPage({ changes: [], next: { token: 7, key: keyOfText('m'), since: undefined } })
    for (const key of ['b', 'm', 'n']) change(late, key, 201)
    assert.deepEqual(keysOf(late), ['b'])
  })

  it('buffers everything while a page is read, until the end of the page is known', () => {
    const late = watcher(false)
    late.reading = true
    for (const key of ['b', 'n']) change(late, key, 200)
    late.endPage({ changes: [], next: { token: 7, key: keyOfText('m'), since: undefined } })
    assert.deepEqual(keysOf(late), ['b'])
    for (const key of ['b', 'n']) change(late, key, 201)
    late.endPage({ changes: [], next: undefined })
    assert.ok(late.live)
    assert.deepEqual(keysOf(late), ['b', 'n'])
    assert.equal(budget.usedBytes, 0)
  })

  it('drops its buffer on overflow and searches from its resolved timestamp', () => {
    const live = watcher(true)
    change(live, 'b', 200, 1_000)
    change(live, 'c', 201, 1_000)
    assert.equal(live.live, false)
    assert.equal(live.hasChanges, false)
    assert.equal(live.resolved, FROM)
    assert.equal(budget.usedBytes, 0)
  })

  it('buffers nothing behind a dropped change, and resolves what its search has found', () => {
    const late = watcher(false)
    const found = [150, 200].map((at) => ({
      token: 7,
      key: keyOfText('b'),
      version: { timestamp: timestamp(at) } as Version,
    }))
    late.reading = true
    late.startPage(timestamp(199))
    change(late, 'b', 201, 3_000)
    change(late, 'b', 202)
    const next = { token: 7, key: keyOfText('m'), since: undefined }
    assert.deepEqual(late.endPage({ changes: found, next }), [found[0]])
    late.startPage(timestamp(202))
    change(late, 'b', 203)
    late.endPage({ changes: [], next: undefined })
    assert.deepEqual([keysOf(late), late.live, late.resolved], [[], false, 199])
    late.startPage(timestamp(203))
    change(late, 'b', 204)
    late.endPage({ changes: [], next: undefined })
    assert.deepEqual([keysOf(late), late.live], [['b'], true])
  })

  it('also drops its buffer when the node’s budget for all watchers is exhausted', () => {
    const watchers = [watcher(true), watcher(true), watcher(true)]
    for (const one of watchers) change(one, 'b', 200, 1_500)
    assert.deepEqual(
      watchers.map(({ live }) => live),
      [true, true, false],
    )
    watchers[0]!.clear()
    watchers[1]!.clear()
    assert.equal(budget.usedBytes, 0)
  })

  it('keeps its resolved timestamp below every unsent change', () => {
    const live = watcher(true)
    change(live, 'b', 300)
    change(live, 'c', 250)
    assert.equal(live.resolvable(timestamp(400)), 249)
    live.take(1, true)
    assert.equal(live.resolvable(timestamp(400)), 249)
    live.take(1, true)
    assert.equal(live.resolvable(timestamp(400)), 400)
  })
})
