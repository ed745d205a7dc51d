import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import { parse } from 'yaml'
import { NODE_LAYOUT } from '../../src/cli/deploy/node-layout.ts'
import { nodeId } from '../../src/base/ids.ts'
import { DomainRule } from '../../src/placement/balance/domain-rule.ts'
import { fewestShards, ringShares } from '../../src/placement/balance/shard-count.ts'
import { configSchema, type Config } from '../../src/config/config.ts'
import { bytes } from '../../src/config/units.ts'
import type { ClusterLayout } from '../../src/deploy/layout/cluster-layout.ts'
import { cpusIn } from '../../src/deploy/topology/cpu-list.ts'
import { cpusOf, readFacts } from '../../src/deploy/layout/facts.ts'
import { configOf, initialMembers } from '../../src/deploy/plan/node-files.ts'
import { hostScript } from '../../src/deploy/remote/script.ts'
import { nodesOf, type Node } from '../../src/deploy/topology/topology.ts'
import { GIB, Machines, type Machine } from './machines.ts'

const AUTO = 'nodes: auto, disks: [/d1, /d2]'

/** Hosts a, b and c, with these keys for a. */
function file(first = AUTO, address = 'a'): string {
  const hosts = [`address: "${address}", ${first}`, `address: b, ${AUTO}`, `address: c, ${AUTO}`]
  return `cluster: {name: test, version: 1.0.0}\nhosts: [{${hosts.join('}, {')}}]`
}

function firstNodes({ topology }: ClusterLayout): readonly Node[] {
  return topology.hosts[0]!.nodes
}

function slotsOf(nodes: readonly Node[]): readonly string[] {
  return nodes.map(({ port, http, data }) => `${port} ${http} ${data}`)
}

function conflictsOf(layout: ClusterLayout): string {
  return layout.conflictsOn(layout.topology.hosts).join('\n')
}

function notesOf(layout: ClusterLayout): string {
  return layout.notesOn(layout.topology.hosts).join('\n')
}

function layoutOn(hardware: Partial<Machine>, text = file()): Promise<ClusterLayout> {
  const machines = new Machines()
  Object.assign(machines.of('a'), hardware)
  return machines.layout(text)
}

