import assert from 'node:assert/strict'
import sinon from 'sinon'
import { isComparable } from '../../bench/comparison/compare/etcd-cluster.ts'
import { checkTargets, type Target, type Targets } from '../../bench/lib/targets.ts'

/** The output and the exit code of a benchmark that makes these checks. */
function outcomeOf(...checks: readonly Targets[]) {
  const before = process.exitCode
  const log = sinon.stub(console, 'log')
  try {
    process.exitCode = 0
    for (const targets of checks) checkTargets(targets)
    return { output: log.args.join('\n'), exitCode: process.exitCode }
  } finally {
    log.restore()
    process.exitCode = before
  }
}

describe('the targets of a benchmark', () => {
  const noElection: Target = ['elections', 0, '≤', 0]
  const lowRate: Target = ['useful rate', 0.34, '≥', 0.8]

  it('print a missed aim, and pass', () => {
    const { output, exitCode } = outcomeOf({ requirements: [noElection], aims: [lowRate] })
    assert.match(output, /elections .* requirement +\| met/)
    assert.match(output, /useful rate +\| +0\.34 \| +≥ 0\.8 \| aim +\| missed/)
    assert.equal(exitCode, 0)
  })

  it('fail for a broken requirement, even if a later check passes', () => {
    const { output, exitCode } = outcomeOf(
      { requirements: [lowRate] },
      { requirements: [noElection] },
    )
    assert.match(output, /useful rate .*BROKEN/)
    assert.equal(exitCode, 1)
  })

  for (const relation of ['≤', '≥'] as const) {
    it(`fail for a requirement (${relation}) that could not be measured`, () => {
      assert.equal(outcomeOf({ requirements: [['ratio', NaN, relation, 1]] }).exitCode, 1)
    })
  }
})

describe('the comparison with etcd', () => {
  it('needs release 3.5 or newer', () => {
    const versions = ['2.9.0', '3.4.23', '3.5.0', '3.6.0-rc.1', '3.10.1', '4.0.0', 'unknown']
    assert.deepEqual(versions.filter(isComparable), ['3.5.0', '3.6.0-rc.1', '3.10.1', '4.0.0'])
  })
})
