/** `kvctl node` commands that select a host, run against a cluster with two nodes on each host. */
import assert from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import { KvctlCommand } from '../../../src/cli/kvctl/common/command.ts'
import { EXIT_CONFLICT, EXIT_NOT_FOUND, EXIT_USAGE, exitCodeOf } from '../../../src/base/exit.ts'
import type { CliSession } from '../../../src/cli/kvctl/common/session.ts'
import { addNodeCommands } from '../../../src/cli/kvctl/nodes/node-commands.ts'
import { Output } from '../../../src/cli/kvctl/output/output.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import { adminService } from '../../../src/server/services/admin/admin-service.ts'
import {
  checkRemoval,
  drainNode,
  evictLeaders,
  undrainNode,
} from '../../../src/server/services/admin/node-tasks.ts'
import { changeSettings } from '../../../src/server/services/admin/settings.ts'
import { listTasks } from '../../../src/server/services/admin/tasks.ts'
import { fakeAdmin } from '../../client/fake-admin.ts'
import { RigCluster } from '../rig/rig-cluster.ts'

interface HostRow {
  readonly host: string
  readonly nodes: readonly number[]
  readonly draining: number
  readonly leaders: number
  readonly replicas: number
}

describe('commands on all nodes of a host', () => {
  let cluster: RigCluster
  /** The number of listings that still come from an outdated copy of the cluster map. */
  let outdated: { count: number; readonly nodes: wire.NodeInfo.$Properties[] } | undefined

  before(async () => {
    cluster = new RigCluster({ nodes: 6, settings: { initialShards: 6 }, seed: 5 })
    for (const node of cluster.all) {
      node.config = { ...node.config, labels: { host: 'aabbcc'[node.id - 1]! } }
      await cluster.start(node.id)
    }
    await cluster.ready()
    const { node } = cluster.node(1)
    // Only the commands under test move replicas.
    const settings = [{ name: 'balance', value: 0 }]
    await cluster.waitFor(changeSettings(node, new wire.ChangeSettingsRequest({ settings })))
    await cluster.time.until(
      () => node.cluster.view.placementNodes.length === 3,
      'a placement group',
    )
  })

  function listNodes(): Promise<wire.NodeInfo.$Properties[]> {
    const { node, time } = cluster.node(1)
    if (outdated !== undefined && outdated.count-- > 0) return Promise.resolve(outdated.nodes)
    return new Promise((resolve, reject) => {
      const done = (error: Error | null, response: wire.ListNodesResponse): void =>
        error === null ? resolve(response.nodes) : reject(error)
      const call = { request: {}, getDeadline: () => Infinity }
      adminService(node, { clock: time, scheduler: time }).ListNodes(call as never, done as never)
    })
  }

  /** Runs `kvctl node … -o json` against node 1, while simulated time passes. */
  async function kvctl<Data>(line: string): Promise<Data> {
    const { node } = cluster.node(1)
    const admin = fakeAdmin({
      ListNodes: async () => ({ nodes: await listNodes() }),
      ListTasks: async () => ({ tasks: await listTasks(node) }),
      DrainNode: (request) => drainNode(node, new wire.DrainNodeRequest(request)),
      UndrainNode: (request) => undrainNode(node, new wire.UndrainNodeRequest(request)),
      RestNode: (request) => evictLeaders(node, new wire.RestNodeRequest(request)),
      CheckRemoval: (request) => checkRemoval(node, new wire.CheckRemovalRequest(request)),
    })
    let text = ''
    const output = new Output('json', false, (content) => (text += String(content)))
    const session = { admin: () => admin, output, caller: 'ada' } as unknown as CliSession
    const program = new KvctlCommand('kvctl', (_command, work) => work(session)).exitOverride()
    addNodeCommands(program)
    const running = program.parseAsync(['node', ...line.split(' ')], { from: 'user' })
    // The command polls in real time.
    const ended = Promise.allSettled([running]).then(() => true)
    while (!(await Promise.race([ended, setTimeout(1, false)]))) await cluster.time.pass(200)
    await running
    return JSON.parse(text) as Data
  }

  const exitOf = (line: string): Promise<number> => kvctl(line).then(() => 0, exitCodeOf)
  const rowOf = async (host: string) =>
    (await kvctl<HostRow[]>(`list --by-host --host ${host}`))[0]!

  it('list the hosts with their nodes and replicas', async () => {
    const rows = await kvctl<HostRow[]>('list --by-host')
    assert.deepEqual(
      rows.map(({ host, nodes, replicas }) => `${host}: ${nodes.join(' ')}: ${replicas}`),
      ['a: 1 2: 6', 'b: 3 4: 6', 'c: 5 6: 6'],
    )
  })

  it('reject an unknown host, and a host together with a node id', async () => {
    for (const verb of ['drain', 'undrain', 'remove', 'safe-to-remove']) {
      assert.equal(await exitOf(`${verb} --host z`), EXIT_NOT_FOUND, verb)
      assert.equal(await exitOf(`${verb} 3 --host b`), EXIT_USAGE, verb)
      assert.equal(await exitOf(verb), EXIT_USAGE, verb)
    }
  })

  it('check that the host can be stopped', async () => {
    const result = await kvctl('safe-to-remove --host b')
    assert.deepEqual(result, { nodes: [3, 4], safe: true, problems: [] })
  })

  it('move its leaders to other hosts until it is undrained', async () => {
    assert.notEqual((await rowOf('b')).leaders, 0)
    await kvctl('drain --host b --for 10m')
    await cluster.time.pass(3_000)
    assert.equal((await rowOf('b')).leaders, 0)
    await kvctl('undrain --host b')
    assert.deepEqual(
      (await cluster.waitFor(listNodes())).filter((node) => node.restsUntil),
      [],
    )
  })

  it('drain none of its nodes if no other host can take the replicas', async () => {
    assert.equal(await exitOf('drain 5 --plan'), 0)
    assert.equal(await exitOf('drain --host c'), EXIT_CONFLICT)
    assert.equal((await rowOf('c')).draining, 0)
  })

  it('move no replica within the host, and wait until the listing shows it empty', async () => {
    const added = cluster.addJoiningNode('127.0.0.1:7407', ['127.0.0.1:7401'], {
      labels: { host: 'd' },
    })
    await cluster.waitFor(added.start())
    const { view } = cluster.node(1).node.cluster
    const placed = () =>
      [...view.shards.descriptors()].flatMap(({ shard, replicas }) =>
        replicas.flatMap(({ node }) => (node === 5 || node === 6 ? [`${shard} on ${node}`] : [])),
      )
    const seen = new Set(placed())
    const { size } = seen
    const stop = cluster
      .node(1)
      .node.cluster.onChange(() => placed().forEach((each) => seen.add(each)))
    const before = await cluster.waitFor(listNodes())
    const draining = before.map((node) => (node.id === 6 ? { ...node, intent: 'draining' } : node))
    outdated = { count: 3, nodes: draining }
    const { nodes, done } = await kvctl<{ nodes: number[]; done: boolean }>('drain --host c --wait')
    stop()
    assert.deepEqual({ nodes, done }, { nodes: [5, 6], done: true })
    assert.equal((await rowOf('c')).replicas, 0)
    assert.equal(seen.size, size)
    cluster.assertHealthy()
  })

  it('remove it, and succeed when repeated', async () => {
    await kvctl('remove --host c --wait')
    const rows = await kvctl<HostRow[]>('list --by-host')
    assert.deepEqual(
      rows.map(({ host }) => host),
      ['a', 'b', 'd'],
    )
    assert.match(
      (await kvctl<{ nothing: string }>('remove --host c')).nothing,
      /already been removed/,
    )
  })
})
