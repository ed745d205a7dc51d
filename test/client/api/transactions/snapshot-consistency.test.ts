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
    // Each leader takes timestamps from its own clock.
    cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, seed: 67 })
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

  it('runs again as a strict one if it writes, and commits only that run', async () => {
    for (const throwsOnOldValue of [false, true]) {
      await run(kv.put('visits', 1n))
      const visit = async (tx: Transaction): Promise<bigint> => {
        const visits = (await tx.getInt('visits'))!
        if (visits === 1n) await kv.put('visits', 10n)
        tx.put('visits', visits + 1n)
        if (visits === 1n && throwsOnOldValue) throw new Error('a discarded run has decided')
        return (await tx.getInt('visits'))!
      }
      assert.equal(await run(kv.transact(visit, SNAPSHOT)), 11n)
      assert.equal(await run(kv.getInt('visits')), 11n)
    }
  })

  it('is strict if it pops or reserves', async () => {
    await run(kv.listAppend('jobs', ['a', 'b']))
    assert.equal(await run(kv.transact((tx) => tx.listPop('jobs'), SNAPSHOT)), 'a')
    assert.deepEqual(await run(kv.getList('jobs')), ['b'])
    let runs = 0
    await run(kv.transact((tx) => (runs++, tx.get('jobs', { forUpdate: true })), SNAPSHOT))
    assert.equal(runs, 2)
    const clear = (tx: Transaction): void => {
      runs++
      tx.delete('jobs')
    }
    await run(kv.transact(clear, { ...SNAPSHOT, lock: ['jobs'] }))
    assert.deepEqual([runs, await run(kv.get('jobs'))], [3, undefined])
  })
})
