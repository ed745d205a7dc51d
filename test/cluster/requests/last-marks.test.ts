/** Clients leave no outcomes behind, and those that do cannot stop the others. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/api/client.ts'
import { isOutcomeUnknown, type UnresolvedOperation } from '../../../src/client/wire/errors.ts'
import { encodeMessage, wire } from '../../../src/net/wire/protobuf.ts'
import { keysOfShards, RigCluster, type RigOptions } from '../rig/rig-cluster.ts'
import { RigOperator } from '../rig/rig-operator.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { splitShard } from '../rig/split-shard.ts'

const SHARDS = 4
const ROWS = 120
/** Simulated time in which a mark reaches its shards. */
const SETTLE_MS = 3000

let cluster: RigCluster
let sdk: RigSdk

async function start(options: Partial<RigOptions> = {}): Promise<void> {
  const settings = { initialShards: SHARDS, memory: '2GiB', ...options.settings }
  cluster = await RigCluster.started({ nodes: 3, ...options, settings })
  sdk = new RigSdk(cluster)
}

const keys = (count: number): string[] => Array.from({ length: count }, (_, i) => `row ${i}`)
const putOf = (key: string) => ({ key: Buffer.from(key), value: { string: 'v' } })

async function store(kv: Client): Promise<void> {
  await cluster.waitFor(kv.batchPut(keys(ROWS).map((key) => ({ key, value: 1 }))))
}

/** The number of outcomes on the node that has the most. */
function outcomes(): number {
  const counts = cluster.running.map(({ node }) =>
    [...node.store.replicas()].flatMap(({ machine }) =>
      machine['state'].outcomes.views(machine.lastTimestamp),
    ),
  )
  return Math.max(...counts.map(({ length }) => length))
}

async function settled(): Promise<number> {
  await cluster.time.pass(SETTLE_MS)
  return outcomes()
}

describe('the last low-water marks', () => {
  afterEach(() => cluster.assertHealthy())

  it('are sent to every leader when a client closes, and when it is idle', async () => {
    await start({ spreadLeaders: true })
    const [closing, idle] = [await sdk.connect('closing'), await sdk.connect('idle')]
    await store(closing)
    await cluster.time.pass(200)
    assert.equal(outcomes(), ROWS)
    await cluster.waitFor(closing.close(), 50)
    assert.equal(await settled(), 0)
    await store(idle)
    const transfer = (key: string) =>
      idle.transact((tx) => keys(12).forEach((other) => tx.put(`${key} ${other}`, 1)))
    await cluster.waitFor(Promise.all(keys(10).map(transfer)))
    await cluster.time.pass(200)
    assert(outcomes() >= 10)
    assert.equal(await settled(), 0)
  })

  it('reach the shards that a busy client no longer writes', async () => {
    await start()
    const kv = await sdk.connect('busy')
    await store(kv)
    for (let ms = 0; ms < SETTLE_MS; ms += 100) {
      await cluster.waitFor(kv.put('one key', ms))
      await cluster.time.pass(100)
    }
    assert.equal(outcomes(), 1)
  })

  it('are sent for the ids that a gateway generates', async () => {
    await start()
    const body = { id: 1, batchPut: { puts: keys(ROWS).map(putOf) } }
    const request = wire.Request.decode(encodeMessage(wire.Request, body))
    await cluster.waitFor(
      new Promise((respond) => {
        const from = { client: '', actor: '', peer: 'test', connected: true, respond }
        cluster.node(2).node.requests.gateway.request(from, request)
      }),
    )
    assert.equal(outcomes(), ROWS)
    assert.equal(await settled(), 0)
  })

  it('do not pass an unknown outcome, even once it is resolved, until its id expires', async () => {
    await start()
    const [kv, other] = [await sdk.connect('doubting'), await sdk.connect('other')]
    const caller = new AbortController()
    const put = kv.put('in doubt', 1, { signal: caller.signal })
    caller.abort()
    const doubt = await sdk.errorOf(put)
    assert(isOutcomeUnknown(doubt))
    await store(kv)
    const left = await settled()
    assert(left > 1 && left < 64, `${left} outcomes are in the abandoned series`)
    for (const client of [other, kv])
      assert.equal((await cluster.waitFor(client.resolve(doubt.details))).outcome, 'committed')
    assert.equal(await settled(), left)
    await cluster.time.pass(75_000)
    assert.equal(await settled(), 0)
  })

  it('do not pass a write that is in flight at the close', async () => {
    await start()
    const [kv, other] = [await sdk.connect('closing'), await sdk.connect('other')]
    await store(kv)
    const puts = keys(20).map((key) => kv.put(key, 2).catch((error: unknown) => error))
    await cluster.waitFor(kv.close())
    assert.equal(await settled(), puts.length)
    for (const doubt of await Promise.all(puts)) {
      assert(isOutcomeUnknown(doubt))
      assert.equal((await cluster.waitFor(other.resolve(doubt.details))).outcome, 'committed')
    }
  })

  it('delay the close by at most 250 ms if no node responds', async () => {
    await start()
    const kv = await sdk.connect('lonely')
    await store(kv)
    for (const node of cluster.running) node.time.pause()
    const startMs = cluster.time.nowMs
    await cluster.waitFor(kv.close())
    assert.equal(Math.round(cluster.time.nowMs - startMs), 250)
  })
})

