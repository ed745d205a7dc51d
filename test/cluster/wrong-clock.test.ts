/** One wrong clock harms nobody else: no stamp of it, no expiry by it (docs/decisions/0029). */
import assert from 'node:assert/strict'
import { timestamp } from '../../src/base/ids.ts'
import { wire } from '../../src/net/wire/protobuf.ts'
import { adminService } from '../../src/server/admin/admin-service.ts'
import { adoptClock, aheadOf } from '../../src/server/admin/clocks.ts'
import type { Client } from '../../src/client/api/client.ts'
import { keysOfShards, RigCluster } from './rig/rig-cluster.ts'
import { RigSdk } from './rig/rig-sdk.ts'

const SECOND = 1_000_000
const MINUTE_MS = 60_000
const HOUR = 3600 * SECOND
const DAY = 24 * HOUR
/** `clockMaxAheadMs`, and what a beat takes. */
const BOUND = 600_000

describe('one wrong clock', () => {
  let cluster: RigCluster
  let kv: Client
  /** One in each shard. */
  let keys: readonly string[]

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 13 })
    kv = await new RigSdk(cluster).connect('client')
    keys = [...keysOfShards(cluster).values()]
  })

  afterEach(() => cluster.assertHealthy())

  const settled = <Result>(promise: Promise<Result>): Promise<Result> => cluster.settled(promise)

  function trueMicros(): number {
    const { time } = cluster.node(1)
    return time.wallMicros() - time.wallOffsetMicros
  }

  async function putEverywhere(name: string, ttlMs?: number): Promise<void> {
    for (const key of keys) {
      const options = ttlMs === undefined ? {} : { ttlMs }
      const { timestamp: stamp } = await settled(kv.put(`${name}/${key}`, name, options))
      near(stamp, `the stamp of ${name}/${key}`)
    }
  }

  function near(time: number, what: string): void {
    const off = (time - trueMicros()) / SECOND
    assert.ok(Math.abs(off) <= BOUND / SECOND, `${what} is ${off} s off`)
  }

  /** How many of them live. */
  async function alive(name: string): Promise<number> {
    let found = 0
    for (const key of keys) if ((await settled(kv.get(`${name}/${key}`))) !== undefined) found++
    return found
  }

  /** Nothing that any node or shard would stamp by is ahead. */
  function assertUnharmed(): void {
    for (const { id, node } of cluster.running) {
      if (!node.peers.time.known) continue
      near(node.clock.peek(), `the clock of node ${id}`)
      for (const { shard, machine } of node.store.replicas()) {
        const latest = Math.max(machine.lastStamp, machine.ceiling)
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
    it(`of a node that comes back ${off / SECOND} s off ends nothing early, stamps nothing, and keeps no lock (13b)`, async () => {
      await putEverywhere('held', 10 * MINUTE_MS)
      cluster.crash(3)
      await cluster.time.pass(3_000)
      cluster.node(3).time.wallOffsetMicros = off
      await cluster.start(3)
      await cluster.time.pass(12_000)
      assert.equal(await alive('held'), keys.length)
      await assertTtlsEndInTime()
      assertUnharmed()
      assert.deepEqual([...cluster.node(1).node.peers.time.wrongNodes()], [3])
    })

    it(`that jumps by ${off / SECOND} s on a node that leads is not stamped by, not once`, async () => {
      await putEverywhere('held', 10 * MINUTE_MS)
      const { node } = cluster.leader(cluster.shards[0]!)
      node.time.wallOffsetMicros = off
      // Before any beat.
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

  it('is named by every node to operators, with how far it is off', async () => {
    cluster.node(3).time.wallOffsetMicros = -30 * DAY
    await cluster.time.pass(1_000)
    for (const { node, time } of cluster.running) {
      const service = adminService(node, { clock: time, scheduler: time })
      // As it goes over the wire.
      const answer = <Out>(method: 'Status' | 'ListNodes', through: (out: never) => Out) =>
        new Promise<Out>((resolve, reject) => {
          const call = { request: {}, getDeadline: () => Infinity } as never
          service[method](call, ((error: Error | null, out: never) => {
            if (error === null) resolve(through(out))
            else reject(error)
          }) as never)
        })
      const status = await settled(
        answer('Status', (out) =>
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
      const { nodes } = await settled(
        answer('ListNodes', (out) =>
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

  it('of a gateway 600 s ahead refuses no fresh id', async () => {
    cluster.node(2).time.wallOffsetMicros = 600 * SECOND
    await cluster.time.pass(500)
    const direct = cluster.client(2)
    for (const key of keys) await settled(direct.put(key, 'through the wrong one'))
    cluster.crash(2)
    await cluster.start(2)
    await cluster.time.until(() => cluster.node(2).node.ready, 'node 2')
    for (const key of keys) await settled(cluster.client(2).put(key, 'and after its restart'))
    assertUnharmed()
  })

  it('of one of two nodes that come back together is found by the third, which went on', async () => {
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

  it('keeps a node that nobody compares clocks with from serving, until it is patient no longer', async () => {
    // All have seen a current map. After a long absence they would elect nobody.
    await cluster.time.pass(5_000)
    for (const id of [1, 2, 3]) cluster.crash(id)
    cluster.node(3).time.wallOffsetMicros = 200 * SECOND
    await cluster.start(3)
    await cluster.time.pass(2_000)
    assert.ok(!cluster.node(3).node.peers.time.known)
    assert.ok(!cluster.node(3).node.ready)
    // Both are patient for as long, so that leaders are elected before anybody knows the time.
    cluster.crash(3)
    await cluster.start(3)
    await cluster.start(2)
    let leaders = 0
    while (!cluster.node(2).node.peers.time.known) {
      for (const { node } of cluster.running) {
        if (node.peers.time.known) continue
        const replicas = [...node.store.replicas()]
        leaders = Math.max(leaders, replicas.filter((one) => one.node.isLeader).length)
        assert.ok(replicas.every(({ serving }) => !serving))
        assert.equal(node.peers.clockReading, 0, 'nothing is told of the time')
      }
      await cluster.time.pass(20)
    }
    assert.ok(leaders > 0, 'there was nobody to serve')
    await cluster.ready()
    await cluster.time.pass(5_000)
    // Two clocks that differ: the lesser one, since it leaves no harm behind.
    assertUnharmed()
  })

  it('is not believed by its own node that was up long before the others', async () => {
    for (const id of [1, 2, 3]) cluster.crash(id)
    cluster.node(3).time.wallOffsetMicros = HOUR
    await cluster.start(3)
    // Clients ask it already.
    const early = kv.get('key', { consistency: 'snapshot' }).catch(() => undefined)
    await cluster.time.pass(15_000)
    await cluster.settled(early)
    await cluster.start(2)
    await cluster.ready()
    await putEverywhere('two')
    await cluster.start(1)
    await cluster.time.pass(5_000)
    await putEverywhere('three')
    assertUnharmed()
  })

  it('that a node guesses by refuses no later time that the cluster gave out', async () => {
    await putEverywhere('before')
    // Nothing in the logs tells how late it is.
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
    assert.ok((await settled(read)) !== undefined)
    await cluster.ready()
    await putEverywhere('after')
    await settled(watched)
  })

  it('of all nodes, set right again, leaves logs ahead: they are named, and an operator lets time run on from there', async () => {
    for (const { time } of cluster.all) time.wallOffsetMicros = 30 * DAY
    await cluster.time.pass(12_000)
    for (const key of keys) await settled(kv.put(`held/${key}`, 'held', { ttlMs: MINUTE_MS }))
    for (const { time } of cluster.all) time.wallOffsetMicros = 0
    await cluster.time.pass(12_000)
    await settled(kv.put('lock', 'taken', { ttlMs: 3_000 }))
    await cluster.time.pass(2 * MINUTE_MS)
    assert.equal(await alive('held'), keys.length, 'time stands still')
    const { node } = cluster.node(1)
    const found = aheadOf(node)
    assert.ok(found.shardAhead > 0)
    assert.ok(Math.abs(found.shardAheadMs * 1000 - 30 * DAY) < 10 * MINUTE_MS * 1000)

    const adopt = (apply: boolean) =>
      settled(adoptClock(node, new wire.AdoptClockRequest({ apply })))
    const plan = await adopt(false)
    assert.equal(plan.applied, false)
    assert.equal(node.cluster.view.settings.clockShiftMs, 0, 'a plan changes nothing')
    const done = await adopt(true)
    assert.ok(done.applied)
    await cluster.time.until(
      () => cluster.running.every((each) => each.node.cluster.view.settings.clockShiftMs > 0),
      'news of it',
    )
    // The client, which did not hear that time stood still, counted on for a while.
    await cluster.time.pass(4_000 + 12_000)
    assert.equal(await settled(kv.get('lock')), undefined, 'a lock of three seconds')
    let before = 0
    for (const [ttlMs, passMs, left] of [
      [10_000, 7_000, keys.length],
      [10_000, 11_000, 0],
    ] as const) {
      for (const key of keys) {
        const { timestamp: stamp } = await settled(kv.put(`new/${key}`, 'new', { ttlMs }))
        assert.ok(stamp > before, 'stamps rise')
        before = stamp
      }
      await cluster.time.pass(passMs)
      assert.equal(await alive('new'), left)
    }
    assert.equal(aheadOf(node).shardAhead, 0)
    assert.equal((await adopt(true)).applied, false, 'there is nothing more to do')
    // It outlives restarts.
    for (const id of [1, 2, 3]) cluster.crash(id)
    for (const id of [1, 2, 3]) await cluster.start(id)
    await cluster.ready()
    await cluster.time.pass(10_000)
    const { timestamp: stamp } = await settled(kv.put('after', 'a restart'))
    assert.ok(stamp > before + 5 * SECOND && stamp < before + 60 * SECOND)
  })

  it('is not followed where a peer tells of it', () => {
    const { node } = cluster.node(1)
    node.handlers.clockReading(timestamp(trueMicros() + HOUR))
    near(node.clock.peek(), 'the clock')
    node.handlers.clockReading(timestamp(trueMicros() + 400_000))
    assert.ok(node.clock.peek() >= trueMicros() + 400_000)
  })

  it('that drifts is left behind when it is off by more than the bound', async () => {
    await putEverywhere('held', 10 * MINUTE_MS)
    const { node } = cluster.leader(cluster.shards[0]!)
    for (let step = 0; step < 40; step++) {
      node.time.wallOffsetMicros += 100_000
      await cluster.time.pass(500)
      if (step % 8 === 0) await putEverywhere(`step ${step}`)
    }
    assert.deepEqual([...node.node.peers.time.wrongNodes()], [node.id])
    assertUnharmed()
    assert.equal(await alive('held'), keys.length)
  })
})
