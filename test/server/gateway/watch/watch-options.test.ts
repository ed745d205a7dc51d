/** Watches of one partition, and watches with a progress interval. */
import assert from 'node:assert/strict'
import { DEFAULT_KEYSPACE, keyOfText } from '../../../../src/base/ids.ts'
import { tokenOf } from '../../../../src/model/token.ts'
import { SOURCE_LIMITS } from '../../../../src/server/gateway/watch/watch-sources.ts'
import { SECOND } from '../../../shard/replica.ts'
import { RigCluster } from '../../../cluster/rig/rig-cluster.ts'
import { splitShard } from '../../../cluster/rig/split-shard.ts'
import { Watching } from '../../../cluster/rig/watching.ts'

const DEFAULT_LIMITS = { ...SOURCE_LIMITS }
const bytes = (text: string): Buffer => Buffer.from(text)

/** Two partitions with the same token. */
function collidingTags(): [string, string] {
  const seen = new Map<number, string>()
  for (let i = 0; ; i++) {
    const tag = `{${i}-${i * i}}`
    const token = tokenOf(DEFAULT_KEYSPACE, keyOfText(tag), { kind: 'key' })
    const other = seen.get(token)
    if (other !== undefined) return [other, tag]
    seen.set(token, tag)
  }
}

describe('watch options', () => {
  let cluster: RigCluster

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, settings: { initialShards: 3 } })
    await cluster.time.pass(10_000)
  })

  afterEach(() => {
    Object.assign(SOURCE_LIMITS, DEFAULT_LIMITS)
    cluster.assertHealthy()
  })

  const write = (key: string): Promise<number> => cluster.waitFor(cluster.client(1).put(key, key))
  const indexes = (): number[] =>
    cluster.shards.map((shard) => cluster.leader(shard).replica.appliedIndex)

  /** The most that `resolved` trails by during 20 s, in seconds. */
  async function lagOf(watch: Watching): Promise<number> {
    let lag = 0
    for (let i = 0; i < 100; i++) {
      await cluster.time.pass(200)
      lag = Math.max(lag, cluster.node(1).node.clock.peek() - watch.resolved)
    }
    return lag / SECOND
  }

  it('deliver one partition from history and live, across a split', async () => {
    const [tag, colliding] = collidingTags()
    const from = await write(`${tag}before`)
    for (const key of [`${tag}a1`, `${tag}b1`, `${colliding}a1`, '{other}a1']) await write(key)
    const whole = new Watching(cluster, 2, { partitionOf: bytes(`x${tag}`), from })
    const part = new Watching(cluster, 2, {
      partitionOf: bytes(tag),
      prefix: bytes(`${tag}a`),
      from,
    })
    await whole.until(2)
    await splitShard(cluster, cluster.node(1).shardOf(tag))
    for (const key of [`${colliding}a2`, '{other}a2', `${tag}a2`]) await write(key)
    await cluster.time.pass(3_000)
    assert.deepEqual([...new Set(whole.values)], [`${tag}a1`, `${tag}b1`, `${tag}a2`])
    assert.deepEqual([...new Set(part.values)], [`${tag}a1`, `${tag}a2`])
  })

  it('keep the resolved timestamp of a partition recent, and wake no other shard', async () => {
    const before = indexes()
    const request = { partitionOf: bytes('{a}'), progressIntervalMs: 1_000 }
    const watch = await new Watching(cluster, 2, request).established()
    await cluster.time.pass(4_000)
    const lag = await lagOf(watch)
    assert.ok(lag <= 3.5, `${lag} s`)
    const woken = cluster.shards.filter((_, i) => indexes()[i] !== before[i])
    assert.deepEqual(woken, [cluster.node(1).shardOf('{a}')])
  })

  for (const [source, unsharedPollers] of [
    ['its own pollers', 512],
    ['a shared feed', 0],
  ] as const) {
    it(`advance idle shards at the interval through ${source}, until the watch ends`, async () => {
      Object.assign(SOURCE_LIMITS, { unsharedPollers })
      const plain = [1, 2].map(() => new Watching(cluster, 2, { prefix: bytes('a') }))
      for (const watch of plain) await watch.established()
      const request = { prefix: bytes('b'), progressIntervalMs: 2_000 }
      const watch = await new Watching(cluster, 2, request).established()
      await cluster.time.pass(14_000)
      const lag = await lagOf(watch)
      assert.ok(lag <= 4.5, `${lag} s`)
      watch.stop()
      await cluster.time.pass(50_000)
      const before = indexes()
      await cluster.time.pass(25_000)
      const logged = indexes().map((index, i) => index - before[i]!)
      assert.ok(Math.max(...logged) <= 1, `${logged.join()} entries`)
    })
  }

  it('name a keyspace, and the watch ends when another keyspace takes that name', async () => {
    const { node } = cluster.node(1)
    const rules = { partition: { kind: 'key' }, policy: 'auto', retentionMs: 3_600_000 } as const
    const create = { kind: 'create-keyspace', name: 'jobs', ...rules, quotaBytes: 0 } as const
    await cluster.waitFor(node.membership.placement.propose({ ...create, at: node.clock.now() }))
    await cluster.time.pass(2_000)
    const watch = await new Watching(cluster, 2, { keyspace: 'jobs' }).established()
    const rename = { kind: 'rename-keyspace', name: 'jobs', id: 0, newName: 'old' } as const
    const reply = await cluster.waitFor(
      node.membership.placement.propose({ ...rename, at: node.clock.now() }),
    )
    assert.equal(reply.kind, 'keyspace', JSON.stringify(reply))
    await cluster.waitFor(node.membership.placement.propose({ ...create, at: node.clock.now() }))
    await cluster.time.until(() => watch.error !== undefined, 'the end of the watch')
    assert.equal(watch.error!.code, 'KEYSPACE_UNKNOWN')
  })

  it('are rejected if they are out of range or contradictory', async () => {
    for (const request of [
      { progressIntervalMs: 999 },
      { progressIntervalMs: 30_001 },
      { key: bytes('a'), partitionOf: bytes('a') },
    ]) {
      const watch = new Watching(cluster, 1, request)
      await cluster.time.until(() => watch.error !== undefined, 'a rejection')
      assert.equal(watch.error!.code, 'INVALID_ARGUMENT')
    }
  })
})
