/** The failure-domain rule in a cluster of three hosts with two nodes each. */
import assert from 'node:assert/strict'
import { problemsOf } from '../../../src/doctor/status-problems.ts'
import { wire } from '../../../src/net/wire/protobuf.ts'
import type { Descriptor } from '../../../src/shard/descriptor.ts'
import { assertDistinctHosts } from '../../sim/failure-domains.ts'
import { CheckedLoad } from '../rig/checked-load.ts'
import { releaseAt } from '../rig/releases.ts'
import { RigCluster, type RigOptions } from '../rig/rig-cluster.ts'
import { RigOperator } from '../rig/rig-operator.ts'

/** Nodes are listed host by host, so the placement group starts on hosts a, a, b, b and c. */
const hostOf = (node: number): string => 'aabbcc'[node - 1]!
const DOWN_AFTER_MS = 10_000

describe('a cluster of three hosts with two nodes each', () => {
  let cluster: RigCluster
  let admin: RigOperator

  async function start(options: Partial<RigOptions> = {}): Promise<void> {
    const settings = { initialShards: 4, nodeDownAfter: DOWN_AFTER_MS, memory: '2GiB' }
    const labels = (node: number): string => `host=${hostOf(node)}`
    cluster = await RigCluster.started({ nodes: 6, settings, labels, ...options })
    admin = new RigOperator(cluster)
    await spreadOver('abc')
  }

  afterEach(() => cluster.assertHealthy())

  function descriptors(): Descriptor[] {
    const { view } = cluster.running[0]!.node.cluster
    return [view.placement!, ...view.shards.descriptors()]
  }

  const hostsOf = ({ replicas }: Descriptor): string =>
    replicas
      .map(({ node }) => hostOf(node))
      .sort()
      .join('')

  /** Waits until the hosts of every shard, and of the placement group, match. */
  async function spreadOver(hosts: string): Promise<void> {
    const pattern = new RegExp(`^${hosts}$`)
    const isSpread = (each: Descriptor) => each.settled && pattern.test(hostsOf(each))
    await cluster.time.until(() => descriptors().every(isSpread), `replicas on ${hosts}`, 90_000)
  }

  const allowSharing = (value: number) => {
    const settings = [{ name: 'allowSharedDomains', value }]
    return admin.call('ChangeSettings', new wire.ChangeSettingsRequest({ settings }))
  }
  const planDrain = (node: number, together: number[] = []) =>
    admin.call<wire.PlannedTask>(
      'DrainNode',
      new wire.DrainNodeRequest({ node, together, plan: true }),
    )
  const kinds = async () => (await admin.doctor()).map(({ kind }) => kind)

  it('keeps serving without a host, and says why repair waits until it returns', async () => {
    await start()
    const load = new CheckedLoad(cluster, 1, ['counters', 'keys'], 20)
    for (const node of [5, 6]) cluster.crash(node)
    for (let ms = 0; ms < DOWN_AFTER_MS + 10_000; ms += 500) {
      await cluster.time.pass(500)
      assertDistinctHosts(cluster)
    }
    const status = await admin.status()
    assert.equal(status.underReplicated, 4)
    assert.match(
      problemsOf(status).join('\n'),
      /repair of shards 1, 2, 3, 4 and the placement group is waiting.*host.*allowSharedDomains=1/,
    )
    assert.ok((await kinds()).includes('repair-blocked'), 'doctor names the blocked repair')
    for (const node of [5, 6]) await cluster.start(node)
    await cluster.time.pass(3_000)
    await load.finish()
    await spreadOver('abc')
    assert.deepEqual(problemsOf(await admin.status()), [])
  })

  it('shares hosts only while that is allowed, reports it, and separates the replicas later', async () => {
    await start()
    await allowSharing(1)
    for (const node of [5, 6]) cluster.crash(node)
    await spreadOver('a[ab]b')
    const allowed = await admin.status()
    assert.deepEqual(
      allowed.domains?.shared?.map(({ label, count }) => [label, count]),
      [['host', 5]],
    )
    assert.ok((await kinds()).includes('host-shared'), 'doctor names the sharing')
    assert.match((await planDrain(1)).warnings.join(), /have too many replicas in one host/)
    await allowSharing(0)
    assert.match(problemsOf(await admin.status()).join(), /have too many replicas in one host/)
    await cluster.start(5)
    await spreadOver('abc')
    assert.deepEqual((await admin.status()).domains?.shared, [])
  })

  it('drains a node within its host, and refuses a whole host or a move to a used one', async () => {
    await start()
    const member = descriptors()[0]!.replicas.find(({ node }) => hostOf(node) === 'c')!.node
    assert.equal((await planDrain(member)).moves[0]?.shard, 0)
    await assert.rejects(planDrain(5, [6]), /too many replicas in one host: add a node in another/)
    const { shard, replicas } = descriptors()[1]!
    const on = (host: string) => replicas.find(({ node }) => hostOf(node) === host)!.node
    const move = new wire.MoveReplicaRequest({ shard, from: on('c'), to: 3 - on('a') })
    await assert.rejects(admin.call('MoveReplica', move), /choose a node in another host/)
    await admin.call('DrainNode', new wire.DrainNodeRequest({ node: member }))
    const isRunning = async () =>
      (await admin.call<wire.ListTasksResponse>('ListTasks', {})).tasks[0]?.state === 'running'
    while (await isRunning()) await cluster.time.pass(500)
    assert.ok(
      descriptors().every((each) => each.replicas.every(({ node }) => node !== member)),
      'the drained node has no replica, not even of the placement group',
    )
    await spreadOver('abc')
    await assert.rejects(planDrain(11 - member), /too many replicas in one host/)
    await allowSharing(1)
    assert.match((await planDrain(11 - member)).warnings.join(), /would have too many replicas/)
  })
})

