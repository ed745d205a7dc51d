import assert from 'node:assert/strict'
import { readHostState } from '../../src/deploy/plan/host-state.ts'
import { installPlan, nodesWithout, restartStep } from '../../src/deploy/rolling/hosts.ts'
import { readTopology } from '../../src/deploy/topology/read.ts'
import { titles } from './support.ts'

const TOPOLOGY = readTopology(
  `cluster: {name: test, version: 1.0.0, replicas: 1}
hosts:
  - {address: a, nodes: [{data: /1}, {data: /2}]}
  - {address: b, nodes: [{data: /1}]}
`,
  'cluster.yaml',
)
const [A, B] = TOPOLOGY.hosts

/** The host states after an upgrade was interrupted following the first node of host a. */
const STATES = new Map([
  [
    'a',
    readHostState(
      'version 1.0.0\nversion 2.0.0\ncurrent 2.0.0\nrunning 7400 2.0.0\nrunning 7401 1.0.0',
      A!,
    ),
  ],
  ['b', readHostState('version 1.0.0\ncurrent 1.0.0\nrunning 7400 1.0.0', B!)],
])

describe('the plan of an upgrade', () => {
  it('skips nodes that run the version, but not those that need a restart to run it', () => {
    const names = nodesWithout({ version: '2.0.0' }, TOPOLOGY.hosts, STATES).map(
      ({ address }) => address,
    )
    assert.deepEqual(names, ['a:7401', 'b:7400'])
  })

  it('rolls back a partial upgrade on all nodes whose version a restart would change', () => {
    const names = nodesWithout({ version: '1.0.0' }, TOPOLOGY.hosts, STATES).map(
      ({ address }) => address,
    )
    assert.deepEqual(names, ['a:7400', 'a:7401'])
  })

  it('installs the version where it is missing, before anything stops', () => {
    const program = { file: 'p.tar.gz', sha256: '00' }
    const plan = installPlan(TOPOLOGY.hosts, STATES, '2.0.0', program)
    assert.deepEqual(
      plan.map((stage) => stage.map(({ host, title }) => `${host.address}: ${title}`)),
      [['b: install 2.0.0']],
    )
  })

  it('tests an installed version on the hosts that have yet to switch to it', () => {
    const plan = installPlan(TOPOLOGY.hosts, STATES, '1.0.0', undefined)
    assert.deepEqual(titles(plan), [['a: test 1.0.0']])
  })

  it('restarts the nodes of a host with one script', () => {
    const { host, title, script } = restartStep(TOPOLOGY, A!, '2.0.0')
    assert.equal(`${host.address}: ${title}`, 'a: restart a (ports 7400, 7401) with 2.0.0')
    assert.deepEqual(script.variables, {
      PORTS: '7400 7401',
      VERSION: '2.0.0',
      USER_NAME: 'ringkv',
    })
  })
})