describe('nodes derived from hardware', () => {
  const small = { sockets: 1, threads: 1 }
  const cases: readonly (readonly [string, Partial<Machine>, string, string, string])[] = [
    ['one CPU', { ...small, cores: 1, memoryBytes: GIB }, 'auto', 'all', '512MiB'],
    ['8 cores', { ...small, cores: 8 }, 'auto', '0-3 4-7', '31.25GiB'],
    ['hyperthreads', { sockets: 1, cores: 4 }, 'auto', '0-1,4-5 2-3,6-7', '31.25GiB'],
    ['little memory', { memoryBytes: 8 * GIB }, 'auto', '0-15,32-47 16-31,48-63', '2GiB'],
    ['3 nodes on 2 NUMA nodes', { cores: 12, threads: 1 }, '3', '0-2 3-5 6-11', '20.75GiB'],
    ['2 nodes on 4 NUMA nodes', { ...small, sockets: 4, cores: 8 }, '2', '0-3 4-7', '31.25GiB'],
    ['a cpuset', { allowed: '14-17,46-49' }, 'auto', '14-15,46-47 16-17,48-49', '31.25GiB'],
    ['one CPU per node', { ...small, cores: 2 }, '2', 'all all', '31.25GiB'],
    ['one CPU per node and NUMA', { cores: 4, threads: 1 }, '4', '0-1 0-1 2-3 2-3', '15.5GiB'],
    ['"cores"', {}, 'auto, cores: 4-11', '4-7 8-11', '31.25GiB'],
    ['"memory"', {}, 'auto, settings: {memory: 30GiB}', '0-15,32-47 16-31,48-63', '30GiB'],
  ]
  for (const [what, hardware, nodes, cpus, memory] of cases) {
    it(`divide a machine with ${what}`, async () => {
      const layout = await layoutOn(hardware, file(AUTO.replace('auto', nodes)))
      const derived = firstNodes(layout)
      assert.equal(derived.map(({ cores }) => cores ?? 'all').join(' '), cpus)
      const sizes = derived.map((node) => kvdConfig(layout, node).memory)
      assert.deepEqual(new Set(sizes), new Set([sizeOf(memory)]))
      assert.equal(conflictsOf(layout), '')
    })
  }

  it('use every CPU, and share neither a core nor a NUMA node boundary, at any count', async () => {
    for (let count = 2; count <= 32; count++) {
      const nodes = firstNodes(await layoutOn({}, file(`nodes: ${count}, disks: [/d1]`)))
      const sets = nodes.map(({ cores }) => cpusIn(cores!))
      assert.deepEqual(
        sets.flat().sort((a, b) => a - b),
        cpusIn('0-63'),
      )
      for (const cpus of sets) {
        assert.equal(new Set(cpus.map((cpu) => cpu % 32)).size * 2, cpus.length)
        assert.equal(new Set(cpus.map((cpu) => cpu % 32 < 16)).size, 1)
      }
    }
  })

  it('carry the label of their host, and bootstrap the placement group across hosts', async () => {
    const { topology } = await layoutOn({})
    for (const node of nodesOf(topology)) assert.equal(node.labels['host'], node.host)
    const first = ['1=a:7400', '2=b:7400', '3=c:7400', '4=a:7401', '5=b:7401']
    assert.deepEqual(initialMembers(topology).slice(0, 5), first)
  })

  it('do not share an audit log that the topology names', async () => {
    const text = file('nodes: 2, disks: [/d1], settings: {auditFile: /audit/kv.log}')
    const files = firstNodes(await layoutOn({}, text)).map(({ settings }) => settings['auditFile'])
    assert.deepEqual(files, ['/audit/kv-7400.log', '/audit/kv-7401.log'])
  })

  it('avoid the ports of another cluster on the host', async () => {
    const configs = new Map([['7400', 'clusterId: other\nhttp: 127.0.0.1:7501\ndata: /d1/x']])
    const layout = await layoutOn({ configs }, file('nodes: 1, disks: [/d1]'))
    assert.deepEqual(slotsOf(firstNodes(layout)), ['7402 7502 /d1/ringkv-7402'])
  })

  const refused: readonly (readonly [string, Partial<Machine>, string, RegExp])[] = [
    ['a missing disk', {}, 'nodes: 2, disks: [/d9]', /a: the disk \/d9 is not a directory/],
    ['missing CPUs', {}, `${AUTO}, cores: 60-70`, /"cores" is 60-70, but its CPUs are 0-63/],
    ['only missing CPUs', {}, `${AUTO}, cores: 70`, /"cores" is 70/],
    ['too much memory', {}, 'nodes: 4, disks: [/d1], settings: {memory: 32GiB}', /do not fit/],
    ['an unreachable new host', { isReachable: false }, AUTO, /ExecutionError: a: timed out/],
    ['one machine under two names', { id: 'b' }, AUTO, /a: it is the same machine as b/],
    ['a damaged record', { record: '{"format":2}' }, AUTO, /test\.layout is damaged or from a/],
  ]
  for (const [what, hardware, keys, message] of refused) {
    it(`are neither recorded nor configured with ${what}`, async () => {
      const layout = await layoutOn(hardware, file(keys))
      assert.throws(() => layout.planRecording(layout.topology.hosts), message)
      assert.equal(layout.isConfigurable(layout.topology.hosts[0]!), false)
    })
  }

  it('match the worked example of the sizing page', async () => {
    const page = readFileSync(new URL('../../docs/operations/sizing.md', import.meta.url), 'utf8')
    const example = page.slice(page.indexOf('## Example'))
    const machines = new Machines()
    const disks = Object.fromEntries([1, 2].map((at) => [`/mnt/nvme${at}`, `/mnt/nvme${at}`]))
    for (const at of [1, 2, 3]) machines.of(`your-host-${at}.example`).disks = disks
    const { topology } = await machines.layout(/```yaml\n([^`]*)/.exec(example)![1]!)
    const nodes = nodesOf(topology)
    const rows = nodes.map((node) => NODE_LAYOUT.columns.map(({ text }) => text(node)).join(' '))
    const shown = example
      .match(/^your-host-\d\.example:.*$/gm)!
      .map((row) => row.replace(/ +/g, ' '))
    assert.deepEqual(
      rows.filter((row) => shown.includes(row)),
      shown,
    )
    const perHost = topology.hosts[0]!.nodes.length
    const memory = sizeOf(nodes[0]!.settings['memory'] as string) / GIB
    const members = initialMembers(topology)
    const config = parse(configOf(topology, nodes[0]!, { how: 'bootstrap', members })) as object
    const { initialShards, replicas, auditFiles, auditFileSize } = configSchema.parse(config)
    const placed = nodes.map(({ labels, capacity }, at) => ({
      id: nodeId(at + 1),
      labels,
      capacity,
    }))
    const shares = ringShares(placed, replicas, DomainRule.of(placed, replicas))
    const figures = {
      'Nodes per host': perHost,
      'Nodes per disk': nodes.filter(({ data }) => data.startsWith('/mnt/nvme1/')).length / 3,
      'Memory of the nodes of a host': `${perHost * memory} GiB`,
      'Nodes in the cluster': nodes.length,
      'Initial shards': initialShards ?? fewestShards(shares),
      'Audit logs of a host, at most': `${(perHost * (auditFiles + 1) * auditFileSize) / GIB} GiB`,
    }
    for (const [name, value] of Object.entries(figures)) {
      assert.match(example, new RegExp(`\\| ${name} +\\| +${value} \\|`))
    }
  })

  it('are based on the facts that the script finds on this machine', function () {
    if (process.platform !== 'linux') this.skip()
    const variables = { CLUSTER: 'test', NAME: 'localhost', DISKS: '/proc/sys /no/such/disk' }
    const input = hostScript({ name: 'hardware', variables })
    const facts = readFacts(execFileSync('sh', { input, encoding: 'utf8' }), 'test')
    assert.deepEqual(Object.keys(facts.mounts), ['/proc/sys'])
    assert.match(facts.resolved.join(), /127\.0\.0\.1|::1/)
    assert(cpusOf(facts.hardware.numaNodes).length > 0, 'no CPUs')
    const { memoryBytes } = facts.hardware
    assert(memoryBytes > GIB / 4 && memoryBytes <= totalmem(), `${memoryBytes} bytes`)
  })
})

