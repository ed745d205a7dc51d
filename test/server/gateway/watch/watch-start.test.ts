/**
 * Watches from the current time that start while nodes are down, or whose first request is lost.
 */
import assert from 'node:assert/strict'
import type { ShardId } from '../../../../src/base/ids.ts'
import type { WatchEvent } from '../../../../src/client/index.ts'
import { keysOfShards, RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { RigSdk } from '../../../cluster/rig/rig-sdk.ts'
import { Watching } from '../../../cluster/rig/watching.ts'

const bytes = (text: string): Buffer => Buffer.from(text)

describe('a watch that starts while two of five nodes are down', () => {
  let cluster: RigCluster
  /** A key of each shard, by whether the shard keeps its quorum. */
  let alive: [ShardId, string][]
  let stuck: [ShardId, string][]

  beforeEach(async () => {
    // Every gateway must forward some requests.
    cluster = await RigCluster.started({
      nodes: 5,
      spreadLeaders: true,
      settings: { initialShards: 8 },
    })
    const { shards } = cluster.running[0]!.node.cluster.view
    const keys = [...keysOfShards(cluster)]
    const upOf = (shard: ShardId): number => {
      const slot = shards
        .overlapping({ start: 0, end: 2 ** 32 })
        .find((one) => shards.shardAt(one) === shard)!
      return shards.descriptorAt(slot).replicas.filter(({ node }) => node <= 3).length
    }
    alive = keys.filter(([shard]) => upOf(shard) >= 2)
    stuck = keys.filter(([shard]) => upOf(shard) < 2)
    assert.ok(alive.length > 0 && stuck.length > 0)
    for (const [, key] of keys) await put(key, 'before')
    await cluster.time.pass(5_000)
    cluster.crash(4)
    cluster.crash(5)
    await cluster.time.pass(5_000)
  })

  afterEach(() => cluster.assertHealthy())

  function put(key: string, value: string): Promise<number> {
    return cluster.waitFor(cluster.client(1).put(key, value))
  }

  async function bothBack(): Promise<void> {
    await cluster.start(4)
    await cluster.start(5)
    await cluster.ready()
  }

  it('starts immediately, delivers from available shards, and names the uncovered ones', async () => {
    const sinceMs = cluster.time.nowMs
    const watch = await new Watching(cluster, 1, { prefix: bytes('key') }).established()
    assert.ok(cluster.time.nowMs - sinceMs < 1_000, `${cluster.time.nowMs - sinceMs} ms`)
    for (const [, key] of alive) await put(key, 'while two are down')
    await watch.until(alive.length)
    assert.deepEqual(new Set(watch.values), new Set(['while two are down']))
    // A leader that was hibernating when its peers crashed finds out when it wakes.
    const named = (): string => [...watch.uncovered].sort().join()
    const wanted = stuck.map(([shard]) => shard).sort()
    await cluster.time.until(() => named() === wanted.join(), 'all that is not covered', 90_000)
    await bothBack()
    await cluster.time.until(() => watch.uncovered.length === 0, 'everything covered')
  })

  it('misses no write acknowledged after its first response, across leader changes', async () => {
    const watch = await new Watching(cluster, 1, { prefix: bytes('key') }).established()
    const written: string[] = []
    const write = async (key: string, value: string): Promise<void> => {
      await put(key, value)
      written.push(value)
    }
    for (const [, key] of alive) await write(key, `${key} during`)
    // The writes reach the new leaders before the watch does.
    cluster.network.tap = ({ request }) => (request?.read === undefined ? 'pass' : 'hold')
    const waiting = stuck.map(async ([, key]) => {
      await cluster.client(1).put(key, `${key} first`)
      written.push(`${key} first`)
    })
    await bothBack()
    await cluster.waitFor(Promise.all(waiting))
    assert.ok(cluster.network.heldPackets.length > 0)
    cluster.network.tap = () => 'pass'
    cluster.network.release()
    for (const [, key] of [...alive, ...stuck]) await write(key, `${key} after`)
    await cluster.time.until(() => written.every((value) => watch.values.includes(value)), 'all')
    assert.ok(!watch.values.includes('before'))
  })

  it('misses nothing at a gateway whose wall clock is an hour ahead', async () => {
    cluster.node(1).time.wallOffsetMicros = 3_600_000_000
    await cluster.time.pass(1_000)
    const watch = await new Watching(cluster, 1, { prefix: bytes('key') }).established()
    await bothBack()
    for (const [, key] of [...alive, ...stuck]) await put(key, 'after')
    await watch.until(alive.length + stuck.length)
  })

  it('resumes from the token of its first response on another node, without a gap', async () => {
    const first = await new Watching(cluster, 1, { prefix: bytes('key') }).established()
    first.stop()
    for (const [, key] of alive) await put(key, 'during')
    await bothBack()
    for (const [, key] of stuck) await put(key, 'after')
    const second = new Watching(cluster, 2, { prefix: bytes('key'), token: first.token })
    await second.until(alive.length + stuck.length)
  })
})

describe('a watch after a restart', () => {
  it('can be the first request after the clocks were set back to the correct time', async () => {
    const settings = { initialShards: 2, checkpointInterval: 300 }
    const cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true, settings })
    for (const { time } of cluster.running) time.wallOffsetMicros = 60_000_000
    // An id minted before the nodes agree on the new time would already be expired.
    await cluster.time.pass(5_000)
    for (const key of keysOfShards(cluster).values()) {
      await cluster.waitFor(cluster.client(1).put(key, 'of a minute ahead'))
    }
    // Leave no entry to replay that would reveal the earlier time.
    await cluster.time.pass(10_000)
    for (const node of cluster.all) {
      node.crash()
      node.time.wallOffsetMicros = 0
    }
    for (const { id } of cluster.all) await cluster.start(id)
    await cluster.ready()
    const watch = await new Watching(cluster, 1, { prefix: bytes('key') }).established()
    await cluster.time.until(() => watch.uncovered.length === 0, 'everything covered')
    cluster.assertHealthy()
  })
})

