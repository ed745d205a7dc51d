/** Many watches at one gateway: shared feeds, bounded memory, limits, and watches that end. */
import assert from 'node:assert/strict'
import sinon from 'sinon'
import { rejectionError } from '../../../../src/base/errors.ts'
import { SeededRandom } from '../../../../src/base/random.ts'
import { SOURCE_LIMITS } from '../../../../src/server/gateway/watch/watch-sources.ts'
import { GatewayWatches } from '../../../../src/server/gateway/watch/watches.ts'
import type { WatchedShards } from '../../../../src/server/store/replica/watch/watched-shards.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'
import { splitShard } from '../../../cluster/rig/split-shard.ts'
import { Watching } from '../../../cluster/rig/watching.ts'

const DEFAULT_LIMITS = { ...SOURCE_LIMITS }
const SHARDS = 4

describe('many watches at one gateway', () => {
  let cluster: RigCluster

  async function start(
    limits: Partial<typeof SOURCE_LIMITS> = {},
    settings = {},
    nodes = 3,
  ): Promise<void> {
    Object.assign(SOURCE_LIMITS, limits)
    // Every gateway must forward some requests.
    cluster = await RigCluster.started({
      spreadLeaders: true,
      nodes,
      settings: { initialShards: SHARDS, ...settings },
    })
  }

  afterEach(() => {
    sinon.restore()
    Object.assign(SOURCE_LIMITS, DEFAULT_LIMITS)
    cluster.assertHealthy()
  })

  const write = (key: string, value: string): Promise<number> =>
    cluster.waitFor(cluster.client(cluster.running[0]!.id).put(key, value))
  const watching = (prefix: string, fields: object = {}, node = 1): Watching =>
    new Watching(cluster, node, { prefix: Buffer.from(prefix), ...fields })
  const many = <Item>(count: number, make: (i: number) => Item): Item[] =>
    Array.from({ length: count }, (_, i) => make(i))
  const established = (watches: readonly Watching[]): Promise<void> =>
    cluster.time.until(
      () => watches.findLast(({ token }) => token.length === 0) === undefined,
      'first tokens',
    )

  const watchedOf = (id: number): WatchedShards =>
    (cluster.node(id).node.store as unknown as { watched: WatchedShards }).watched
  const atLeaders = (): number =>
    cluster.running.reduce((sum, { id }) => sum + watchedOf(id).watcherCount, 0)
  const watchesOf = (id: number): GatewayWatches =>
    (cluster.node(id).node.requests.gateway as unknown as { watches: GatewayWatches }).watches
  const atGateways = (): number =>
    cluster.running.reduce((sum, { id }) => sum + watchesOf(id).count, 0)

  it('serves 10,000 prefix watches with one watcher per shard', async () => {
    await start({}, { memory: 2 ** 29 })
    await write('user:7:before', 'before')
    const watches = many(10_000, (i) => watching(`user:${i}:`))
    await established(watches)
    await cluster.time.until(() => atLeaders() === SHARDS, 'all watches to share a feed')
    const chosen = [0, 7, 300, 9_999]
    for (const i of chosen) await write(`user:${i}:inbox`, `${i}`)
    for (const i of chosen) await watches[i]!.until(1)
    assert.deepEqual(
      watches.flatMap(({ values }) => values),
      chosen.map(String),
    )
  })

  it('sends a large value to its watches over several turns of the event loop', async () => {
    await start({ unsharedPollers: 0 }, { memory: 2 ** 29 })
    const watches = many(12, () => watching('large'))
    await established(watches)
    await cluster.time.until(() => atLeaders() === SHARDS, 'all watches to share a feed')
    const value = 'v'.repeat(1_000_000)
    await write('large', value)
    for (const watch of watches) await watch.until(1)
    assert(watches.every(({ values }) => values.length === 1 && values[0] === value))
    const { large } = cluster.node(1).node.stats.meters.schedulerWaits
    assert(large >= 7, `${large} responses waited`)
  })

  it('resumes the watches of a dead gateway from one shared search of history', async () => {
    await start({ unsharedPollers: 0 })
    const watches = many(300, (i) => watching(`user:${i}:`))
    await established(watches)
    for (let i = 0; i < 8; i++) await write(`other:${i}`, '')
    await cluster.time.pass(1_500)
    let most = 0
    cluster.network.arriving = () => void (most = Math.max(most, atLeaders()))
    cluster.crash(1)
    await write('user:0:inbox', 'first')
    await write('user:299:inbox', 'last')
    for (const i of [0, 299]) await watches[i]!.until(1)
    assert.deepEqual(
      watches.flatMap(({ values }) => values),
      ['first', 'last'],
    )
    assert.ok(most <= 8 * SHARDS, `${most} watchers at the leaders`)
  })

  it('starts a watch from now on after a write that the feed has not received yet', async () => {
    await start({ unsharedPollers: 0 })
    await established([watching('a'), watching('b')])
    await cluster.time.until(() => atLeaders() === SHARDS, 'both watches to share a feed')
    cluster.network.tap = ({ kind, to }) =>
      kind === 'forward-answer' && to === 1 ? 'hold' : 'pass'
    for (let i = 0; i < 12; i++) await cluster.waitFor(cluster.client(2).put(`c${i}`, 'before'))
    assert.ok(cluster.network.heldPackets.length > 0)
    cluster.network.tap = () => 'pass'
    const watch = await watching('c').established()
    cluster.network.release()
    await cluster.time.pass(500)
    await write('c', 'after')
    await watch.until(1)
    assert.deepEqual(watch.values, ['after'])
  })

  it('adds watches to a feed that began while the leaders were slow', async () => {
    await start({ unsharedPollers: 0 })
    await cluster.time.pass(5_000)
    cluster.network.latencyMs = ({ kind }) => (kind === 'forward' ? 400 : 1)
    await established([watching('a'), watching('b')])
    cluster.network.latencyMs = () => 1
    await cluster.time.pass(2_000)
    const before = atLeaders()
    await established(many(20, () => watching('c')))
    await cluster.time.pass(100)
    assert.ok(atLeaders() <= before, `${atLeaders()} watchers, ${before} before`)
  })

  it('serves a watch from before the log of the feed from history', async () => {
    await start({ unsharedPollers: 0, logBytes: 2_000 })
    await established([watching('a'), watching('b')])
    const from = await write('start', '')
    for (let i = 0; i < 10; i++) await write('c', `${i}`)
    const watch = watching('c', { from })
    await cluster.time.until(() => watch.values.includes('9'), 'the last value')
    assert.deepEqual(watch.values, many(10, String))
    await cluster.time.until(() => atLeaders() === SHARDS, 'the watch to join the feed')
  })

  it('delays no live watch while the feed searches history for another one', async () => {
    await start({ unsharedPollers: SHARDS }, {}, 1)
    const from = await write('start', '')
    for (let i = 0; i < 20; i++) await write(`old${i}`, '')
    const earlier = await watching('live').established()
    let finishSearches = (): void => undefined
    const finished = new Promise<void>((resolve) => (finishSearches = resolve))
    const { engine } = cluster.node(1).node.environment
    const snapshot = engine.snapshot.bind(engine)
    sinon.stub(engine, 'snapshot').callsFake(() => {
      const slow = snapshot()
      const iterate = slow.iterate.bind(slow)
      slow.iterate = (range) => finished.then(() => iterate(range))
      return slow
    })
    const resumed = watching('old', { from })
    await cluster.time.pass(1_000)
    const later = await watching('live').established()
    await cluster.time.pass(1_000)
    for (let i = 0; i < 20; i++) await write(`live${i}`, '')
    await earlier.until(20)
    await later.until(20)
    finishSearches()
    await resumed.until(20)
    await cluster.time.until(() => atLeaders() === SHARDS, 'all watches to share the feed')
    assert.deepEqual([earlier.events.length, later.events.length], [20, 20])
  })

  it('skips nothing with slow clients, a short log, crashes and a split', async () => {
    await start({ unsharedPollers: 0, dedicatedPollers: 2 * SHARDS, logBytes: 4_000 })
    const random = new SeededRandom(1)
    const prefixes = ['k', 'k0', 'k1', 'k2', 'k0', 'k1', 'k2', 'k']
    const watches = prefixes.map((prefix) => watching(prefix))
    await established(watches)
    const written: { key: string; value: string }[] = []
    let last = 0
    for (let step = 0; step < 120; step++) {
      const key = `k${random.integer(0, 2)}${random.integer(0, 3)}`
      last = await write(key, `${step}`)
      written.push({ key, value: `${step}` })
      await cluster.time.pass(50)
      if (step % 20 === 0) watches[random.integer(0, 7)]!.paused = true
      if (step % 40 === 39) for (const watch of watches) if (watch.paused) watch.goOn()
      if (step === 30) await splitShard(cluster, cluster.shards[0]!)
      if (step === 50 || step === 90) {
        const victim = step === 50 ? 2 : 1
        cluster.crash(victim)
        await cluster.ready()
        await cluster.start(victim)
        await cluster.ready()
      }
    }
    const isDone = (): boolean => watches.every(({ resolved }) => resolved >= last)
    await cluster.time.until(isDone, 'the last write to be resolved', 90_000)
    for (const [i, { events }] of watches.entries()) {
      for (const key of new Set(written.map((each) => each.key))) {
        const valuesOf = (all: readonly { key: string; value: unknown }[]): unknown[] =>
          all.filter((each) => each.key === key).map(({ value }) => value)
        const expected = key.startsWith(prefixes[i]!) ? valuesOf(written) : []
        assert.deepEqual([...new Set(valuesOf(events))], expected, `watch ${i}, key ${key}`)
      }
    }
  })

  it('bounds the events that it holds and sends when clients stop reading', async () => {
    await start({}, {}, 1)
    const value = 'x'.repeat(900_000)
    const watches = many(60, () => new Watching(cluster, 1, { key: Buffer.from('large') }))
    await established(watches)
    for (const watch of watches) watch.paused = true
    await write('large', value)
    await cluster.time.pass(500)
    const served = watches.filter(({ events }) => events.length > 0).length
    assert.ok(served > 0 && served * value.length < 2 ** 24 + value.length, `${served} were sent`)
    const { usedBytes } = cluster.node(1).node.pools.events
    assert.ok(usedBytes > 0 && usedBytes <= 2 ** 25, `${usedBytes} bytes are held`)
    for (const watch of watches) watch.goOn()
    await cluster.time.until(() => watches.every(({ events }) => events.length > 0), 'all events')
  })

  it('fails a watch beyond the limit with OVERLOADED, and admits one when another has ended', async () => {
    await start({}, { requestsMax: 2 ** 20 }, 1)
    const kv = await new RigSdk(cluster).connect('reader')
    const full = many(300, () => new Watching(cluster, 1, { key: Buffer.from('other') }))
    await cluster.time.pass(1_000)
    assert.ok(full.some(({ error }) => error?.code === 'OVERLOADED'))
    const rejected = kv.watch({ prefix: 'beyond', progress: true }).next()
    await assert.rejects(cluster.waitFor(rejected), {
      code: 'OVERLOADED',
      message: /limit of watches/,
    })
    watchesOf(1).close()
    const first = await cluster.waitFor(kv.watch({ prefix: 'beyond', progress: true }).next())
    assert.ok(first.done !== true && first.value.type === 'progress')
    await cluster.waitFor(kv.close())
  })

  it('frees gateway and leaders after return(), break, abort and close()', async () => {
    await start()
    const kv = await new RigSdk(cluster).connect('reader')
    const stop = new AbortController()
    const returned = kv.watch({ prefix: 'quiet' })
    const pending = returned.next()
    const unread = kv.watch({ key: 'quiet', progress: true, signal: stop.signal })
    await cluster.waitFor(unread.next())
    const left = (async () => {
      for await (const event of kv.watch({ prefix: 'busy' })) return event
      return undefined
    })()
    const closed = assert.rejects(kv.watch({ key: 'last' }).next(), { code: 'SHUTTING_DOWN' })
    await cluster.time.until(() => atLeaders() === 2 * SHARDS + 2, 'four watches')
    await write('busy', '')
    stop.abort()
    await cluster.waitFor(Promise.all([left, returned.return(), pending]))
    await cluster.time.until(() => atGateways() === 1 && atLeaders() === 1, 'one watch', 1_000)
    await cluster.waitFor(Promise.all([kv.close(), closed]))
    await cluster.time.until(() => atGateways() + atLeaders() === 0, 'no watch', 1_000)
  })

  it('frees a gateway that was overloaded when the watch ended', async () => {
    const poll = sinon.stub(GatewayWatches.prototype, 'poll').callThrough()
    await start()
    const kv = await new RigSdk(cluster).connect('reader')
    const events = kv.watch({ key: 'quiet', progress: true })
    await cluster.waitFor(events.next())
    const refusal = rejectionError('OVERLOADED', 'too many requests')
    poll.throws(refusal)
    await cluster.waitFor(events.return())
    await cluster.time.pass(3_000)
    assert.equal(atGateways(), 1)
    poll.resetBehavior()
    poll.callThrough()
    await cluster.time.until(() => atGateways() === 0, 'no watch', 3_000)
    await cluster.waitFor(kv.close())
  })

  it('is forgotten by the leaders after one long poll when the gateway dies', async () => {
    await start()
    const watch = await watching('quiet').established()
    watch.stop()
    cluster.crash(1)
    await cluster.time.until(() => atLeaders() === 0, 'no watcher', 16_000)
  })
})