describe('a recorded layout', () => {
  let machines: Machines
  let before: readonly Node[]
  beforeEach(async () => {
    machines = new Machines()
    before = firstNodes(await machines.deploy(file()))
  })

  const events: readonly (readonly [string, Partial<Machine>, string?])[] = [
    ['nothing changes', {}],
    ['the host is unreachable', { isReachable: false }],
    ['the memory reading drops a little', { memoryBytes: 119 * GIB }],
    ['the host gets more cores and memory', { cores: 64, memoryBytes: 250 * GIB }],
    ['the host is reinstalled', { record: '', configs: new Map() }],
    ['the disks are reordered', {}, 'nodes: auto, disks: [/d2, /d1]'],
    ['a disk is added', {}, 'nodes: auto, disks: [/d3, /d1, /d2]'],
    ['a disk is no longer listed', {}, 'nodes: auto, disks: [/d2]'],
    ['auto is replaced by its number', {}, 'nodes: 16, disks: [/d1, /d2]'],
  ]
  for (const [what, change, keys] of events) {
    it(`keeps all nodes as they are when ${what}`, async () => {
      Object.assign(machines.of('a'), change)
      const layout = await machines.layout(file(keys))
      assert.deepEqual(firstNodes(layout), before)
      assert.equal(conflictsOf(layout), '')
    })
  }

  it('needs no step on a later run, except to restore a lost copy', async () => {
    const steps = async () => {
      const layout = await machines.layout(file())
      const plan = layout.planRecording(layout.topology.hosts)
      return plan.flat().map(({ host }) => host.address)
    }
    assert.deepEqual(await steps(), [])
    machines.of('b').record = ''
    assert.deepEqual(await steps(), ['b'])
  })

  it('mentions an unused disk, nodes outside the disks, and unused hardware', async () => {
    machines.of('a').cores = 64
    const notes = notesOf(await machines.layout(file('nodes: auto, disks: [/d1, /d3]')))
    assert.match(notes, /a: no node uses \/d3/)
    assert.match(notes, /a: the node on port 7401 stays in \/d2\/ringkv-7401/)
    assert.match(notes, /a: it now has 128 CPUs and 125.6 GiB, but its nodes use 64 CPUs/)
  })

  it('moves a node to a listed disk only if its own disk is unlisted and its data is gone', async () => {
    const changed = file('nodes: auto, disks: [/d1, /d3]')
    const dataOf = async () => firstNodes(await machines.layout(changed)).map(({ data }) => data)
    machines.of('a').empty = [7400, 7401]
    assert.deepEqual((await dataOf()).slice(0, 4), [
      '/d1/ringkv-7400',
      '/d3/ringkv-7401',
      '/d1/ringkv-7402',
      '/d2/ringkv-7403',
    ])
    assert.match(notesOf(await machines.layout(changed)), /7401 has no data in \/d2.* uses \/d3/)
    machines.of('a').configs.clear()
    assert.deepEqual(
      new Set((await dataOf()).map((data) => data.slice(0, 3))),
      new Set(['/d1', '/d3']),
    )
  })

  it('points out the nodes of another cluster, as after a typo in the name', async () => {
    assert.doesNotMatch(notesOf(await machines.layout(file())), /another cluster/)
    machines.of('a').configs.set('9000', 'clusterId: other\nhttp: a:9100\ndata: /srv/other\n')
    assert.match(notesOf(await machines.layout(file())), /a: it also has nodes of another cluster/)
  })

  it('refuses changes to a host whose nodes no host has reported', async () => {
    for (const machine of machines.all.values()) machine.isReachable = false
    const layout = await machines.layout(file())
    assert.throws(() => layout.assertKnown(layout.topology.hosts), /a: timed out/)
  })

  it('keeps ports and directories, but divides the CPUs again, on a smaller machine', async () => {
    machines.of('a').cores = 16
    const layout = await machines.layout(file())
    assert.deepEqual(slotsOf(firstNodes(layout)), slotsOf(before))
    assert.equal(firstNodes(layout).at(-1)!.cores, '15,31')
    assert.match(notesOf(layout), /divided again/)
  })

  it('uses added memory once the facts are refreshed', async () => {
    machines.of('a').memoryBytes = 256 * GIB
    await machines.deploy(file(), true)
    const nodes = firstNodes(await machines.layout(file()))
    assert.deepEqual(slotsOf(nodes), slotsOf(before))
    assert.equal(nodes[0]!.settings['memory'], '8GiB')
  })

  it('grows onto the emptiest disk, even as seen by a host that missed the change', async () => {
    const grown = file('nodes: 18, disks: [/d1, /d2, /d3]')
    const stale = machines.of('c').record
    await machines.deploy(grown)
    machines.of('c').record = stale
    machines.of('a').isReachable = false
    const nodes = firstNodes(await machines.layout(file('nodes: auto, disks: [/d1, /d2, /d3]')))
    const added = ['7416 7516 /d3/ringkv-7416', '7417 7517 /d3/ringkv-7417']
    assert.deepEqual(slotsOf(nodes), [...slotsOf(before), ...added])
    assert.equal(nodes[0]!.settings['memory'], '3328MiB')
  })

  it('drops no node when the number is lowered, until that node is removed', async () => {
    const lower = file('nodes: 15, disks: [/d1, /d2]')
    const layout = await machines.layout(lower)
    assert.deepEqual(firstNodes(layout), before)
    assert.match(conflictsOf(layout), /it has 16 nodes, but the topology specifies 15/)
    // The node's configuration stays on the host, as after "scale-in --lost".
    await machines.carryOut(layout, layout.planForgetting([before[3]!]))
    for (const text of [lower, file()]) {
      const after = await machines.layout(text)
      assert.deepEqual(slotsOf(firstNodes(after)), slotsOf(before.filter((_, at) => at !== 3)))
      assert.equal(conflictsOf(after), '')
    }
  })

  it('refuses a disk that is no longer mounted, until the facts are refreshed', async () => {
    machines.of('a').disks['/d2'] = '/'
    assert.match(conflictsOf(await machines.layout(file())), /a: \/d2 is no longer mounted/)
    await machines.deploy(file(), true)
    assert.equal(conflictsOf(await machines.layout(file())), '')
  })

  it('is not overwritten by a command that started before another changed it', async () => {
    const late = await machines.layout(file('nodes: 17, disks: [/d1, /d2]'))
    await machines.deploy(file('nodes: 17, disks: [/d1, /d2, /d3]'))
    const plan = late.planRecording(late.topology.hosts)
    await assert.rejects(machines.carryOut(late, plan), /another command/)
  })

  it('is deleted from all hosts with the last node', async () => {
    const layout = await machines.layout(file())
    await machines.carryOut(layout, layout.planForgetting(nodesOf(layout.topology)))
    assert.deepEqual(
      [...machines.all.values()].map(({ record }) => record),
      ['', '', ''],
    )
  })
})

