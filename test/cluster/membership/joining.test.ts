/** Nodes that join a running cluster, and afterwards need only their data directory. */
import assert from 'node:assert/strict'
import { FatalError, type FatalKind } from '../../../src/base/errors.ts'
import { nodeId } from '../../../src/base/ids.ts'
import { resolveConfig, settingsOfFlags } from '../../../src/config/load.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

const ONE = '127.0.0.1:7401'
const TWO = '127.0.0.1:7402'
const FOUR = '127.0.0.1:7404'

async function start(cluster: RigCluster, node: RigNode): Promise<void> {
  await cluster.time.waitFor(node.start(), 'a start')
}

async function serves(cluster: RigCluster, node: RigNode): Promise<void> {
  await cluster.time.until(() => node.isUp && node.node.ready, `node ${node.id} ready`, 10_000)
  const client = cluster.client(node.id)
  await cluster.waitFor(client.put(`by ${node.id}`, 'v'))
  assert.equal(await cluster.waitFor(client.get(`by ${node.id}`)), 'v')
}

async function joined(cluster: RigCluster): Promise<RigNode> {
  const node = cluster.addJoiningNode(FOUR, [TWO])
  await start(cluster, node)
  await serves(cluster, node)
  return node
}

/** Leaves the next boot only its data directory and listen address. */
function forgetFlags(node: RigNode, listen = node.address): void {
  node.config = resolveConfig(
    settingsOfFlags({ data: '/data', listen, insecure: true, diskReserve: 0, memory: '512MiB' }),
  )
}

async function rejected(cluster: RigCluster, node: RigNode, kind: FatalKind): Promise<void> {
  void node.start().catch((error: unknown) => node.failures.push(error))
  await ended(cluster, node, kind)
}

async function ended(cluster: RigCluster, node: RigNode, kind: FatalKind): Promise<void> {
  await cluster.time.until(() => node.failures.length > 0, 'a rejection', 30_000)
  const [failure] = node.failures.splice(0)
  assert(failure instanceof FatalError, String(failure))
  assert.equal(failure.kind, kind, failure.message)
  assert(!failure.message.includes('\n'))
}

describe('a node that joins', () => {
  let cluster: RigCluster

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3 })
  })

  afterEach(() => cluster.assertHealthy())

  it('gets its own id and serves requests without any replica', async () => {
    const node = await joined(cluster)
    assert.equal(node.id, 4)
    assert.deepEqual(node.directory.membership, {
      clusterId: 'rig',
      nodeId: 4,
      founding: undefined,
    })
    assert.deepEqual(node.node.cluster.view.placementNodes, [1, 2, 3])
    const next = cluster.addJoiningNode('127.0.0.1:7405', [FOUR])
    await start(cluster, next)
    await serves(cluster, next)
    assert.equal(next.id, 5)
  })

  it('waits until a member responds', async () => {
    for (const id of [1, 2, 3]) cluster.crash(id)
    const node = cluster.addJoiningNode(FOUR, [ONE, TWO])
    const starting = node.start()
    await cluster.time.pass(10_000)
    assert.equal(node.isUp, false)
    for (const id of [1, 2, 3]) await cluster.start(id)
    await cluster.time.waitFor(starting, 'its start')
    await serves(cluster, node)
  })

  it('gets the same id when it retries', async () => {
    const node = cluster.addJoiningNode(FOUR, [ONE])
    // The power fails each time while the response is in flight.
    for (let boot = 0; boot < 3; boot++) {
      void node.start()
      await cluster.time.pass(boot * 5 + 5)
      node.crash()
      await cluster.time.pass(500)
    }
    await start(cluster, node)
    await serves(cluster, node)
    assert.equal(node.id, 4)
    assert.equal(cluster.node(1).node.cluster.view.nodes().length, 4)
  })

  it('reports a disk failure during the join, and joins after the repair', async () => {
    for (const file of ['contacts.json', 'node.json']) {
      const node = cluster.addJoiningNode(`127.0.0.1:${7410 + file.length}`, [ONE])
      let opened = 0
      node.diskFault = (operation, path) => {
        // `node.json` is written once before the join request.
        const isHit = operation === 'write' && path.includes(file)
        return isHit && ++opened > Number(file === 'node.json') ? 'EIO' : undefined
      }
      await rejected(cluster, node, 'data-directory-unusable')
      node.diskFault = () => undefined
      node.crash()
      await start(cluster, node)
      await serves(cluster, node)
    }
  })

  it('is registered once even if the placement leader crashes meanwhile', async () => {
    for (let pauseMs = 1; pauseMs < 12; pauseMs += 2) {
      const leader = cluster.running.find(({ node }) => node.store.placement?.serving)!
      const asked = cluster.running.find(({ id }) => id !== leader.id && id <= 3)!
      const before = asked.node.cluster.view.nodes().length
      const node = cluster.addJoiningNode(`127.0.0.1:${7410 + pauseMs}`, [asked.address])
      const starting = node.start()
      await cluster.time.pass(pauseMs)
      leader.crash()
      await cluster.time.waitFor(starting, 'its start')
      await cluster.start(leader.id)
      await cluster.ready()
      await serves(cluster, node)
      const { cluster: seen } = node.node
      await cluster.time.until(() => seen.view.node(nodeId(node.id)) !== undefined, 'its own entry')
      assert.equal(seen.view.nodes().length, before + 1)
      assert.equal(node.id, before + 1)
    }
  })

  it('needs only its directory afterwards, like initial members', async () => {
    const node = await joined(cluster)
    for (const each of cluster.all) {
      each.crash()
      forgetFlags(each)
    }
    for (const each of cluster.all) await start(cluster, each)
    await cluster.ready()
    for (const each of cluster.all) await serves(cluster, each)
    assert.equal(node.id, 4)
  })

  it('finds the others from one known address of a joined node', async () => {
    await joined(cluster)
    for (const each of cluster.all) each.crash()
    for (const each of cluster.all) {
      forgetFlags(each, `127.0.0.1:${9000 + each.id}`)
      if (each.id !== 3) each.config = { ...each.config, join: ['127.0.0.1:9003'] }
    }
    for (const each of cluster.all) await start(cluster, each)
    await cluster.ready()
    for (const each of cluster.all) await serves(cluster, each)
  })

  it('finds the others after all swapped addresses without reconfiguration', async () => {
    await joined(cluster)
    const addresses = new Map(cluster.all.map(({ id, address }) => [id, address]))
    for (const each of cluster.all) each.crash()
    for (const each of cluster.all) forgetFlags(each, addresses.get(((each.id % 4) + 1) as never))
    for (const each of cluster.all) await start(cluster, each)
    await cluster.ready()
    for (const each of cluster.all) await serves(cluster, each)
  })

  it('joins with a new id after its directory was wiped', async () => {
    const node = await joined(cluster)
    node.crash()
    node.wipe()
    await start(cluster, node)
    await serves(cluster, node)
    assert.equal(node.id, 5)
  })
})

