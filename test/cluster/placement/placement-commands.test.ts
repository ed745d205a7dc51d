/**
 * Administrative commands are applied once, even if the placement leader is deposed before it
 * responds.
 */
import assert from 'node:assert/strict'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { createKeyspace, dropKeyspace } from '../../../src/server/services/admin/keyspaces.ts'
import { proposeWithRetry } from '../../../src/server/services/admin/propose.ts'
import type { Verdict } from '../rig/rig-network.ts'
import { RigCluster } from '../rig/rig-cluster.ts'
import type { RigNode } from '../rig/rig-node.ts'

describe('a command to placement whose leader is deposed', () => {
  let cluster: RigCluster
  let old: RigNode

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 31, settings: { initialShards: 1 } })
    old = leader()!
    const request = wire.CreateKeyspaceRequest.decode(
      wire.CreateKeyspaceRequest.encode({ name: 'users' }).finish(),
    )
    await cluster.waitFor(createKeyspace(old.node, request))
  })

  afterEach(() => cluster.assertHealthy())

  function leader(): RigNode | undefined {
    return cluster.running.find((it) => it !== old && it.node.store.placement?.serving === true)
  }

  /** `verdict` applies to the packets that `old` sends after it has logged the command. */
  async function dropWhileDeposed(verdict: Verdict): Promise<string | null | undefined> {
    const { network, time } = cluster
    network.tap = ({ to, from }) => {
      if (to === old.id) return 'drop'
      return from === old.id ? verdict : 'pass'
    }
    const dropped = dropKeyspace(old.node, new wire.DropKeyspaceRequest({ name: 'users' }))
    await time.until(() => leader() !== undefined, 'another leader of placement')
    network.tap = () => 'pass'
    return (await cluster.waitFor(dropped)).name
  }

  it('reports its real outcome if the next leader has it', async () => {
    assert.equal(await dropWhileDeposed('pass'), 'users')
  })

  it('is resent to the next leader if that one does not have it', async () => {
    assert.equal(await dropWhileDeposed('drop'), 'users')
  })
})

describe('a command to placement whose response is lost', () => {
  let cluster: RigCluster
  let gateway: RigNode

  beforeEach(async () => {
    cluster = await RigCluster.started({ nodes: 3, seed: 31, settings: { initialShards: 1 } })
    gateway = cluster.running.find(({ node }) => node.store.placement?.serving !== true)!
    cluster.network.tap = ({ to, kind }) =>
      to === gateway.id && kind === 'answer' ? 'drop' : 'pass'
  })

  it('fails with OUTCOME_UNKNOWN, because it was applied', async () => {
    const creating = createKeyspace(gateway.node, new wire.CreateKeyspaceRequest({ name: 'users' }))
    await assert.rejects(cluster.waitFor(creating), { code: 'OUTCOME_UNKNOWN' })
    assert.notEqual(gateway.node.cluster.keyspace('users'), undefined)
  })

  it('fails with OUTCOME_UNKNOWN even if its retries find no leader', async () => {
    const command = { kind: 'set-node-intent', node: gateway.id, to: 'member' } as const
    const proposing = proposeWithRetry(gateway.node, command)
    await cluster.time.pass(100)
    for (const { id } of cluster.running) if (id !== gateway.id) cluster.crash(id)
    await assert.rejects(cluster.waitFor(proposing, 120_000), { code: 'OUTCOME_UNKNOWN' })
  })
})