describe('a watch from now on', () => {
  it('reports no resolved timestamp that it cannot know for shards without writes', async () => {
    const cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true })
    const watch = await new Watching(cluster, 1, { prefix: bytes('key') }).established()
    assert.equal(watch.resolvedSoFar[0], 0)
    for (const key of keysOfShards(cluster).values()) {
      await cluster.waitFor(cluster.client(1).put(key, 'v'))
    }
    await cluster.time.until(() => watch.resolved > 1, 'something resolved')
    assert.deepEqual(
      [...watch.resolvedSoFar].sort((a, b) => a - b),
      watch.resolvedSoFar,
    )
  })

  it('keeps its start time if its first request is lost with the node', async () => {
    const cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true })
    const sdk = new RigSdk(cluster)
    const [writer, reader] = [await sdk.connect('writer'), await sdk.connect('reader')]
    await cluster.waitFor(writer.put('key-1', 'long before'))
    await cluster.time.pass(5_000)
    // Drop all responses for a while.
    const reads = cluster.network.tap
    let received = false
    cluster.network.tap = (packet) => (packet.kind === 'session' && !received ? 'drop' : 'pass')
    const events: WatchEvent[] = []
    const stop = new AbortController()
    const watching = (async () => {
      for await (const event of reader.watch({ prefix: 'key', signal: stop.signal })) {
        events.push(event)
      }
    })().catch(() => undefined)
    await cluster.time.pass(50)
    await cluster.waitFor(cluster.client(1).put('key-1', 'meanwhile'))
    await cluster.time.pass(4_000)
    received = true
    cluster.network.tap = reads
    const values = (): unknown[] => events.map((event) => event.type === 'put' && event.value)
    await cluster.time.until(() => values().includes('meanwhile'), 'what was written meanwhile')
    assert.deepEqual(values(), ['meanwhile'])
    stop.abort()
    await cluster.waitFor(watching)
    await cluster.waitFor(Promise.all([writer.close(), reader.close()]))
    cluster.assertHealthy()
  })

  it('of a dropped keyspace does not continue in a new one with the same name', async () => {
    const cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true })
    const watch = await new Watching(cluster, 1, { prefix: bytes('key') }).established()
    // The second byte of a token is the id of its keyspace.
    const other = Buffer.from(watch.token)
    other[1] = 99
    const again = new Watching(cluster, 2, { prefix: bytes('key'), token: other })
    await cluster.time.until(() => again.error !== undefined, 'a rejection')
    assert.equal(again.error!.code, 'KEYSPACE_UNKNOWN')
    watch.stop()
    cluster.assertHealthy()
  })
})
