import assert from 'node:assert/strict'
import { noTotals, runGroup } from './run-group.ts'

/** `npm run sim:raft -- --seeds N` runs more of them. */
const SEEDS = 40
/**
 * These seeds fail if a commit index that arrives without entries never reaches the log. A
 * restarted replica then elects under an old membership, which yields two leaders in one term, a
 * leader without a committed entry, or no leader at all.
 */
const WITHOUT_STORED_COMMIT = [222, 341, 423]

describe('raft under loss, duplication, reordering, crashes, partitions and membership changes', () => {
  const totals = noTotals()

  for (let seed = 1; seed <= SEEDS; seed++) {
    it(`keeps its invariants, and makes progress once faults stop (seed ${seed})`, () => {
      runGroup(seed, totals)
    })
  }

  for (const seed of WITHOUT_STORED_COMMIT) {
    it(`elects under the committed membership, whichever replica restarts (seed ${seed})`, () => {
      runGroup(seed, noTotals())
    })
  }

  after(() => {
    // A run in which nothing happens proves nothing.
    assert.ok(totals.elections > 3 * SEEDS, `only ${totals.elections} elections`)
    assert.ok(totals.reads > 50 * SEEDS, `only ${totals.reads} reads`)
    assert.ok(totals.leases > 50 * SEEDS, `only ${totals.leases} leases`)
    assert.ok(totals.confChanges > 2 * SEEDS, `only ${totals.confChanges} membership changes`)
  })
})
