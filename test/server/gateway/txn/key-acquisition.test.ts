import assert from 'node:assert/strict'
import { keyOfText, timestamp, token } from '../../../../src/base/ids.ts'
import type { GatewayContext } from '../../../../src/server/gateway/shared/context.ts'
import {
  KeyAcquisition,
  type AcquisitionResult,
} from '../../../../src/server/gateway/txn/key-acquisition.ts'
import type { RoutedRequest } from '../../../../src/server/common/routing/routed-request.ts'
import type { ReserveRead } from '../../../../src/shard/messages/request.ts'
import { int, KEYSPACE, operationId } from '../../../shard/replica.ts'
import { fakeRouter } from '../fake-router.ts'

/** A shard's grant: when its key was written (undefined = the row is too large), and when read. */
type Reply = readonly [writtenAt: number | undefined, readAt: number]

/** Reserves `a` and then `b`, on two shards that give these replies in turn. */
function acquire(replies: Readonly<Record<'a' | 'b', Reply[]>>) {
  const sent: string[] = []
  const send = (routed: RoutedRequest): void => {
    const { keys, at } = routed.read as ReserveRead
    const { key, withRow } = keys[0]!
    sent.push(withRow ? `${key} from ${at}` : key)
    const [writtenAt, readAt] = withRow ? replies[key as 'a'].shift()! : [undefined, 1]
    const row = { key, value: int(1), expiry: timestamp(0), author: '', context: Buffer.alloc(0) }
    const rows = writtenAt === undefined ? [] : [{ ...row, timestamp: timestamp(writtenAt) }]
    routed.done({ kind: 'reserved', isHeld: true, rows, readAt: timestamp(readAt) })
  }
  const context = {
    router: fakeRouter(send),
    options: { clock: { now: () => 3 }, monotonic: { monotonicMs: () => 0 } },
  }
  const shards = ['a', 'b'].map((name, i) => ({
    tokens: [token(i)],
    keys: [{ keyspace: KEYSPACE, key: keyOfText(name), mode: 'update', withRow: true } as const],
  }))
  const terms = { id: operationId(1), age: timestamp(1), floor: timestamp(2), deadlineMs: 1000 }
  const results: AcquisitionResult[] = []
  const request = { ...terms, shards, isOrdered: true }
  new KeyAcquisition(context as unknown as GatewayContext, request, (result) =>
    results.push(result),
  ).start()
  assert.equal(results.length, 1)
  return { sent, readAt: results[0]!.kind === 'granted' ? results[0]!.readAt : results[0]!.kind }
}

describe('the rows of a reservation across shards', () => {
  it('are read from the earlier shards after the last has granted its keys', () => {
    const acquired = acquire({ a: [[5, 25]], b: [[10, 20]] })
    assert.deepEqual(acquired, { sent: ['a', 'b from 2', 'a from 10'], readAt: 20 })
  })

  it('are read again if one is newer than the read timestamp of another', () => {
    const acquired = acquire({
      a: [[22, 25]],
      b: [
        [10, 20],
        [22, 30],
      ],
    })
    assert.deepEqual(acquired, { sent: ['a', 'b from 2', 'a from 10', 'b from 22'], readAt: 25 })
  })

  it('are not older than the grant if they are too large to include', () => {
    const acquired = acquire({ a: [[5, 25]], b: [[undefined, 20]] })
    assert.deepEqual(acquired, { sent: ['a', 'b from 2', 'a from 20'], readAt: 25 })
  })

  it('are not read again if they are too large, which would never end', () => {
    const acquired = acquire({ a: [[undefined, 25]], b: [[undefined, 20]] })
    assert.deepEqual(acquired, { sent: ['a', 'b from 2', 'a from 20'], readAt: 25 })
  })

  it('are given up if they keep changing', () => {
    const acquired = acquire({
      a: [
        [30, 31],
        [50, 51],
      ],
      b: [
        [10, 11],
        [40, 41],
      ],
    })
    assert.equal(acquired.readAt, 'waiting')
  })
})
