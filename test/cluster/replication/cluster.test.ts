/** The basic guarantees of a cluster under node failures, with real nodes in one process. */
import assert from 'node:assert/strict'
import type { wire } from '../../../src/net/wire/protobuf.ts'
import { timestamp, type ShardId } from '../../../src/base/ids.ts'
import type { RigClient } from '../rig/rig-client.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'

describe('a cluster of three nodes', () => {
  it('elects leaders for every shard and serves puts and gets through every gateway', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    for (const writer of [1, 2, 3]) {
      const key = `from-${writer}`
      await cluster.waitFor(cluster.client(writer).put(key, `by ${writer}`))
      for (const reader of [1, 2, 3]) {
        assert.equal(await cluster.waitFor(cluster.client(reader).get(key)), `by ${writer}`)
      }
    }
    cluster.assertHealthy()
  })

  it('gives the same run for the same seed', async () => {
    const digestsOf = async (): Promise<string[]> => {
      const cluster = await RigCluster.started({ nodes: 3, seed: 77 })
      for (let i = 0; i < 20; i++)
        await cluster.waitFor(cluster.client(1 + (i % 3)).put(`k${i}`, `${i}`))
      cluster.crash(2)
      await cluster.ready()
      await cluster.waitFor(cluster.client(1).put('after', 'the crash'))
      const digests = cluster.shards.map((shard) => cluster.leader(shard).node.digest(shard))
      return cluster.waitFor(Promise.all(digests))
    }
    assert.deepEqual(await digestsOf(), await digestsOf())
  })

  it('survives a leader crash, and the crashed node catches up after a restart', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    const keys = keysOfShards(cluster)
    const victim = cluster.leader(cluster.shards[0]!).node
    const client = cluster.client((victim.id % 3) + 1)
    for (const key of keys.values()) await cluster.waitFor(client.put(key, 'before'))

    cluster.crash(victim.id)
    for (const key of keys.values()) {
      assert.equal(await cluster.waitFor(client.get(key)), 'before')
      await cluster.waitFor(client.put(key, 'after'))
    }

    await cluster.start(victim.id)
    const returned = cluster.client(victim.id)
    for (const key of keys.values()) assert.equal(await cluster.waitFor(returned.get(key)), 'after')
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
    cluster.assertHealthy()
  })

  it('retains every acknowledged write after a total power failure, whatever the engines lost', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 5 })
    const client = cluster.client(2)
    for (let i = 0; i < 40; i++) await cluster.waitFor(client.put(`key-${i}`, `value-${i}`))
    for (const id of [1, 2, 3]) cluster.crash(id)
    for (const id of [3, 1, 2]) await cluster.start(id)
    const again = cluster.client(3)
    for (let i = 0; i < 40; i++) {
      assert.equal(await cluster.waitFor(again.get(`key-${i}`)), `value-${i}`)
    }
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
    cluster.assertHealthy()
  })

  it('serves nothing from a partitioned leader once a new one is elected', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    const [shard, key] = [...keysOfShards(cluster)][0]!
    const old = cluster.leader(shard)
    const other = cluster.running.find(({ id }) => id !== old.node.id)!
    await cluster.waitFor(cluster.client(other.id).put(key, 'old'))

    cluster.network.isolate(old.node.id)
    await cluster.waitFor(cluster.client(other.id).put(key, 'new'))
    // The partitioned node may fail or wait, but must not return stale data.
    const read = cluster.client(old.node.id).get(key)
    await cluster.time.pass(2_000)
    cluster.network.heal()
    assert.equal(await cluster.waitFor(read), 'new')
    cluster.assertHealthy()
  })
})

describe('a resent write', () => {
  it('is applied once, whichever node crashes and whichever gateway receives it', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 3 })
    const first = cluster.client(1)
    const increment = (client: RigClient, header: ReturnType<RigClient['header']>) =>
      client.ask({ increment: { header, key: Buffer.from('counter'), by: 1n } })
    const shard = cluster.node(1).shardOf('counter')

    for (let round = 1; round <= 6; round++) {
      const header = first.header()
      // Drop every other response from leaders and gateways.
      cluster.network.tap = ({ kind }) =>
        kind === 'forward-answer' && round % 2 === 0 ? 'drop' : 'pass'
      void increment(first, header).catch(() => undefined)
      await cluster.time.pass(20 * round)
      const leader = cluster.leader(shard).node.id
      if (round === 3) cluster.crash(leader === 1 ? 2 : leader)
      cluster.network.tap = () => 'pass'
      await cluster.ready()

      const id = { ...header.id!, client: Buffer.from(first.client, 'hex') }
      for (const gateway of cluster.running) {
        const response = await cluster.waitFor(
          increment(cluster.client(gateway.id), { ...header, id, resent: true }),
        )
        assert.equal(response.written!.value?.int, BigInt(round))
      }
    }
    cluster.assertHealthy()
  })

  it('is applied if the first copy never arrived, and Resolve reports it', async () => {
    // The participants of a transaction must be on different nodes.
    const cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true })
    const client = cluster.client(1)
    const resolve = async ({ id }: ReturnType<RigClient['header']>) => {
      const response = await cluster.waitFor(
        client.ask({ resolve: { id: id!, keys: [{ key: Buffer.from('k') }] } }),
      )
      return response.resolve!.outcome
    }
    const written = { ...client.header(), resent: true }
    await cluster.waitFor(client.put('k', 'v', written))
    assert.equal(await resolve(written), 1, 'committed')
    const fenced = client.header()
    assert.equal(await resolve(fenced), 2, 'aborted: the id was unknown, and is now fenced')
    await assert.rejects(cluster.waitFor(client.put('k', 'late', fenced)), { code: 'RETRY' })
    assert.equal(await cluster.waitFor(client.get('k')), 'v')
    cluster.assertHealthy()
  })
})

