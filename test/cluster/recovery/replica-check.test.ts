/**
 * The replica consistency check in a running cluster: it finds and names diverged replicas, without
 * false alarms.
 */
import assert from 'node:assert/strict'
import { keyText, type ShardId } from '../../../src/base/ids.ts'
import type { Settings } from '../../../src/config/load.ts'
import { decodeReport, type CheckReport } from '../../../src/net/peer/check-codec.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { clusterProblems } from '../../../src/server/services/admin/cluster-problems.ts'
import { checkShard } from '../../../src/server/services/admin/shard-checks.ts'
import { decodeHeadKey, TABLE } from '../../../src/shard/rows/keys.ts'
import type { Row } from '../../../src/storage/engine.ts'
import { WriteBatch } from '../../../src/storage/write-batch.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'
import { splitShard } from '../rig/split-shard.ts'

const ONE_SHARD = { initialShards: 1 }
/** Disables the periodic check, so that replicas are compared only on request. */
const ON_REQUEST = { ...ONE_SHARD, replicaCheckEvery: '0ms' }
/** History is retained for longer than replicas may take to read it. */
const RETENTION_MS = 90_000

async function started(seed: number, settings: Settings = ON_REQUEST, nodes = 3) {
  const cluster = await RigCluster.started({ nodes, seed, settings })
  const [{ node }] = cluster.running as [RigNode]
  const kept = await cluster.waitFor(
    node.membership.placement.propose({
      kind: 'alter-keyspace',
      name: 'default',
      id: 0,
      retentionMs: RETENTION_MS,
      policy: undefined,
      quotaBytes: undefined,
    }),
  )
  assert.notEqual(kept.kind, 'error')
  return cluster
}

/** Like `checkedOnce`, but retries a check that a shard change aborted, as kvctl does. */
async function checked(cluster: RigCluster, shard: ShardId, via = 1): Promise<CheckReport> {
  const report = await checkedOnce(cluster, shard, via)
  return report.state === 'done' ? report : checkedOnce(cluster, shard, via)
}

/** Polls a node until the check has ended. */
async function checkedOnce(cluster: RigCluster, shard: ShardId, via = 1): Promise<CheckReport> {
  const ask = async (check: number): Promise<CheckReport> => {
    const request = new wire.CheckShardRequest({ shard, check })
    const response = await checkShard(cluster.node(via).node, request)
    return decodeReport(new wire.CheckShardResponse(response))
  }
  let report = await cluster.waitFor(ask(0))
  while (report.state === 'running') {
    await cluster.time.pass(250)
    report = await cluster.waitFor(ask(report.check))
  }
  return report
}

/** Overwrites, deletions, values that expire, and transactions that conflict. */
async function write(cluster: RigCluster, rounds: number): Promise<void> {
  const clients = cluster.running.map(({ id }) => cluster.client(id))
  for (let round = 0; round < rounds; round++) {
    await cluster.waitFor(
      Promise.allSettled(
        clients.flatMap((client, i) => [
          client.put(`own-${i}-${round % 5}`, `${round}`),
          client.put('shared', `${i}`),
          client.putAll({ [`a-${round % 3}`]: `${i}`, [`b-${i}`]: `${round}` }),
          client.ask({
            put: {
              header: client.header(),
              key: Buffer.from(`brief-${i}-${round % 4}`),
              value: { string: 'x'.repeat(100) },
              expiry: cluster.running[0]!.node.clock.peek() + 3_000_000,
            },
          }),
          client.ask({
            delete: { header: client.header(), key: Buffer.from(`own-${i}-${(round + 2) % 5}`) },
          }),
        ]),
      ),
    )
    await cluster.time.pass(100)
  }
}

async function rowsOf({ directory }: RigNode, table: number): Promise<Row[]> {
  return directory.engine.iterate({ gte: Buffer.of(table), lt: Buffer.of(table + 1) })
}

/** Modifies one replica's rows directly in the engine. */
async function plant(cluster: RigCluster, id: number, change: (batch: WriteBatch) => void) {
  const batch = new WriteBatch()
  change(batch)
  await cluster.waitFor(cluster.node(id).directory.engine.write(batch))
}

/** Waits until every replica has applied all entries and written them to its engine. */
async function quiet(cluster: RigCluster): Promise<void> {
  await cluster.time.pass(3_000)
  for (const { node } of cluster.running) await cluster.waitFor(node.driver.pump.caughtUp())
}

