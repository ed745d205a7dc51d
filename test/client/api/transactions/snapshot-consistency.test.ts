import assert from 'node:assert/strict'
import type { Client } from '../../../../src/client/api/client.ts'
import type { Transaction } from '../../../../src/client/index.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'

describe("a transaction with consistency 'snapshot'", () => {
  const SNAPSHOT = { consistency: 'snapshot' } as const
  const HINT = /consistency: 'snapshot'/
  let cluster: RigCluster
  let kv: Client

  const run = <Result>(promise: Promise<Result>) => cluster.waitFor(promise)

  before(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 67 })
    kv = await new RigSdk(cluster).connect('ada')
  })
  afterEach(() => cluster.assertHealthy())

  it('runs once, and sees the state at its timestamp while its keys change', async () => {
    const write = () =>
      kv.transactWithTimestamp((tx) => {
        for (const key of ['a', 'b', '{p}c']) tx.increment(key)
        tx.listAppend('list', ['x'])
      })
    const writes = [await run(write())]
    const report = async (tx: Transaction) => {
      const first = await tx.getInt('a')
      writes.push(await write())
      const [row] = await tx.scan({ prefix: '{p}' })
      return [
        first,
        await tx.getInt('a'),
        await tx.getInt('b'),
        row!.value,
        await tx.listLength('list'),
      ]
    }
    const { result, timestamp } = await run(kv.transactWithTimestamp(report, SNAPSHOT))
    assert.deepEqual(result, [1n, 1n, 1n, 1n, 1])
    assert.deepEqual(
      writes.map((each) => each.timestamp <= timestamp),
      [true, false],
    )
  })

  it('reads more than a strict one may, whose error names the option', async () => {
    const keys = Array.from({ length: 1100 }, (_, i) => `{many}${i}`)
    for (const half of [keys.slice(0, 550), keys.slice(550)])
      await run(kv.transact((tx) => half.forEach((key) => tx.put(key, 1n))))
    const reports: ((tx: Transaction) => Promise<unknown[]>)[] = [
      (tx) => tx.getMany(keys),
      (tx) => tx.scan({ prefix: '{many}' }),
    ]
    for (const report of reports) {
      await assert.rejects(run(kv.transact(report)), { code: 'TXN_TOO_LARGE', message: HINT })
      assert.equal((await run(kv.transact(report, SNAPSHOT))).filter(Boolean).length, 1100)
    }
    const limited = kv.transact((tx) => tx.scan({ prefix: '{many}', limit: 1050 }), SNAPSHOT)
    assert.equal((await run(limited)).length, 1050)
  })

  it('is named by a strict one that starves, unless that writes', async () => {
    let rows = 0
    for (const writes of [false, true]) {
      const starving = async (tx: Transaction): Promise<void> => {
        await tx.scan({ prefix: '{grows}' })
        await kv.put(`{grows}${rows++}`, 1n)
        if (writes) tx.put('total', 1n)
      }
      await assert.rejects(
        run(kv.transact(starving, { timeoutMs: 300 })),
        ({ message }: Error) => HINT.test(message) !== writes,
      )
    }
  })

  it('refuses to write or reserve', async () => {
    const calls: (() => Promise<unknown>)[] = [
      () => kv.transact((tx) => tx.put('refused', 1n), SNAPSHOT),
      () => kv.transact((tx) => tx.listPop('refused'), SNAPSHOT),
      () => kv.transact((tx) => tx.get('refused', { forUpdate: true }), SNAPSHOT),
      () => kv.transact(() => 0, { ...SNAPSHOT, lock: ['refused'] }),
    ]
    for (const call of calls)
      await assert.rejects(run(call()), { code: 'INVALID_ARGUMENT', message: /snapshot/ })
    assert.equal(await run(kv.get('refused')), undefined)
  })
})
