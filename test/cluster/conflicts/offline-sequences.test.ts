/** Runs offline-sequences.ts and offline-restarts.ts. `SEQUENCE_DEPTH` sets the number of steps. */
import assert from 'node:assert/strict'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { enumerateRestarts } from './offline-restarts.ts'
import { enumerate, nameOf, POLICIES, TYPES } from './offline-sequences.ts'

const RIG = { RigCluster, RigSdk }
const DEPTH = process.env['SEQUENCE_DEPTH']
/** One more step takes ten times as long, so by default only these get four. */
const DEEPER = ['list auto', 'json lww']
/** By default, the sequences with several sessions run once for each type, under each policy. */
const WITH_RESTARTS = ['int auto', 'json auto', 'list lww', 'string text', 'bytes abort']
const RESOLVED = { auto: 'MERGED', text: 'MERGED', abort: 'CONFLICT POLICY_ABORT', lww: 'WON' }
const PAIRS = Object.keys(TYPES).flatMap((type) => POLICIES.map((it) => [type, it] as const))

/** Asserts that no run has a violation, and that each of the outcomes occurs. */
async function assertKept(runs: ReturnType<typeof enumerate>, expected: string[]): Promise<void> {
  const violations: string[] = []
  const outcomes = new Set<string>()
  for await (const run of runs) {
    violations.push(...run.violations.map((each) => `${each} (${nameOf(run.sequence)})`))
    for (const { outcome } of run.results) outcomes.add(outcome)
  }
  assert.deepEqual(violations.slice(0, 20), [])
  for (const each of expected) assert.ok(outcomes.has(each), each)
}

describe('every sequence of offline edits, writes of another client and expiries', () => {
  for (const [type, policy] of PAIRS) {
    const depth = Number(DEPTH ?? (DEEPER.includes(`${type} ${policy}`) ? 4 : 3))

    it(`keeps the guarantees for ${depth} steps, with the type ${type} under ${policy}`, () => {
      const outcomes = [
        'APPLIED',
        RESOLVED[policy],
        ...(policy === 'lww' ? [] : ['CONFLICT INCOMPATIBLE']),
      ]
      return assertKept(enumerate(RIG, type, policy, depth), outcomes)
    }).timeout(0)
  }

  for (const type of ['int', 'list', 'json']) {
    it(`keeps the guarantees after a pending put of the type ${type} has expired`, () => {
      const first = ['put with TTL', 'TTL passes']
      return assertKept(enumerate(RIG, type, 'auto', 3, first), ['APPLIED'])
    }).timeout(0)
  }
})

describe('every sequence of restarts, second sessions, imports and lost messages', () => {
  // The first edit and the last commit are two of the steps.
  const depth = Number(DEPTH ?? 4) - 2
  const outcomes = ['APPLIED', 'OUTCOME_UNKNOWN']

  for (const [type, policy] of PAIRS) {
    if (DEPTH === undefined && !WITH_RESTARTS.includes(`${type} ${policy}`)) continue

    it(`stores each edit once, with the type ${type} under ${policy}`, () =>
      assertKept(enumerateRestarts(RIG, type, policy, depth), outcomes)).timeout(0)
  }

  for (const clock of ['behind', 'equal', 'ahead']) {
    it(`stores each edit once after a restart with the clock ${clock}`, () => {
      const first = ['commit', `restart with the clock ${clock}`]
      return assertKept(enumerateRestarts(RIG, 'list', 'auto', depth - 1, first), outcomes)
    }).timeout(0)
  }
})
