import assert from 'node:assert/strict'
import { RingKvError } from '../../../../src/base/errors.ts'
import { keyOfText, keyText, timestamp } from '../../../../src/base/ids.ts'
import type { GatewayContext } from '../../../../src/server/gateway/shared/context.ts'
import { readKeys, type ReadKeysResult } from '../../../../src/server/gateway/read/read-keys.ts'
import type { RoutedRequest } from '../../../../src/server/common/routing/routed-request.ts'
import { KEYSPACE } from '../../../shard/replica.ts'
import { NumericKeyLocator } from '../numeric-key-locator.ts'
import { fakeRouter } from '../fake-router.ts'

describe('a multi-key read across shards', () => {
  let locator: NumericKeyLocator
  let asked: RoutedRequest[]
  let results: ReadKeysResult[]

  beforeEach(() => {
    locator = new NumericKeyLocator(100)
    asked = []
    results = []
  })

  function read(...names: string[]): void {
    const context = {
      shards: locator.shards,
      tokenOf: locator.tokenOf.bind(locator),
      router: fakeRouter((request: RoutedRequest) => asked.push(request)),
    } as unknown as GatewayContext
    const keys = names.map(keyOfText)
    const wanted = { kind: 'get', keyspace: KEYSPACE, keys, at: timestamp(0) } as const
    readKeys(context, wanted, 1_000, (found) => results.push(found))
  }

  /** Responds as the shard, using each key's number as its version timestamp. */
  function respond(request: RoutedRequest, readAt: number): void {
    assert(request.read?.kind === 'get')
    const rows = request.read.keys.map((key) => ({
      key,
      timestamp: timestamp(Number(keyText(key))),
      value: undefined,
      expiry: timestamp(0),
      author: '',
      context: new Uint8Array(0),
    }))
    request.done({ kind: 'rows', rows, readAt: timestamp(readAt) })
  }

  function versions(): readonly number[] {
    assert.equal(results.length, 1)
    const [found] = results
    assert(found !== undefined && 'rows' in found)
    return found.rows.map(({ timestamp: at }) => at)
  }

  it('returns the rows in the order of the requested keys', () => {
    read('101', '1', '102')
    assert.equal(asked.length, 2)
    respond(asked[1]!, 5)
    assert.equal(results.length, 0)
    respond(asked[0]!, 4)
    assert.deepEqual(versions(), [101, 1, 102])
  })

  it('regroups its keys after a split, even if the keyspace has been dropped', () => {
    read('1', '50', '101')
    locator.dropped = true
    locator.cut(25, 100)
    assert.equal(asked[0]!.options!.span!.isSingleShard(), false)
    asked[0]!.options!.span!.onSplit(false)
    assert.equal(asked.length, 4)
    for (const request of asked.slice(1)) respond(request, 5)
    assert.deepEqual(versions(), [1, 50, 101])
  })

  it('reports a dropped keyspace as an error without throwing', () => {
    locator.dropped = true
    read('1')
    const [found] = results
    assert(found !== undefined && 'error' in found)
    assert.equal(found.error.code, 'KEYSPACE_UNKNOWN')
  })

  it('fails with the first error', () => {
    read('1', '101')
    const message = 'the disk is full'
    asked[0]!.done(new RingKvError('OVERLOADED', message, { retryAfterMs: 7 }))
    respond(asked[1]!, 5)
    assert.equal(results.length, 1)
    assert('error' in results[0]! && results[0].error.code === 'OVERLOADED')
  })
})