describe('unknown outcomes that never stop', () => {
  afterEach(() => cluster.assertHealthy())

  const [ABORTED, BETWEEN] = [40, 70]
  /** The first four series may stay stalled, and a kept id has two records. */
  const OUTCOMES_MAX = 5 * 2 * BETWEEN + 3 * ABORTED

  /** Aborts puts and transactions of a busy client. Each is alone in writing its key. */
  async function abortWrites(kv: Client): Promise<UnresolvedOperation[]> {
    const doubts: UnresolvedOperation[] = []
    for (let i = 0; i < ABORTED; i++) {
      const caller = new AbortController()
      const options = { signal: caller.signal }
      const then = [`doubt ${i}`, ...keys(3)].map((key) => ({ op: 'put' as const, key, value: i }))
      const write =
        i % 4 === 3 ? kv.transactOnce({ then }, options) : kv.put(`doubt ${i}`, i, options)
      const doubt = sdk.errorOf(write)
      const others = Promise.all(keys(BETWEEN).map((key) => kv.put(`other ${key}`, i)))
      caller.abort()
      const error = await doubt
      assert(isOutcomeUnknown(error))
      doubts.push(error.details)
      await cluster.waitFor(others)
    }
    return doubts
  }

  it('leave only their own outcomes, which any client can resolve after a restart', async () => {
    await start()
    const kv = await sdk.connect('server')
    const doubts = await abortWrites(kv)
    const left = await settled()
    assert(left >= ABORTED && left <= OUTCOMES_MAX, `${left} outcomes`)
    // The restart then loads the rows, instead of replaying the log.
    await cluster.time.pass(10_000)
    for (const { node } of cluster.all) await cluster.waitFor(node.environment.engine.flush())
    for (const { id } of cluster.all) cluster.crash(id)
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    const other = await sdk.connect('other')
    for (const [i, doubt] of doubts.entries()) {
      const { timestamp } = (await cluster.waitFor(other.get(`doubt ${i}`)))!
      assert.deepEqual(await cluster.waitFor(other.resolve(doubt)), {
        outcome: 'committed',
        timestamp,
      })
    }
    await cluster.time.pass(75_000)
    assert.equal(await settled(), 0)
  })

  it('leave only their own outcomes if a gateway generates the ids', async () => {
    await start()
    const gateway = cluster.all.find((node) => node !== cluster.leader(cluster.shards[0]!).node)!
    const call = (body: wire.Request.$Properties) =>
      new Promise<wire.Response.$Properties>((resolve) => {
        const respond = (_id: number, response: wire.Response.$Properties) => resolve(response)
        const from = { client: '', actor: '', peer: 'test', connected: true, respond }
        const request = wire.Request.decode(encodeMessage(wire.Request, { id: 1, ...body }))
        gateway.node.requests.gateway.request(from, request)
      })
    cluster.network.latencyMs = () => 5
    const [key] = keysOfShards(cluster).values()
    for (let i = 0; i < ABORTED; i++) {
      const hasty = call({ put: putOf(key!), timeoutMs: 8 })
      await cluster.waitFor(call({ batchPut: { puts: keys(BETWEEN).map(putOf) } }))
      assert.equal((await hasty).error?.name, 'OUTCOME_UNKNOWN')
    }
    const left = await settled()
    assert(left >= ABORTED && left <= OUTCOMES_MAX, `${left} outcomes`)
  })
})

