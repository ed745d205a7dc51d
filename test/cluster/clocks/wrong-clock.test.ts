/** One wrong clock does not harm the cluster: it sets no write timestamp and expires nothing. */
import assert from 'node:assert/strict'
import { timestamp } from '../../../src/base/ids.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { adminService } from '../../../src/server/services/admin/admin-service.ts'
import { adoptClock, furthestLogAhead } from '../../../src/server/services/admin/clocks.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const SECOND = 1_000_000
const MINUTE_MS = 60_000
const HOUR = 3600 * SECOND
const DAY = 24 * HOUR
/** `clockMaxAheadMs` plus one peer heartbeat interval, in microseconds. */
const BOUND = 600_000

describe('one wrong clock', () => {
  let cluster: RigCluster
  let kv: Client
  /** One key in each shard. */
  let keys: readonly string[]

  beforeEach(async () => {
    // Each leader takes timestamps from its own clock.
    cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, seed: 13 })
    kv = await new RigSdk(cluster).connect('client')
    keys = [...keysOfShards(cluster).values()]
  })

  afterEach(() => cluster.assertHealthy())

  const waitFor = <Result>(promise: Promise<Result>): Promise<Result> => cluster.waitFor(promise)

  function trueMicros(): number {
    const { time } = cluster.node(1)
    return time.wallMicros() - time.wallOffsetMicros
  }

  async function putEverywhere(name: string, ttlMs?: number): Promise<void> {
    for (const key of keys) {
      const options = ttlMs === undefined ? {} : { ttlMs }
      const { timestamp } = await waitFor(kv.put(`${name}/${key}`, name, options))
      near(timestamp, `the timestamp of ${name}/${key}`)
    }
  }

  function near(time: number, what: string): void {
    const off = (time - trueMicros()) / SECOND
    assert.ok(Math.abs(off) <= BOUND / SECOND, `${what} is ${off} s off`)
  }

  /** Number of these keys that have not expired. */
  async function alive(name: string): Promise<number> {
    let found = 0
    for (const key of keys) if ((await waitFor(kv.get(`${name}/${key}`))) !== undefined) found++
    return found
  }

  /** Asserts that no node or shard would assign a future timestamp. */
  function assertUnharmed(): void {
    for (const { id, node } of cluster.running) {
      if (!node.peers.time.known) continue
      near(node.clock.peek(), `the clock of node ${id}`)
      for (const { shard, machine } of node.store.replicas()) {
        const latest = Math.max(machine.lastTimestamp, machine.readBound)
        assert.ok(latest <= trueMicros() + BOUND + 100_000, `shard ${shard} on node ${id} is ahead`)
      }
    }
  }

  /** A TTL neither ends early nor lasts longer than it should. */
  async function assertTtlsEndInTime(): Promise<void> {
    await putEverywhere('short', 10_000)
    await cluster.time.pass(7_000)
    assert.equal(await alive('short'), keys.length, 'they ended early')
    await cluster.time.pass(4_500)
    assert.equal(await alive('short'), 0, 'they outlived their time')
  }

  for (const off of [HOUR, -HOUR, 30 * DAY]) {
    it(`of a node that restarts ${off / SECOND} s off expires nothing early, sets no timestamp, and keeps no lock`, async () => {
      await putEverywhere('held', 10 * MINUTE_MS)
      cluster.crash(3)
      await cluster.time.pass(3_000)
      cluster.node(3).time.wallOffsetMicros = off
      await cluster.start(3)
      await cluster.time.pass(12_000)
      assert.equal(await alive('held'), keys.length)
      await assertTtlsEndInTime()
      assertUnharmed()
      assert.deepEqual([...cluster.node(1).node.peers.time.skewedNodes()], [3])
    })

    it(`that jumps by ${off / SECOND} s on a leader is never used for a timestamp`, async () => {
      await putEverywhere('held', 10 * MINUTE_MS)
      const { node } = cluster.leader(cluster.shards[0]!)
      node.time.wallOffsetMicros = off
      // Before the next peer heartbeat.
      await putEverywhere('at once')
      for (let round = 0; round < 10; round++) {
        await cluster.time.pass(150)
        await putEverywhere(`round ${round}`)
      }
      assert.equal(await alive('held'), keys.length)
      await assertTtlsEndInTime()
      assertUnharmed()
    })
  }

  it('is reported to administrators by every node, with its offset', async () => {
    cluster.node(3).time.wallOffsetMicros = -30 * DAY
    await cluster.time.pass(1_000)
    for (const { node, time } of cluster.running) {
      const service = adminService(node, { clock: time, scheduler: time })
      // Round-trip through the wire encoding.
      const response = <Out>(method: 'Status' | 'ListNodes', through: (out: never) => Out) =>
        new Promise<Out>((resolve, reject) => {
          const call = { request: {}, getDeadline: () => Infinity } as never
          service[method](call, ((error: Error | null, out: never) => {
            if (error === null) resolve(through(out))
            else reject(error)
          }) as never)
        })
      const status = await waitFor(
        response('Status', (out) =>
          wire.StatusResponse.decode(wire.StatusResponse.encode(out).finish()),
        ),
      )
      assert.equal(status.shardAhead, 0)
      assert.deepEqual(
        status.wrongClocks.map((found) => [
          found.node,
          Math.round((found.aheadMs ?? 0) / 86_400_000),
        ]),
        [[3, -30]],
      )
      const { nodes } = await waitFor(
        response('ListNodes', (out) =>
          wire.ListNodesResponse.decode(wire.ListNodesResponse.encode(out).finish()),
        ),
      )
      assert.deepEqual(
        nodes.map(({ id, clockKnown, clockWrong }) => [id, clockKnown, clockWrong]),
        [
          [1, true, false],
          [2, true, false],
          [3, true, true],
        ],
      )
    }
  })

  it('30 days ahead for ten seconds, on a node that then dies, leaves no trace', async () => {
    await putEverywhere('week', 7 * 24 * 60 * MINUTE_MS)
    const { node } = cluster.leader(cluster.shards[0]!)
    node.time.wallOffsetMicros = 30 * DAY
    for (let second = 0; second < 10; second++) {
      await putEverywhere(`second ${second}`)
      await cluster.time.pass(1_000)
    }
    cluster.crash(node.id)
    await cluster.ready()
    assertUnharmed()
    assert.equal(await alive('week'), keys.length)
    await assertTtlsEndInTime()
  })

  it('of a gateway 600 s ahead causes no fresh id to be rejected', async () => {
    cluster.node(2).time.wallOffsetMicros = 600 * SECOND
    await cluster.time.pass(500)
    const direct = cluster.client(2)
    for (const key of keys) await waitFor(direct.put(key, 'through the wrong one'))
    cluster.crash(2)
    await cluster.start(2)
    await cluster.time.until(() => cluster.node(2).node.ready, 'node 2')
    for (const key of keys) await waitFor(cluster.client(2).put(key, 'and after its restart'))
    assertUnharmed()
  })

  it('of one of two nodes that restart together is detected by the third, which stayed up', async () => {
    await putEverywhere('held', 10 * MINUTE_MS)
    cluster.crash(2)
    cluster.crash(3)
    cluster.node(3).time.wallOffsetMicros = HOUR
    await cluster.time.pass(20_000)
    await cluster.start(3)
    await cluster.ready()
    assertUnharmed()
    assert.equal(await alive('held'), keys.length)
    await assertTtlsEndInTime()
    await cluster.start(2)
    await cluster.time.pass(2_000)
    assertUnharmed()
  })

  it('keeps a node with no peer clocks to compare from serving, until a timeout', async () => {
    // Let all nodes see a current map. After a long absence they would not hold elections.
    await cluster.time.pass(5_000)
    for (const id of [1, 2, 3]) cluster.crash(id)
    cluster.node(3).time.wallOffsetMicros = 200 * SECOND
    await cluster.start(3)
    await cluster.time.pass(2_000)
    assert.ok(!cluster.node(3).node.peers.time.known)
    assert.ok(!cluster.node(3).node.ready)
    // Both have the same timeout, so leaders are elected before any node knows the time.
    cluster.crash(3)
    await cluster.start(3)
    await cluster.start(2)
    let leaders = 0
    while (!cluster.node(2).node.peers.time.known) {
      for (const { node } of cluster.running) {
        if (node.peers.time.known) continue
        const replicas = [...node.store.replicas()]
        leaders = Math.max(leaders, replicas.filter((one) => one.raft.isLeader).length)
        assert.ok(replicas.every(({ serving }) => !serving))
        assert.equal(node.peers.clockReading, 0, 'no time is reported')
      }
      await cluster.time.pass(20)
    }
    assert.ok(leaders > 0, 'no node could serve')
    await cluster.ready()
    await cluster.time.pass(5_000)
    // Of two different clocks the earlier is used, since it causes no lasting harm.
    assertUnharmed()
  })

  it('is not trusted by its own node that was up long before the others', async () => {
    for (const id of [1, 2, 3]) cluster.crash(id)
    cluster.node(3).time.wallOffsetMicros = HOUR
    await cluster.start(3)
    // Clients already send it requests.
    const early = kv.get('key', { consistency: 'snapshot' }).catch(() => undefined)
    await cluster.time.pass(15_000)
    await cluster.waitFor(early)
    await cluster.start(2)
    await cluster.ready()
    await putEverywhere('two')
    await cluster.start(1)
    await cluster.time.pass(5_000)
    await putEverywhere('three')
    assertUnharmed()
  })

  it('that a node relies on alone does not reject later timestamps that the cluster issued', async () => {
    await putEverywhere('before')
    // Nothing in the logs reveals the current time.
    await cluster.time.pass(100_000)
    const from = trueMicros()
    for (const id of [1, 2, 3]) cluster.crash(id)
    cluster.node(3).time.wallOffsetMicros = -200 * SECOND
    await cluster.start(1)
    await cluster.start(3)
    await cluster.time.until(() => cluster.node(1).node.peers.time.known, 'a guess')
    assert.ok(cluster.node(1).node.peers.time.guessed)
    const seen: string[] = []
    const watched = (async () => {
      for await (const event of kv.watch({ prefix: 'after', from })) {
        if (event.type !== 'progress') seen.push(event.key)
        if (seen.length === keys.length) return
      }
    })()
    const read = kv.get(`before/${keys[0]}`, { consistency: 'snapshot', at: timestamp(from) })
    await cluster.time.pass(5_000)
    await cluster.start(2)
    assert.ok((await waitFor(read)) !== undefined)
    await cluster.ready()
    await putEverywhere('after')
    await waitFor(watched)
  })

  it('of all nodes, once corrected, leaves logs ahead: they are reported, and an administrator resumes time from there', async () => {
    for (const { time } of cluster.all) time.wallOffsetMicros = 30 * DAY
    await cluster.time.pass(12_000)
    for (const key of keys) await waitFor(kv.put(`held/${key}`, 'held', { ttlMs: MINUTE_MS }))
    for (const { time } of cluster.all) time.wallOffsetMicros = 0
    await cluster.time.pass(12_000)
    await waitFor(kv.put('lock', 'taken', { ttlMs: 3_000 }))
    await cluster.time.pass(2 * MINUTE_MS)
    assert.equal(await alive('held'), keys.length, 'time stands still')
    const { node } = cluster.node(1)
    const found = furthestLogAhead(node)
    assert.ok(found.shardAhead > 0)
    assert.ok(Math.abs(found.shardAheadMs * 1000 - 30 * DAY) < 10 * MINUTE_MS * 1000)

    const adopt = (apply: boolean) =>
      waitFor(adoptClock(node, new wire.AdoptClockRequest({ apply })))
    const plan = await adopt(false)
    assert.equal(plan.applied, false)
    assert.equal(node.cluster.view.settings.clockShiftMs, 0, 'a plan changes nothing')
    const done = await adopt(true)
    assert.ok(done.applied)
    await cluster.time.until(
      () => cluster.running.every((each) => each.node.cluster.view.settings.clockShiftMs > 0),
      'the update',
    )
    // The client did not learn that time had stopped, and kept counting for a while.
    await cluster.time.pass(4_000 + 12_000)
    assert.equal(await waitFor(kv.get('lock')), undefined, 'a lock of three seconds')
    let before = 0
    for (const [ttlMs, passMs, left] of [
      [10_000, 7_000, keys.length],
      [10_000, 11_000, 0],
    ] as const) {
      for (const key of keys) {
        const { timestamp } = await waitFor(kv.put(`new/${key}`, 'new', { ttlMs }))
        assert.ok(timestamp > before, 'timestamps increase')
        before = timestamp
      }
      await cluster.time.pass(passMs)
      assert.equal(await alive('new'), left)
    }
    assert.equal(furthestLogAhead(node).shardAhead, 0)
    assert.equal((await adopt(true)).applied, false, 'there is nothing more to do')
    // It survives restarts.
    for (const id of [1, 2, 3]) cluster.crash(id)
    for (const id of [1, 2, 3]) await cluster.start(id)
    await cluster.ready()
    await cluster.time.pass(10_000)
    const { timestamp } = await waitFor(kv.put('after', 'a restart'))
    assert.ok(timestamp > before + 5 * SECOND && timestamp < before + 60 * SECOND)
  })

  it('is not adopted when a peer reports it', () => {
    const { node } = cluster.node(1)
    node.handlers.clockReading(timestamp(trueMicros() + HOUR))
    near(node.clock.peek(), 'the clock')
    node.handlers.clockReading(timestamp(trueMicros() + 400_000))
    assert.ok(node.clock.peek() >= trueMicros() + 400_000)
  })

  it('that drifts is ignored once its offset exceeds the bound', async () => {
    await putEverywhere('held', 10 * MINUTE_MS)
    const { node } = cluster.leader(cluster.shards[0]!)
    for (let step = 0; step < 40; step++) {
      node.time.wallOffsetMicros += 100_000
      await cluster.time.pass(500)
      if (step % 8 === 0) await putEverywhere(`step ${step}`)
    }
    assert.deepEqual([...node.node.peers.time.skewedNodes()], [node.id])
    assertUnharmed()
    assert.equal(await alive('held'), keys.length)
  })
})
