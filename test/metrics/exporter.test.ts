import assert from 'node:assert/strict'
import sinon from 'sinon'
import { ERROR_TABLE } from '../../src/base/errors.ts'
import { Metrics } from '../../src/metrics/exporter.ts'
import type { KeyspaceMeasures, Measurement } from '../../src/metrics/measures.ts'
import { sampleMeasurement } from './sample-measurement.ts'

function keyspace(id: number): KeyspaceMeasures {
  return { id, name: `keyspace-${id}`, keys: 1, bytes: 1, historyBytes: 1, receiptBytes: 1 }
}

describe('the metrics exporter', () => {
  let measurement: Measurement
  let measure: sinon.SinonSpy<[], Promise<Measurement>>
  let metrics: Metrics

  beforeEach(() => {
    measurement = sampleMeasurement()
    measure = sinon.fake(() => Promise.resolve(measurement))
    metrics = new Metrics(measure)
  })

  afterEach(() => metrics.close())

  it('exports every measured value exactly once, with a help text', async () => {
    const text = await metrics.text()
    const values = [...text.matchAll(/^ringkv_\S+ (1\d\d)$/gm)].map(([, value]) => Number(value))
    assert.deepEqual(
      values.sort((a, b) => a - b),
      Array.from({ length: 46 }, (_, i) => 101 + i),
    )
    for (const [, name] of text.matchAll(/^# TYPE (ringkv_\w+)/gm))
      assert.match(text, new RegExp(`^# HELP ${name!} \\S.*\\.$`, 'm'))
    assert.match(metrics.contentType, /^text\/plain; version=0\.0\.4/)
  })

  it('measures at scrape time, and once for concurrent scrapes', async () => {
    sinon.assert.notCalled(measure)
    await Promise.all([metrics.text(), metrics.text()])
    sinon.assert.calledOnce(measure)
    measurement = { ...measurement, node: { ...measurement.node, leaders: 77 }, keyspaces: [] }
    const text = await metrics.text()
    assert.match(text, /^ringkv_shard_leaders 77$/m)
    assert.doesNotMatch(text, /keyspace="users"/)
  })

  it('scrapes again after a measurement has failed', async () => {
    const failOnce = sinon.stub<[], Promise<Measurement>>().resolves(measurement)
    failOnce.onFirstCall().rejects()
    const flaky = new Metrics(failOnce)
    await assert.rejects(flaky.text())
    assert.match(await flaky.text(), /^ringkv_ready 1$/m)
    flaky.close()
  })

  it('hides keyspace names on request, even beside a scrape that shows them', async () => {
    const [hidden, shown] = await Promise.all([
      metrics.text({ keyspaceNames: false }),
      metrics.text(),
    ])
    assert.match(shown, /^ringkv_keyspace_keys\{keyspace="users"\} 134$/m)
    assert.match(hidden, /^ringkv_keyspace_keys\{keyspace="#7"\} 134$/m)
    assert.doesNotMatch(hidden, /users/)
  })

  it('exports cumulative buckets in seconds, whose bounds are inclusive', async () => {
    for (const ms of [0, 1, 1.01, 3, 60_000]) measurement.meters.logWrites.observe(ms)
    const text = await metrics.text()
    const bucket = (le: string): string | undefined =>
      text.split(`ringkv_log_sync_seconds_bucket{le="${le}"} `)[1]?.split('\n')[0]
    const bounds = ['0.000125', '0.0005', '0.001', '0.002', '0.004', '16.384', '+Inf']
    assert.deepEqual(bounds.map(bucket), ['1', '1', '2', '3', '4', '4', '5'])
    assert.match(text, /^ringkv_log_sync_seconds_sum 60\.005/m)
  })

  it('stays within 1,500 series with every error code and thousands of keyspaces', async () => {
    const { requests } = measurement.meters
    for (const { kind } of Object.values(requests.kinds))
      for (const code of Object.keys(ERROR_TABLE)) requests.countError(kind, code)
    measurement = { ...measurement, keyspaces: Array.from({ length: 5000 }, (_, i) => keyspace(i)) }
    const series = (await metrics.text()).split('\n').filter((line) => /^\w/.test(line))
    // The rest is for trusted CAs and the runtime, whose series depend on the Node.js version, on
    // the kinds of garbage collection so far and on the open handles: about 50 to 130.
    const own = series.filter((line) => line.startsWith('ringkv_'))
    assert.ok(own.length <= 1370, `${own.length} series of RingKV`)
    assert.ok(series.length <= 1500, `${series.length} series`)
    const total = (name: string): number =>
      series
        .filter((line) => line.startsWith(`${name}{`))
        .reduce((sum, line) => sum + Number(line.split(' ')[1]), 0)
    assert.equal(total('ringkv_keyspace_keys'), 5000)
    assert(series.includes('ringkv_receipt_bytes 5000'))
    assert.equal(total('ringkv_requests_total'), requests.errors)
  })

  it('keeps a label value with quotes and line breaks on its line', async () => {
    measurement = { ...measurement, certificates: [{ of: 'ca: "x"\nup 0\\', secondsLeft: 1 }] }
    const line = String.raw`ringkv_certificate_left_seconds{certificate="ca: \"x\"\nup 0\\"} 1`
    assert.ok((await metrics.text()).split('\n').includes(line), 'the value is escaped')
  })

  it('reports event-loop delay without a monitor that wakes the process', async () => {
    for (const lateMs of [0, 3, 30]) metrics.recordLateness(lateMs)
    const text = await metrics.text()
    assert.match(text, /^ringkv_event_loop_late_seconds_bucket\{le="0.005"\} 2$/m)
    assert.match(text, /^ringkv_event_loop_late_seconds_count 3$/m)
    assert.match(text, /^nodejs_eventloop_lag_seconds 0.03$/m)
    assert.match(text, /^nodejs_eventloop_lag_p50_seconds 0.00(3|299)/m)
    assert.match(text, /^nodejs_eventloop_lag_max_seconds 0.0(3|299)/m)
    assert.match(text, /^nodejs_heap_size_used_bytes \d+$/m)
  })

  it('keeps two nodes in one process apart', async () => {
    const node = { ...measurement.node, shards: 99 }
    const other = new Metrics(() => Promise.resolve({ ...measurement, node }))
    assert.match(await metrics.text(), /^ringkv_map_shards 104$/m)
    assert.match(await other.text(), /^ringkv_map_shards 99$/m)
    other.close()
  })
})
