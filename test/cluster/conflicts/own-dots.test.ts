/** Offline edits as the SDKs before 0.16.0 sent them. */
import assert from 'node:assert/strict'
import { OLDEST_SERVED } from '../../../src/base/release.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { clockOf } from '../../../src/client/index.ts'
import { RELATIONS } from '../../../src/net/wire/operation-table.ts'
import { int, put } from '../../shard/replica.ts'
import { releaseAt } from '../rig/releases.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { forward } from './older-gateway.ts'
import { operationOf } from './offline-writes.ts'

const ADVICE = /no longer supported: .* offline session of SDK 0\.16\.0 or newer/

describe('a write with own dots', () => {
  let cluster: RigCluster
  let kv: Client
  const run = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)

  before(async () => {
    const release = releaseAt(OLDEST_SERVED)
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 2 }, release })
    kv = await new RigSdk(cluster).connect('ada')
  })
  afterEach(() => cluster.assertHealthy())

  it('is refused with advice in every kind of request, which then has no effect', async () => {
    const [name, other] = [...keysOfShards(cluster, 'refused').values()]
    const { context, timestamp } = await run(kv.put(name!, 'kept'))
    const target = { key: Buffer.from(name!), context }
    const plain = { ...target, value: { string: 'new' } }
    const offline = operationOf({ key: name!, value: 'new', date: timestamp }).put
    const dots = { ownDots: [timestamp + 1] }
    const compare = [{ key: target.key, relation: RELATIONS['='], exists: true }]
    const client = cluster.client(1)
    const ask = (request: object) => {
      const [[kind, fields]] = Object.entries(request)
      return run(client.ask({ [kind]: { ...fields, header: client.header() } }))
    }
    for (const operation of [
      { put: { ...plain, ...dots } },
      { put: { ...plain, ...dots, keepExpiry: true } },
      { put: { ...plain, deletedAt: timestamp + 1 } },
      { put: { ...offline, ...dots } },
      { put: { ...offline, deletedAt: timestamp } },
      { delete: { ...target, ...dots } },
    ]) {
      const beside = { put: { key: Buffer.from(other!), value: plain.value } }
      for (const request of [
        operation,
        { transact: { then: [operation] } },
        { transact: { then: [beside, operation] } },
        { transact: { compare, then: [beside], otherwise: [operation] } },
      ])
        await assert.rejects(ask(request), { code: 'INVALID_ARGUMENT', message: ADVICE })
      if (operation.put === undefined || operation.put.offline) continue
      const { batchPut } = await ask({ batchPut: { puts: [operation.put] } })
      assert.match(batchPut!.results![0]!.error!.message!, ADVICE)
    }
    assert.equal((await run(kv.get(name!)))!.timestamp, timestamp)
    assert.equal(await run(kv.get(other!)), undefined)
  })

  it('cannot be made with the SDK, which knows neither of its options', async () => {
    for (const option of [{ ownDots: [1] }, { keepExpiry: true }]) {
      const message = new RegExp(`"${Object.keys(option)[0]}" is not a key of`)
      for (const call of [
        () => kv.put('k', 1, option),
        () => kv.delete('k', option),
        () => kv.transactOnce({ then: [{ op: 'put', key: 'k', value: 1, ...option }] }),
        () => kv.transact((tx) => tx.put('k', 1, option)),
      ])
        await assert.rejects(async () => run(call()), { code: 'INVALID_ARGUMENT', message })
    }
    assert.equal(await run(kv.get('k')), undefined)
  })

  it('counts once if the log has it several times', async () => {
    const { context, timestamp } = await run(kv.put('stock', 10n))
    await run(kv.increment('stock', 5n))
    const edit = put('stock', int(9), { context, ownDots: [timestamp + 1], keepExpiry: true })
    const outcomes = []
    for (const node of [1, 2, 3])
      outcomes.push((await run(forward(cluster, node, 'till', edit))).result.outcome)
    assert.deepEqual(outcomes, ['MERGED', 'APPLIED', 'APPLIED'])
    const entry = (await run(kv.get('stock')))!
    assert.deepEqual([entry.value, clockOf(entry.context).counters['till']], [14n, timestamp + 1])
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
  })
})
