/** Mixed-version clusters and rolling upgrades. */
import assert from 'node:assert/strict'
import { FatalError, RingKvError } from '../../../src/base/errors.ts'
import { PLACEMENT_SHARD, replicaId } from '../../../src/base/ids.ts'
import { RELEASE, type Release } from '../../../src/base/release.ts'
import { finalizeVersion, showVersion } from '../../../src/server/services/admin/cluster-version.ts'
import { VersionReconciler } from '../../../src/server/control/version-reconciler.ts'
import { EVALUATION_VERSION } from '../../../src/shard/messages/command.ts'
import { CheckedLoad } from '../rig/checked-load.ts'
import { BEFORE, FAR, NEXT, releaseAt } from '../rig/releases.ts'
import { keysOfShards, RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

const PRESENT = RELEASE.supported.newest
const RAISED = NEXT.supported.newest

/** The cluster version on each running node. */
function versionsOf(cluster: RigCluster): number[] {
  return cluster.running.map(({ node }) => node.cluster.view.clusterVersion.number)
}

async function waitForVersion(cluster: RigCluster, version: number): Promise<void> {
  const isThere = (): boolean => versionsOf(cluster).every((known) => known === version)
  await cluster.time.until(isThere, `version ${version} everywhere`)
}

async function placementLeader(cluster: RigCluster): Promise<RigNode> {
  const leader = (): RigNode | undefined =>
    cluster.running.find(({ node }) => node.store.placement?.serving === true)
  await cluster.time.until(() => leader() !== undefined, 'a leader of placement')
  return leader()!
}

async function finalize(cluster: RigCluster, id: number, hold = false): Promise<void> {
  await cluster.waitFor(finalizeVersion(cluster.node(id).node, { hold, plan: false }))
}

/** The error that stops a node with this release during or soon after startup. */
async function rejectionOf(cluster: RigCluster, id: number, release: Release): Promise<FatalError> {
  const node = cluster.node(id)
  node.failures.length = 0
  const failure = await cluster.install(id, release).then(
    async () => {
      await cluster.time.until(() => !node.isUp, `the end of node ${id}`)
      return node.failures.splice(0).find((error) => error instanceof FatalError)
    },
    (error: unknown) => error,
  )
  assert(failure instanceof FatalError, String(failure))
  return failure
}

async function putEverywhere(cluster: RigCluster, by: number, value: string): Promise<void> {
  for (const key of keysOfShards(cluster).values()) {
    await cluster.waitFor(cluster.client(by).put(key, value))
  }
}

describe('a node whose disk is full when the cluster version rises', () => {
  it('stays up, and records the version when there is space', async () => {
    const cluster = await RigCluster.started({ nodes: 3, release: BEFORE })
    await finalize(cluster, 1, true)
    for (const id of [1, 2, 3]) await cluster.install(id, RELEASE)
    await cluster.time.pass(5_000)
    const full = cluster.node(1)
    const isRecorded = (): boolean =>
      full.media.contentOf(`${full.config.data}/node.json`).includes(`"number": ${PRESENT}`)
    full.leaveFree(10)
    await finalize(cluster, 3)
    await waitForVersion(cluster, PRESENT)
    await cluster.time.pass(3_000)
    assert(!isRecorded())
    full.capacityBytes = Infinity
    await cluster.time.until(isRecorded, 'the version on disk')
    cluster.assertHealthy()
  })
})

describe('a new cluster', () => {
  it('starts with the newest version that all initial members support', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    assert.deepEqual(versionsOf(cluster), [PRESENT, PRESENT, PRESENT])
    cluster.assertHealthy()
  })

  it('starts with the previous version if an initial member supports no newer one', async () => {
    const cluster = new RigCluster({ nodes: 3 })
    cluster.node(2).release = BEFORE
    for (const id of [1, 2, 3]) await cluster.start(id)
    await cluster.ready()
    await cluster.time.pass(20_000)
    assert.deepEqual(versionsOf(cluster), [PRESENT - 1, PRESENT - 1, PRESENT - 1])
    await cluster.install(2, RELEASE)
    await waitForVersion(cluster, PRESENT)
    cluster.assertHealthy()
  })
})

