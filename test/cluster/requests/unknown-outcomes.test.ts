/**
 * Shards keep outcomes until the client acknowledges them. Neither one write with an unknown
 * outcome nor writes without ids may fill the deduplication tables.
 */
import assert from 'node:assert/strict'
import type { RingKvError } from '../../../src/base/errors.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { isOutcomeUnknown, type UnresolvedOperation } from '../../../src/client/wire/errors.ts'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

/** Enough for a few hundred outcomes per shard. */
const SETTINGS = { outcomesMax: '512KiB', initialShards: 2 }

describe('a busy client with an unknown outcome', () => {
  let cluster: RigCluster
  let sdk: RigSdk
  let kv: Client

  async function abortedPut(key: string): Promise<UnresolvedOperation> {
    const caller = new AbortController()
    const put = kv.put(key, 'in doubt', { signal: caller.signal })
    caller.abort()
    const error: RingKvError = await sdk.errorOf(put)
    assert(isOutcomeUnknown(error))
    return error.details
  }

  async function putMany(count: number): Promise<void> {
    for (let done = 0; done < count; done += 50) {
      const puts = Array.from({ length: 50 }, (_, at) => kv.put(`key ${at}`, 'v'))
      await cluster.waitFor(Promise.all(puts))
    }
  }

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 52, settings: SETTINGS })
    sdk = new RigSdk(cluster)
    kv = await sdk.connect('busy')
    await putMany(50)
  })

  afterEach(() => cluster.assertHealthy())

  it('resolves it alike for 30 s after its timeout, whatever the client does meanwhile', async () => {
    const doubts = await Promise.all(['first', 'second'].map(abortedPut))
    const other = await sdk.connect('other')
    const resolveAll = (client: Client) =>
      cluster.waitFor(Promise.all(doubts.map((doubt) => client.resolve(doubt))))
    const resolutions = await resolveAll(kv)
    for (const waitMs of [0, 2_000, 35_000]) {
      await putMany(100)
      await cluster.time.pass(waitMs)
      assert.deepEqual(await resolveAll(kv), resolutions)
    }
    await cluster.waitFor(kv.close())
    assert.deepEqual(await resolveAll(other), resolutions)
  })

  it('keeps writing, and another client can still resolve each such write', async () => {
    const doubts: UnresolvedOperation[] = []
    for (const key of ['first', 'second']) {
      doubts.push(await abortedPut(key))
      await putMany(2_000)
    }
    const other = await sdk.connect('other')
    for (const doubt of doubts) {
      assert.equal((await cluster.waitFor(other.resolve(doubt))).outcome, 'committed')
    }
  })
})

describe('one busy shard among twelve', () => {
  it('accepts writes after a client has left more outcomes than its share', async () => {
    const settings = { outcomesMax: '512KiB', initialShards: 12 }
    const cluster = await RigCluster.started({ nodes: 3, settings })
    const sdk = new RigSdk(cluster)
    const [first, second] = [await sdk.connect('first'), await sdk.connect('second')]
    await cluster.waitFor(Promise.all(Array.from({ length: 400 }, () => first.increment('hot'))))
    await cluster.time.pass(100)
    const sizes = cluster.shards.map((shard) => cluster.leader(shard).replica.machine.outcomeBytes)
    assert(Math.max(...sizes) > 2 ** 19 / 12)
    await cluster.waitFor(second.increment('hot'))
    assert.equal((await cluster.waitFor(second.get('hot')))?.value, 401n)
  })
})

describe('unary writes without ids', () => {
  let cluster: RigCluster

  function unary(body: wire.Request.$Properties): Promise<wire.Response.$Properties> {
    const request = wire.Request.decode(encodeMessage(wire.Request, { ...body, id: 1 }))
    const response = new Promise<wire.Response.$Properties>((resolve) => {
      const respond = (_: number, response: wire.Response.$Properties): void => resolve(response)
      const from = { client: '', actor: '', peer: 'test', connected: true, respond }
      cluster.node(1).node.requests.gateway.request(from, request)
    })
    return cluster.waitFor(response)
  }

  const putOf = (key: string) => ({ key: Buffer.from(key), value: { string: 'v' } })

  async function putMany(count: number): Promise<void> {
    const puts = Array.from({ length: 50 }, (_, at) => putOf(`key ${at}`))
    for (let done = 0; done < count; done += puts.length) {
      const { batchPut } = await unary({ batchPut: { puts } })
      const errors = batchPut!.results!.flatMap(({ error }) => error?.message ?? [])
      assert.deepEqual(errors, [])
    }
  }

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 52, settings: SETTINGS })
    await putMany(50)
  })

  afterEach(() => cluster.assertHealthy())

  it('are forgotten once the response is sent', () => putMany(3_000))

  it('continue immediately after a batch that filled the tables', async () => {
    const puts = Array.from({ length: 3_000 }, (_, at) => putOf(`key ${at}`))
    await unary({ batchPut: { puts } })
    await putMany(200)
  })

  it('can be resolved after an unknown outcome, however many writes followed', async () => {
    const put = putOf('in doubt')
    // A deadline can fire 4 ms late, and a commit must take longer than that.
    cluster.network.latencyMs = () => 10
    const first = await unary({ put, timeoutMs: 1 })
    const second = await unary({ batchPut: { puts: [put] }, timeoutMs: 1 })
    cluster.network.latencyMs = () => 1
    await putMany(2_000)
    for (const error of [first.error, second.batchPut!.results![0]!.error]) {
      assert.equal(error?.name, 'OUTCOME_UNKNOWN')
      const { resolve } = await unary({ resolve: { id: error.id!, keys: [{ key: put.key }] } })
      assert.equal(resolve?.outcome, wire.ResolveResponse.Outcome.OUTCOME_COMMITTED)
    }
  })
})