describe('a host that lists its nodes', () => {
  const LISTED = 'nodes: [{data: /var/lib/ringkv/1, port: 7401, http: 9000}]'

  it('keeps them when it changes to auto, and gets further ones', async () => {
    const machines = new Machines()
    await machines.deploy(file(LISTED))
    const slots = slotsOf(firstNodes(await machines.layout(file())))
    assert.deepEqual(slots.slice(0, 3), [
      '7400 7500 /d1/ringkv-7400',
      '7401 9000 /var/lib/ringkv/1',
      '7402 7502 /d2/ringkv-7402',
    ])
    assert.equal(slots.length, 16)
  })

  it('is not asked for facts if all hosts list their nodes and have IP addresses', async () => {
    const machines = new Machines()
    const hosts = `hosts: [{address: 10.0.0.1, ${LISTED}}]`
    const layout = await machines.layout(
      `cluster: {name: a, version: 1.0.0, replicas: 1}\n${hosts}`,
    )
    assert.equal(machines.all.size, 0)
    assert.deepEqual(layout.planRecording(layout.topology.hosts), [])
  })

  const cases: readonly (readonly [string, string, Partial<Machine>, string, string])[] = [
    ['a name that leads to an interface', 'a', {}, 'a:7401', 'a:7401'],
    ['a name that leads to loopback', 'a', { resolved: ['127.0.1.1'] }, '[::]:7401', 'a:7401'],
    [
      'an unknown name and no IPv6',
      'a',
      { resolved: [], hasIpv6: false },
      '0.0.0.0:7401',
      'a:7401',
    ],
    ['the name localhost', 'localhost', { resolved: ['::1'] }, 'localhost:7401', 'localhost:7401'],
    ['an IPv6 address', 'fd00::1', {}, '[fd00::1]:7401', '[fd00::1]:7401'],
  ]
  for (const [what, address, facts, listen, advertise] of cases) {
    it(`listens on ${listen} with ${what}`, async () => {
      const machines = new Machines()
      Object.assign(machines.of(address), facts)
      const layout = await machines.layout(file(LISTED, address))
      const config = kvdConfig(layout, firstNodes(layout)[0]!)
      assert.deepEqual([config.listen, config.advertise], [listen, advertise])
    })
  }

  it('listens where the topology says, and advertises its address', async () => {
    const layout = await layoutOn({ resolved: [] }, file(`listen: 192.168.0.1, ${LISTED}`))
    const { listen, advertise } = kvdConfig(layout, firstNodes(layout)[0]!)
    assert.deepEqual([listen, advertise], ['192.168.0.1:7401', 'a:7401'])
  })

  it('is not configured if it could not say how it resolves its name', async () => {
    const layout = await layoutOn({ isReachable: false }, file(LISTED))
    assert.throws(() => layout.assertConfigurable(layout.topology.hosts), /a: timed out/)
  })
})

/** The node's configuration as `kvd` reads it. */
function kvdConfig({ topology }: ClusterLayout, node: Node): Config {
  return configSchema.parse(parse(configOf(topology, node, { how: 'join' })))
}

function sizeOf(text: string): number {
  return bytes.parse(text)
}
