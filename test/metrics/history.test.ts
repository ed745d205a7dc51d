import assert from 'node:assert/strict'
import { LATENCY_BOUNDS_MS, MetricsHistory } from '../../src/metrics/history.ts'
import { Meters } from '../../src/metrics/meters.ts'
import { sampleMeasurement } from './sample-measurement.ts'

describe('the metrics history', () => {
  const { node } = sampleMeasurement()
  let meters: Meters
  let history: MetricsHistory

  const record = (second: number, cpuMs = 0): void =>
    history.record(second * 1e6, second * 1000, node, {
      cpuMs,
      eventLoopDelayMs: 0,
      meanEventLoopDelayMs: 0,
    })
  const seconds = (since?: number): number[] => history.samples(since).map(({ at }) => at / 1e6)

  beforeEach(() => {
    meters = new Meters()
    history = new MetricsHistory(meters, 0, 100)
  })

  it('holds the counts of each interval, and the gauges at its end', () => {
    const { get, scan, put } = meters.requests.kinds
    put.latency.observe(8)
    record(10, 150)
    get.latency.observe(1)
    scan.latency.observe(1)
    meters.requests.countError('get', 'NO_QUORUM')
    meters.requests.countError('put', 'CONFLICT')
    record(20, 170)
    const { values, latencies, intervalMs } = history.samples()[1]!
    const { reads, writes, errors, failures, cpuMs, diskFreeBytes } = values
    assert.deepEqual(
      [reads, writes, errors, failures, cpuMs, diskFreeBytes, intervalMs],
      [2, 0, 2, 1, 20, node.diskFreeBytes, 10_000],
    )
    assert.equal(latencies.read[LATENCY_BOUNDS_MS.indexOf(1)], 2)
    assert.deepEqual(new Set(latencies.write), new Set([0]))
  })

  it('keeps one hour', () => {
    for (let second = 10; second <= 7200; second += 10) record(second)
    assert.deepEqual([seconds()[0], seconds().length], [3610, 360])
    assert.deepEqual(seconds(7180e6), [7190, 7200])
  })

  it('stays in order when cluster time moves back', () => {
    for (const second of [10, 20, 30, 20]) record(second)
    assert.deepEqual(seconds(), [10, 20])
  })
})