describe('a rolling upgrade', () => {
  it('loses nothing under load, and switches the new rules on after the last node', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 11 })
    const load = new CheckedLoad(cluster, 11)
    for (const id of [2, 3, 1]) {
      await cluster.time.pass(2_000)
      assert.deepEqual(versionsOf(cluster), [PRESENT, PRESENT, PRESENT])
      await cluster.install(id, NEXT)
      await cluster.ready()
    }
    await waitForVersion(cluster, RAISED)
    const { evaluationVersion } = cluster.node(1).node.cluster.shardSettings
    assert.equal(evaluationVersion, EVALUATION_VERSION + 1)
    await cluster.time.pass(2_000)
    await load.finish()
    cluster.assertHealthy()
  })

  it('is finalized on request, even right after a placement leader change', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 15 })
    const { node } = await placementLeader(cluster)
    const successor = node === cluster.node(1).node ? 2 : 1
    node.store.placement!.raft.transferLeader(replicaId(successor))
    node.driver.touch(PLACEMENT_SHARD)
    const serves = (): boolean => cluster.node(successor).node.store.placement!.serving
    await cluster.time.until(serves, 'another leader')
    await finalize(cluster, successor)
    cluster.assertHealthy()
  })

  it('can be undone node by node while the version is held', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 12 })
    await finalize(cluster, 1, true)
    const load = new CheckedLoad(cluster, 12, ['counters', 'lists'])
    for (const release of [NEXT, RELEASE]) {
      for (const id of [1, 2, 3]) {
        await cluster.install(id, release)
        await cluster.ready()
      }
      await cluster.time.pass(10_000)
      assert.deepEqual(versionsOf(cluster), [PRESENT, PRESENT, PRESENT])
    }
    await load.finish()
    cluster.assertHealthy()
  })

  it('is finalized on request, whichever node led placement when the version was held', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 13 })
    await finalize(cluster, 1, true)
    for (const id of [1, 2, 3]) await cluster.install(id, NEXT)
    cluster.crash((await placementLeader(cluster)).id)
    await cluster.time.pass(20_000)
    assert(versionsOf(cluster).every((version) => version === PRESENT))
    for (const { id, isUp } of cluster.all) if (!isUp) await cluster.start(id)
    await cluster.ready()
    await cluster.time.pass(2_000)
    await finalize(cluster, 2)
    await waitForVersion(cluster, RAISED)
    cluster.assertHealthy()
  })

  it('can be held at the moment when every node supports a newer version', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 19 })
    const { node } = await placementLeader(cluster)
    const replica = node.store.placement!
    const reports = node.membership.placementService.reports().nodes.map((report) => {
      return { ...report, speaks: NEXT.supported }
    })
    const held = { to: PRESENT, software: RELEASE.versions.at(-1)!.software, held: true, lives: [] }
    const asked = replica.propose({ kind: 'set-cluster-version', ...held })
    // The command to hold the version is logged, but not yet applied.
    new VersionReconciler(NEXT).tick(replica, reports)
    await cluster.waitFor(asked)
    await cluster.time.pass(5_000)
    const { number, held: isHeld } = node.cluster.view.clusterVersion
    assert.deepEqual([number, isHeld], [PRESENT, true])
    cluster.assertHealthy()
  })

  it('names the nodes that block the version, and rejects raising it past them', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 14 })
    await cluster.install(1, NEXT)
    await cluster.install(2, NEXT)
    await cluster.time.pass(2_000)
    const { version, reachable, holders } = await cluster.waitFor(showVersion(cluster.node(1).node))
    assert.deepEqual([version, reachable], [PRESENT, PRESENT])
    assert.deepEqual(
      holders!.map(({ node, newest }) => [node, newest]),
      [[3, PRESENT]],
    )
    const isNamed = (error: unknown): boolean =>
      error instanceof RingKvError && error.code === 'CONFLICT' && /node 3 runs/.test(error.message)
    await assert.rejects(finalize(cluster, 2), isNamed)
    cluster.assertHealthy()
  })

  it('completes despite a power failure at any point', async () => {
    for (let crashMs = 0; crashMs <= 2_000; crashMs += 125) {
      const cluster = await RigCluster.started({ nodes: 3, seed: 15 + crashMs })
      for (const id of [1, 2]) await cluster.install(id, NEXT)
      await cluster.ready()
      await cluster.install(3, NEXT)
      // The version rises within these two seconds.
      await cluster.time.pass(crashMs)
      const victims = crashMs % 250 === 0 ? [(await placementLeader(cluster)).id] : [1, 2, 3]
      for (const id of victims) cluster.crash(id)
      for (const id of victims) await cluster.start(id)
      await cluster.ready()
      await waitForVersion(cluster, RAISED)
      await putEverywhere(cluster, 2, `after ${crashMs}`)
      for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
      cluster.assertHealthy()
    }
  })
})

