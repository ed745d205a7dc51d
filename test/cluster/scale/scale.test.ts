/** The scenario of `npm run bench -- scale`, at a size that takes two or three minutes. */
import assert from 'node:assert/strict'
import { BASE_NODES, costRequirements, faultRequirements } from './requirements.ts'
import { Scenario } from './scenario.ts'

/** Beyond 97 nodes, heartbeats to idle peers become rarer with every further node. */
const NODES = 121

describe(`a cluster of ${NODES} nodes`, () => {
  it('has the costs of a small one, and serves all keys through losses and growth', async () => {
    const base = await new Scenario(BASE_NODES).costs()
    const scenario = new Scenario(NODES)
    const costs = await scenario.costs()
    const outcome = await scenario.faults()
    const requirements = [...costRequirements(base, costs), ...faultRequirements(outcome)]
    assert.deepEqual(
      requirements.filter(([, value, , bound]) => !(value <= bound)),
      [],
    )
    assert(outcome.acknowledged > 50 * NODES, `only ${outcome.acknowledged} writes`)
    for (const [lost, ms] of Object.entries(outcome.outageMs)) {
      assert(ms > 500, `the lost ${lost} led no shard`)
    }
    assert(costs.idle.mean < 350, `an idle node sends ${costs.idle.mean} packets a second`)
  }).timeout(900_000)
})
