/** Point-in-time restore against a model. BACKUP_SEED selects another run. */
import assert from 'node:assert/strict'
import { SeededRandom } from '../../src/base/random.ts'
import { encodePartition } from '../../src/net/wire/partition-codec.ts'
import { splitShard } from '../cluster/rig/split-shard.ts'
import { BackupRig } from './backup-rig.ts'
import { KEYSPACES, ModelWorkload, unexpired } from './model-workload.ts'
import { assertError, verified } from './support.ts'

const SEED = Number(process.env['BACKUP_SEED'] ?? 1)
const ROUNDS = 4
const MOMENTS = 50
const SCHEDULE = { segmentEveryMs: 400, snapshotEveryMs: 25_000 }
/** The steps before which a backup process is killed, in turn. */
const KILL_POINTS = [
  /^create changes.*manifest/,
  /^delete changes/,
  /^create .*checkpoint/,
  /^ProtectBackup/,
]

describe('a continuous backup under node kills, splits, moves and its own kills', function () {
  this.timeout(300_000)

  it(`restores ${MOMENTS} random moments into other clusters, each equal to the model`, async () => {
    const random = new SeededRandom(SEED)
    const source = await BackupRig.start({ nodes: 4, seed: SEED, settings: { initialShards: 3 } })
    const { cluster } = source
    const partition = encodePartition({ kind: 'first', parts: 2, separator: ':' })
    await source.admin('CreateKeyspace', { name: 'bank', partition, retentionMs: 60_000 })
    await source.admin('AlterKeyspace', { name: 'default', retentionMs: 60_000 })
    const workload = new ModelWorkload(source, SEED, 3)
    await cluster.time.pass(3000)

    let kills = 0
    const startBackup = () => {
      const kvctl = source.kvctl()
      const lethalFromMs = cluster.time.nowMs + 15_000 + random.integer(2000, 12_000)
      kvctl.onStep = (step) => {
        const isLethal = KILL_POINTS[kills % KILL_POINTS.length]!.test(step)
        if (!isLethal || cluster.time.nowMs < lethalFromMs || kills === ROUNDS) return
        kills++
        kvctl.time.kill()
        kvctl.onStep = () => undefined
        backup = startBackup()
      }
      return { kvctl, ended: kvctl.run(SCHEDULE) }
    }
    let backup = startBackup()
    const pick = <Item>(items: readonly Item[]): Item => items[random.integer(0, items.length - 1)]!
    for (let round = 0; round < ROUNDS || kills < ROUNDS; round++) {
      assert.ok(round < 5 * ROUNDS, `only ${kills} kills: ${backup.kvctl.notices.join('\n')}`)
      const { id } = pick(cluster.running)
      cluster.crash(id)
      await cluster.time.pass(random.integer(1000, 8000))
      await cluster.start(id)
      await cluster.time.pass(3000)
      if (round < ROUNDS) await splitShard(cluster, pick(cluster.shards))
      await cluster.time.pass(3000)
      await moveReplica(source, pick(cluster.shards))
      await cluster.time.pass(random.integer(2000, 8000))
    }
    await source.wait(workload.stop())
    const endedAt = source.now
    await cluster.time.pass(20_000)
    backup.kvctl.stop()
    assertError(await source.wait(backup.ended), 'interrupted', /interrupted/)
    cluster.assertHealthy()
    const { problems, intervals } = await verified(source.store)
    assert.deepEqual([problems, intervals.length], [[], 1])
    const { from, to } = intervals[0]!
    assert.ok(to > endedAt, 'the backup does not reach the end of the workload')

    const targets = [
      await BackupRig.start({ nodes: 1, settings: { initialShards: 1 } }, cluster.time.nowMs),
      await BackupRig.start({ nodes: 5, settings: { initialShards: 5 } }, cluster.time.nowMs),
    ]
    const written = workload.writes.filter(({ timestamp }) => timestamp > from)
    for (let index = 0; index < MOMENTS; index++) {
      // Two of three moments are at a write or one microsecond before it.
      const at =
        index % 3 === 0 ? random.integer(from, to) : pick(written).timestamp - random.integer(0, 1)
      const target = targets[index % 5 === 0 ? 1 : 0]!
      target.store = source.store
      const restored = await target.wait(target.kvctl().restore({ at, replace: true }))
      for (const keyspace of KEYSPACES) {
        const expected = workload.contentsAt(keyspace, at)
        const live = unexpired(expected, target.now)
        const { totals, expired, replacedName } = restored.find(({ name }) => name === keyspace)!
        assert.deepEqual(await target.contents(keyspace), live, `${keyspace} at ${at}`)
        assert.deepEqual([totals.rows, expired], [expected.size, expected.size - live.size])
        if (replacedName !== undefined) await target.admin('DropKeyspace', { name: replacedName })
      }
    }
    for (const target of targets) target.cluster.assertHealthy()
  })
})

/** Moves a replica to the node that has none, and waits until it has arrived. */
async function moveReplica(
  rig: BackupRig,
  shard: BackupRig['cluster']['shards'][number],
): Promise<void> {
  const { cluster } = rig
  const placed = () => cluster.node(1).node.cluster.view.shards.byShard(shard)!
  await cluster.time.until(() => placed().replicas.length === 3, 'three replicas', 60_000)
  const nodes: number[] = placed().replicas.map(({ node }) => node)
  const to = cluster.all.find(({ id }) => !nodes.includes(id))!.id
  await rig.admin('MoveReplica', { shard, from: nodes[0], to })
  const hasArrived = () =>
    placed().replicas.some(({ node, role }) => node === to && role === 'voter')
  await cluster.time.until(hasArrived, 'the move', 60_000)
}