describe('a full outcome table', () => {
  afterEach(() => cluster.assertHealthy())

  const doctor = async () => {
    const findings = await new RigOperator(cluster).doctor(cluster.node(1))
    return findings.filter(({ severity }) => severity !== 'note')
  }

  it('accepts a few writes of another client, and is named by doctor until it expires', async () => {
    await start({ settings: { initialShards: 1, outcomesMax: '64KiB' } })
    const [crashed, careless] = [cluster.client(1), cluster.client(1)]
    await cluster.waitFor(Promise.all(keys(500).map((key) => crashed.put(key, 'v'))))
    await cluster.time.pass(100)
    await assert.rejects(cluster.waitFor(crashed.put('more', 'v')), { code: 'OVERLOADED' })
    const puts = await cluster.waitFor(
      Promise.allSettled(keys(50).map((key) => careless.put(key, 'v'))),
    )
    assert.equal(puts.filter(({ status }) => status === 'fulfilled').length, 16)
    await store(await sdk.connect('importer'))
    const [finding, ...others] = await doctor()
    assert.deepEqual(
      [finding?.kind, finding?.shards, others],
      ['outcomes-full', cluster.shards, []],
    )
    await cluster.time.pass(75_000)
    assert.deepEqual(await doctor(), [])
  })

  it('stays within its limit, and responds to the repeat of a write or transaction', async () => {
    await start({ settings: { initialShards: 2, outcomesMax: '64KiB' } })
    const client = cluster.client(1)
    const all = Object.fromEntries(keys(8).map((key) => [key, 'v']))
    const [put, transaction] = [client.header(), client.header()]
    const send = () =>
      cluster.waitFor(Promise.all([client.put('key', 'v', put), client.putAll(all, transaction)]))
    const first = await send()
    let refused = 0
    for (const key of keys(130)) {
      await cluster.waitFor(cluster.client(1).put(key, 'v')).catch(() => refused++)
      await cluster.time.pass(50)
    }
    await assert.rejects(cluster.waitFor(client.put('key', 'new')), { code: 'OVERLOADED' })
    const bytes = cluster.shards.map((shard) => cluster.leader(shard).replica.machine.outcomeBytes)
    assert(refused > 0 && bytes[0]! + bytes[1]! < 66 * 1024, `${refused} ${bytes.join()}`)
    assert.deepEqual(await send(), first)
  })
})

describe('a request to keep an outcome', () => {
  afterEach(() => cluster.assertHealthy())

  it('reaches both halves of a shard that splits meanwhile', async () => {
    await start({ settings: { initialShards: 1 } })
    const [shard] = cluster.shards
    const gateway = cluster.running.find((node) => node !== cluster.leader(shard!).node)!
    const id = { sequence: 1, expiry: gateway.node.clock.peek() + 120_000_000 }
    const keep = { id, keys: keys(40).map((key) => ({ key: Buffer.from(key) })) }
    cluster.network.tap = ({ kind, from }) =>
      kind === 'forward' && from === gateway.id ? 'hold' : 'pass'
    const asked = cluster.client(gateway.id).ask({ acknowledge: { keep }, timeoutMs: 60_000 })
    const child = await splitShard(cluster, shard!)
    cluster.network.tap = () => 'pass'
    cluster.network.release()
    assert.equal((await cluster.waitFor(asked, 60_000)).acknowledge!.kept, true)
    for (const half of [shard!, child]) {
      const { machine } = cluster.leader(half).replica
      assert.equal(machine['state'].outcomes.views(machine.lastTimestamp).length, 1)
    }
  })
})