describe('the cluster rejects', () => {
  let cluster: RigCluster

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3 })
  })

  it('a node whose directory was copied and has served elsewhere', async () => {
    const node = await joined(cluster)
    const copy = cluster.addJoiningNode('127.0.0.1:7405', [ONE])
    await cluster.time.waitFor(copy.copyDisk(node), 'a copy')
    node.crash()
    await start(cluster, copy)
    await cluster.time.until(() => copy.node.ready, 'the copy ready', 10_000)
    assert.equal(copy.id, 4)
    copy.crash()
    await rejected(cluster, node, 'data-directory-copied')
  })

  it('a node that was removed', async () => {
    const node = await joined(cluster)
    const { placement } = cluster.node(1).node.membership
    await cluster.waitFor(
      placement.propose({ kind: 'set-node-intent', node: node.id, to: 'removed' }),
    )
    await ended(cluster, node, 'node-removed')
    await rejected(cluster, node, 'node-removed')
  })

  it('a node that expects another cluster', async () => {
    const node = cluster.addJoiningNode(FOUR, [ONE], { clusterId: 'another' })
    await rejected(cluster, node, 'cluster-foreign')
  })

  it('a node at the address of another while that one is present', async () => {
    const node = cluster.addJoiningNode(TWO, [ONE])
    const starting = node.start()
    await cluster.time.pass(5_000)
    assert.equal(cluster.node(1).node.cluster.view.nodes().length, 3)
    cluster.crash(2)
    await cluster.time.waitFor(starting, 'its start')
    assert.equal(node.id, 4)
  })

  it('settings that contradict the directory', async () => {
    const node = await joined(cluster)
    node.crash()
    const { config } = node
    for (const wrong of [
      { nodeId: 2 },
      { clusterId: 'another' },
      { members: [{ node: 4, address: FOUR }] },
    ]) {
      node.config = { ...config, ...wrong }
      await rejected(cluster, node, 'data-directory-foreign')
    }
    const initialMember = cluster.node(2)
    initialMember.crash()
    initialMember.config = {
      ...initialMember.config,
      members: initialMember.config.members.slice(0, 2),
    }
    await rejected(cluster, initialMember, 'data-directory-foreign')
  })
})

describe('a cluster without a configured id', () => {
  it('gets a random 128-bit id, which all initial members learn', async () => {
    const cluster = new RigCluster({ nodes: 3, settings: { clusterId: undefined } })
    const starts = [3, 2, 1].map((id) => cluster.node(id).start())
    for (const starting of starts) await cluster.time.waitFor(starting, 'a start')
    await cluster.ready()
    const ids = cluster.running.map(({ node }) => node.config.clusterId)
    assert.match(ids[0]!, /^[0-9a-f]{32}$/)
    assert.equal(new Set(ids).size, 1)
    assert.equal(cluster.node(1).node.store.placement!.machine.cluster!.id, ids[0])
    cluster.assertHealthy()
  })
})
