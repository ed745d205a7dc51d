import assert from 'node:assert/strict'
import { planJoinConfiguration } from '../../src/deploy/plan/deploy-plan.ts'
import { encoded, Hosts, titles, topologyOf } from './support.ts'

const TOPOLOGY = topologyOf(['a', 'b', 'c'])

/** Hosts with a running cluster. */
async function deployed(): Promise<Hosts> {
  const hosts = new Hosts()
  await hosts.carryOut(hosts.planDeploy(TOPOLOGY))
  await hosts.carryOut(planJoinConfiguration(TOPOLOGY, TOPOLOGY.hosts, hosts.states(TOPOLOGY)))
  return hosts
}

describe('the plan of a deployment', () => {
  it('installs, configures and starts empty hosts, all of them before the next stage', () => {
    const plan = titles(new Hosts().planDeploy(TOPOLOGY))
    assert.deepEqual(plan[0], ['a: install 1.0.0', 'b: install 1.0.0', 'c: install 1.0.0'])
    assert.deepEqual(plan[1]!.slice(0, 1), ['a: activate 1.0.0'])
    assert(plan[1]!.includes('b: install the certificate for b:7400'))
    assert(plan[1]!.includes('b: configure b:7400 to bootstrap the cluster'))
    assert.deepEqual(plan[2], ['a: start a:7400', 'b: start b:7400', 'c: start c:7400'])
  })

  it('has nothing to do the second time', async () => {
    const hosts = await deployed()
    assert.deepEqual(hosts.planDeploy(TOPOLOGY), [])
    assert.deepEqual(planJoinConfiguration(TOPOLOGY, TOPOLOGY.hosts, hosts.states(TOPOLOGY)), [])
  })

  it('starts no node when a host could not be configured', async () => {
    const hosts = new Hosts()
    hosts.failing.add('b configure')
    const plan = hosts.planDeploy(TOPOLOGY)
    await assert.rejects(hosts.carryOut(plan), /^ExecutionError: b: configure b:7400.*: no$/)
    assert(!hosts.of('a').has('state 7400'))
  })

  it('still bootstraps an initial member that had not started before the interruption', async () => {
    const hosts = new Hosts()
    hosts.failing.add('c service')
    await assert.rejects(hosts.carryOut(hosts.planDeploy(TOPOLOGY)))
    await hosts.carryOut(hosts.planDeploy(TOPOLOGY))
    assert.equal(hosts.config('c')['nodeId'], 3)
    assert.deepEqual(hosts.config('c')['members'], ['1=a:7400', '2=b:7400', '3=c:7400'])
  })

  it('makes a node that lost its disk join, since it has forgotten its votes', async () => {
    const hosts = await deployed()
    hosts.of('b').delete('identity 7400')
    hosts.of('b').set('state 7400', 'failed')
    await hosts.carryOut(hosts.planDeploy(TOPOLOGY))
    assert.equal(hosts.config('b')['members'], undefined)
    assert.deepEqual(hosts.config('b')['join'], ['a:7400', 'c:7400'])
  })

  it('creates the data directory again after a disk was wiped', async () => {
    const hosts = await deployed()
    hosts.of('b').delete('identity 7400')
    hosts.of('b').set('state 7400', 'failed')
    assert.deepEqual(titles(hosts.planDeploy(TOPOLOGY)), [
      ['b: configure b:7400 to join the cluster'],
      ['b: start b:7400'],
    ])
  })

  it('makes a host with a new machine join', async () => {
    const hosts = await deployed()
    hosts.files.delete('b')
    await hosts.carryOut(hosts.planDeploy(TOPOLOGY))
    assert.deepEqual(hosts.config('b')['join'], ['a:7400', 'c:7400'])
  })

  it('reports a corrupt node.json on a host', () => {
    const hosts = new Hosts()
    hosts.of('a').set('identity 7400', encoded('{"nodeId":1,'))
    assert.throws(() => hosts.states(TOPOLOGY), { code: 'INVALID_ARGUMENT', message: /node\.json/ })
  })

  it('refuses data of another cluster, and to change the version of running nodes', async () => {
    const hosts = new Hosts()
    hosts.of('a').set('identity 7400', encoded('{"nodeId":1,"clusterId":"other"}'))
    assert.throws(() => hosts.planDeploy(TOPOLOGY), /data of cluster other/)
    hosts.files.clear()
    await hosts.carryOut(hosts.planDeploy(TOPOLOGY))
    const newer = { ...TOPOLOGY, cluster: { ...TOPOLOGY.cluster, version: '2.0.0' } }
    assert.throws(
      () => hosts.planDeploy(newer),
      /a runs version 1\.0\.0.*"ringkv-deploy upgrade 2\.0\.0"/,
    )
  })

  it('refuses to continue with a CA other than the one that nodes trust', async () => {
    const hosts = await deployed()
    hosts.authority = 'second'
    assert.throws(() => hosts.planDeploy(TOPOLOGY), /copy the directory test-tls/)
  })

  it('refuses to switch running nodes to insecure', async () => {
    const hosts = await deployed()
    const { cluster } = TOPOLOGY
    const insecure = { ...TOPOLOGY, cluster: { ...cluster, security: 'insecure' as const } }
    assert.throws(() => hosts.planDeploy(insecure), /stop all nodes first/)
  })

  it('serves plaintext metrics on loopback unless configured otherwise', async () => {
    const hosts = await deployed()
    assert.equal(hosts.config('a')['http'], '127.0.0.1:7500')
    const open = topologyOf(['a', 'b', 'c'], ', httpOn: address')
    await hosts.carryOut(hosts.planDeploy(open))
    assert.equal(hosts.config('a')['http'], 'a:7500')
  })

  it('does not print private keys', () => {
    const shown = JSON.stringify(titles(new Hosts().planDeploy(TOPOLOGY)))
    assert(!shown.includes('secret'))
  })
})