describe('a replica check', () => {
  it('finds no difference in a cluster under writes and node failures', async () => {
    const cluster = await started(1)
    const [shard] = cluster.shards
    let done = 0
    for (let round = 0; round < 14; round++) {
      const writes = write(cluster, 30)
      const report = await checkedOnce(cluster, shard!, 1 + (round % 3))
      await writes
      if (report.state === 'done') {
        done++
        assert.deepEqual(report.differences, [])
        assert(report.versions > 0)
      }
      if (round % 4 === 3) {
        const { id } = cluster.running[round % 3]!
        cluster.crash(id)
        await cluster.time.pass(5_000)
        await cluster.start(id)
        await cluster.ready()
      }
    }
    assert(done > 10, `${done} checks were done`)
    cluster.assertHealthy()
  })

  it('covers retained history, and skips history that is about to be collected', async () => {
    const cluster = await started(2)
    const [shard] = cluster.shards
    await write(cluster, 10)
    const fresh = await checked(cluster, shard!)
    const heads = (await cluster.waitFor(rowsOf(cluster.node(1), TABLE.heads))).length
    assert(fresh.versions > heads, `${fresh.versions} versions of ${heads} keys`)
    await cluster.time.pass(RETENTION_MS)
    const old = await checked(cluster, shard!)
    assert(old.versions <= heads, `${old.versions} versions of ${heads} keys`)
    cluster.assertHealthy()
  })

  it('succeeds after a split or a leader crash during the previous one', async () => {
    const cluster = await started(3)
    const [shard] = cluster.shards
    await write(cluster, 10)
    const { node: leader } = cluster.leader(shard!)
    const via = cluster.running.find(({ id }) => id !== leader.id)!.id
    leader.node.maintenance.checks.startOrPoll({ shard: shard!, check: 0 })
    const child = await splitShard(cluster, shard!)
    for (const one of [shard!, child]) {
      const report = await checked(cluster, one, via)
      assert.deepEqual([report.state, report.differences], ['done', []])
    }
    cluster.leader(shard!).node.node.maintenance.checks.startOrPoll({ shard: shard!, check: 0 })
    await cluster.time.pass(700)
    const lost = cluster.leader(shard!).node.id
    cluster.crash(lost)
    await cluster.ready()
    await cluster.start(lost)
    await cluster.time.pass(3_000)
    const again = await checked(cluster, shard!, lost)
    assert.deepEqual([again.state, again.differences], ['done', []])
    cluster.assertHealthy()
  })

  it('skips and reports an unresponsive replica', async () => {
    const cluster = await started(4)
    const [shard] = cluster.shards
    await write(cluster, 3)
    const { node: leader } = cluster.leader(shard!)
    const dead = cluster.running.find(({ id }) => id !== leader.id)!.id
    cluster.crash(dead)
    const report = await checked(cluster, shard!, leader.id)
    assert.equal(report.state, 'done')
    const silent = report.replicas.filter(({ state }) => state === 'silent')
    assert.deepEqual(silent, [{ node: dead, state: 'silent' }])
  })
})

