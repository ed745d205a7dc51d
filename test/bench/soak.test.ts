import assert from 'node:assert/strict'
import sinon from 'sinon'
import { diskTargets, estimateDisk } from '../../bench/overload/soak/disk-formula.ts'
import { Failures } from '../../bench/overload/soak/failures.ts'
import { changesTable, samplesOf } from '../../bench/overload/soak/node-metrics.ts'
import { RingKvError } from '../../src/base/errors.ts'

describe('the soak benchmark', () => {
  afterEach(() => sinon.restore())

  it('keeps a rare error after a flood of another, and counts them all', () => {
    sinon.stub(console, 'error')
    const failures = new Failures()
    for (let i = 0; i < 100; i++) failures.add('put', new RingKvError('OVERLOADED', 'busy'))
    failures.add('transfer', new RingKvError('DEADLINE', 'too late'))
    const report = failures.report().replaceAll(/[ |]+/g, ' ')
    assert.match(report, /put OVERLOADED: 100; transfer DEADLINE: 1\./)
    assert.match(report, /\d\dZ transfer DEADLINE too late/)
    assert.deepEqual([failures.count, report.match(/busy/g)!.length], [101, 20])
  })

  it('estimates the engine as the sizing guide does, with at most one step of a compaction', () => {
    assert.deepEqual(estimateDisk(100 * 2 ** 20, 512), { engineMib: 316, compactionMib: 270 })
    assert.equal(Math.round(estimateDisk(2 ** 40, 512).compactionMib), 1811)
  })

  it('lets no term of the disk formula hide the excess of another', () => {
    const broken = (engines: number[], logMib: number) =>
      diskTargets(
        { engineMib: 400, compactionMib: 530 },
        engines.map((engineMib) => ({ engineMib, logMib })),
      )
        .filter(([, ratio, , bound]) => ratio > bound)
        .map(([title]) => title.split(' / ')[0])
    assert.deepEqual(broken([100, 700], 512), [])
    assert.deepEqual(broken([401, 401], 0), ['mean of the engine'])
    assert.deepEqual(broken([0, 701], 0), ['peak of the engine'])
    assert.deepEqual(broken([0, 0], 513), ['peak of the Raft log'])
  })

  it('shows what the metrics recorded within an interval, and not before it', () => {
    const scrape = (elections: number, fast: number, slow: number, all: number) =>
      samplesOf(
        [
          `ringkv_elections_total{cause="timeout"} ${elections}`,
          'ringkv_limit_waits_total{limit="reads"} 7',
          `ringkv_log_sync_seconds_bucket{le="0.01"} ${fast}`,
          `ringkv_log_sync_seconds_bucket{le="0.5"} ${slow}`,
          `ringkv_log_sync_seconds_bucket{le="+Inf"} ${all}`,
          `ringkv_log_sync_seconds_count ${all}`,
        ].join('\n'),
      )
    const before = scrape(1, 5, 6, 7)
    const after = [scrape(3, 8, 9, 10), scrape(1, 5, 6, 8), samplesOf('')]
    const report = changesTable([before, before, before], after).replaceAll(/ *\| */g, '|')
    assert.match(report, /sync_seconds, longest\|≤ 10 ms\|> 500 ms\|no answer/)
    assert.match(report, /"timeout"}\|2\|0\|no answer/)
    assert.doesNotMatch(report, /limit_waits/)
  })
})
