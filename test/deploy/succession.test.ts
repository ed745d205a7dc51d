import assert from 'node:assert/strict'
import { planSuccession } from '../../src/deploy/plan/succession.ts'
import { readTopology } from '../../src/deploy/topology/read.ts'

const { hosts } = readTopology(
  JSON.stringify({
    cluster: { name: 'test', version: '1.0.0', replicas: 1 },
    hosts: ['a', 'b'].map((address) => ({ address, nodes: [{ data: '/1' }, { data: '/2' }] })),
  }),
  'cluster.yaml',
)
const node = (id: number, address: string, intent = 'member', successor = 0) => ({
  id,
  address,
  intent,
  successor,
})
const PAIRS = [
  { node: 2, address: 'b:7400' },
  { node: 1, address: 'b:7401' },
]

describe('the successors of a host with several nodes', () => {
  it('are paired by port, also once some have joined or taken over', () => {
    assert.deepEqual(
      planSuccession(hosts, 'a', [node(1, 'a:7401'), node(2, 'a:7400')], true),
      PAIRS,
    )
    for (const intent of ['draining', 'removed']) {
      const known = [node(1, 'a:7401'), node(2, 'a:7400', intent, 3), node(3, 'b:7400')]
      assert.deepEqual(planSuccession(hosts, 'a', known, false), PAIRS)
    }
  })

  it('must be as many as the old nodes', () => {
    assert.throws(() => planSuccession(hosts, 'a', [node(1, 'a:7400')], true), {
      name: 'PlanError',
      message: /which is 1 and not 2/,
    })
  })

  it('may be members only if their host is chosen', () => {
    const known = [node(1, 'a:7401'), node(2, 'a:7400'), node(3, 'b:7400'), node(4, 'b:7401')]
    assert.equal(planSuccession(hosts, 'a', known, true), undefined)
    assert.deepEqual(planSuccession(hosts.slice(1), 'a', known, true), PAIRS)
  })

  it('are on a host that was itself replaced only if that is chosen', () => {
    const known = [node(1, 'b:7400', 'removed', 2), node(2, 'a:7400'), node(3, 'a:7401')]
    assert.throws(() => planSuccession(hosts, 'a', known, true), /b has itself been replaced/)
    assert.equal(planSuccession(hosts.slice(1), 'a', known, true)?.length, 2)
  })

  it('are not those of an earlier machine with the same address', () => {
    const known = [node(1, 'a:7400', 'removed', 2), node(2, 'b:7400'), node(3, 'a:7400')]
    assert.equal(planSuccession(hosts, 'a', known, true), undefined)
  })
})
