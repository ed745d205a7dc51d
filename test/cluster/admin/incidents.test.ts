/**
 * Each test causes an incident in a simulated cluster, and `kvctl doctor` must name it. An expiring
 * certificate needs real TLS, and is in test/e2e/diagnostics.test.ts.
 */
import assert from 'node:assert/strict'
import { LIMITS } from '../../../src/flow/limits.ts'
import type { Finding } from '../../../src/doctor/finding.ts'
import type { Client } from '../../../src/client/api/client.ts'
import { replaceSmallFile } from '../../../src/storage/file-system.ts'
import { MemoryStore } from '../../backup/memory-store.ts'
import { BackupProcess } from '../../backup/backup-process.ts'
import { CheckedLoad } from '../rig/checked-load.ts'
import { RigAdmin } from '../rig/rig-admin.ts'
import { RigCluster, type RigOptions } from '../rig/rig-cluster.ts'
import { RigOperator } from '../rig/rig-operator.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

describe('kvctl doctor in a simulated cluster', () => {
  let cluster: RigCluster
  let kv: Client
  /** Cluster time at which the incident began, in milliseconds. */
  let beganMs = 0

  async function start(options: Partial<RigOptions> = {}): Promise<void> {
    // Simulated nodes report 1 GiB of memory in use.
    const settings = { memory: '2GiB', ...options.settings }
    cluster = await RigCluster.started({ nodes: 3, ...options, settings })
    kv = await new RigSdk(cluster).connect('ada')
    await cluster.time.pass(5_000)
    assert.deepEqual(await problems(), [], 'a new cluster has no problems')
    begin()
  }

  afterEach(() => cluster.assertHealthy())

  const begin = (): number => (beganMs = cluster.node(1).time.wallMicros() / 1000)

  async function problems(via = cluster.running[0]!): Promise<Finding[]> {
    const findings = await new RigOperator(cluster).doctor(via)
    return findings.filter(({ severity, kind }) => severity !== 'note' || kind === 'hot-key')
  }

  /**
   * Asserts the kinds of all problems, and that the first one is dated near the incident's start.
   */
  async function diagnosed(kinds: readonly string[], toleranceSeconds: number): Promise<Finding> {
    const found = await problems()
    assert.deepEqual(
      found.map(({ kind }) => kind),
      kinds,
    )
    const { since } = found[0]!
    const offSeconds = (Date.parse(since ?? '') - beganMs) / 1000
    assert.ok(Math.abs(offSeconds) <= toleranceSeconds, `since ${since} is ${offSeconds} s off`)
    return found[0]!
  }

  /** Calls `step` at an interval, for some seconds of simulated time. */
  async function repeat(seconds: number, everyMs: number, step: (i: number) => Promise<unknown>) {
    const steps: Promise<unknown>[] = []
    for (let i = 0; i < (seconds * 1000) / everyMs; i++) {
      steps.push(step(i))
      await cluster.time.pass(everyMs)
    }
    await cluster.waitFor(Promise.all(steps))
  }

  const write = (seconds: number) => repeat(seconds, 500, (i) => kv.put(`key-${i}`, 'value'))

  it('names a slow disk, and nothing once it is fast again', async () => {
    await start()
    await write(30)
    begin()
    cluster.node(2).diskLatencyMs = () => 40
    await write(35)
    const { nodes, problem } = await diagnosed(['disk-slow'], 10)
    assert.deepEqual(nodes, [2])
    assert.match(problem, /the disk of node 2 is slow: a log write takes \d\d+ ms/)
    cluster.node(2).diskLatencyMs = () => 0.2
    await write(25)
    assert.deepEqual(await problems(), [])
  })

  it('names a clock that is 2 s off', async () => {
    await start()
    cluster.node(3).time.wallOffsetMicros = 2_000_000
    await cluster.time.pass(20_000)
    const { nodes, problem } = await diagnosed(['clock-wrong'], 5)
    assert.deepEqual(nodes, [3])
    assert.match(problem, /the clock of node 3 is (2000|199\d|200\d) ms ahead/)
  })

  it('names a hot key and its shard, but not the same load on many keys', async () => {
    await start()
    const read = (keyOf: (i: number) => string) =>
      repeat(21, 100, () => Promise.all(Array.from({ length: 32 }, (_, i) => kv.get(keyOf(i)))))
    // The 32 keys of a cycle are all in one shard.
    const shard = cluster.node(1).shardOf('celebrity')
    const keys = Array.from({ length: 500 }, (_, i) => `key-${i}`)
    const inShard = keys.filter((key) => cluster.node(1).shardOf(key) === shard)
    await read((i) => inShard[i]!)
    assert.deepEqual(await problems(), [])
    begin()
    await read((i) => (i % 8 === 0 ? keys[i]! : 'celebrity'))
    const { nodes, shards, problem } = await diagnosed(['hot-key'], 10)
    assert.deepEqual([nodes, shards], [[cluster.leader(shard).node.id], [shard]])
    assert.match(problem, /the key "celebrity" in shard \d is hot: [23]\d\d requests a second/)
  })

  it('names the limit that refuses the most, and nothing a minute later', async () => {
    await start()
    const pools = cluster.running.map(({ node }) => node.pools.reads)
    for (const pool of pools) pool.hold(pool, pool.bytesMax)
    await assert.rejects(cluster.waitFor(kv.scanPage({ timeoutMs: 2_000 })))
    for (const pool of pools) pool.release(pool)
    const limits = cluster.running.map(({ node }) => node.stats.meters.limits)
    const refusals = limits.reduce((sum, { reads }) => sum + reads.refusals, 0)
    assert(refusals > 0)
    const findings = async () => {
      const all = await new RigOperator(cluster).doctor(cluster.running[0])
      return all.filter(({ kind }) => kind === 'limit-refusing')
    }
    const [{ problem, advice }, ...others] = await findings()
    assert.match(problem, /^the limit "reads" of nodes? .* in the last 60 s; it protects /)
    assert.equal(Number(/refused ([\d,]+)/.exec(problem)![1]!.replaceAll(',', '')), refusals)
    assert.deepEqual([advice, others], [LIMITS.reads.refusal!.advice, []])
    await cluster.time.pass(61_000)
    assert.deepEqual(await findings(), [])
  })

  it('names a watcher that stopped reading, but not one that reads or was closed', async () => {
    await start()
    const watches = ['orders/', 'read/', 'closed/'].map((prefix) => kv.watch({ prefix }))
    const [stalled, reading, closed] = watches.map((watch) => watch[Symbol.asyncIterator]())
    const first = Promise.all([stalled!.next(), reading!.next(), closed!.next()])
    await cluster.time.pass(1_000)
    for (const key of ['orders/1', 'read/1', 'closed/1']) await cluster.waitFor(kv.put(key, 'new'))
    await cluster.waitFor(first)
    begin()
    void reading!.next()
    await cluster.waitFor(closed!.return())
    await repeat(120, 10_000, (i) => kv.put(`orders/${i}`, 'new'))
    const { nodes, problem } = await diagnosed(['watch-stalled'], 2)
    assert.match(
      problem,
      new RegExp(`a watcher of "orders/" .* on node ${nodes[0]!} has stopped reading$`),
    )
    await cluster.waitFor(stalled!.next())
    assert.deepEqual(await problems(), [])
  })

  it('does not take a watcher for stalled that used another node while its own was frozen', async () => {
    await start()
    const readers = Array.from({ length: 6 }, async () => {
      for await (const change of kv.watch({ key: 'stop' })) if (change.type === 'put') return
    })
    await cluster.time.pass(1_000)
    for (const { time } of cluster.running) {
      time.pause()
      await cluster.time.pass(5_000)
      time.resume()
      await cluster.time.pass(3_000)
    }
    await cluster.time.pass(50_000)
    assert.deepEqual(await problems(), [])
    await cluster.waitFor(Promise.all([kv.put('stop', 'now'), ...readers]))
  })

  for (const closes of ['during', 'after'] as const) {
    it(`names no watch that left a briefly frozen node, and was closed ${closes} that`, async () => {
      await start()
      const stop = new AbortController()
      const readers = Array.from({ length: 9 }, async () => {
        for await (const change of kv.watch({ prefix: 'key-', signal: stop.signal }))
          assert.equal(change.type, 'put')
      })
      const ended = Promise.allSettled(readers)
      await write(20)
      for (const id of [2, 3]) {
        const { time } = cluster.node(id)
        time.pause()
        await cluster.time.pass(1_500)
        if (closes === 'during' && id === 3) stop.abort()
        time.resume()
        await write(3)
      }
      const watches = () => cluster.running.map(({ node }) => node.requests.gateway.watchCount)
      assert.equal(
        watches().reduce((sum, count) => sum + count),
        closes === 'during' ? 0 : readers.length,
      )
      stop.abort()
      await cluster.waitFor(ended)
      await cluster.time.pass(35_000)
      assert.deepEqual(await problems(), [])
      for (const { node } of cluster.running) assert.equal(node.requests.gateway.watchLagMs(), 0)
    })
  }

  it('names a backup that stopped, as its protected timestamp ages', async () => {
    await start()
    const backup = new BackupProcess(cluster, new MemoryStore())
    void backup.run({}, { maxAgeMs: 120_000, staleAfterMs: 20_000 })
    await write(25)
    assert.deepEqual(await problems(), [])
    begin()
    backup.time.kill()
    await cluster.time.pass(70_000)
    const { problem } = await diagnosed(['backup-stale', 'backup-protection-aging'], 15)
    const [{ name }] = (await cluster.waitFor(new RigAdmin(cluster).list('backups'))) as [
      { name: string },
    ]
    assert.ok(problem.includes(name), problem)
  })

  it('names a disk that will be full within an hour, but not after one large write', async () => {
    await start()
    cluster.node(2).leaveFree(64 * 2 ** 20)
    await cluster.time.pass(100_000)
    assert.deepEqual(await problems(), [])
    // Another program on the host fills the disk.
    const files = cluster.node(2).media.mount()
    begin()
    await repeat(110, 1_000, (i) =>
      replaceSmallFile(files, `/data/dump-${i}`, Buffer.alloc(2 ** 15)),
    )
    const { nodes, problem } = await diagnosed(['disk-filling'], 30)
    assert.deepEqual(nodes, [2])
    assert.match(problem, /the disk of node 2 will be full in about 3\dm/)
  })

  it('names a lost zone as one error, at once', async () => {
    await start({ nodes: 6, labels: (node) => `zone=${'abcabc'[node - 1]!}` })
    await cluster.time.pass(20_000)
    begin()
    for (const node of [3, 6]) cluster.crash(node)
    const [first] = (await problems()).filter(({ kind }) => kind.endsWith('-lost'))
    assert.deepEqual([first?.kind, first?.severity], ['zone-lost', 'error'])
    await cluster.time.pass(15_000)
    const { nodes, problem } = await diagnosed(['zone-lost', 'next-failure-stops'], 5)
    assert.deepEqual(nodes, [3, 6])
    assert.equal(problem, 'zone "c" is lost: nodes 3 6 are not responding')
  })

  it('names a drain that has lost its only target', async () => {
    await start({ nodes: 4, settings: { nodeDownAfter: 10_000 } })
    begin()
    cluster.node(4).diskLatencyMs = () => 1_000
    const { task } = await cluster.waitFor(new RigAdmin(cluster).call('DrainNode', { node: 3 }))
    cluster.crash(4)
    await cluster.time.pass(30_000)
    const blocked = (await problems()).find(({ kind }) => kind === 'task-blocked')
    assert.deepEqual(blocked?.nodes, [3])
    assert.match(
      blocked.problem,
      /\(drain node 3\) is blocked: no node can take a replica of shards? \d/,
    )
    assert.equal(blocked.next, `kvctl task show ${task!.id!}`)
    assert.ok(Math.abs(Date.parse(blocked.since!) - beganMs) < 5_000, blocked.since!)
  })

  it('names a flapping node while it is up, whichever node is asked', async () => {
    await start()
    const outages = [
      () => cluster.crash(2),
      () => cluster.network.isolate(cluster.node(2).id),
      () => cluster.node(2).time.pause(),
    ]
    for (const outage of outages) {
      assert.deepEqual(await problems(), [])
      outage()
      await cluster.time.pass(8_000)
      cluster.network.heal()
      if (cluster.node(2).isUp) cluster.node(2).time.resume()
      else await cluster.start(2)
      await cluster.time.pass(15_000)
    }
    const { nodes, problem } = await diagnosed(['node-flapping'], 5)
    assert.deepEqual(nodes, [2])
    assert.match(problem, /node 2 is flapping: .* 3 times/)
    assert.deepEqual(
      (await problems(cluster.node(2))).map((each) => each.problem),
      [problem],
    )
  })

  it('finds nothing in a busy cluster, or after three rolling restarts', async () => {
    await start()
    const load = new CheckedLoad(cluster, 1, ['counters', 'bank', 'keys'], 10)
    for (let round = 0; round < 3; round++) {
      await cluster.time.pass(10_000)
      assert.deepEqual(await problems(), [])
    }
    await load.finish()
    for (const node of [1, 2, 3, 1, 2, 3, 1, 2, 3]) {
      await cluster.install(node, cluster.node(node).release)
      await cluster.time.pass(8_000)
      assert.deepEqual(await problems(), [])
    }
  })
})
