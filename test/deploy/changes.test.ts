/** Plans for a running cluster: changed settings, removed nodes and host fixes. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { planDeploy, planJoinConfiguration } from '../../src/deploy/plan/deploy-plan.ts'
import { differences } from '../../src/deploy/plan/differences.ts'
import { planErasure } from '../../src/deploy/plan/erase-plan.ts'
import { planFixes } from '../../src/deploy/plan/fix-plan.ts'
import { planReplacement } from '../../src/deploy/plan/replacement.ts'
import { hostScript } from '../../src/deploy/remote/script.ts'
import type { Topology } from '../../src/deploy/topology/topology.ts'
import { encoded, Hosts, PACKAGE, titles, topologyOf } from './support.ts'

const THREE = topologyOf(['a', 'b', 'c'])
const FOUR = topologyOf(['a', 'b', 'c', 'd'])

/** The topology with another setting for all nodes. */
function withSetting(topology: Topology, settings: Readonly<Record<string, unknown>>): Topology {
  const hosts = topology.hosts.map((host) => ({
    ...host,
    nodes: host.nodes.map((node) => ({ ...node, settings })),
  }))
  return { ...topology, hosts }
}

describe('changes to a deployed cluster', () => {
  let hosts: Hosts

  beforeEach(async () => {
    hosts = new Hosts()
    await hosts.carryOut(hosts.planDeploy(THREE))
    await hosts.carryOut(planJoinConfiguration(THREE, THREE.hosts, hosts.states(THREE)))
  })

  const settingsOff = (topology: Topology, host: number) => {
    const node = topology.hosts[host]!.nodes[0]!
    return differences(topology, node, hosts.states(topology).get(node.host)!.nodes.get(7400)!)
  }

  it('configure a new node to join, although its host has no record of the cluster', async () => {
    const added = FOUR.hosts.slice(3)
    const plan = () =>
      planDeploy({
        topology: FOUR,
        hosts: added,
        program: PACKAGE,
        isBootstrapped: true,
        states: hosts.states({ ...FOUR, hosts: added }),
        certificateOf: hosts.certificateOf,
      })
    hosts.failing.add('d service')
    await assert.rejects(hosts.carryOut(plan()))
    assert.deepEqual(titles(plan()), [
      ['d: configure d:7400 to join the cluster'],
      ['d: start d:7400'],
    ])
    await hosts.carryOut(plan())
    assert.deepEqual(hosts.config('d')['join'], ['a:7400', 'b:7400', 'c:7400'])
    assert.equal(hosts.config('d')['members'], undefined)
  })

  it('do not treat an added host as a setting change of the running nodes', () => {
    assert.deepEqual(settingsOff(FOUR, 0), [])
  })

  it('list exactly the settings that differ', () => {
    const changed = withSetting(THREE, { logLevel: 'warn' })
    assert.deepEqual(settingsOff(changed, 1), [
      { setting: 'logLevel', now: undefined, wanted: 'warn' },
    ])
  })

  it('remember that a running node has not applied its settings yet', async () => {
    const changed = withSetting(THREE, { logLevel: 'warn' })
    await hosts.carryOut(hosts.planDeploy(changed))
    const waits = () => hosts.states(changed).get('a')!.nodes.get(7400)!.needsRestart
    assert.deepEqual(settingsOff(changed, 0), [])
    assert(waits())
    const variables = { ACTION: 'restart', PORTS: '7400' }
    await hosts.remote.run(changed.hosts[0]!, { name: 'service', variables })
    assert(!waits())
  })

  it('delete nothing if a node of the plan could not be stopped', async () => {
    const plan = () => planErasure(THREE, THREE.hosts, hosts.states(THREE))
    hosts.failing.add('c service')
    await assert.rejects(hosts.carryOut(plan()))
    assert.equal(hosts.config('a')['clusterId'], 'test')
    hosts.failing.add('b erase')
    await assert.rejects(hosts.carryOut(plan()))
    assert.deepEqual(titles(plan()), [['b: delete b:7400 and its data in /data']])
    await hosts.carryOut(plan())
    assert.deepEqual(plan(), [])
  })

  it('fix only the failed checks that can be fixed automatically', () => {
    const found = (host: string, check: string, verdict: 'pass' | 'warn' | 'fail') => {
      return { host, check, verdict, text: '' }
    }
    const plan = planFixes(THREE.hosts, [
      found('a', 'libatomic', 'fail'),
      found('a', 'huge pages', 'warn'),
      found('b', 'libatomic', 'pass'),
      found('c', 'memory', 'warn'),
    ])
    assert.deepEqual(titles(plan), [['a: fix libatomic, huge pages']])
    assert.equal(plan[0]![0]!.script.variables['WANTED'], 'libatomic hugepages')
  })
})