describe('a node without a placement replica', () => {
  it('gets the map from a placement member, and from another when that one crashes', async () => {
    const cluster = await RigCluster.started({
      nodes: 4,
      spreadLeaders: true,
      settings: { replicas: 3 },
    })
    const client = cluster.client(4)
    await cluster.waitFor(client.put('k', 'v'))
    const version = () => cluster.node(4).node.cluster.view.version
    for (const dead of [1, 2]) {
      cluster.crash(dead)
      await cluster.ready()
      await cluster.waitFor(client.put('k', `without ${dead}`))
      const { node } = cluster.running.find(({ id }) => id !== 4)!
      const newest = () => node.cluster.view.version
      await cluster.time.until(() => version() >= newest(), 'the newest map')
      assert.equal(await cluster.waitFor(client.get('k')), `without ${dead}`)
      await cluster.start(dead)
    }
    cluster.assertHealthy()
  })
})

describe('cross-shard transactions', () => {
  it('commit, and are fully visible through every gateway', async () => {
    const cluster = await RigCluster.started({ nodes: 3, spreadLeaders: true })
    const keys = [...keysOfShards(cluster).values()]
    const texts = Object.fromEntries(keys.map((key) => [key, 'together']))
    assert(await cluster.waitFor(cluster.client(1).putAll(texts)))
    for (const id of [1, 2, 3]) {
      for (const key of keys) {
        assert.equal(await cluster.waitFor(cluster.client(id).get(key)), 'together')
      }
    }
    for (const shard of cluster.shards) {
      assert(cluster.leader(shard).replica.machine.locks.isEmpty)
      await cluster.assertEqualReplicas(shard)
    }
    cluster.assertHealthy()
  })

  for (const died of [false, true]) {
    const how = died ? ' after its gateway died with the votes' : ''
    it(`return the executed branch for a resend through another gateway${how}`, async () => {
      const cluster = await RigCluster.started({
        nodes: 5,
        spreadLeaders: true,
        settings: { initialShards: 3 },
      })
      const keys = [...keysOfShards(cluster)]
      const gateway = cluster.running.find(({ id }) => leadsNone(cluster, id))!
      const client = cluster.client(gateway.id)
      // The condition fails, so the other branch runs, in all shards or in only one.
      for (const written of [keys, keys.slice(0, 1)]) {
        const header = client.header()
        const id = { ...header.id!, client: Buffer.from(client.client, 'hex') }
        const put = ([, key]: (typeof keys)[number], value: string) => ({
          put: { key: Buffer.from(key), value: { string: value } },
        })
        const transact = {
          compare: [{ key: Buffer.from(keys[0]![1]), relation: 1, value: { string: 'never' } }],
          then: keys.map((each) => put(each, 'then')),
          otherwise: written.map((each) => put(each, 'otherwise')),
        }
        let first: wire.TransactResponse.$Properties | undefined
        if (died) {
          cluster.network.tap = ({ to, kind }) =>
            to === gateway.id && kind === 'forward-answer' && heldBy(cluster, written)
              ? 'drop'
              : 'pass'
          void client.ask({ transact: { ...transact, header } }).catch(() => undefined)
          await cluster.time.until(() => heldBy(cluster, written), 'everything prepared')
          cluster.crash(gateway.id)
          cluster.network.tap = () => 'pass'
        } else {
          const response = await cluster.waitFor(client.ask({ transact: { ...transact, header } }))
          first = response.transact!
        }
        for (const { id: other } of cluster.running) {
          const again = { transact: { ...transact, header: { ...header, id, resent: true } } }
          const { transact: response } = await cluster.waitFor(cluster.client(other).ask(again))
          assert.equal(response!.succeeded, false)
          assert.equal(response!.timestamp, first?.timestamp ?? response!.timestamp)
          const [, key] = keys[0]!
          assert.equal(await cluster.waitFor(cluster.client(other).get(key)), 'otherwise')
        }
        if (died) break
      }
      cluster.assertHealthy()
    })
  }

  it('left prepared by a crashed gateway are finished atomically by the recovery sweep', async () => {
    const cluster = await RigCluster.started({
      nodes: 5,
      spreadLeaders: true,
      settings: { initialShards: 3 },
    })
    const keys = [...keysOfShards(cluster)]
    const gateway = cluster.running.find(({ id }) => leadsNone(cluster, id))!
    // All votes are lost: every participant is prepared, and only the participants know it.
    cluster.network.tap = ({ to, kind }) =>
      to === gateway.id && kind === 'forward-answer' ? 'drop' : 'pass'
    const texts = Object.fromEntries(keys.map(([, key]) => [key, 'prepared']))
    const lost = cluster.client(gateway.id).putAll(texts)
    await cluster.time.until(
      () => keys.every(([shard]) => !cluster.leader(shard).replica.machine.locks.isEmpty),
      'a prepare record on every participant',
    )
    cluster.crash(gateway.id)
    await assert.rejects(cluster.waitFor(lost))
    cluster.network.tap = () => 'pass'

    const reader = cluster.client(cluster.running[0]!.id)
    const found = new Set<string | undefined>()
    for (const [, key] of keys) found.add(await cluster.waitFor(reader.get(key)))
    assert.equal(found.size, 1, `half a transaction: ${[...found].join()}`)
    assert(found.has('prepared'), 'every participant had voted yes, so it was committed')
    await cluster.time.until(
      () => keys.every(([shard]) => cluster.leader(shard).replica.machine.locks.isEmpty),
      'locks released',
    )
    cluster.assertHealthy()
  })

  for (const restarted of [false, true]) {
    const when = restarted ? ', also after a restart of all nodes' : ''
    it(`are forgotten on expiry if the gateway crashed before sending the forget${when}`, async () => {
      const cluster = await RigCluster.started({
        nodes: 5,
        spreadLeaders: true,
        settings: { initialShards: 3 },
      })
      const keys = [...keysOfShards(cluster)]
      const gateway = cluster.running.find(({ id }) => leadsNone(cluster, id))!
      const texts = Object.fromEntries(keys.map(([, key]) => [key, 'committed']))
      assert(await cluster.waitFor(cluster.client(gateway.id).putAll(texts)))
      const unforgotten = () =>
        keys.map(([shard]) => {
          const { machine } = cluster.leader(shard).replica
          return machine.unforgottenBefore(timestamp(Number.MAX_SAFE_INTEGER), 10).length
        })
      await cluster.time.until(
        () => unforgotten().every((count) => count === 1),
        'all have applied',
      )
      cluster.crash(gateway.id)
      if (restarted) {
        const others = cluster.running.map(({ id }) => id)
        for (const id of others) cluster.crash(id)
        for (const id of others) await cluster.start(id)
        await cluster.ready()
      }
      await cluster.time.pass(30_000)
      await cluster.ready()
      assert.deepEqual(unforgotten(), [1, 1, 1], 'a client may still ask')
      await cluster.time.until(
        () => unforgotten().every((count) => count === 0),
        'nothing left to forget',
        60_000,
      )
      cluster.assertHealthy()
    })
  }

  it('are aborted everywhere if a participant never received the prepare', async () => {
    const cluster = await RigCluster.started({
      nodes: 5,
      spreadLeaders: true,
      settings: { initialShards: 3 },
    })
    const keys = [...keysOfShards(cluster)]
    const gateway = cluster.running.find(({ id }) => leadsNone(cluster, id))!
    const [missed] = keys[0]!
    cluster.network.tap = ({ from, kind, request }) =>
      from === gateway.id && kind === 'forward' && request?.shard === missed ? 'drop' : 'pass'
    const texts = Object.fromEntries(keys.map(([, key]) => [key, 'half']))
    const lost = cluster.client(gateway.id).putAll(texts)
    await cluster.time.until(
      () => keys.slice(1).every(([shard]) => !cluster.leader(shard).replica.machine.locks.isEmpty),
      'prepare records on the others',
    )
    cluster.crash(gateway.id)
    await assert.rejects(cluster.waitFor(lost))
    const reader = cluster.client(cluster.running[0]!.id)
    for (const [, key] of keys) assert.equal(await cluster.waitFor(reader.get(key)), undefined)
    cluster.assertHealthy()
  })
})

function heldBy(cluster: RigCluster, keys: readonly (readonly [ShardId, string])[]): boolean {
  return keys.every(([shard]) => !cluster.leader(shard).replica.machine.locks.isEmpty)
}

function leadsNone(cluster: RigCluster, id: number): boolean {
  return cluster.shards.every((shard: ShardId) => cluster.leader(shard).node.id !== id)
}
