/** Runs offline-sequences.ts. `SEQUENCE_DEPTH` sets the number of steps. */
import assert from 'node:assert/strict'
import { RigCluster } from '../rig/rig-cluster.ts'
import { RigSdk } from '../rig/rig-sdk.ts'
import { enumerate, nameOf, POLICIES, TYPES } from './offline-sequences.ts'

/** One more step takes ten times as long, so by default only these get four. */
const DEEPER = ['list auto', 'json lww']
const RESOLVED = { auto: 'MERGED', text: 'MERGED', abort: 'CONFLICT POLICY_ABORT', lww: 'WON' }

describe('every sequence of offline edits, writes of another client and expiries', () => {
  for (const type of Object.keys(TYPES)) {
    for (const policy of POLICIES) {
      const usual = DEEPER.includes(`${type} ${policy}`) ? 4 : 3
      const depth = Number(process.env['SEQUENCE_DEPTH'] ?? usual)

      it(`keeps the guarantees for ${depth} steps, with the type ${type} under ${policy}`, async () => {
        const violations: string[] = []
        const outcomes = new Set<string>()
        for await (const run of enumerate({ RigCluster, RigSdk }, type, policy, depth)) {
          violations.push(...run.violations.map((each) => `${each} (${nameOf(run.sequence)})`))
          for (const { outcome } of run.results) outcomes.add(outcome)
        }
        assert.deepEqual(violations.slice(0, 20), [])
        for (const each of ['APPLIED', RESOLVED[policy], 'CONFLICT UNKNOWN_CONTEXT'])
          assert.ok(outcomes.has(each), each)
      }).timeout(0)
    }
  }

  for (const type of ['int', 'list', 'json']) {
    it(`keeps the guarantees after a pending put of the type ${type} has expired`, async () => {
      const first = ['put with TTL', 'TTL passes']
      const violations: string[] = []
      for await (const run of enumerate({ RigCluster, RigSdk }, type, 'auto', 3, first))
        violations.push(...run.violations.map((each) => `${each} (${nameOf(run.sequence)})`))
      assert.deepEqual(violations.slice(0, 20), [])
    }).timeout(0)
  }
})
