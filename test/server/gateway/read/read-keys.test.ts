import assert from 'node:assert/strict'
import { RingKvError } from '../../../../src/base/errors.ts'
import { keyOfText, keyText, timestamp } from '../../../../src/base/ids.ts'
import type { GatewayContext } from '../../../../src/server/gateway/shared/context.ts'
import { readKeys, type KeyRows } from '../../../../src/server/gateway/read/read-keys.ts'
import type { RoutedRequest } from '../../../../src/server/common/routing/routed-request.ts'
import { KEYSPACE } from '../../../shard/replica.ts'
import { NumericKeyLocator } from '../numeric-key-locator.ts'
import { fakeRouter } from '../fake-router.ts'
import { ShardCaller } from '../../../../src/server/gateway/shared/shard-caller.ts'
import { promisesSettle } from '../../promises.ts'

describe('a multi-key read across shards', () => {
  let locator: NumericKeyLocator
  let asked: RoutedRequest[]

  beforeEach(() => {
    locator = new NumericKeyLocator(100)
    asked = []
  })

  function read(...names: string[]): Promise<KeyRows> {
    const context = {
      shards: locator.shards,
      tokenOf: locator.tokenOf.bind(locator),
      router: fakeRouter((request: RoutedRequest) => asked.push(request)),
    } as unknown as GatewayContext
    const keys = names.map(keyOfText)
    const wanted = { kind: 'get', keyspace: KEYSPACE, keys, at: timestamp(0) } as const
    return readKeys(new ShardCaller(context, 1_000), wanted)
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

  const versionsOf = ({ rows }: KeyRows): number[] => rows.map(({ timestamp: at }) => at)

  it('returns the rows in the order of the requested keys', async () => {
    const found = read('101', '1', '102')
    assert.equal(asked.length, 2)
    respond(asked[1]!, 5)
    await promisesSettle()
    respond(asked[0]!, 4)
    assert.deepEqual(versionsOf(await found), [101, 1, 102])
  })

  it('regroups its keys after a split, even if the keyspace has been dropped', async () => {
    const found = read('1', '50', '101')
    locator.dropped = true
    locator.cut(25, 100)
    assert.equal(asked[0]!.options!.span!.isSingleShard(), false)
    asked[0]!.options!.span!.onSplit(false)
    await promisesSettle()
    assert.equal(asked.length, 4)
    for (const request of asked.slice(1)) respond(request, 5)
    assert.deepEqual(versionsOf(await found), [1, 50, 101])
  })

  it('reports a dropped keyspace', async () => {
    locator.dropped = true
    await assert.rejects(read('1'), { code: 'KEYSPACE_UNKNOWN' })
  })

  it('fails with the first error, without waiting for the other shards', async () => {
    const found = read('1', '101')
    asked[0]!.done(new RingKvError('OVERLOADED', 'the disk is full', { retryAfterMs: 7 }))
    await assert.rejects(found, { code: 'OVERLOADED' })
  })
})
