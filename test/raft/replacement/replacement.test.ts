import assert from 'node:assert/strict'
import { PLANS } from './plans.ts'
import { PowerCuts } from './power-cuts.ts'
import { noRuns, runReplacement } from './random-run.ts'
import type { BrokenRule } from './rules.ts'

/** `npm run sim:raft -- --replace --seeds N` runs more of them. */
const SEEDS = 60
/**
 * With these seeds the group needs the vote of a replica that does not yet know that it is a voter.
 */
const NEEDS_UNKNOWING_VOTER = [146, 177, 242]

describe('a group whose replicas are replaced', () => {
  it(`elects and commits despite restarts, partitions and permanent losses (${SEEDS} seeds)`, () => {
    const counts = noRuns()
    for (let seed = 1; seed <= SEEDS; seed++) {
      try {
        runReplacement(seed, counts)
      } catch (error) {
        throw new Error(`seed ${seed}`, { cause: error })
      }
    }
    // A run in which nothing happens proves nothing.
    assert.ok(counts.replaced > SEEDS / 2, `only ${counts.replaced} replacements ended`)
    assert.ok(counts.restarts > 5 * SEEDS, `only ${counts.restarts} restarts`)
    assert.ok(counts.lost > SEEDS / 2, `only ${counts.lost} replicas were lost`)
  })

  for (const seed of NEEDS_UNKNOWING_VOTER) {
    it(`gets the vote of a replica that does not know that it is a voter (seed ${seed})`, () => {
      runReplacement(seed, noRuns())
    })
  }

  for (const plan of PLANS) {
    it(`survives a power cut after any event, and the loss of any replica: ${plan.name}`, () => {
      const cuts = new PowerCuts(plan)
      cuts.explore(0)
      assert.ok(cuts.explored.states > 50)
    })
  }

  it('also survives that after one lost or late message, one restart or one partition', () => {
    new PowerCuts(PLANS.find(({ name }) => name === '4 become 3')!).explore(1)
  })
})

describe('a group whose replicas are replaced with one safety rule disabled', () => {
  const [swap] = PLANS

  it('gets stuck if the old replica is destroyed before the new membership is finalized', () => {
    const cuts = new PowerCuts(swap!, 'destroyed-unsettled')
    assert.throws(() => cuts.explore(0), /no leader commits anything any more/)
  })

  it('has disjoint majorities if changes are not serialized', () => {
    const cuts = new PowerCuts(swap!, 'change-upon-change')
    assert.throws(() => cuts.explore(0), /disjoint majorities/)
  })

  it('gets stuck if the membership is finalized before leaving the joint state is applied', () => {
    assert.match(firstFailure('settled-early', 21), /no leader commits anything any more/)
  })

  it('gets stuck if a replica that does not know that it is a voter withholds its vote', () => {
    assert.match(firstFailure('learner-refuses-vote', 66), /no leader commits anything any more/)
  })

  it('gets stuck if the routes to a removed replica are dropped before it is destroyed', () => {
    assert.match(firstFailure('route-forgotten', 179), /no leader commits anything any more/)
  })

  it('gets stuck if a lagging replica has no route to a candidate', () => {
    assert.match(firstFailure('route-not-learned', 3186), /no leader commits anything any more/)
  })
})

/** Returns the failure of the first failing seed from `first` on. */
function firstFailure(broken: BrokenRule, first: number): string {
  for (let seed = first; seed < first + 200; seed++) {
    try {
      runReplacement(seed, noRuns(), broken)
    } catch (error) {
      return String(error)
    }
  }
  return 'nothing'
}