describe('a diverged replica', () => {
  const damages: Record<string, (cluster: RigCluster, id: number) => Promise<string>> = {
    'has a changed byte in a head': async (cluster, id) => {
      const [row] = await cluster.waitFor(rowsOf(cluster.node(id), TABLE.heads))
      const value = Buffer.from(row!.value)
      value[value.length - 1]! ^= 1
      await plant(cluster, id, (batch) => batch.put(row!.key, value))
      return keyText(decodeHeadKey(row!.key).key)
    },
    'lacks a row of history': async (cluster, id) => {
      const [row] = await cluster.waitFor(rowsOf(cluster.node(id), TABLE.history))
      await plant(cluster, id, (batch) => batch.delete(row!.key))
      return ''
    },
    'has a key too many': async (cluster, id) => {
      const [row] = await cluster.waitFor(rowsOf(cluster.node(id), TABLE.heads))
      const key = Buffer.concat([row!.key, Buffer.from('-more')])
      await plant(cluster, id, (batch) => batch.put(key, row!.value))
      return ''
    },
  }

  for (const [title, damage] of Object.entries(damages)) {
    it(`is found and named when it ${title}`, async () => {
      // A diverged replica is soon replaced, so each case gets its own cluster.
      for (const id of [1, 2, 3]) {
        const cluster = await started(5)
        const [shard] = cluster.shards
        await write(cluster, 5)
        await quiet(cluster)
        const key = await damage(cluster, id)
        const report = await checked(cluster, shard!)
        assert.deepEqual(
          report.differences.map(({ nodes }) => nodes),
          [[id]],
        )
        const states = report.replicas.map(({ node, state }) => `${node} ${state}`).sort()
        const expected = [1, 2, 3].map((node) => `${node} ${node === id ? 'differs' : 'equal'}`)
        assert.deepEqual(states, expected)
        if (key !== '') assert(keyText(report.differences[0]!.first) <= '\uffff')
      }
    })
  }

  async function problems(cluster: RigCluster, via: number): Promise<string[]> {
    const { node } = cluster.node(via)
    const reports = await cluster.waitFor(node.membership.placement.reports())
    const asked = { self: node.self, rejection: undefined, knowsMap: true, reports }
    // Simulated nodes exceed their memory.
    const found = clusterProblems(asked).filter(({ kind }) => kind !== 'memory')
    return found.map(({ kind, node: at }) => `${kind} ${at}`)
  }

  async function loseRow(cluster: RigCluster, id: number): Promise<Row> {
    const [row] = await cluster.waitFor(rowsOf(cluster.node(id), TABLE.heads))
    await plant(cluster, id, (batch) => batch.delete(row!.key))
    return row!
  }

  for (const who of ['leader', 'follower'] as const) {
    it(`is named and replaced even if no other node can take a new one: the ${who}`, async () => {
      const cluster = await started(6)
      const [shard] = cluster.shards
      await write(cluster, 5)
      await quiet(cluster)
      const { node: leader } = cluster.leader(shard!)
      const wrong = cluster.running.find(({ id }) => (id === leader.id) === (who === 'leader'))!
      const before = wrong.node.store.replica(shard!)!.id
      await loseRow(cluster, wrong.id)
      await checked(cluster, shard!)
      const [found] = leader.node.maintenance.checks.alarms()
      const place = `shard ${shard!} on node ${wrong.id} differs from the others`
      assert(found!.text.includes(place), found!.text)
      assert.doesNotMatch(found!.text, /"/, 'it quotes no key')
      assert.equal(leader.failures.length, 1, 'it is logged as an error, once')
      await cluster.time.until(
        () => (wrong.node.store.replica(shard!)?.id ?? before) > before,
        'a new replica',
        120_000,
      )
      const alarms = cluster.running.flatMap(({ node }) => node.maintenance.checks.alarms())
      assert.deepEqual(alarms, [], 'the new one is not blamed for the old one')
      await cluster.time.until(
        () => cluster.running.every(({ node }) => node.maintenance.checks.alarms().length === 0),
        'no alarm any more',
        120_000,
      )
      const isWhole = (): boolean => {
        const { replicas } = cluster.node(1).node.cluster.view.shards.byShard(shard!)!
        return replicas.filter(({ role }) => role === 'voter').length === 3
      }
      await cluster.time.until(isWhole, 'three voters', 60_000)
      assert.deepEqual((await checked(cluster, shard!)).differences, [])
    })
  }

  it('stays a cluster problem across leader changes until a check passes', async () => {
    // With two replicas the wrong one cannot be identified, so neither is replaced.
    const cluster = await started(6, ON_REQUEST, 2)
    const [shard] = cluster.shards
    await write(cluster, 5)
    await quiet(cluster)
    const { node: leader } = cluster.leader(shard!)
    const other = cluster.running.find(({ id }) => id !== leader.id)!
    const row = await loseRow(cluster, other.id)
    await checked(cluster, shard!)
    await cluster.time.pass(2_000)
    assert.deepEqual(await problems(cluster, other.id), ['replicas-differ 0'])

    const successor = other.node.store.replica(shard!)!
    leader.node.driver.replica(shard!)!.raft.transferLeader(successor.id)
    leader.node.driver.touch(shard!)
    await cluster.time.until(() => successor.serving, 'another leader')
    // Balancing eventually moves leadership back.
    await cluster.time.pass(30_000)
    const alarmed = cluster.running.filter(
      ({ node }) => node.maintenance.checks.alarms().length > 0,
    )
    assert.deepEqual(alarmed, [cluster.leader(shard!).node], 'only the leader keeps the alarm')
    assert.deepEqual(await problems(cluster, other.id), ['replicas-differ 0'])
    await plant(cluster, other.id, (batch) => batch.put(row.key, row.value))
    assert.deepEqual((await checked(cluster, shard!)).differences, [])
    await cluster.time.pass(2_000)
    assert.deepEqual(await problems(cluster, other.id), [])
  })

  it('cannot be identified among only two', async () => {
    const cluster = await started(7, ON_REQUEST, 2)
    const [shard] = cluster.shards
    await write(cluster, 5)
    await quiet(cluster)
    const [row] = await cluster.waitFor(rowsOf(cluster.node(1), TABLE.heads))
    await plant(cluster, 1, (batch) => batch.delete(row!.key))
    const report = await checked(cluster, shard!)
    assert.deepEqual(report.differences[0]!.nodes, [])
    assert.deepEqual(new Set(report.replicas.map(({ state }) => state)), new Set(['unclear']))
    const alarms = cluster.running.flatMap(({ node }) => node.maintenance.checks.alarms())
    assert.equal(alarms.length, 1)
    assert.equal(alarms[0]!.node, 0)
    assert.match(alarms[0]!.text, /no majority agrees on the data/)
  })
})

describe('the daily check', () => {
  it('checks every shard once per period, one at a time', async () => {
    const cluster = await started(8, { initialShards: 8, replicaCheckEvery: '600s' })
    const keys = [...keysOfShards(cluster).values()]
    const client = cluster.client(1)
    await cluster.waitFor(Promise.all(keys.map((key) => client.put(key, key))))
    await quiet(cluster)
    await plant(cluster, 2, (batch) => {
      batch.deleteRange(Buffer.of(TABLE.heads), Buffer.of(TABLE.heads + 1))
    })
    // Placement replaces diverged replicas, which clears the alarms, so count the logged errors.
    const found = (): number => {
      const causes = cluster.running.flatMap(({ failures }) => failures.map((one) => one as Error))
      return new Set(causes.map(({ cause }) => (cause as { shard: ShardId }).shard)).size
    }
    await cluster.time.pass(300_000)
    assert(found() >= 3 && found() <= 5, `${found()} of 8 after half of the time`)
    await cluster.time.pass(310_000)
    assert.equal(found(), 8)
  })
})
