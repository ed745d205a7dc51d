/**
 * Randomized exploration of the commit protocol with all faults enabled (commit-model.ts). Each
 * seed is one run, and a failure prints its seed.
 */
import assert from 'node:assert/strict'
import { World } from './commit-model.ts'

const RUNS = 6_000
const REUSE_RUNS = 2_000
const LAST_STEP_RUNS = 6_000

interface Scope {
  readonly isReused?: boolean
  /** Most coordinators let a participant go last, and a use can have several coordinators. */
  readonly hasLastSteps?: boolean
}

function lastOf({ random }: World, size: number, { hasLastSteps }: Scope): number | undefined {
  return hasLastSteps && random.float() < 0.8 ? random.integer(0, size - 1) : undefined
}

/** Starts the coordinator of a duplicate, which may have read other data or be another request. */
function duplicate(world: World, scope: Scope): void {
  const use = world.uses[0]!
  const differences = [{}, {}, { plan: use.expiry + 1 }, { requestHash: 3 }]
  const difference = differences[world.random.integer(0, 3)]
  world.startCoordinator(use, { last: lastOf(world, use.list.length, scope), ...difference })
}

/** Starts a second use, on some of the shards, of which any may have seen the first one expire. */
function reuse(world: World, scope: Scope): void {
  const { random, shards } = world
  const { list, expiry } = world.uses[0]!
  const share = random.integer(0, 2) / 2
  for (const shard of shards) if (random.float() < share) shard.clock += expiry
  const own = list.slice(random.integer(0, list.length - 2))
  world.startCoordinator(world.reuse(own, random.integer(1, 2)), {
    last: lastOf(world, own.length, scope),
  })
}

function explore(seed: number, scope: Scope = {}): World {
  const { isReused, hasLastSteps } = scope
  const world = new World(seed, 2 + (seed % 3))
  const { random } = world
  const coordinator = world.startCoordinator(world.uses[0]!, {
    last: lastOf(world, world.shards.length, scope),
  })
  const steps = random.integer(5, 150)
  const stopAt = random.float() < 0.5 ? random.integer(0, steps) : Infinity
  const reuseAt = isReused ? random.integer(0, steps - 1) : Infinity
  const duplicateAt = hasLastSteps && random.float() < 0.5 ? random.integer(0, 10) : Infinity
  for (let step = 0; step < steps; step++) {
    if (step === stopAt) world.stop(coordinator)
    if (step === reuseAt) reuse(world, scope)
    if (step === duplicateAt) duplicate(world, scope)
    const use = world.uses[random.integer(0, world.uses.length - 1)]!
    const dice = random.float()
    if (dice < 0.02) world.startRecovery(use)
    else if (dice < 0.04) world.startRecovery(use, use.list, 'keys')
    else if (dice < 0.05) world.startRecovery(use, use.list.slice(0, 1), 'keys')
    else if (dice < 0.06) world.stop(world.runners[random.integer(0, world.runners.length - 1)]!)
    world.step()
  }
  world.heal()
  world.checkEnd()
  return world
}

describe('the commit protocol under every fault', () => {
  it('reaches one decision, reports no other, and leaves no prepare record behind', () => {
    const seen = new Map<string, number>()
    const count = (what: string): void => void seen.set(what, (seen.get(what) ?? 0) + 1)
    for (let seed = 1; seed <= RUNS; seed++) {
      try {
        const world = explore(seed)
        for (const { outcome } of world.runners) if (outcome !== undefined) count(outcome.kind)
        if (world.runners[0]!.outcome === undefined) count('died without an outcome')
        if (world.shards[0]!.applied.size > 0) count('run committed')
      } catch (error) {
        throw new Error(`seed ${seed}`, { cause: error })
      }
    }
    // Make sure that the runs actually reach every kind of outcome.
    for (const kind of ['committed', 'aborted', 'expired', 'unknown', 'died without an outcome']) {
      assert.ok((seen.get(kind) ?? 0) > RUNS / 100, `${kind}: ${seen.get(kind) ?? 0}`)
    }
    assert.ok(seen.get('run committed')! > RUNS / 10)
  })

  it('keeps each use of an id atomic when the id is used again with a later expiry', () => {
    const seen = new Set<string>()
    for (let seed = 1; seed <= REUSE_RUNS; seed++) {
      try {
        const world = explore(seed, { isReused: true })
        seen.add(world.uses.map((use) => world.commitsOf(use).length > 0).join())
      } catch (error) {
        throw new Error(`seed ${seed}`, { cause: error })
      }
    }
    assert.equal(seen.size, 4, 'neither use, either one and both have committed')
  })

  for (const isReused of [false, true]) {
    it(`stays atomic with last steps and duplicates${isReused ? ', and a reused id' : ''}`, () => {
      const seen = new Set<string>()
      for (let seed = 1; seed <= LAST_STEP_RUNS; seed++) {
        try {
          const { lastSteps, runners } = explore(seed, { isReused, hasLastSteps: true })
          for (const response of lastSteps) seen.add(response)
          if (runners[0]!.outcome === undefined) seen.add(`died with ${lastSteps[0] ?? 'none'}`)
        } catch (error) {
          throw new Error(`seed ${seed}`, { cause: error })
        }
      }
      const responses = ['commit', 'abort', 'prepared', 'committed', 'rejected', 'no-vote']
      const deaths = ['none', 'commit', 'abort'].map((response) => `died with ${response}`)
      for (const expected of [...responses, ...deaths]) assert.ok(seen.has(expected), expected)
    })
  }
})
