/** A write that reuses an operation id is stored or refused, and never taken for a retry. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { ShardRouter } from '../../../src/server/common/routing/shard-router.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { keysOfShards, RigCluster, type RigOptions } from '../rig/rig-cluster.ts'

type Header = wire.WriteHeader.$Properties
type Id = NonNullable<Header['id']>
type Body = wire.Request.$Properties

const REUSED = { code: 'INVALID_ARGUMENT', message: /already used for a different request/ }
/** Another shard may have an abort record from the previous refusal. */
const REUSED_OR_FENCED = { code: /^(INVALID_ARGUMENT|RETRY)$/ }
/** The first bytes of three commands. */
const [PREPARE, COMMIT, FORGET] = [2, 3, 6]
const text = (string: string) => ({ string })

describe('an operation id that is used for a second request', () => {
  let cluster: RigCluster
  /** One client, at two gateways. */
  let first: RigClient
  let second: RigClient
  /** Keys of three shards. */
  let a: Buffer, b: Buffer, c: Buffer

  const run = <Value>(promise: Promise<Value>): Promise<Value> => cluster.waitFor(promise)
  const valuesOf = (...keys: Buffer[]) =>
    run(Promise.all(keys.map((key) => first.get(String(key)))))
  const puts = (value: string, ...keys: Buffer[]) =>
    keys.map((key) => ({ put: { key, value: text(value) } }))

  async function start(options: Partial<RigOptions> = {}): Promise<void> {
    // The participants of a transaction must be on different nodes.
    cluster = await RigCluster.started({
      nodes: 3,
      spreadLeaders: true,
      settings: { initialShards: 3 },
      ...options,
    })
    ;[first, second] = [cluster.client(1, 77), cluster.client(2, 77)]
    const keys = [...keysOfShards(cluster).values()].map((key) => Buffer.from(`{${key}}`))
    ;[a, b, c] = keys as [Buffer, Buffer, Buffer]
  }

  async function ask(client: RigClient, body: Body): Promise<unknown> {
    const response = await run(client.ask(body))
    const { error, written } = response.batchPut?.results?.[0] ?? response
    if (error) throw Object.assign(new Error(error.message!), { code: error.name })
    return (written ?? response.transact ?? response.rangeDeleted)!.timestamp
  }

  /** Requests that all differ, and that all reach the shard of `a`. */
  function requests(): ((header: Header) => Body)[] {
    const [list, count, document] = ['list', 'count', 'document'].map((name) =>
      Buffer.concat([a, Buffer.from(name)]),
    ) as [Buffer, Buffer, Buffer]
    const relation = wire.Compare.Relation.RELATION_EQUAL
    const compare = (exists: boolean) => [{ key: a, relation, exists }]
    return [
      (header) => ({ put: { header, key: a, value: text('1') } }),
      (header) => ({ put: { header, key: a, value: text('2') } }),
      (header) => ({ put: { header, key: a, value: text('1'), ttlMicros: 60_000_000 } }),
      (header) => ({ batchPut: { puts: [{ header, key: a, value: text('3') }] } }),
      (header) => ({ delete: { header, key: a } }),
      (header) => ({ delete: { header, key: count } }),
      (header) => ({ increment: { header, key: count, by: 1n } }),
      (header) => ({ increment: { header, key: count, by: 2n } }),
      (header) => ({ listAppend: { header, key: list, elements: [text('1')] } }),
      (header) => ({ listPrepend: { header, key: list, elements: [text('1')] } }),
      (header) => ({ listPop: { header, key: list } }),
      (header) => ({ patch: { header, key: document, mergePatch: '{"a":1}' } }),
      (header) => ({ deleteRange: { header, partitionOf: a, prefix: list } }),
      (header) => ({ deleteRange: { header, partitionOf: a, prefix: count } }),
      (header) => ({ transact: { header, then: puts('1', a) } }),
      (header) => ({ transact: { header, then: puts('1', a, b) } }),
      (header) => ({ transact: { header, then: puts('2', a, b) } }),
      (header) => ({ transact: { header, compare: compare(true), then: puts('1', a) } }),
      (header) => ({ commit: { header, writes: puts('4', a) } }),
      (header) => ({ commit: { header, writes: puts('4', a, c) } }),
    ]
  }

  function spansShards(request: (header: Header) => Body): boolean {
    const { transact, commit } = request({})
    return (transact?.then ?? commit?.writes ?? []).length > 1
  }

  afterEach(() => cluster.assertHealthy())

  it('is refused for every other kind and content, and still deduplicates the first', async () => {
    await start()
    const all = requests()
    for (const [i, original] of all.entries()) {
      const header = first.header()
      const at = await ask(first, original(header))
      const before = await valuesOf(a, b, c)
      for (const [j, other] of all.entries()) {
        const sent = ask(second, other({ ...header, resent: (i + j) % 2 === 0 }))
        if (i === j) assert.equal(await sent, at)
        else
          await assert.rejects(
            sent,
            spansShards(other) ? REUSED_OR_FENCED : REUSED,
            `${j} after ${i}`,
          )
      }
      assert.equal(await ask(second, original({ ...header, resent: true })), at)
      assert.deepEqual(await valuesOf(a, b, c), before)
    }
  })

  it('is stored on a shard that has not seen it', async () => {
    await start()
    const header = first.header()
    for (const key of [a, b]) await run(first.put(String(key), 'v', header))
    assert.deepEqual(await valuesOf(a, b), ['v', 'v'])
  })

  it('is refused after all nodes have restarted', async () => {
    await start()
    const headers = [first.header(), first.header()] as const
    const write = (value: string) => [
      { put: { header: headers[0], key: c, value: text(value) } },
      { transact: { header: headers[1], then: puts(value, a, b) } },
    ]
    for (const body of write('1')) await ask(first, body)
    await cluster.time.pass(5_000)
    for (const { id } of cluster.all) cluster.crash(id)
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    for (const body of write('2')) await assert.rejects(ask(second, body), REUSED)
    for (const body of write('1')) await ask(second, body)
  })

  it('never commits parts of two concurrent transactions', async () => {
    await start()
    // Each gateway's prepare is the first at the shard that it leads.
    const gateways = [a, b].map(
      (key) => cluster.leader(cluster.node(1).shardOf(String(key))).node.id,
    )
    assert.notEqual(gateways[0], gateways[1])
    const header = first.header()
    const responses = gateways.map((id) =>
      cluster.client(id, 77).exchange({ transact: { header, then: puts(`${id}`, a, b) } }),
    )
    const errors = (await run(Promise.all(responses))).map(({ error }) => error?.name)
    assert.deepEqual(errors, ['RETRY', 'RETRY'])
    assert.deepEqual(await valuesOf(a, b), [undefined, undefined])
  })

  it('is refused while the first is only prepared, which still commits', async () => {
    await start()
    const inRange = Array.from({ length: 1_025 }, (_, i) => `${String(a)}r${i}.`)
    await run(Promise.all(inRange.map((key) => first.put(key, 'v'))))
    const gateway = cluster.all.find(
      ({ id }) => cluster.leader(cluster.node(1).shardOf(String(a))).node.id !== id,
    )!
    cluster.network.tap = ({ request }) => (request?.command?.[0] === COMMIT ? 'hold' : 'pass')
    const header = first.header()
    const client = cluster.client(gateway.id, 77)
    await ask(client, { transact: { header, then: puts('1', a, b) } })
    const put = { header, key: Buffer.from(inRange[0]!), value: text('2') }
    await assert.rejects(ask(client, { put }), REUSED)
    for (const prefix of [`${String(a)}r`, inRange[0]!]) {
      const deleteRange = { header, partitionOf: a, prefix: Buffer.from(prefix) }
      await assert.rejects(ask(client, { deleteRange }), REUSED)
    }
    cluster.network.tap = () => 'pass'
    cluster.network.release()
    assert.deepEqual(await valuesOf(a, b), ['1', '1'])
  })

  it('stops no replica when the first has expired on only one of its shards', async () => {
    await start()
    const shardOf = (key: Buffer) => cluster.node(1).shardOf(String(key))
    const gateway = cluster.leader(shardOf(a)).node.id
    assert.notEqual(gateway, cluster.leader(shardOf(b)).node.id)
    const client = cluster.client(gateway, 77)
    // The other shard keeps the outcome beyond its expiry.
    cluster.network.tap = ({ request }) => (request?.command?.[0] === FORGET ? 'drop' : 'pass')
    const idFor = (ms: number) => ({
      sequence: 1,
      expiry: cluster.node(1).node.clock.peek() + ms * 1000,
    })
    await ask(client, { transact: { header: { id: idFor(1_000) }, then: puts('1', a, b) } })
    await cluster.time.pass(1_100)
    const again = { transact: { header: { id: idFor(60_000) }, then: puts('2', a, b) } }
    await assert.rejects(ask(client, again), REUSED)
    cluster.network.tap = () => 'pass'
    await cluster.time.pass(10_000)
    assert.deepEqual(await valuesOf(a, b), ['1', '1'])
  })

  it('keeps its commit record when a recovery under its expiry finds the first', async () => {
    await start()
    const [leaderOfA, leaderOfB] = [a, b].map(
      (key) => cluster.leader(cluster.node(1).shardOf(String(key))).node.id,
    )
    const [resolver, client] = [cluster.client(leaderOfA!, 77), cluster.client(leaderOfB!, 77)]
    const now = cluster.node(1).node.clock.peek()
    const earlier = { sequence: 1, expiry: now + 500_000 }
    const later = { sequence: 1, expiry: now + 60_000_000 }
    // Only the shard of `a` keeps the first commit, and that of `c` misses the second.
    cluster.network.tap = ({ request }) => (request?.command?.[0] === FORGET ? 'drop' : 'pass')
    await ask(client, { transact: { header: { id: earlier }, then: puts('1', a, b) } })
    await cluster.time.pass(1_000)
    cluster.network.tap = ({ request, from }) =>
      request?.command?.[0] === COMMIT && from !== leaderOfA ? 'drop' : 'pass'
    await ask(client, { transact: { header: { id: later }, then: puts('2', b, c) } })
    await cluster.time.pass(100)
    await run(resolver.ask({ resolve: { id: later, keys: [{ key: a }] } }))
    await cluster.time.pass(800)
    const header = { id: { ...later, sequence: 2 }, lowWater: 2 }
    await ask(client, { put: { header, key: Buffer.from(`${String(b)}next`), value: text('3') } })
    await cluster.time.pass(3_500)
    cluster.network.tap = () => 'pass'
    assert.deepEqual(await valuesOf(a, b, c), ['1', '2', '2'])
  })

  describe('with a later expiry, and a prepare that arrives after the first has expired', () => {
    let client: RigClient
    let earlier: Id, later: Id

    const send = (id: Id) =>
      client.exchange({ transact: { header: { id }, then: puts('1', a, b) } })
    const resolve = async (id: Id, ...keys: Buffer[]) => {
      const response = await run(
        client.ask({ resolve: { id, keys: keys.map((key) => ({ key })) } }),
      )
      assert.equal(response.resolve!.outcome, wire.ResolveResponse.Outcome.OUTCOME_ABORTED)
    }

    async function assertNothingIsStored(response: ReturnType<typeof send>): Promise<void> {
      await cluster.time.pass(600)
      cluster.network.tap = () => 'pass'
      cluster.network.release()
      assert.equal((await run(response)).error?.name, 'RETRY')
      assert.deepEqual(await valuesOf(a, b), [undefined, undefined])
    }

    beforeEach(async () => {
      await start()
      const [gateway, slow] = [a, b].map(
        (key) => cluster.leader(cluster.node(1).shardOf(String(key))).node.id,
      )
      assert.notEqual(gateway, slow)
      client = cluster.client(gateway!, 77)
      const now = cluster.node(1).node.clock.peek()
      earlier = { sequence: 1, expiry: now + 500_000 }
      later = { sequence: 1, expiry: now + 60_000_000 }
      cluster.network.tap = ({ request }) => (request?.command?.[0] === PREPARE ? 'hold' : 'pass')
    })

    it('stays aborted if the fence of the first aborted it', async () => {
      await resolve(earlier, b)
      const response = send(later)
      await cluster.time.pass(50)
      await resolve(later, a, b)
      await assertNothingIsStored(response)
    })

    it('does not commit with a vote for the first, which was aborted since', async () => {
      void send(earlier)
      await cluster.time.pass(50)
      const [held] = cluster.network.heldPackets
      const response = send(later)
      await cluster.time.pass(50)
      await resolve(earlier, a, b)
      await cluster.time.pass(600)
      cluster.network.release((packet) => packet !== held)
      await assertNothingIsStored(response)
    })
  })

  it('deduplicates a retry in another encoding', async () => {
    await start()
    const header = first.header()
    const at = await ask(first, { put: { header, key: a, value: { json: '{"x":1,"y":2}' } } })
    const put = { header, keyspace: 'default', key: a, value: { json: '{ "y": 2, "x": 1 }' } }
    assert.equal(await ask(second, { batchPut: { puts: [{ ...put, actor: 'ada' }] } }), at)
  })

  it('deduplicates the retry of a request whose outcome was stored without a hash', async () => {
    await start()
    const stubs = (['propose', 'proposeStep'] as const).map((method) => {
      const stub = sinon.stub(ShardRouter.prototype, method)
      return stub.callsFake(function (this: ShardRouter, token, command, ...rest) {
        const older = { ...command, requestHash: undefined }
        Reflect.apply(stub.wrappedMethod, this, [token, older, ...rest])
      })
    })
    const sent = []
    for (const request of requests()) {
      const body = request(first.header())
      sent.push({ body, at: await ask(first, body) })
    }
    for (const stub of stubs) stub.restore()
    const stored = cluster.shards.flatMap((shard) => {
      const { outcomes, lastTimestamp } = cluster.leader(shard).replica.machine.internals
      return outcomes.views(lastTimestamp)
    })
    assert(stored.length > 0 && stored.every(({ outcome }) => !('requestHash' in outcome)))
    for (const { body, at } of sent) assert.equal(await ask(second, body), at)
  })
})
