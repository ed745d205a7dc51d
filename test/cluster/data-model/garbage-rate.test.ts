/** MVCC garbage collection keeps up with the writes, and reports when it does not. */
import assert from 'node:assert/strict'
import { timestamp } from '../../../src/base/ids.ts'
import { TABLE } from '../../../src/shard/rows/keys.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigOperator } from '../rig/rig-operator.ts'

const RETENTION_MS = 2_000
const KEYSPACES = ['first', 'second', 'third']

describe('the rate of garbage collection', () => {
  let cluster: RigCluster
  let written = 0

  async function start(initialShards: number): Promise<void> {
    cluster = await RigCluster.started({
      nodes: 1,
      settings: { initialShards, replicas: 1, memory: '2GiB' },
    })
    await place({ kind: 'set-settings', changes: { transactionLifetimeMs: 1_000 } })
    for (const name of KEYSPACES) {
      const rules = { partition: { kind: 'key' }, policy: 'auto', quotaBytes: 0 }
      const at = timestamp(0)
      await place({ kind: 'create-keyspace', at, name, retentionMs: RETENTION_MS, ...rules })
    }
  }

  afterEach(() => cluster.assertHealthy())

  async function place(command) {
    const reply = await cluster.waitFor(cluster.node(1).node.membership.placement.propose(command))
    assert.notEqual(reply.kind, 'error', JSON.stringify(reply))
    return reply
  }

  const lagSeconds = async (): Promise<number> =>
    (await cluster.waitFor(cluster.node(1).node.stats.measure())).node.gcLagSeconds

  async function rowCount(table: 'heads' | 'garbage'): Promise<number> {
    const bounds = { gte: Buffer.of(TABLE[table]), lt: Buffer.of(TABLE[table] + 1) }
    return (await cluster.waitFor(cluster.node(1).directory.engine.iterate(bounds))).length
  }

  /** Writes new keys with TTLs of 1 to 10 s. Returns the lag after each second. */
  async function load(seconds: number, perSecond: number, keyspaces = KEYSPACES, keyBytes = 10) {
    const node = cluster.node(1)
    const client = cluster.client(1)
    const lags: number[] = []
    for (let second = 0; second < seconds; second++) {
      const puts = Array.from({ length: perSecond }, () => {
        const key = Buffer.from(`${++written}`.padEnd(keyBytes, '.'))
        const expiry = node.time.wallMicros() + 1000 * (1000 + ((written * 7919) % 9000))
        const keyspace = keyspaces[written % keyspaces.length]
        return client.ask({
          put: { header: client.header(), keyspace, key, value: { string: 'x' }, expiry },
        })
      })
      await cluster.time.pass(1_000)
      await cluster.waitFor(Promise.all(puts))
      lags.push(await lagSeconds())
    }
    return lags
  }

  /** Sets the pacer's rate so low that the load exceeds it. */
  const limitPacer = (bytesPerSecond: number): void =>
    cluster.node(1).node.pacer['limits'].garbageCollection.changeRate(bytesPerSecond)

  async function assertDrains(): Promise<void> {
    limitPacer(8 << 20)
    await cluster.time.pass(35_000)
    assert.deepEqual([await rowCount('heads'), await rowCount('garbage')], [0, 0])
    assert.equal(await lagSeconds(), 0)
  }

  it('keeps up with many small lists, in every keyspace', async () => {
    await start(1)
    // Like a higher rate, a short write delay makes for many batches.
    cluster.node(1).node.driver.pump['batches'].options.writeDelayMs = 500
    const lags = await load(40, 60)
    assert(Math.max(...lags) < 5, `lags: ${lags.join()}`)
    await assertDrains()
  })

  it('keeps up with writes that are faster than the pacer, also with a slow engine', async () => {
    await start(1)
    limitPacer(30_000)
    cluster.node(1).engineLatencyMs = () => 30
    const lags = await load(40, 100, ['first'], 1000)
    assert(Math.max(...lags) >= 5, 'the pacer has never delayed it')
    assert(Math.max(...lags) < 12, `lags: ${lags.join()}`)
    await assertDrains()
  })

  it('keeps up with hundreds of shards and a slow engine', async () => {
    await start(200)
    cluster.node(1).engineLatencyMs = () => 20
    const lags = await load(25, 100)
    assert(Math.max(...lags) < 5, `lags: ${lags.join()}`)
  })

  it('works off a backlog under load, and collects the other keyspaces meanwhile', async () => {
    await start(1)
    const { clock, cluster: state, store } = cluster.node(1).node
    const at = clock.now()
    const protection = { keyspace: 0, purpose: 'test', lifeMs: 3_600_000, at, readAt: at }
    const { hold } = await place({ kind: 'take-hold', ...protection })
    assert.equal(Math.max(...(await load(40, 50, ['first'], 1000))), 0, 'protected history counts')
    await load(1, 5, ['second'])
    await cluster.time.pass(20_000)
    limitPacer(10_000)
    await place({ kind: 'release-hold', at: clock.now(), hold: hold.id })
    const early = await load(12, 50, ['first'], 1000)
    const dues = new Map(store.replica(cluster.shards[0]!)!.machine.garbage.dues())
    assert(!dues.has(state.view.keyspaceNamed('second')!.id), 'a keyspace waits for the backlog')
    assert(early.at(-1)! > 20, `the backlog is gone already: ${early.join()}`)
    const late = await load(25, 50, ['first'], 1000)
    assert(late.at(-1)! < 15, `lags: ${late.join()}`)
  })

  it('is reported by the metric and by doctor while it stands still', async () => {
    await start(1)
    const findings = async () =>
      (await new RigOperator(cluster).doctor(cluster.node(1))).filter((it) => it.kind === 'gc-lag')
    await load(2, 10)
    const shard = cluster.shards[0]!
    const { garbage } = cluster.node(1).node.store.replica(shard)!.machine
    garbage.keepListsFor(shard + 1)
    await cluster.time.pass(100_000)
    assert.deepEqual(await findings(), [])
    await cluster.time.pass(100_000)
    const lag = await lagSeconds()
    assert(lag > 185 && lag < 200, `lag: ${lag}`)
    const [{ nodes, shards, problem }] = await findings()
    assert.deepEqual([nodes, shards], [[1], [shard]])
    assert.match(problem, /garbage collection on node 1 is 3m.* behind/)
    garbage.listsCopied(shard + 1)
    await assertDrains()
    assert.deepEqual(await findings(), [])
  })
})