describe('a release that does not support the cluster version', () => {
  it('does not start on the data, names a release that does, and changes nothing', async () => {
    const cluster = await RigCluster.started({ nodes: 3, release: NEXT })
    await putEverywhere(cluster, 1, 'new')
    const { kind, message } = await rejectionOf(cluster, 2, RELEASE)
    assert.equal(kind, 'version-refused')
    assert.match(
      message,
      new RegExp(`version ${RAISED}, but this software supports 1 to ${PRESENT}: install RingKV 7`),
    )
    await cluster.install(2, NEXT)
    await cluster.ready()
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
  })

  it('is rejected even if its directory predates the version change', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 4 })
    for (const id of [1, 2, 3]) await cluster.install(id, NEXT)
    // It crashes without learning of the version change.
    const leader = await placementLeader(cluster)
    const victim = cluster.running.find((node) => node !== leader)!
    await cluster.time.until(
      () => leader.node.membership.placementService.reports().nodes.length === 3,
      'the report of each node',
    )
    cluster.network.isolate(victim.id)
    const others = cluster.running.filter((node) => node !== victim)
    await cluster.time.until(
      () => others.every(({ node }) => node.cluster.view.clusterVersion.number === RAISED),
      'the new version at the others',
    )
    assert.equal(victim.node.cluster.view.clusterVersion.number, PRESENT)
    cluster.crash(victim.id)
    cluster.network.heal()
    await putEverywhere(cluster, others[0]!.id, 'by new rules')
    const { kind } = await rejectionOf(cluster, victim.id, RELEASE)
    assert(kind === 'version-refused' || kind === 'format-unsupported', kind)
    await cluster.install(victim.id, NEXT)
    await cluster.ready()
    for (const shard of cluster.shards) await cluster.assertEqualReplicas(shard)
  })

  it('cannot join the cluster, whether too old or too new', async () => {
    const cluster = await RigCluster.started({ nodes: 3 })
    const joins = async (listen: string, release: Release): Promise<unknown> => {
      const node = cluster.addJoiningNode(listen, ['127.0.0.1:7401'])
      node.release = release
      return cluster.waitFor(node.start()).catch((error: unknown) => error)
    }
    const old = await joins('127.0.0.1:7408', BEFORE)
    const far = await joins('127.0.0.1:7409', FAR)
    for (const error of [old, far]) {
      assert(error instanceof FatalError && error.kind === 'version-refused', String(error))
    }
    const install = `install RingKV ${RELEASE.versions.at(-1)!.software}`
    assert.match(String(old), new RegExp(`${install} or newer`))
    const supports = `supports ${RAISED} to ${FAR.supported.newest}`
    assert.match(String(far), new RegExp(`${supports}: ${install}, and upgrade further after`))
    assert.equal(cluster.node(1).node.cluster.view.nodes().length, 3)
    cluster.assertHealthy()
  })
})

describe('a command that a node does not know', () => {
  it('in a shard log stops it with advice before anything is applied', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 5 })
    const [[shard, key] = []] = keysOfShards(cluster)
    const { node: leader, replica } = cluster.leader(shard!)
    const others = cluster.all.filter((node) => node !== leader)
    const before = others.map(({ node }) => node.store.replica(shard!)!.appliedIndex)
    // Simulate a bug: the leader does not check which rules the others support.
    const { shardSettings } = leader.node.cluster
    leader.node.cluster.shardSettings = {
      ...shardSettings,
      evaluationVersion: EVALUATION_VERSION + 1,
    }
    void cluster
      .client(leader.id)
      .put(key!, 'by unknown rules')
      .catch(() => undefined)
    await cluster.time.until(() => others.some(({ isUp }) => !isUp), 'the end of a follower')
    const stopped = others.find(({ isUp }) => !isUp)!
    const [failure] = stopped.failures
    assert(failure instanceof FatalError && failure.kind === 'format-unsupported', String(failure))
    assert.match(
      failure.message,
      new RegExp(
        `install a RingKV release that supports evaluation version ${EVALUATION_VERSION + 1}`,
      ),
    )
    assert(replica.appliedIndex >= Math.min(...before))
  })

  it('in the placement log also stops it with advice', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 6 })
    const leader = await placementLeader(cluster)
    const { placement } = leader.node.store
    const command = { kind: 'from-the-future' }
    // Simulate a bug: log a command that no node knows.
    placement!.raft.propose(Buffer.from(JSON.stringify({ version: 2, command })))
    leader.node.driver.touch(placement!.shard)
    await cluster.time.until(() => cluster.running.length < 3, 'the end of a member')
    const [failure] = cluster.all.flatMap(({ failures }) => failures)
    assert(failure instanceof FatalError && failure.kind === 'format-unsupported', String(failure))
    assert.match(failure.message, /unknown placement command "?from-the-future"?: install/)
  })

  it('is not logged by placement as long as some member may not know it', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 8, release: releaseAt(1) })
    const held = { to: 1, software: '0.1.0', held: true, lives: [] }
    const reply = await cluster.waitFor(
      cluster.node(1).node.membership.placement.propose({ kind: 'set-cluster-version', ...held }),
    )
    assert(reply.kind === 'error' && reply.error === 'UNIMPLEMENTED', JSON.stringify(reply))
    await cluster.time.pass(5_000)
    assert.equal(cluster.running.length, 3)
    cluster.assertHealthy()
  })

  it('gets UNIMPLEMENTED when a newer node sends it to placement', async () => {
    const cluster = await RigCluster.started({ nodes: 3, seed: 7 })
    const leader = await placementLeader(cluster)
    const command = { kind: 'from-the-future' }
    const { notLeader, reply } = await cluster.waitFor(
      leader.node.membership.placementService.propose(
        Buffer.from(JSON.stringify({ version: 2, command })),
      ),
    )
    assert.equal(notLeader, false)
    assert.match(
      Buffer.from(reply).toString(),
      /"UNIMPLEMENTED".*this node runs RingKV .* does not support/,
    )
    cluster.assertHealthy()
  })
})