describe('nodes without labels on shared machines', () => {
  let cluster: RigCluster
  /** The machine of each node. */
  let layout: string

  async function start(machines: string, options: Partial<RigOptions> = {}): Promise<void> {
    const settings = { initialShards: 6, nodeDownAfter: DOWN_AFTER_MS, memory: '2GiB' }
    layout = machines
    const hosts = (node: number): string => `127.0.0.${'abc'.indexOf(machines[node - 1]!) + 1}`
    cluster = await RigCluster.started({ nodes: machines.length, settings, hosts, ...options })
  }

  afterEach(() => cluster.assertHealthy())

  const machinesOf = ({ replicas }: Descriptor): string =>
    replicas
      .map(({ node }) => layout[node - 1])
      .sort()
      .join('')
  const shards = (): Descriptor[] => [...cluster.running[0]!.node.cluster.view.shards.descriptors()]

  const hasMoved = ({ epoch }: Descriptor): boolean => epoch.config > 1

  async function spreadOver(machines: string): Promise<void> {
    const pattern = new RegExp(`^(${machines})$`)
    const isSpread = (each: Descriptor) => each.settled && pattern.test(machinesOf(each))
    await cluster.time.until(() => shards().every(isSpread), `replicas on ${machines}`, 90_000)
  }

  it('start on distinct machines, share one while another is down, and separate again', async () => {
    await start('ababcc')
    assert.deepEqual(shards().map(machinesOf), Array(6).fill('abc'))
    assert(!shards().some(hasMoved))
    for (const node of [5, 6]) cluster.crash(node)
    await spreadOver('aab|abb')
    for (const node of [5, 6]) await cluster.start(node)
    await spreadOver('abc')
  })

  it('keep three replicas on two machines, and the placement group survives one of three', async () => {
    await start('aaab')
    assert.deepEqual(shards().map(machinesOf), Array(6).fill('aab'))
    await start('aaabbc')
    const group = () => cluster.node(6).node.cluster.view.placement!
    await cluster.time.until(() => machinesOf(group()) === 'aabbc', 'the group spread', 90_000)
  })

  it('share a machine for a repair if the other one has no room', async () => {
    const settings = { initialShards: 6, nodeDownAfter: DOWN_AFTER_MS, diskReserve: 2 ** 22 }
    await start('aabbcc', { settings })
    cluster.node(6).leaveFree(0.9 * settings.diskReserve)
    await cluster.time.pass(3_000)
    cluster.crash(5)
    const isRepaired = ({ settled, replicas }: Descriptor): boolean =>
      settled && replicas.length === 3 && replicas.every(({ node }) => node !== 5)
    await cluster.time.until(() => shards().every(isRepaired), 'the repairs', 90_000)
    assert(shards().some((each) => !machinesOf(each).includes('c')))
  })

  it('are separated if an older release has placed them together', async () => {
    await start('ababcc', { release: releaseAt(14) })
    await spreadOver('abc')
    assert(shards().some(hasMoved))
  })
})
