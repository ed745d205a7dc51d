/** A cluster whose version is below the oldest that is served, started with this release. */
import assert from 'node:assert/strict'
import { FatalError } from '../../../src/base/errors.ts'
import { OLDEST_SERVED, RELEASE } from '../../../src/base/release.ts'
import { adminService } from '../../../src/server/services/admin/admin-service.ts'
import { localAdmin } from '../../../src/server/services/admin/local-call.ts'
import { clusterStatus } from '../../../src/server/services/admin/cluster-status.ts'
import { finalizeVersion } from '../../../src/server/services/admin/cluster-version.ts'
import { releaseAt } from '../rig/releases.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'

const OLD = OLDEST_SERVED - 1
const NEWEST = RELEASE.supported.newest

/** A cluster of the release with version `OLD`, with one key. */
async function oldCluster(hold = false): Promise<RigCluster> {
  const cluster = await RigCluster.started({ nodes: 3, release: releaseAt(OLD) })
  await cluster.waitFor(cluster.client(1).put('key', 'old'))
  if (hold) await cluster.waitFor(finalizeVersion(cluster.node(1).node, { hold, plan: false }))
  await cluster.time.pass(1_000)
  return cluster
}

async function stopAllAndUpgrade(cluster: RigCluster, ids: readonly number[]): Promise<void> {
  for (const { id } of cluster.all) cluster.crash(id)
  for (const id of ids) await cluster.install(id, RELEASE)
}

function versionsOf(cluster: RigCluster): number[] {
  return cluster.running.map(({ node }) => node.cluster.view.clusterVersion.number)
}

async function assertServesAt(cluster: RigCluster, version: number): Promise<void> {
  const isThere = (): boolean => versionsOf(cluster).every((known) => known === version)
  await cluster.time.until(isThere, `version ${version} everywhere`, 30_000)
  await cluster.time.until(() => cluster.running.every(({ node }) => node.ready), 'readiness')
  for (const { id } of cluster.running) await cluster.waitFor(cluster.client(id).put('key', 'new'))
  await cluster.time.pass(5_000)
  assert(isThere())
  for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
}

describe('a cluster below the oldest version that is served', () => {
  it('reaches the newest version if it was not held', async () => {
    const cluster = await oldCluster()
    await stopAllAndUpgrade(cluster, [1, 2, 3])
    await assertServesAt(cluster, NEWEST)
    cluster.assertHealthy()
  })

  it('stays held at the oldest served version if it was held', async () => {
    const cluster = await oldCluster(true)
    await stopAllAndUpgrade(cluster, [1, 2, 3])
    await assertServesAt(cluster, OLDEST_SERVED)
    assert.equal(cluster.node(1).node.cluster.view.clusterVersion.held, true)
    cluster.assertHealthy()
  })

  it('migrates without a node that is down, which returns only with a newer release', async () => {
    const cluster = await oldCluster()
    await stopAllAndUpgrade(cluster, [1, 2])
    await assertServesAt(cluster, OLDEST_SERVED)
    const late = cluster.node(3)
    await cluster.start(3)
    await cluster.time.until(() => !late.isUp, 'the end of node 3')
    const [failure] = late.failures.splice(0)
    assert(failure instanceof FatalError && failure.kind === 'version-refused', String(failure))
    await cluster.install(3, RELEASE)
    await assertServesAt(cluster, NEWEST)
    cluster.assertHealthy()
  })

  it('serves nobody until it has migrated, and says why', async () => {
    const cluster = await oldCluster()
    await stopAllAndUpgrade(cluster, [1, 2])
    const { node } = cluster.node(1)
    const leadsAll = (): boolean =>
      cluster.shards.length > 0 &&
      cluster.shards.every((shard) =>
        cluster.running.some((each) => each.node.store.replica(shard)?.raft.isLeader === true),
      )
    await cluster.time.until(leadsAll, 'the elections')
    await cluster.time.pass(1_000)
    for (const { node: each } of cluster.running)
      assert(![...each.store.replicas()].some(({ serving }) => serving))
    assert.match(node.notReadyBecause!, /the cluster is migrating/)
    const { problems } = await cluster.waitFor(clusterStatus(node))
    assert.equal(problems![0]!.kind, 'migrating')
    const read = { get: { key: Buffer.from('key') }, timeoutMs: 1_000 }
    const refusal = { code: 'NO_QUORUM', message: /the cluster is migrating/ }
    await assert.rejects(cluster.waitFor(cluster.client(1).ask(read)), refusal)
    const admin = localAdmin(adminService(node, node.environment))
    const caller = { identity: undefined, peer: '', deadline: Infinity }
    await assert.rejects(
      cluster.waitFor(admin('CreateKeyspace', { name: 'early' }, caller)),
      refusal,
    )
    assert.deepEqual(versionsOf(cluster), [OLD, OLD])
    await assertServesAt(cluster, OLDEST_SERVED)
  })

  it('is refused by the SDK, which waits for it instead while it migrates', async () => {
    const cluster = await oldCluster()
    const sdk = new RigSdk(cluster)
    const early = await sdk.connect('early')
    assert.equal((await sdk.errorOf(early.get('key'))).code, 'UNIMPLEMENTED')
    await cluster.waitFor(early.close())
    await stopAllAndUpgrade(cluster, [1, 2])
    const isMigrating = (): boolean => cluster.running.every(({ node }) => node.cluster.isMigrating)
    await cluster.time.until(isMigrating, 'the maps')
    const kv = await sdk.connect('ada')
    await cluster.time.pass(3_000)
    // This is what `connect` checks.
    assert.equal(kv.dispatcher.routes.versionError(), undefined)
    assert(isMigrating())
    await cluster.waitFor(kv.put('other', 'new', { timeoutMs: 30_000 }))
    assert.equal((await cluster.waitFor(kv.get('key')))?.value, 'old')
    cluster.assertHealthy()
  })

  it('waits for as long as a node of an older release runs, and leaves it the shards', async () => {
    const cluster = await oldCluster()
    await stopAllAndUpgrade(cluster, [1, 2])
    await cluster.time.pass(3_000)
    await cluster.start(3)
    // A leader of this release would hand placement to the older node, which never migrates.
    for (const { node } of [cluster.node(1), cluster.node(2)]) {
      const { raft } = node.store.placement!
      raft.transferLeader = () => undefined
    }
    await cluster.time.pass(60_000)
    assert.notEqual(cluster.node(3).node.store.placement!.leaderNode, 3)
    assert.deepEqual(versionsOf(cluster), [OLD, OLD, OLD])
    await cluster.waitFor(cluster.client(3).put('key', 'by the older node'))
    cluster.crash(3)
    await assertServesAt(cluster, OLDEST_SERVED)
    cluster.assertHealthy()
  })
})
