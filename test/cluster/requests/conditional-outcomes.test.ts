/** `resolve` reports whether a conditional write took effect, not whether it was evaluated. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { WorkQueue } from '../../../src/client/index.ts'
import { isOutcomeUnknown, type UnresolvedOperation } from '../../../src/client/wire/errors.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const { OUTCOME_COMMITTED, OUTCOME_ABORTED } = wire.ResolveResponse.Outcome

describe('the outcome of a conditional write', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client

  const run = <Value>(promise: Promise<Value>): Promise<Value> => cluster.waitFor(promise)

  async function start(): Promise<void> {
    const settings = { initialShards: 3, replicas: 1 }
    cluster = await RigCluster.started({ nodes: 1, settings })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('ada')
    await run(kv.get('connected'))
  }

  /** Holds the packets of one direction until the call has given up, and then delivers them. */
  async function inDoubt(
    held: 'requests' | 'responses',
    call: () => Promise<unknown>,
    meanwhile = () => Promise.resolve(),
  ): Promise<UnresolvedOperation> {
    const [client] = cluster.network.clients
    cluster.network.tap = ({ from, to }) =>
      (held === 'requests' ? from : to) === client ? 'hold' : 'pass'
    const error = await sdk.errorOf(call())
    assert(isOutcomeUnknown(error), error.message)
    await meanwhile()
    cluster.network.tap = () => 'pass'
    cluster.network.release()
    await cluster.time.pass(1_000)
    return error.details
  }

  afterEach(() => cluster.assertHealthy())

  it('is aborted exactly if the branch that ran has no write, on one shard and on several', async () => {
    await start()
    const client = cluster.client(1)
    const [a, b, c] = [...keysOfShards(cluster).values()].map((key) => Buffer.from(key))
    await run(client.put(String(a), 'present'))
    const relation = wire.Compare.Relation.RELATION_EQUAL
    for (const key of [a!, b!]) {
      const put = { put: { key, value: { string: 'v' } } }
      const branches = [[], [{ get: { key } }], [put], [{ get: { key: c! } }, put]]
      for (const succeeded of [true, false]) {
        for (const taken of branches) {
          const header = client.header()
          const [then, otherwise] = succeeded ? [taken, [put]] : [[put], taken]
          const compare = [{ key: a!, relation, exists: succeeded }]
          const transact = { header, compare, then, otherwise }
          const response = (await run(client.ask({ transact }))).transact!
          const keys = [a!, b!, c!].map((each) => ({ key: each }))
          const { resolve } = await run(client.ask({ resolve: { id: header.id!, keys } }))
          assert.deepEqual(
            [resolve!.outcome, resolve!.timestamp, resolve!.succeeded],
            taken.includes(put)
              ? [OUTCOME_COMMITTED, response.timestamp, succeeded]
              : [OUTCOME_ABORTED, 0, null],
          )
          assert.deepEqual((await run(client.ask({ transact }))).transact, response)
        }
      }
    }
  })

  it('says so if the else branch wrote', async () => {
    await start()
    const put = (value: string) => [{ op: 'put', key: 'k', value } as const]
    const oneShot = { compare: [{ key: 'k', exists: true }], then: put('then'), else: put('else') }
    const doubt = await inDoubt('responses', () => kv.transactOnce(oneShot))
    const { timestamp } = (await run(kv.get('k')))!
    assert.deepEqual(await run(kv.resolve(doubt)), {
      outcome: 'committed',
      timestamp,
      succeeded: false,
    })
  })

  it('is committed for a deletion in batches only if no key is left', async () => {
    await start()
    const { gateway } = cluster.node(1).node.requests
    const request = gateway.request.bind(gateway)
    const [client] = cluster.network.clients
    /** The responses are lost from the first batch on that can succeed. */
    async function lostBatch(keys: readonly string[], call: () => Promise<unknown>, skipped = 0) {
      for (const key of keys) await run(kv.put(key, 'v'))
      gateway.request = (from, message, ...rest) => {
        if ((message.transact ?? message.deleteRange) && skipped-- <= 0)
          cluster.network.tap = ({ to }) => (to === client ? 'hold' : 'pass')
        request(from, message, ...rest)
      }
      const error = await sdk.errorOf(call())
      assert(isOutcomeUnknown(error), error.message)
      gateway.request = request
      cluster.network.tap = () => 'pass'
      cluster.network.release()
      const { outcome, ...rest } = await run(kv.resolve(error.details))
      return [outcome, 'partial' in rest]
    }
    const spread = [...keysOfShards(cluster, 'old').values()]
    const ranged = Array.from({ length: 1_025 }, (_, i) => `{p}${i}`)
    assert.deepEqual(await lostBatch(['one'], () => kv.deletePrefix('one')), ['committed', false])
    assert.deepEqual(await lostBatch(spread, () => kv.deletePrefix('old')), ['aborted', true])
    await run(kv.batchPut(ranged.map((key) => ({ key, value: 'v' }))))
    const deleteRange = () => kv.deleteRange({ partitionOf: '{p}' })
    assert.deepEqual(await lostBatch([], deleteRange, 1), ['aborted', true])
    assert.deepEqual(await lostBatch([], deleteRange), ['committed', false])
  })

  it('is committed only for an enqueue that added its job', async () => {
    await start()
    const queue = new WorkQueue(kv, 'mail')
    const added = await inDoubt('responses', () => queue.enqueue('in time'))
    assert.equal((await run(kv.resolve(added))).outcome, 'committed')
    const worker = new WorkQueue(await sdk.connect('worker'), 'mail')
    const tooLate = await inDoubt(
      'requests',
      () => queue.enqueue('behind the floor'),
      async () => assert.equal((await run(worker.receive()))?.payload, 'in time'),
    )
    assert.equal((await run(kv.resolve(tooLate))).outcome, 'aborted')
    assert.equal(await run(worker.receive()), undefined)
  })
})