describe('a failed machine', () => {
  const members = [1, 2, 3].map((id) => {
    const host = ['a', 'b', 'c'][id - 1]!
    return { id, host, address: `${host}:7400` }
  })
  const summary = (topology: Topology, known: typeof members, hosts?: Hosts) => {
    const state = hosts?.states(topology).get('b')
    const { dead, joining } = planReplacement(topology, 'b', known, state)
    return { dead: dead.map(({ id }) => id), joining: joining.map(({ address }) => address) }
  }

  it('is replaced by the new host in the topology', () => {
    const changed = topologyOf(['a', 'c', 'd'])
    assert.deepEqual(summary(changed, members), { dead: [2], joining: ['d'] })
    // The command was interrupted after the new one had joined.
    const joined = [...members, { id: 4, host: 'd', address: 'd:7400' }]
    assert.deepEqual(summary(changed, joined), { dead: [2], joining: [] })
  })

  it('is replaced by a new machine with the same address', () => {
    const hosts = new Hosts()
    assert.deepEqual(summary(THREE, members, hosts), { dead: [2], joining: ['b'] })
    hosts.of('b').set('identity 7400', encoded('{"nodeId":4,"clusterId":"test"}'))
    hosts.of('b').set('state 7400', 'active')
    const joined = [...members, { id: 4, host: 'b', address: 'b:7400' }]
    assert.deepEqual(summary(THREE, joined, hosts), { dead: [2], joining: [] })
  })

  it('is not lost while its disk has the data', () => {
    const hosts = new Hosts()
    hosts.of('b').set('identity 7400', encoded('{"nodeId":2,"clusterId":"test"}'))
    assert.throws(
      () => summary(THREE, members, hosts),
      /need not be replaced; run "ringkv-deploy start b"/,
    )
  })
})

describe('the host scripts', () => {
  let folder: string

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'ringkv-scripts-'))
  })

  afterEach(() => rmSync(folder, { recursive: true, force: true }))

  /** Installs a stub program that records its arguments. */
  function stub(name: string, more = ''): void {
    const file = join(folder, name)
    writeFileSync(file, `#!/bin/sh\necho "${name} $*" >>"${folder}/calls"\n${more}\n`)
    chmodSync(file, 0o755)
  }

  function run(name: 'erase' | 'repair', variables: Readonly<Record<string, string>>): string {
    const environment = { PATH: `${folder}:${process.env['PATH'] ?? ''}` }
    const input = hostScript({ name, variables })
    return execFileSync('sh', ['-s'], { input, env: environment, encoding: 'utf8', stdio: 'pipe' })
  }

  it('refresh the package index if a package is not found', () => {
    stub(
      'apt-get',
      `[ "$1" = update ] || [ -e "${folder}/knows" ] || { : >"${folder}/knows"; exit 1; }`,
    )
    run('repair', { WANTED: 'libatomic' })
    assert.deepEqual(readFileSync(join(folder, 'calls'), 'utf8').trim().split('\n'), [
      'apt-get install -qy libatomic1',
      'apt-get update -q',
      'apt-get install -qy libatomic1',
    ])
  })

  it('do not delete the data of another cluster or of a running node', () => {
    stub('systemctl', '[ "$1" != is-active ]')
    const identity = join(folder, 'node.json')
    writeFileSync(identity, '{"clusterId": "other", "nodeId": 1}')
    const variables = { NODES: `1:${folder}`, CLUSTER: 'test' }
    assert.throws(() => run('erase', variables), /belongs to cluster other/)
    stub('systemctl')
    assert.throws(() => run('erase', { ...variables, CLUSTER: 'other' }), /is still running/)
    assert.match(readFileSync(identity, 'utf8'), /other/)
  })
})
