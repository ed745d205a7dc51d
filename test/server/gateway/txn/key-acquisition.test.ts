import assert from 'node:assert/strict'
import { keyOfText, timestamp, token } from '../../../../src/base/ids.ts'
import type { GatewayContext } from '../../../../src/server/gateway/shared/context.ts'
import { ShardCaller } from '../../../../src/server/gateway/shared/shard-caller.ts'
import { acquireKeys } from '../../../../src/server/gateway/txn/key-acquisition.ts'
import type { RoutedRequest } from '../../../../src/server/common/routing/routed-request.ts'
import type { ReserveRead } from '../../../../src/shard/messages/request.ts'
import { int, KEYSPACE, operationId } from '../../../shard/replica.ts'
import { fakeRouter } from '../fake-router.ts'

/** A shard's grant: when its key was written (undefined = the row is too large), and when read. */
type Reply = readonly [writtenAt: number | undefined, readAt: number]

/** Reserves `a` and then `b`, on two shards that give these replies in turn. */
async function acquire(replies: Readonly<Record<'a' | 'b', Reply[]>>) {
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
    nowMs: 0,
    options: { clock: { now: () => 3 } },
  }
  const shards = ['a', 'b'].map((name, i) => ({
    tokens: [token(i)],
    keys: [{ keyspace: KEYSPACE, key: keyOfText(name), mode: 'update', withRow: true } as const],
  }))
  const terms = { id: operationId(1), age: timestamp(1), floor: timestamp(2) }
  const call = new ShardCaller(context as unknown as GatewayContext, 1000)
  const grant = await acquireKeys(call, { ...terms, shards, isOrdered: true })
  return { sent, readAt: grant?.readAt ?? 'waiting' }
}

describe('the rows of a reservation across shards', () => {
  it('are read from the earlier shards after the last has granted its keys', async () => {
    const acquired = await acquire({ a: [[5, 25]], b: [[10, 20]] })
    assert.deepEqual(acquired, { sent: ['a', 'b from 2', 'a from 10'], readAt: 20 })
  })

  it('are read again if one is newer than the read timestamp of another', async () => {
    const acquired = await acquire({
      a: [[22, 25]],
      b: [
        [10, 20],
        [22, 30],
      ],
    })
    assert.deepEqual(acquired, { sent: ['a', 'b from 2', 'a from 10', 'b from 22'], readAt: 25 })
  })

  it('are not older than the grant if they are too large to include', async () => {
    const acquired = await acquire({ a: [[5, 25]], b: [[undefined, 20]] })
    assert.deepEqual(acquired, { sent: ['a', 'b from 2', 'a from 20'], readAt: 25 })
  })

  it('are not read again if they are too large, which would never end', async () => {
    const acquired = await acquire({ a: [[undefined, 25]], b: [[undefined, 20]] })
    assert.deepEqual(acquired, { sent: ['a', 'b from 2', 'a from 20'], readAt: 25 })
  })

  it('are given up if they keep changing', async () => {
    const acquired = await acquire({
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
